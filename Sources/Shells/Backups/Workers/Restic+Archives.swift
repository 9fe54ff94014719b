import BackupPlan
import Base
import Glibc
import HostSystem
import JSON
import NIOConcurrencyHelpers

/// restic's commands for a ``BackupArchive``, which passes through no file. They block.
extension ResticProcess {
    /// It shares restic's limits.
    var tar: Tar { Tar(memoryMegabytes: memoryMegabytes, supervisor: supervisor) }

    func isArchive(_ id: String) throws -> Bool {
        let entries: JSON = try JSON(parsing: require(["snapshots", "--json", "--no-lock", id]))
        guard let backup = RepositoryListing(entries.array ?? []).backups.first else {
            throw BackupError.failed(
                "the repository has no readable backup \(id); choose another with --at")
        }
        return backup.label.isArchive
    }

    /// If the source throws, restic saves no snapshot.
    func saveArchive(_ label: BackupLabel, from source: (ByteSink) throws -> Void) throws
        -> SavedBackup
    {
        try piped(isWriting: true) {
            try $0.save(contentsOf: $1, as: BackupArchive.name, host: label.title, tags: label.tags)
        } pump: {
            try source($0.write)
        }
    }

    func dumpArchive(of id: String, into sink: ByteSink) throws {
        try piped(isWriting: false) {
            try $0.dump(BackupArchive.name, of: id, to: $1)
        } pump: {
            try $0.read(into: sink)
        }
    }

    /// - Parameter scratch: a directory for the whole archive, which only a partial restore needs.
    func restoreArchive(_ options: RestoreOptions, to path: String, scratch: String) throws {
        try Folder.make(path)
        if options.isPartial {
            let archive: String = "\(scratch)/\(BackupArchive.name)"
            defer { unlink(archive) }
            _ = try restoreFiles(options, in: scratch, [])
            try BackupArchive.salvage(archive, into: path, with: tar)
        } else {
            try tar.unpack(into: path, BackupArchive.options) {
                try dumpArchive(of: options.id, into: $0)
            }
        }
        try Folder.syncFileSystem(of: path)
    }

    /// Runs a command on another thread, with the path of a pipe whose other end `pump` gets.
    func piped<Value: Sendable>(
        isWriting: Bool, _ command: @escaping @Sendable (ResticProcess, String) throws -> Value,
        pump: (ByteChannel) throws -> Void
    ) throws -> Value {
        let result: NIOLockedValueBox<Result<Value, any Error>?> = NIOLockedValueBox(nil)
        let verdict: NIOLockedValueBox<Supervisor> = NIOLockedValueBox({ _, _ in })
        var restic: ResticProcess = self
        restic.supervisor = { read, written in try verdict.withLockedValue { $0 }(read, written) }
        func wait() -> Result<Value, any Error> {
            while true {
                if let outcome = result.withLockedValue({ $0 }) { return outcome }
                usleep(10_000)
            }
        }
        do {
            let (near, far): (ByteChannel, Int32) = try ByteChannel.pipe(isWriting: isWriting)
            near.supervisor = { try supervisor(0, $0) }
            try startThread { [restic] in
                let outcome: Result<Value, any Error> = Result {
                    try command(restic, "/proc/self/fd/\(far)")
                }
                result.withLockedValue { $0 = outcome }
                close(far)
            }
            do {
                try pump(near)
            } catch {
                _ = try result.withLockedValue { $0 }?.get()
                verdict.withLockedValue { $0 = { _, _ in throw error } }
                // restic would take the end of the pipe for that of the archive.
                _ = withExtendedLifetime(near, wait)
                throw error
            }
        }
        verdict.withLockedValue { $0 = supervisor }
        return try wait().get()
    }
}
