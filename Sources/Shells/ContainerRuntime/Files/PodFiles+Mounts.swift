import Base
import Glibc
import HostSystem

/// Mounts below the folder of a Pod, which go before the folder does.
extension PodFiles {
    /// Unmounts what is mounted below the folder, innermost first, then removes it. Nothing is
    /// removed while a mount is left: it may be somebody's data.
    static func removePodDirectory(_ path: String, logDirectory: String?) throws {
        try path.splitBytes(separator: "/").last.map(KubeletPodDirectory.init)?.remove()
        try unmount(below: path)
        try FileTree.remove(path)
        LocalVolumeIdentity(path: path).remove()
        try syncIfLocalVolume(path)
        guard let logDirectory else { return }
        try LogLinks(besideFolderOf: logDirectory).removeAll(to: logDirectory)
        try FileTree.remove(logDirectory)
    }

    /// - Parameter mayDetach: whether a busy mount may be taken out of sight while it stays in use.
    static func unmount(below path: String, mayDetach: Bool = true) throws {
        for mountPoint in try mountPoints(below: path).reversed() {
            guard umount2(mountPoint, 0) == 0
                || (mayDetach && umount2(mountPoint, Int32(MNT_DETACH)) == 0)
            else { throw SystemError("unmount \(mountPoint)") }
        }
        let left = try mountPoints(below: path)
        guard left.isEmpty else { throw SystemError("unmount \(left[0])", errno: EBUSY) }
    }

    /// In the order they were mounted.
    static func mountPoints(below path: String) throws -> [String] {
        guard let path = try resolved(path) else { return [] }
        let table = try SystemFile.bytes(of: "/proc/self/mountinfo")
        return table.split(separator: UInt8(ascii: "\n")).compactMap { line in
            let fields = line.split(separator: UInt8(ascii: " "), maxSplits: 5)
            guard fields.count > 4 else { return nil }
            let point = unescaped(fields[4])
            return point == path || point.hasBytePrefix(path + "/") ? point : nil
        }
    }

    /// Touches no mount, since it may hang.
    static func isFUSEMount(_ path: String) throws -> Bool {
        guard let path = try resolved(path) else { return false }
        let table: [UInt8] = try SystemFile.bytes(of: "/proc/self/mounts")
        return table.split(separator: UInt8(ascii: "\n")).contains { line in
            let fields: [ArraySlice<UInt8>] = line.split(separator: UInt8(ascii: " "), maxSplits: 3)
            return fields.count > 2 && fields[2].starts(with: "fuse".utf8)
                && unescaped(fields[1]) == path
        }
    }

    /// The path as the mount table spells it; nil when its parent does not exist. The last
    /// component is not resolved: it may be the mount of an NFS server that is down.
    private static func resolved(_ path: String) throws -> String? {
        guard let name = path.splitBytes(separator: "/").last else { return path }
        guard let real = realpath(parent(of: String(path[..<name.endIndex])), nil) else {
            if errno == ENOENT { return nil }
            throw SystemError("resolve \(path)")
        }
        defer { free(real) }
        let directory = String(cString: real)
        return directory == "/" ? "/\(name)" : "\(directory)/\(name)"
    }

    /// Mount tables write blanks and backslashes as three octal digits.
    private static func unescaped(_ field: ArraySlice<UInt8>) -> String {
        guard field.contains(UInt8(ascii: "\\")) else {
            return String(decoding: field, as: UTF8.self)
        }
        var bytes: [UInt8] = []
        var rest = field
        while let byte = rest.popFirst() {
            let digits = rest.prefix(3)
            if byte == UInt8(ascii: "\\"), digits.count == 3,
                let code = UInt8(String(decoding: digits, as: UTF8.self), radix: 8)
            {
                bytes.append(code)
                rest.removeFirst(3)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
