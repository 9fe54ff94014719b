import Base
import ContainerRuntime
import Foundation
import HostSystem
import ImagePlan
package import NodeConfiguration

/// The directory into which a push unpacks its archive. Whoever has an instance has locked it.
package final class PushWorkspace: ImageArchive.Files, Sendable {
    /// Holds a push's blobs until the daemon has named them.
    static let lease: String = "push"

    private let configuration: MachineConfiguration
    private let lock: Int32
    /// It exists from a push's start to its end, so one that is left tells of an interrupted push.
    private let root: String

    package static func directory(of configuration: MachineConfiguration) -> String {
        "\(configuration.dataDirectory)/pushing"
    }

    /// Nil while another process has it.
    init?(ifFree configuration: MachineConfiguration) throws {
        let directory: String = Self.directory(of: configuration)
        try Folder.make(directory)
        let descriptor: Int32 = open(directory, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw ShellError.system("open \(directory)") }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            close(descriptor)
            return nil
        }
        (self.configuration, lock, root) = (configuration, descriptor, "\(directory)/archive")
    }

    deinit { close(lock) }

    static func removeLeftovers(of configuration: MachineConfiguration, _ store: ContentStore)
        async throws
    {
        guard access("\(directory(of: configuration))/archive", F_OK) == 0 else { return }
        try await PushWorkspace(ifFree: configuration)?.clear(store)
    }

    func clear(_ store: ContentStore) async throws {
        guard access(root, F_OK) == 0 else { return }
        try await store.endLease(Self.lease)
        try await onThreadOfItsOwn { try self.remove() }
    }

    func remove() throws { try FileTree.remove(root) }

    /// Removes the archive's files, so that a sync need not write them.
    func empty() throws { try FileTree.remove("\(root)/files") }

    /// - Parameters:
    ///   - producer: the command that writes the archive; none for a file.
    ///   - skipped: the digests of blobs that need not be unpacked.
    ///   - onProgress: gets the number of bytes so far.
    func unpack(
        _ file: String, from producer: [String], skipping skipped: [String],
        _ onProgress: (Int64) -> Void
    )
        throws
    {
        for path in [root, "\(root)/files"] { try Folder.make(path) }
        let patterns: [String] = skipped.flatMap {
            ["\($0.suffix(64))\n", "\($0.suffix(64)).tar\n"]
        }
        try File(opening: "\(root)/skipped", O_WRONLY | O_CREAT).write(
            Array(patterns.joined().utf8))
        let tar: String = """
            tar --extract --force-local --file "$2" --directory "$1/files" --ignore-zeros --touch \
            --no-same-owner --no-same-permissions --no-wildcards --exclude-from "$1/skipped"
            """
        try run(
            producer.isEmpty ? tar : #""${@:3}" | \#(tar)"#, [root, file] + producer, onProgress)
    }

    /// Ends the script before it fills the disk, and when this process ends.
    private func run(_ script: String, _ arguments: [String], _ onProgress: (Int64) -> Void) throws
    {
        let errors: MemoryFile = try MemoryFile()
        defer { withExtendedLifetime(errors) {} }
        let whole: String = "trap 'kill -KILL 0' TERM; { \(script); } <&0 & wait $!"
        let process: Int32 = try Spawn(
            program: "/usr/bin/setpriv",
            arguments: [
                "setpriv", "--pdeathsig", "TERM", "bash", "-o", "pipefail", "-c", whole, "push",
            ]
                + arguments,
            environment: ProcessInfo.processInfo.environment.map { "\($0)=\($1)" }
        ).start(standard: [STDIN_FILENO, errors.descriptor, errors.descriptor])
        var (status, turns): (Int32, Int) = (-1, 0)
        while waitpid(process, &status, WNOHANG) == 0 {
            do {
                try configuration.requireRoom(for: 0, in: root)
            } catch {
                kill(-process, SIGKILL)
                _ = Spawn.wait(for: process)
                throw error
            }
            turns += 1
            if turns % 50 == 0 { onProgress(bytes) }
            usleep(4_000)
        }
        guard status != 0 else { return }
        try configuration.requireRoom(for: 0, in: root)
        let text: [UInt8] = try File(opening: errors.path, O_RDONLY).read(countMax: 2_000)
        let lines: [Substring] = String(decoding: text, as: UTF8.self).splitBytes(separator: "\n")
        throw ImageError(
            "cannot read the archive: \(lines.prefix(2).joined(separator: "; ").escapedForTerminal)"
                + "; expected a complete OCI or Docker archive, as \"docker save\" writes it")
    }

    private var bytes: Int64 {
        ((try? FileTree.files(below: "\(root)/files")) ?? []).compactMap(size).reduce(0, +)
    }

    // MARK: The archive's files

    func location(of path: String) -> String { "\(root)/files/\(path)" }

    /// Nil also for a link that leaves the archive.
    package func size(_ path: String) -> Int64? {
        func resolved(_ path: String) -> String {
            URL(filePath: path).resolvingSymlinksInPath().path
        }
        var status: stat = stat()
        guard resolved(location(of: path)).hasBytePrefix(resolved(root) + "/"),
            stat(location(of: path), &status) == 0, status.st_mode & S_IFMT == S_IFREG
        else { return nil }
        return Int64(status.st_size)
    }

    package func document(_ path: String) throws -> [UInt8]? {
        guard let size = size(path), size <= ImageBlob.documentBytesMax else { return nil }
        return try SystemFile.bytes(of: location(of: path))
    }

    func uncompressedDigest(of path: String) throws -> String {
        try run(#"zcat --force <"$1" | sha256sum >"$2""#, [location(of: path), "\(root)/sum"]) {
            _ in
        }
        return "sha256:" + (try SystemFile.text(of: "\(root)/sum")).prefix(64)
    }

    package func uncompressed(_ path: String) throws -> String {
        let start: [UInt8] = try File(opening: location(of: path), O_RDONLY).read(countMax: 2)
        guard start == [0x1F, 0x8B] else { return path }
        let plain: String = "plain-\(UInt64.random(in: 0...(.max)))"
        try run(#"zcat <"$1" >"$2""#, [location(of: path), location(of: plain)]) { _ in }
        return plain
    }
}
