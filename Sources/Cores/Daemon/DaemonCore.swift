package import APIServer
package import Base
package import Gossip
package import Identity
package import Liveness
package import Raft
package import Store
package import StoreViews

/// One node's state core, a ``NodeCore`` in its ``NodeRole``: all but its ``LivenessCore``.
///
/// The cores do not know each other. What one of them wants of a sibling comes out as an effect
/// here and goes in there as an input, in a loop that ends when no effect is left; what the world
/// must do becomes a ``DaemonEffect``. The simulator runs the same value.
@dynamicMemberLookup
package struct DaemonCore: Sendable {
    var role: any NodeRole

    /// Makes both cores of a node.
    ///
    /// - Parameter saved: a worker's, in place of the Store.
    package static func make(
        configuration: DaemonConfiguration, restored: RaftRestoredState, store: StoreCore,
        saved: SavedView = SavedView(), random: Random, now: Instant, wallTime: WallTime
    ) -> (state: DaemonCore, liveness: LivenessCore) {
        var (random, configuration): (Random, DaemonConfiguration) = (random, configuration)
        let liveness: LivenessCore = LivenessCore(
            configuration.liveness(at: wallTime), restored: configuration.isWorker ? nil : restored,
            random: &random, now: now)
        let forks: [Random] = (0..<4).map { _ in Random(seed: random.next()) }
        configuration.api.hasPartialStore = configuration.isWorker
        let node: NodeCore = NodeCore(
            configuration, configuration.isWorker ? saved.store : store, liveness.gossip.view,
            forks: forks, now: now, wallTime: wallTime)
        guard let raft = liveness.raft?.status else {
            return (DaemonCore(role: WorkerCore(node, saved, random: forks[3])), liveness)
        }
        let server: ServerCore = ServerCore(node, restored, raft, random: forks[3], now: now)
        return (DaemonCore(role: server), liveness)
    }

    /// It copies the node, which takes microseconds.
    package subscript<Value>(dynamicMember path: KeyPath<NodeCore, Value>) -> Value {
        role.node[keyPath: path]
    }

    package var store: StoreCore { role.store }
    package var gossip: GossipView { role.node.gossip }
    package var view: RequestView { role.view }
    /// When the shell must send `.wake`.
    package var deadline: Instant? { role.deadline }
    /// Grows when ``daemonView`` has changed. The shell then tells storage and backups.
    package var viewVersion: UInt64 { role.viewVersion }
    package var daemonView: DaemonView { role.daemonView }
    /// With what the log holds but no quorum has confirmed since the start.
    package var storedSnapshot: Snapshot { role.storedSnapshot }
    /// The leader, or a worker's server.
    package var upstream: MachineName? { role.upstream }

    /// Nil on a worker.
    package var server: ServerCore? { role as? ServerCore }
    package var feedServer: MachineName? { (role as? WorkerCore)?.upstream }

    package func user(of credential: Credential, at wall: WallTime) -> UserInfo? {
        role.node.user(of: credential, at: wall)
    }

    package func trustUpdate(savedGeneration: UInt64) -> TrustUpdate {
        TrustUpdate(
            role.node.identities, stored: role.node.upkeep.stored, savedGeneration: savedGeneration)
    }

    /// Any input is legal at any time.
    package mutating func step(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        role.step(input, at: now, into: &out)
    }

    /// Takes what arrived together, in order. Requests, calls and messages of the log share what
    /// follows from them: one append to the log, one message to each follower, one write.
    package mutating func step(
        _ inputs: [DaemonInput], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        answer(inputs, at: now, into: &out)
        settle(at: now, into: &out)
    }

    /// The first half of a step: what clients, watches and the disk wait for. Effects may be
    /// performed before ``settle(at:into:)`` goes on with what follows for the machine's own parts.
    package mutating func answer(
        _ inputs: [DaemonInput], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        role.answer(inputs, at: now, into: &out)
    }

    /// Hands effects between the parts until there are none.
    package mutating func settle(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        role.settle(at: now, into: &out)
    }
}
