import Base
import Glibc
import HostSystem
package import Logging
import NIOConcurrencyHelpers
import Objects

/// Imports the image archives of some directories, for nodes without a registry.
///
/// An archive is imported once a boot, and again when it changes, so that a restart of the daemon
/// stays quick and an image that was garbage-collected comes back.
package struct ImageArchives: Sendable {
    /// The stamp identifies the file's version.
    package typealias Archive = (path: String, stamp: String)

    /// Lists what has been imported since the machine started.
    package static let record: String = "\(GuardFile.folder)/imported-images"

    private let directories: [String]

    package init(directories: [String]) { self.directories = directories }

    /// The files still to be imported.
    package var pending: [Archive] {
        let paths: [String] = directories.flatMap { directory in
            // rsync and editors write under such a name first.
            ((try? Folder.list(directory)) ?? []).filter { !$0.hasBytePrefix(".") }
                .map { "\(directory)/\($0)" }
        }
        guard !paths.isEmpty else { return [] }
        let done: [Substring] = ((try? SystemFile.text(of: Self.record)) ?? "")
            .splitBytes(separator: "\n")
        return paths.compactMap { path in
            var status: stat = stat()
            guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
            let stamp: String = "\(status.st_size) \(status.st_mtim.tv_sec) \(path)"
            return done.contains(stamp[...]) ? nil : (path, stamp)
        }
    }

    static func importArchive(_ path: String, into runtime: RuntimeClient) throws(ShellError) {
        guard access(path, R_OK) == 0 else {
            throw ShellError(.other, "import an image", underlying: "cannot read \(path)")
        }
        // `ctr` reads no compressed archives; with --force, zcat passes others through.
        let script: String =
            #"zcat --force -- "$1" | ctr --address "$2" --namespace k8s.io images import -"#
        try SystemCommand.run(
            "sh", ["-c", script, "sh", path, runtime.endpoint], limit: .minutes(30))
    }

    /// An OCI archive may have a name such as `shop:1`, under which CRI does not look.
    private static func complete(_ names: [String], in runtime: RuntimeClient) throws(ShellError) {
        for name in names
        where !name.containsBytes("sha256:") && ImageReference.fault(in: name) == nil {
            let full: String = ImageReference.listed(name)
            guard full != name else { continue }
            try SystemCommand.run(
                "ctr",
                [
                    "--address", runtime.endpoint, "--namespace", "k8s.io", "images", "tag",
                    "--force", name, full,
                ])
        }
    }

    /// Imports the archives that appear later, each once it has stopped growing.
    package func watch(with runtime: RuntimeClient, _ logger: Logger, warn: (String) -> Void) async
    {
        var seen: Set<String> = []
        var retries: [String: Instant] = [:]
        while await Tick.wait(every: .seconds(2)) {
            let files: [Archive] = (try? await onBlockingThread { pending }) ?? []
            retries = retries.filter { $0.value > .now }
            for file in files where seen.contains(file.stamp) && retries[file.stamp] == nil {
                guard let failure = await add(file, to: runtime, logger) else { continue }
                retries[file.stamp] = .now + .minutes(5)
                warn(failure)
            }
            seen = Set(files.map(\.stamp))
        }
    }

    package func importPending(with runtime: RuntimeClient, _ logger: Logger) async {
        for file in pending { _ = await add(file, to: runtime, logger) }
    }

    /// Returns why it has failed.
    private func add(_ file: Archive, to runtime: RuntimeClient, _ logger: Logger) async -> String?
    {
        do {
            let store: ContentStore = ContentStore(.pods, of: runtime)
            let before: [String: String] = try await store.images()
            try await onThreadOfItsOwn { try Self.importArchive(file.path, into: runtime) }
            let added: [String] = try await store.images().filter { before[$0] != $1 }.map(\.key)
            try await onThreadOfItsOwn {
                try Self.complete(added, in: runtime)
                logger.info("imported image archive", metadata: ["file": "\(file.path)"])
                mkdir(GuardFile.folder, 0o755)
                try File(opening: Self.record, O_WRONLY | O_CREAT | O_APPEND)
                    .write(Array("\(file.stamp)\n".utf8))
            }
        } catch {
            let cause: String = (error as? ShellError)?.underlying ?? "\(error)"
            let advice: String = "expected an OCI or Docker .tar or .tar.gz for this architecture"
            logger.error(
                "cannot import image archive; \(advice)",
                metadata: ["file": "\(file.path)", "error": "\(cause)"])
            return "Cannot import \(file.path); \(advice): \(cause)"
        }
        // The kubelet never asks for the pause image, so nothing else would sync it soon.
        try? await runtime.durableImages.withLockedValue { $0 }?.syncNewLayers()
        return nil
    }
}
