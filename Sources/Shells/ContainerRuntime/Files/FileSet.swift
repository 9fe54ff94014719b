import Base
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
        guard files.allSatisfy(\.path.isForVolumeFile) else {
            throw SystemError("write files of \(path)", errno: EINVAL)
        }
        try PodFiles.makeDirectories(path, mode: 0o777)
        // What a folder in memory has besides stays.
        try own(Directory(path: path), mode: 0o777 | (PodFiles.status(path).mode & 0o1000))
        if let present = FileTree.target(of: dataLink), isCurrent(version: "\(path)/\(present)") {
            return try finish(present)
        }
        let version = try makeVersion()
        let name = String(version.dropFirstBytes(path.utf8.count + 1))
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
        where entry.hasBytePrefix("..") && entry != "..data" && entry != version {
            try FileTree.remove("\(path)/\(entry)")
        }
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
        let top = try Directory(path: version)
        try own(top, mode: 0o755)
        for file in files {
            var names = file.path.components.map { FileName($0.utf8) }
            let last = names.removeLast()
            var above = top
            for name in names {
                guard mkdirat(above.descriptor, name.cString, 0o755) == 0 || errno == EEXIST else {
                    throw SystemError("create directory \(name) in \(path)")
                }
                above = try above.subdirectory(name)
                try own(above, mode: 0o755)
            }
            let target = try above.open(last, O_WRONLY | O_CREAT | O_TRUNC, mode: 0o600)
            defer { close(target) }
            try PodFiles.write(file.content, to: target, named: "\(version)/\(file.path)")
            try PodFiles.setOwner(target, user: file.user, group: group)
            try PodFiles.setMode(target, mode(of: file))
        }
    }

    /// The group of a Pod (fsGroup) may read what only root could.
    private func mode(of file: VolumeFile) -> mode_t {
        mode_t(file.mode & 0o777) | (group == nil ? 0 : 0o440)
    }

    private func own(_ folder: Directory, mode: mode_t) throws {
        try withExtendedLifetime(folder) {
            try PodFiles.setOwner(folder.descriptor, group: group)
            try PodFiles.setMode(folder.descriptor, group == nil ? mode : mode | 0o2050)
        }
    }

    /// Links for the first parts of all paths; those of files that are gone go, too.
    private func makeEntries() throws {
        let wanted = Set(files.compactMap { $0.path.components.first.map(ExactText.init) })
        for entry in try FileTree.entries(of: path) where !entry.hasBytePrefix("..") {
            if !wanted.contains(ExactText(entry)) { try FileTree.remove("\(path)/\(entry)") }
        }
        for entry in wanted.sorted().map(\.text) {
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
            let mode = mode(of: file)
            guard let status = try? PodFiles.status(path), status.mode & 0o777 == mode,
                let content = try? PodFiles.tail(of: path, limit: file.content.count + 1)
            else { return false }
            return content == file.content
        }
    }
}
