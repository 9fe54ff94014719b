import BackupPlan
import Base
import CoreFoundation
import Glibc
import HostSystem
import JSON

/// restic's commands that read a backup's data. They take no lock, so they write nothing, and work
/// on a repository that is full or read-only. They block.
extension ResticProcess {
    private static let skipPrefix: String = "ignoring error for /\(volumeName)/"

    /// Writes the bytes that were saved under this name to a file or a device.
    func dump(_ name: String, of id: String, to path: String) throws {
        try requireSuccess(of: "dump", run(["dump", "--no-lock", id, "/\(name)"], output: path))
    }

    func readBack(_ id: String) throws {
        var restic: ResticProcess = self
        // The cache would hide damaged trees.
        restic.cacheDirectory = nil
        try restic.dump("", of: id, to: "/dev/null")
    }

    /// Returns restic's errors if a partial restore has met damage.
    func restoreFiles(_ options: RestoreOptions, in parent: String, _ words: [String]) throws
        -> String?
    {
        let outcome: Outcome = try run(
            ["restore", "--quiet", "--no-lock", options.id, "--target", parent] + words)
        do {
            try requireSuccess(of: "restore", outcome)
            return nil
        } catch BackupError.damage where options.isPartial && outcome.has(.skippedFiles) {
            // restic has gone through all files, and named those that it could not write.
            return outcome.errors
        }
    }

    /// Writes the directory ``volumeName`` in `parent`, and makes it durable.
    func restore(_ options: RestoreOptions, in parent: String, scratch: String) throws {
        let path: String = "\(parent)/\(Self.volumeName)"
        if try isArchive(options.id) {
            return try restoreArchive(options, to: path, scratch: scratch)
        }
        let makesHoles: Bool = try isAtLeast([0, 15])
        let errors: String? = try restoreFiles(options, in: parent, makesHoles ? ["--sparse"] : [])
        if errors == nil { try verifyModes(of: options.id, in: path) }
        if options.isPartial { try removeDamagedFiles(errors ?? "", in: path) }
        if !makesHoles { try SparseFiles.digHoles(below: path) }
        try Folder.syncFileSystem(of: path)
    }

    /// restic leaves a damaged file with holes in it.
    private func removeDamagedFiles(_ errors: String, in path: String) throws {
        // A name may itself have the ": " or the line break that seems to end it.
        let reports: [[Substring]] = errors.splitBytes(separator: Self.skipPrefix)
            .dropFirst(errors.hasBytePrefix(Self.skipPrefix) ? 0 : 1)
            .map { $0.splitBytes(separator: ": ") }
        let candidates: Set<[UInt8]> = Set(
            reports.flatMap { parts in
                parts.indices.prefix(8).map { Array(parts[...$0].joined(separator: ": ").utf8) }
            })
        let root: Directory = try Directory(path: path)
        var above: [String] = []
        try root.walk { directory, name, status in
            let own: [String] = above + [name.description]
            if status.kind == S_IFDIR { above = own }
            if status.kind == S_IFREG, candidates.contains(Array(own.joined(separator: "/").utf8)) {
                unlinkat(directory.descriptor, name.cString, 0)
            }
            return true
        } leave: { _, _ in
            above.removeLast()
        }
        // After a file's first error, restic also fails to set its owner and times.
        let lines: Set<String> = Set(
            reports.map { "\($0.joined(separator: ": ").prefix(beforeByte: "\n"))\n" }
                .filter { !$0.contains(/: (UtimesNano|[lL]chown).*no such file/) }
                .map(credentials.redacting))
        try Self.writeDamageList(lines.sorted().flatMap(\.utf8), in: path)
    }

    static func writeDamageList(_ bytes: [UInt8], in path: String) throws {
        let list: String = "\(path)/\(RestoreRequest.damageListName)"
        unlink(list)
        try File(opening: list, O_WRONLY | O_CREAT | O_EXCL).write(bytes)
        chmod(list, 0o644)
    }

    /// restic ignores a failure to set a mode. Its JSON alters names that are not UTF-8, so this
    /// compares how many files have each mode.
    private func verifyModes(of id: String, in path: String) throws {
        let listPath: String = "\(cacheDirectory ?? BackupWorkspace.directory)/files.json"
        let list: File = try File(opening: listPath, O_RDWR | O_CREAT | O_TRUNC)
        defer { unlink(listPath) }
        try require(["ls", "--json", "--no-lock", id], output: listPath)
        var missing: [mode_t: Int] = [:]
        var offset: Int = 0
        while case let bytes = try list.read(from: offset, countMax: 1 << 20),
            let end = bytes.lastIndex(of: 0x0A)
        {
            offset += end + 1
            for line in bytes[..<end].split(separator: 0x0A) {
                guard let node = try? JSON(parsing: Array(line)),
                    node["type"] == "file" || node["type"] == "dir"
                else { continue }
                // Go has bits of its own for setuid, setgid and sticky.
                let mode: mode_t = mode_t(truncatingIfNeeded: node["mode"]?.integer ?? 0)
                let special: mode_t = (mode >> 12 & 0o6000) | (mode >> 11 & 0o1000)
                missing[mode & 0o777 | special, default: 0] += 1
            }
        }
        let root: Directory = try Directory(path: path)
        if let top = try root.status(of: .current) { missing[top.st_mode & 0o7777]? -= 1 }
        try root.walk { _, _, status in
            if status.kind == S_IFREG || status.kind == S_IFDIR {
                missing[status.st_mode & 0o7777]? -= 1
            }
            return true
        }
        guard let lost = missing.first(where: { $0.value > 0 }) else { return }
        throw BackupError.failed(
            "\(lost.value) files did not get their mode \(String(lost.key, radix: 8)); restore to "
                + "a file system that keeps modes")
    }
}
