import Base
import ClusterSetup
import Foundation
package import HTTP
import HostSystem
package import Logging
package import NIOCore
import NIOHTTP1
package import NodeConfiguration
package import OutboundHTTP
package import RolloutPlan
package import Store
package import StoreViews

/// What upgrades and reboots need of the daemon that runs them.
package struct RolloutHost: Sendable {
    /// The daemon's side.
    package protocol Daemon: Sendable {
        var daemonView: DaemonView { get async }
        var rolloutView: RolloutView { get async }
        /// With what no quorum has confirmed since the start.
        var storedSnapshot: Snapshot { get async }
        var peers: [NodePeer] { get async }
        var isLeader: Bool { get async }
        var standing: (problem: String?, canVote: Bool) { get async }
        func transact(_ body: [UInt8]) async -> StoreAnswer
        func saveSnapshot() async throws
    }

    let configuration: MachineConfiguration
    let daemon: any Daemon
    let logger: Logger
    private let trust: MachineTrust

    package init(
        _ configuration: MachineConfiguration, _ daemon: any Daemon, _ trust: MachineTrust,
        _ logger: Logger
    ) {
        (self.configuration, self.daemon, self.trust, self.logger) =
            (configuration, daemon, trust, logger)
    }

    /// Nil if that node is down.
    func client(of node: String, among peers: [NodePeer], timeout: TimeAmount) -> HTTPClient? {
        guard node != configuration.name.text else { return configuration.daemonClient(timeout) }
        return peers.first { $0.name.text == node }?.client(trust, timeout: timeout)
    }

    /// Nil if the node does not respond.
    func send(_ order: NodeOrder, to node: String, among peers: [NodePeer]) async -> NodeReport? {
        let timeout: TimeAmount = .seconds(order == .checkStorage ? 120 : 5)
        return try? await client(of: node, among: peers, timeout: timeout)?.call(.order(order))
    }

    /// Returns false if one of the documents has changed since `snapshot`.
    func save(_ rollouts: [Rollout], over snapshot: Snapshot) async throws(ShellError) -> Bool {
        let preconditions: [Precondition] = Rollout.keys.map { key in
            snapshot[key].map { .unchanged(key, since: $0.modRevision) } ?? .absent(key)
        }
        let writes: [Store.Operation] = rollouts.map { .put($0.key, $0.jsonBytes) }
        switch await daemon.transact(Transaction.body(preconditions, writes)) {
        case .committed: return true
        case .conflict: return false
        default:
            throw ShellError(
                .unreachable, "record it",
                underlying: "the cluster has no quorum, or is too busy; see \"podmesh members\", "
                    + "and then --status")
        }
    }
}

extension MachineConfiguration {
    /// For this node's administration socket.
    package func daemonClient(_ timeout: TimeAmount) -> HTTPClient {
        HTTPClient(
            target: .socket(AdministrationClient(configuration: self).socket), timeout: timeout)
    }
}

/// Decodes the Store's rollouts when they have changed.
package struct RolloutReader: Sendable {
    private var versions: [Revision?] = []
    private var rollouts: [Rollout] = []

    package init() {}

    package mutating func read(_ snapshot: Snapshot) -> [Rollout] {
        let documents: [Document?] = Rollout.keys.map { snapshot[$0] }
        if exchange(&versions, with: documents.map { $0?.modRevision }) != versions {
            rollouts = documents.compactMap { document in
                document.flatMap { try? JSONDecoder().decode(Rollout.self, from: Data($0.bytes)) }
            }
        }
        return rollouts
    }

    package static func read(_ snapshot: Snapshot) -> [Rollout] {
        var reader: RolloutReader = RolloutReader()
        return reader.read(snapshot)
    }
}
