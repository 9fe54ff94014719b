import Glibc
import HostSystem
import Kubelet

/// The folder of a configMap, secret, downwardAPI or projected volume.
///
///     path/..2026-1/dir/key     this version's files
///     path/..data -> ..2026-1   renamed over the last one: all files change at once
///     path/dir -> ..data/dir    what containers open
struct FileSet {
    let path: String
    let files: [VolumeFile]
    let group: Int64?

    private var dataLink: String { "\(path)/..data" }

    func install() throws {
        guard files.allSatisfy({ Self.isInside($0.path) }) else {
            throw SystemError("write files of \(path)", errno: EINVAL)
        }
        try PodFiles.makeDirectories(path, mode: 0o777)
        // What a folder in memory has besides stays.
        try own(path, mode: 0o777 | (PodFiles.status(path).mode & 0o1000))
        if let present = FileTree.target(of: dataLink), isCurrent(version: "\(path)/\(present)") {
            return try finish(present)
        }
        let version = try makeVersion()
        let name = String(version.dropFirst(path.count + 1))
        let newLink = "\(path)/..data_new"
        unlink(newLink)
        guard symlink(name, newLink) == 0 else { throw SystemError("link \(newLink)") }
        guard rename(newLink, dataLink) == 0 else { throw SystemError("rename \(newLink)") }
        try finish(name)
    }

    /// Also what an earlier attempt left undone, because the daemon was killed or the disk full.
    private func finish(_ version: String) throws {
        try makeEntries()
        for entry in try FileTree.entries(of: path)
        where entry.hasPrefix("..") && entry != "..data" && entry != version {
            try FileTree.remove("\(path)/\(entry)")
        }
    }

    /// Relative, and without parts that lead elsewhere.
    private static func isInside(_ path: String) -> Bool {
        !path.hasPrefix("/") && !path.hasPrefix("..") && !path.isEmpty
            && path.split(separator: "/", omittingEmptySubsequences: false)
                .allSatisfy { $0 != ".." && !$0.isEmpty }
    }

    private func makeVersion() throws -> String {
        var template = Array("\(path)/..XXXXXX".utf8CString)
        guard let made = mkdtemp(&template) else {
            throw SystemError("create a directory in \(path)")
        }
        let version = String(cString: made)
        do {
            try fill(version)
        } catch {
            // A disk that is full has no room for what each try leaves.
            try? FileTree.remove(version)
            throw error
        }
        return version
    }

    private func fill(_ version: String) throws {
        try own(version, mode: 0o755)
        for file in files {
            let target = "\(version)/\(file.path)"
            var above = version
            for part in file.path.split(separator: "/").dropLast() {
                above += "/\(part)"
                try PodFiles.makeDirectories(above, mode: 0o755)
                try own(above, mode: 0o755)
            }
            let mode = mode_t(file.mode & 0o777)
            try PodFiles.write(file.content, to: target, mode: mode)
            try PodFiles.setOwner(target, user: file.user, group: group)
            // The group of a Pod (fsGroup) may read what only root could.
            if group != nil { try PodFiles.setMode(target, mode | 0o440) }
        }
    }

    private func own(_ folder: String, mode: mode_t) throws {
        try PodFiles.setOwner(folder, group: group)
        try PodFiles.setMode(folder, group == nil ? mode : mode | 0o2050)
    }

    /// Links for the first parts of all paths; those of files that are gone go, too.
    private func makeEntries() throws {
        let wanted = Set(files.compactMap { $0.path.split(separator: "/").first.map(String.init) })
        for entry in try FileTree.entries(of: path) where !entry.hasPrefix("..") {
            if !wanted.contains(entry) { try FileTree.remove("\(path)/\(entry)") }
        }
        for entry in wanted.sorted() {
            let target = "..data/\(entry)"
            if FileTree.target(of: "\(path)/\(entry)") == target { continue }
            guard symlink(target, "\(path)/\(entry)") == 0 else {
                throw SystemError("link \(path)/\(entry)")
            }
        }
    }

    /// Nothing is written when nothing has changed, so that watchers of the files stay asleep.
    private func isCurrent(version: String) -> Bool {
        guard let present = try? FileTree.files(below: version), present.count == files.count
        else { return false }
        return files.allSatisfy { file in
            let path = "\(version)/\(file.path)"
            let mode = mode_t(file.mode & 0o777) | (group == nil ? 0 : 0o440)
            guard let status = try? PodFiles.status(path), status.mode & 0o777 == mode,
                let content = try? PodFiles.tail(of: path, limit: file.content.count + 1)
            else { return false }
            return content == file.content
        }
    }
}
