import Base
import Glibc
import HostSystem
package import Logging
import NIOConcurrencyHelpers

/// Imports the image archives of some directories, for nodes without a registry.
///
/// An archive is imported once a boot, and again when it changes, so that a restart of the daemon
/// stays quick and an image that was garbage-collected comes back.
package struct ImageArchives: Sendable {
    /// Lists what has been imported since the machine started.
    package static let record: String = "\(GuardFile.folder)/imported-images"

    private let directories: [String]

    package init(directories: [String]) { self.directories = directories }

    /// The files still to be imported, each with what identifies its version.
    package var pending: [(path: String, stamp: String)] {
        let done: [Substring] = ((try? SystemFile.text(of: Self.record)) ?? "")
            .splitBytes(separator: "\n")
        let paths: [String] = directories.flatMap { directory in
            ((try? Folder.list(directory)) ?? []).map { "\(directory)/\($0)" }
        }
        return paths.compactMap { path in
            var status: stat = stat()
            guard stat(path, &status) == 0 else { return nil }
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

    package func importPending(with runtime: RuntimeClient, _ logger: Logger) async {
        try? await onBlockingThread { importEach(with: runtime, logger) }
        // The kubelet never asks for the pause image, so nothing else would sync it soon.
        try? await runtime.durableImages.withLockedValue { $0 }?.syncNewLayers()
    }

    private func importEach(with runtime: RuntimeClient, _ logger: Logger) {
        for (path, stamp) in pending {
            do throws(ShellError) {
                try Self.importArchive(path, into: runtime)
                logger.info("imported image archive", metadata: ["file": "\(path)"])
                mkdir(GuardFile.folder, 0o755)
                try File(opening: Self.record, O_WRONLY | O_CREAT | O_APPEND)
                    .write(Array("\(stamp)\n".utf8))
            } catch {
                logger.error(
                    "cannot import image archive; expected an OCI or Docker .tar or .tar.gz",
                    metadata: ["file": "\(path)", "error": "\(error.underlying ?? "")"])
            }
        }
    }
}
