package import AddOns
import Base
import Glibc
import HostSystem
import YAML

/// Reads the manifests of the add-on directory. A file counts as changed or deleted only when two
/// scans in a row agree, because a half-written one would delete the objects that it lacks.
package struct AddOnDirectory: Sendable {
    /// Tells the versions of a file apart without reading it.
    private struct Stamp: Equatable, Sendable {
        var inode: UInt64 = 0
        var bytes: Int = 0
        /// The ctime, which unlike the mtime also advances when an old copy is put back.
        var changedAt: [Int64] = []
        /// Why the file is not read.
        var obstacle: String?
    }

    private let path: String
    private var seen: [String: Stamp] = [:]
    private var read: [String: Stamp] = [:]
    package private(set) var files: [String: AddOnFile] = [:]
    /// For the log: entries that are no manifests, except hidden files and backups.
    package private(set) var skipped: [String] = []

    package init(path: String) { self.path = path }

    /// A directory that is missing has no files.
    package mutating func scan() throws {
        let stamps: [String: Stamp] = try stamps()
        for name in Set(stamps.keys).union(files.keys) {
            if stamps[name] != seen[name] {
                files[name] = files[name] ?? .unread
            } else if let stamp = stamps[name] {
                if read[name] != stamp { load(name, stamp) }
            } else {
                (files[name], read[name]) = (nil, nil)
            }
        }
        seen = stamps
    }

    private mutating func stamps() throws -> [String: Stamp] {
        var stamps: [String: Stamp] = [:]
        var totalBytes: Int = 0
        skipped = []
        for name in try FileTree.entries(of: path) where !StaticManifests.isHiddenOrBackup(name) {
            guard [".yaml", ".yml", ".json"].contains(where: name.lowercased().hasByteSuffix) else {
                skipped.append("\(path)/\(name): skipped: add-ons are .yaml, .yml or .json files")
                continue
            }
            var stamp: Stamp = stamp(of: name)
            if stamps.count >= AddOnLimits.filesMax {
                stamp.obstacle = "the directory has more than \(AddOnLimits.filesMax) manifests"
            } else if stamp.obstacle == nil {
                totalBytes += stamp.bytes
                if totalBytes > AddOnLimits.directoryBytesMax {
                    stamp.obstacle =
                        "the directory has more than \(AddOnLimits.directoryBytesMax >> 20) MiB"
                }
            }
            stamps[name] = stamp
        }
        return stamps
    }

    private func stamp(of name: String) -> Stamp {
        var status: stat = stat()
        guard stat("\(path)/\(name)", &status) == 0 else {
            return Stamp(obstacle: String(cString: strerror(errno)))
        }
        var stamp: Stamp = Stamp(
            inode: UInt64(status.st_ino), bytes: status.st_size,
            changedAt: [Int64(status.st_ctim.tv_sec), Int64(status.st_ctim.tv_nsec)])
        if status.st_mode & S_IFMT != S_IFREG {
            stamp.obstacle = "is not a regular file"
        } else if stamp.bytes > AddOnLimits.fileBytesMax {
            stamp.obstacle = "is larger than \(AddOnLimits.fileBytesMax >> 20) MiB; split it"
        } else if stamp.bytes == 0 {
            // A shell empties the file long before the command that it redirects writes anything.
            stamp.obstacle = "is empty; to delete all of its objects, leave a comment in it"
        }
        return stamp
    }

    private mutating func load(_ name: String, _ stamp: Stamp) {
        let origin: String = "\(path)/\(name)"
        if let obstacle = stamp.obstacle {
            (files[name], read[name]) = (.rejected("\(origin): \(obstacle)"), stamp)
            return
        }
        do {
            let text: [UInt8] = try File(opening: origin, O_RDONLY | O_NONBLOCK)
                .read(countMax: stamp.bytes)
            guard self.stamp(of: name) == stamp else { return }
            files[name] = Self.parse(text, name: name, origin: origin, rank: stamp.changedAt)
            read[name] = stamp
        } catch {
            files[name] = .rejected("\(error)")
        }
    }

    private static func parse(
        _ text: [UInt8], name: String, origin: String, rank: [Int64]
    ) -> AddOnFile {
        let manifests: [ManifestReader.Manifest]
        do {
            manifests = try ManifestReader.manifests(in: text)
        } catch {
            // An unquoted password that begins with an asterisk is read as the name of an anchor.
            guard error.reason.hasBytePrefix("unknown anchor") else {
                return .rejected(error.description(in: origin))
            }
            return .rejected("\(origin):\(error.line ?? 1): unknown anchor; quote the value")
        }
        do {
            return .read(
                try AddOn(
                    name: name, origin: origin, rank: rank,
                    manifests: manifests.map { ($0.object, $0.line) }))
        } catch {
            return .rejected(error.message)
        }
    }
}
