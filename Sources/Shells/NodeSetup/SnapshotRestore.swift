package import Backups
import Base
import HostSystem
package import NodeConfiguration
import OutboundHTTP

/// `podmesh snapshot restore`, which decides whether the old cluster's workers follow the new one.
///
/// A worker cannot tell a successor from a copy, and an original that does not respond may only be
/// rebooting. So by default workers stay only where this machine has a former server's address.
package struct SnapshotRestore: Sendable {
    private let configuration: MachineConfiguration
    private let oldFolder: String?

    package init(_ configuration: MachineConfiguration, oldFolder: String?) {
        (self.configuration, self.oldFolder) = (configuration, oldFolder)
    }

    /// Returns what to tell of the workers, and of the data that the snapshot lacks.
    ///
    /// - Parameter keepingWorkers: nil for the default.
    package func run(_ archive: SnapshotArchive, keepingWorkers: Bool?) async throws -> [String] {
        var succession: Succession = archive.succession(oldFolder: oldFolder, at: .now)
        succession.workers.removeAll { $0 == configuration.name || keepingWorkers == false }
        succession.isCopy =
            keepingWorkers != true && !succession.serverAddresses.contains(configuration.address)
        var cause: String?
        if !succession.workers.isEmpty {
            if await isOriginalRunning(succession) {
                guard keepingWorkers == nil else {
                    throw SetupError(
                        "the old cluster still runs; stop its servers, or omit --workers")
                }
                cause = "The old cluster still runs."
            } else if succession.isCopy {
                cause = "No server had this machine's address, so this may be a copy."
            }
        }
        if cause != nil { succession.workers = [] }
        let missingData: String? = try archive.restore(
            configuration, oldFolder: oldFolder, succession, at: .now)
        let removed: String = succession.removedWorkers.map(\.text).joined(separator: ", ")
        return [
            missingData, Self.notice(ofKept: succession.workers),
            removed.isEmpty ? nil : "These workers are not in the restored cluster: \(removed).",
            cause.map {
                "\($0) To take the workers over, keep the old servers off, run \"podmesh forget\" "
                    + "here, and restore again with --workers."
            },
        ].compactMap { $0 }
    }

    static func notice(ofKept workers: [MachineName]) -> String? {
        guard !workers.isEmpty else { return nil }
        return """
            These workers return by themselves, with their containers: \
            \(workers.map(\.text).joined(separator: ", ")). If you have removed one of them, keep \
            it off until you have repeated "podmesh members remove", or use --no-workers.
            """
    }

    /// A server without a quorum does not respond to this read.
    private func isOriginalRunning(_ succession: Succession) async -> Bool {
        guard let oldFolder else { return false }
        var former: MachineConfiguration = configuration
        former.dataDirectory = oldFolder
        return await ClusterMember.responses(
            ofServersOf: former, and: succession.serverAddresses, trusting: succession.trust,
            to: "/api/v1/nodes/\(configuration.name)"
        ).contains { $0.code < 500 }
    }
}
