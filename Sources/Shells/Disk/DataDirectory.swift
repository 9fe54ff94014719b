package import Base
import Glibc
package import HostSystem

/// The folder that holds what a machine must not forget. While this value lives, no other daemon
/// can open the folder; the lock goes with the process, however it ends.
///
///     cluster-id   which cluster the folder belongs to
///     lock         held by the running daemon
///     log/         see ``WriteAheadLog``
///     snapshot     see ``SnapshotFile``
///     view         on a worker, what it starts its Pods from without a server
///     recovery/    the next state, while `podmesh recover` runs
package final class DataDirectory {
    package static let recoveryName: String = "recovery"

    package let path: String
    private let lock: File

    private init(path: String, lock: File) {
        self.path = path
        self.lock = lock
    }

    package var logPath: String { "\(path)/log" }

    /// Opens the folder for a cluster. A folder that is new, or has no owner yet, becomes that
    /// cluster's; one of another cluster, or in use by another daemon, is refused.
    package static func open(
        _ path: String, clusterID: String
    ) throws(ShellError) -> DataDirectory {
        try Folder.make(path)
        let lock = try lock(path)
        if let owner = try self.clusterID(of: path) {
            guard owner == clusterID else {
                throw ShellError(
                    .wrongOwner, "open \(path)",
                    underlying: "it belongs to cluster \(owner), not \(clusterID). Set another"
                        + " dataDirectory, or move this one away if its data is not needed.")
            }
        } else {
            try Folder.replace("cluster-id", in: path, with: [Array("\(clusterID)\n".utf8)])
        }
        return DataDirectory(path: path, lock: lock)
    }

    /// Polls often enough to come before a daemon that its supervisor starts again.
    package static func lock(_ path: String, waiting limit: Span) throws(ShellError) -> File {
        let deadline: Instant = .now + limit
        while Instant.now < deadline {
            do {
                return try lock(path)
            } catch {
                guard error.code == .wrongOwner else { throw error }
                usleep(1_000)
            }
        }
        return try lock(path)
    }

    private static func lock(_ path: String) throws(ShellError) -> File {
        let lock = try File(opening: "\(path)/lock", O_RDWR | O_CREAT)
        guard flock(lock.descriptor, LOCK_EX | LOCK_NB) == 0 else {
            guard errno == EWOULDBLOCK else { throw .system("lock \(path)") }
            throw ShellError(
                .wrongOwner, "open \(path)",
                underlying: "another podmesh daemon is using this data directory. Stop it, or set"
                    + " another dataDirectory.")
        }
        return lock
    }

    /// Sets aside what the folder holds of its cluster, so that the machine can enter one anew.
    /// Static Pods and the volumes of claims stay.
    ///
    /// - Returns: the new folder in it that has this now.
    package static func forget(_ path: String) throws(ShellError) -> String {
        guard access(path, F_OK) == 0 else { throw .system("open \(path)") }
        let lock = try lock(path)
        defer { withExtendedLifetime(lock) {} }
        let old = unusedAside(path)
        try Folder.make(old)
        // The identity first: without it no daemon starts on what is left after an interruption.
        for name in [
            "identity", "cluster-id", "log", "snapshot", "view", "peers.json", recoveryName,
        ]
        where access("\(path)/\(name)", F_OK) == 0 {
            guard rename("\(path)/\(name)", "\(old)/\(name)") == 0 else {
                throw .system("move \(path)/\(name) to \(old)")
            }
        }
        for directory in [old, path] { try Folder.sync(directory, calls: DiskCalls()) }
        return old
    }

    /// Where the next old state goes.
    package static func unusedAside(_ path: String) -> String {
        var number: Int = 1
        while access(aside(path, number), F_OK) == 0 { number += 1 }
        return aside(path, number)
    }

    private static func aside(_ path: String, _ number: Int) -> String {
        number == 1 ? "\(path)/old" : "\(path)/old-\(number)"
    }

    /// The cluster that a folder belongs to; nil when it has none yet.
    package static func clusterID(of path: String) throws(ShellError) -> String? {
        let file = "\(path)/cluster-id"
        guard access(file, F_OK) == 0 || errno != ENOENT else { return nil }
        let bytes = try File(opening: file, O_RDONLY).read(countMax: 256)
        guard let text = String(validating: bytes, as: UTF8.self), text.hasByteSuffix("\n"),
            text.utf8.count > 1
        else {
            throw ShellError(
                .corrupt, "read \(file)",
                underlying: "it contains no cluster ID; delete it")
        }
        return String(text.dropLast())
    }
}
