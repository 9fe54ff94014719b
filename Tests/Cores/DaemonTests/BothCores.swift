import Base
import Daemon
import Gossip
import Liveness
import Raft
import Store

/// A node's two cores, each of which takes the other's messages at once.
struct BothCores {
    var state: DaemonCore
    var liveness: LivenessCore
    private var mailbox: LivenessMailbox
    /// What they have asked of their shells, and the test has not taken.
    var stateEffects = Outbox<DaemonEffect>()
    var livenessEffects = Outbox<LivenessEffect>()

    init(
        _ configuration: DaemonConfiguration, _ restored: RaftRestoredState, _ store: StoreCore,
        seed: UInt64 = 1, now: Instant = .zero, wallTime: WallTime
    ) {
        (state, liveness) = DaemonCore.make(
            configuration: configuration, restored: restored, store: store,
            random: Random(seed: seed), now: now, wallTime: wallTime)
        mailbox = LivenessMailbox(configuration.limits.liveness)
    }

    var raft: RaftCore {
        guard let raft = liveness.raft else { preconditionFailure("the node is a worker") }
        return raft
    }

    mutating func step(
        state forState: [DaemonInput] = [], liveness forLiveness: [LivenessInput] = [],
        at now: Instant
    ) {
        var (forState, forLiveness) = (forState, forLiveness)
        while true {
            if !forLiveness.isEmpty || mailbox.hasRequests {
                var out = Outbox<LivenessEffect>()
                let requests = mailbox.takeRequests().map(LivenessInput.request)
                let inputs = exchange(&forLiveness, with: []) + requests
                liveness.step(inputs, mailbox.backlog, at: now, into: &out)
                for effect in out.take() {
                    guard case .tell(let news) = effect else {
                        livenessEffects.append(effect)
                        continue
                    }
                    mailbox.post(news)
                }
            }
            guard !forState.isEmpty || mailbox.hasNews || mailbox.hasRequests else { return }
            var out = Outbox<DaemonEffect>()
            let news = [.members(liveness.gossip.view)] + mailbox.takeNews()
            state.step(
                news.map(DaemonInput.liveness) + exchange(&forState, with: []), at: now, into: &out)
            for effect in out.take() {
                guard case .liveness(let request) = effect else {
                    stateEffects.append(effect)
                    continue
                }
                mailbox.post(request)
            }
        }
    }
}
