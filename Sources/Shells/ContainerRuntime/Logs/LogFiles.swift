package import Base
import GRPCCore
import Glibc
import HostSystem
import Kubelet
import SwiftProtobuf

/// The log of one container: the file that is written, and those that were set aside, named after
/// it and the time (`0.log.20261121-170102`).
package struct LogFiles {
    let path: String

    package init(_ path: String) { self.path = path }

    private var folder: String { PodFiles.parent(of: path) }
    private var name: String { path.splitBytes(separator: "/").last.map(String.init) ?? "" }

    /// Of the file that is written; nil when there is none.
    package var bytes: Int64? {
        var found = stat()
        return stat(path, &found) == 0 ? Int64(found.st_size) : nil
    }

    /// From the oldest to the newest.
    package func setAside() throws -> [String] {
        try FileTree.entries(of: folder).filter { $0.hasBytePrefix("\(name).") }
            .map { "\(folder)/\($0)" }
    }

    /// Renames the file; until the runtime opens another, it writes on into the renamed one.
    package func setAside(at time: WallTime) throws -> String {
        let digits = time.rfc3339.filter(\.isNumber)
        let target = "\(path).\(digits.prefix(8))-\(digits.dropFirst(8))"
        guard rename(path, target) == 0 else { throw SystemError("rename \(path)") }
        return target
    }

    /// Keeps the newest of those set aside.
    package func removeOldest(keeping count: Int) throws {
        for path in try setAside().dropLast(max(0, count)) { try PodFiles.removeFile(path) }
    }

    /// Also the one that is written.
    package func removeAll() throws {
        try removeOldest(keeping: 0)
        try PodFiles.removeFile(path)
    }
}

extension RuntimeClient {
    func rotate(
        _ logs: [RunningLog], bytesMax: Int64, filesMax: Int, _ options: CallOptions
    ) async throws {
        let (missing, large) = try await onBlockingThread {
            (
                logs.filter { LogFiles($0.path).bytes == nil },
                logs.filter { LogFiles($0.path).bytes ?? 0 > bytesMax }
            )
        }
        // Somebody has removed it, or a daemon was killed when it had renamed it: the runtime would
        // go on with a file that nobody looks at.
        for log in missing { try? await reopen(log, options) }
        for log in large {
            let files = LogFiles(log.path)
            // One that cannot be renamed holds back no other.
            let renamed = try? await onBlockingThread { () throws -> String in
                // The one that is written counts, and so does the one that is renamed now.
                try files.removeOldest(keeping: max(0, filesMax - 2))
                return try files.setAside(at: .now)
            }
            guard let renamed else { continue }
            do {
                try await reopen(log, options)
            } catch {
                // Nothing is lost: the runtime goes on with the file it has.
                rename(renamed, log.path)
            }
        }
    }

    private func reopen(_ log: RunningLog, _ options: CallOptions) async throws {
        _ = try await runtime.reopenContainerLog(
            .with { $0.containerID = log.containerID }, options: options)
    }
}
