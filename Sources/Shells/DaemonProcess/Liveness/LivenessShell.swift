import Base
import ContainerRuntime
import Disk
import Gossip
import HostSystem
import Leases
import Liveness
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NodeConfiguration
import NodeMetrics
import PeerTransport
import Raft

/// Runs a node's ``LivenessCore`` on a thread of its own, with the gossip socket, the links and the
/// guards. It never waits for the ``DaemonShell``: they share only what is behind short locks.
actor LivenessShell {
    /// The liveness core as its last turn has left it.
    struct Status: Sendable {
        let gossip: GossipView
        /// Nil on a worker.
        let raft: RaftStatus?
        let isStalled: Bool

        init(_ core: borrowing LivenessCore) {
            (gossip, raft, isStalled) = (core.gossip.view, core.raft?.status, core.isStalled)
        }
    }

    /// How this shell reaches the other; both are called on this one's thread.
    struct StateLoop: Sendable {
        let wake: @Sendable () -> Void
        let call: @Sendable (_ frame: [UInt8], MachineName, any Channel) -> Void
    }

    nonisolated let eventLoop: any EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor {
        eventLoop.executor.asUnownedSerialExecutor()
    }
    nonisolated let logger: Logger
    nonisolated let sealer: NIOLockedValueBox<DatagramSealer>
    nonisolated let metrics: NIOLockedValueBox<ShellMetrics> = NIOLockedValueBox(ShellMetrics())
    /// Why a write of the WAL last failed.
    nonisolated let walError: NIOLockedValueBox<ShellError?> = NIOLockedValueBox(nil)
    let log: LogDirectory
    var podGuard: PodGuard
    var mountGuard: MountGuard
    var datagrams: DatagramSocket?
    var links: PeerLinks?
    var stateLoop: StateLoop?
    /// What this turn has to tell the state core.
    var news: [LivenessNews] = []

    private var core: LivenessCore
    private nonisolated let shared: NIOLockedValueBox<(mailbox: LivenessMailbox, status: Status)>
    private var outbox: Outbox<LivenessEffect> = Outbox()
    private var inbox: [LivenessInput] = []
    private var clock: TurnClock?

    init(
        _ core: LivenessCore, limits: LivenessLimits, configuration: MachineConfiguration,
        sealer: DatagramSealer, log: LogDirectory, eventLoop: any EventLoop, logger: Logger
    ) {
        (self.core, self.log, self.eventLoop, self.logger) = (core, log, eventLoop, logger)
        self.sealer = NIOLockedValueBox(sealer)
        shared = NIOLockedValueBox((LivenessMailbox(limits), Status(core)))
        podGuard = PodGuard(dataDirectory: configuration.dataDirectory, logger: logger)
        mountGuard = MountGuard(
            dataDirectory: configuration.dataDirectory,
            device: configuration.fencing.watchdogDevice, logger: logger)
    }

    /// Comes before any contact with the cluster, which could arm a device that is of no use.
    func prepareGuards() throws {
        try mountGuard.prepare()
        receive(.guardInherited(.pods, podGuard.inheritedDeadlines))
        receive(.guardInherited(.mounts, mountGuard.inheritedDeadlines))
    }

    /// Begins the turns.
    func attach(
        datagrams: NIOLoopBound<DatagramSocket>, links: NIOLoopBound<PeerLinks>,
        pacer: NIOLoopBound<TurnPacer>, stateLoop: StateLoop
    ) {
        (self.datagrams, self.links, self.stateLoop) = (datagrams.value, links.value, stateLoop)
        clock = TurnClock(pacer.value, on: eventLoop) {
            self.assumeIsolated { $0.turn() }
        } onDeadline: {
            self.assumeIsolated { $0.receive(.wake) }
        }
        clock?.requestTurn()
    }

    // MARK: From other threads

    nonisolated var status: Status { shared.withLockedValue { $0.status } }

    nonisolated func deliver(_ input: LivenessInput) {
        eventLoop.execute { self.assumeIsolated { $0.receive(input) } }
    }

    nonisolated func post(_ requests: [LivenessRequest]) {
        let wasEmpty: Bool = shared.withLockedValue { shared in
            defer { for request in requests { shared.mailbox.post(request) } }
            return !shared.mailbox.hasRequests
        }
        if wasEmpty { eventLoop.execute { self.assumeIsolated { $0.clock?.requestTurn() } } }
    }

    /// The news for one turn of the state loop, and whether more are waiting.
    nonisolated func takeNews() -> (news: [LivenessNews], hasMore: Bool) {
        shared.withLockedValue {
            ([.members($0.status.gossip)] + $0.mailbox.takeNews(), $0.mailbox.hasNews)
        }
    }

    // MARK: Turns

    /// What arrives in one poll of the sockets is stepped together.
    func receive(_ input: LivenessInput) {
        inbox.append(input)
        clock?.requestTurn()
    }

    private func turn() {
        let now: Instant = .now
        let (requests, hasMore, backlog) = shared.withLockedValue {
            ($0.mailbox.takeRequests(), $0.mailbox.hasRequests, $0.mailbox.backlog)
        }
        let inputs: [LivenessInput] = exchange(&inbox, with: []) + requests.map { .request($0) }
        core.step(inputs, backlog, at: now, into: &outbox)
        var effects: [LivenessEffect] = outbox.take()
        for effect in effects { perform(effect) }
        outbox.recycle(&effects)
        publish()
        links?.flush()
        if hasMore { clock?.requestTurn() }
        clock?.endTurn(from: now, deadline: core.deadline)
    }

    private func publish() {
        let (status, news): (Status, [LivenessNews]) = (Status(core), exchange(&news, with: []))
        let mustWake: Bool = shared.withLockedValue { shared in
            let wasEmpty: Bool = !shared.mailbox.hasNews
            shared.status = status
            for item in news { shared.mailbox.post(item) }
            return wasEmpty && shared.mailbox.hasNews
        }
        if mustWake { stateLoop?.wake() }
    }
}
