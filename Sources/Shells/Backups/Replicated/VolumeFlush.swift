import BackupPlan
import Base
import Ceph
import ClusterSetup
import HostSystem
import NodeConfiguration
import Objects
import ReplicatedStorage

/// Has the nodes that use a replicated volume prepare it for a snapshot; see ``FlushService``.
///
///     connect to all ──► pre hooks ──► flush ──► snapshot ──► post hooks
///
/// Nodes take each step in turn, since their hooks may write the same file.
struct VolumeFlush {
    /// Enough for a daemon's restart, or for the fencing of a dead node.
    private static let connectingMax: Span = .seconds(20)

    private let volume: ReplicatedVolume
    private let hooks: [BackupHook]
    private let configuration: MachineConfiguration
    private let supervisor: ResticProcess.Supervisor
    private var links: [String: VolumeLink] = [:]
    /// The causes, by node.
    private var missed: [String: String] = [:]
    /// By their index in `hooks`.
    private(set) var hookFailures: [Int: String] = [:]

    init(
        _ volume: ReplicatedVolume, hooks: [BackupHook], _ configuration: MachineConfiguration,
        supervisor: @escaping ResticProcess.Supervisor = { _, _ in }
    ) {
        (self.volume, self.hooks) = (volume, hooks)
        (self.configuration, self.supervisor) = (configuration, supervisor)
    }

    /// Why the snapshot may lack what was written before it.
    var gap: String? { missed.min { $0.key < $1.key }?.value }

    /// - Parameter acceptsGap: whether to go on without a node.
    mutating func around(acceptsGap: Bool, _ takeSnapshot: () async throws -> String) async throws
        -> String
    {
        defer { for link in links.values { link.shutDown() } }
        func check(_ gap: String?) throws {
            try supervisor(0, 0)
            guard let gap, !acceptsGap else { return }
            throw BackupError.failed(
                "the export could lack the latest writes: \(gap). Repeat it when that node is "
                    + "ready, or no longer has the volume")
        }
        let result: Result<String, any Error>
        do {
            try await connect()
            try check(gap)
            for node in links.keys.sorted() {
                await take(.preHooks, on: node)
                try hooks.requireSuccess(of: .pre, hookFailures)
                try check(gap)
            }
            for node in links.keys.sorted() { await take(.flush, on: node) }
            if !missed.isEmpty { _ = try await findNodes() }
            try check(gap)
            result = .success(try await takeSnapshot())
        } catch {
            result = .failure(error)
        }
        // Only its report shows that a node has not run them before the snapshot.
        for node in links.keys.sorted() where !indices(on: node).isEmpty {
            await take(.postHooks, on: node)
        }
        let path: String = try result.get()
        try check(gap)
        return path
    }

    private func indices(on node: String) -> [Int] {
        hooks.indices.filter { hooks[$0].node == node }
    }

    /// Also forgets the failures of nodes that no longer matter.
    private mutating func findNodes() async throws -> Set<String> {
        let nodes: Set<String> = FlushRequest.nodes(
            using: volume.image, try await StorageAPI(configuration).list(), hooks: hooks)
        missed = missed.filter { nodes.contains($0.key) }
        return nodes
    }

    private mutating func connect() async throws {
        let deadline: Instant = .now + Self.connectingMax
        let socket: String = AdministrationClient(configuration: configuration).socket
        while true {
            for node in try await findNodes().sorted() where links[node] == nil {
                let request: FlushRequest = FlushRequest(
                    image: volume.image, isBlock: volume.isBlock,
                    hooks: indices(on: node).map { hooks[$0] })
                do {
                    links[node] = try await onThreadOfItsOwn { [supervisor] in
                        try VolumeLink.open(
                            request, on: node, as: "node", through: socket, .ofHeartbeats,
                            supervisor)
                    }
                    links[node]?.startHeartbeat()
                    missed[node] = nil
                } catch {
                    missed[node] = "\(error)"
                }
            }
            try supervisor(0, 0)
            guard !missed.isEmpty, Instant.now < deadline else { return }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private mutating func take(_ step: FlushRequest.Step, on node: String) async {
        guard let link = links[node] else { return }
        do {
            let report: FlushReport = try await onThreadOfItsOwn {
                try link.send(message: step)
                return try link.receiveMessage()
            }
            for (own, index) in indices(on: node).enumerated() {
                if let cause = report.hookFailures[own] { hookFailures[index] = cause }
            }
            if let error = report.error { missed[node] = "node \(node): \(error)" }
        } catch {
            link.shutDown()
            (links[node], missed[node]) = (nil, "\(error)")
        }
    }
}
