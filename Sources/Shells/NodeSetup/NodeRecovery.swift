import Backups
import Base
import ClusterSetup
import DaemonProcess
import HostSystem
import JSON
package import NodeConfiguration
import OutboundHTTP

/// `podmesh recover`: continues a cluster that has lost its quorum on this node alone.
package struct NodeRecovery: Sendable {
    private let configuration: MachineConfiguration
    private let say: @Sendable (String) -> Void

    package init(_ configuration: MachineConfiguration, say: @escaping @Sendable (String) -> Void) {
        self.configuration = configuration
        self.say = say
    }

    /// Returns the command with which the other nodes join again.
    ///
    /// - Parameter confirm: throws to leave everything as it is.
    package func run(keepingWorkers: Bool, confirm: () throws -> Void) async throws -> String {
        if let copy = await NodeReadiness.copy(configuration) { throw SetupError(copy.description) }
        let disk: DiskRecovery = DiskRecovery(configuration, keepsWorkers: keepingWorkers)
        let services: NodeServices = NodeServices(configuration: configuration)
        if disk.isInterrupted {
            say("Finishing an interrupted recovery.")
            try services.whileDaemonIsStopped { try recover(disk) }
        } else if case let preview = try self.preview(of: disk), !preview.isOnlyVoter {
            try await requireLostQuorum(preview)
            try configuration.checkMayVote(to: "recover the cluster")
            say(description(of: preview))
            try confirm()
            // Nodes may have returned while the question was open.
            try await requireLostQuorum(preview)
            try services.whileDaemonIsStopped { try recover(disk) }
        } else {
            say("\(configuration.name) is the only voter, so it needs no recovery.")
        }
        return try await NodeUp(defaults: NodeDefaults(), token: nil, say: say).start(configuration)
    }

    private func preview(of disk: DiskRecovery) throws -> DiskRecovery.Preview {
        do {
            return try disk.preview()
        } catch {
            guard let damage = StateCheck(configuration).problem() else { throw error }
            throw SetupError(damage.description)
        }
    }

    private func recover(_ disk: DiskRecovery) throws {
        try disk.run(at: .now)
        do {
            try BackupDirectory(configuration).saveStoredState()
        } catch {
            say("Warning: no snapshot of the recovered cluster was saved: \(error)")
        }
    }

    /// Asks the peers too, because this node's daemon may be all that is down. The file of peers
    /// lacks those that it has not heard since it started.
    private func requireLostQuorum(_ preview: DiskRecovery.Preview) async throws(ShellError) {
        let status: [UInt8]? = try? await AdministrationClient(configuration: configuration)
            .get(AdministrationClient.statusPath)
        let leader: String? = status.flatMap { try? JSON(parsing: $0) }?["raft"]?["leader"]?.string
        let codes: Set<Int> = await Set(
            ClusterMember.responses(
                ofServersOf: configuration, and: preview.otherAddresses, trusting: preview.trust,
                to: "/api/v1/nodes/\(configuration.name)"
            ).map(\.code))
        if codes.contains(401) {
            throw ShellError(
                .badRequest, "recover the cluster",
                underlying: "this node was removed, or another one has recovered the cluster; run "
                    + "\"podmesh reset\" here, and join again")
        }
        guard leader == nil, codes.isDisjoint(with: [200, 404]) else {
            throw ShellError(
                .badRequest, "recover the cluster",
                underlying: "it has a quorum, and a recovery would split it; see \"podmesh doctor\""
            )
        }
    }

    private func description(of preview: DiskRecovery.Preview) -> String {
        let examples: [String] = [
            "namespaces", "deployments", "statefulsets", "persistentvolumeclaims", "secrets",
        ].map { "    \($0): \(preview.counts[$0] ?? 0)" }
        return """
            \(configuration.name) will keep all \(preview.counts.values.reduce(0, +)) objects on \
            its disk, up to revision \(preview.revision), among them:
            \(examples.joined(separator: "\n"))
            Writes that reached only other nodes are lost. These nodes are removed, and must be \
            off or reset: \(preview.removedNodes.map(\.text).joined(separator: ", ")).
            """ + (SnapshotRestore.notice(ofKept: preview.keptWorkers).map { "\n\($0)" } ?? "")
    }
}
