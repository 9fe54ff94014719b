import Base
import Glibc

/// The mounts that this process sees.
package enum Mounts {
    private static func resolved(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real)
    }

    private static func escaped(_ path: String) -> String {
        let escapes: [UInt8: String] = [
            0x09: "\\011", 0x0A: "\\012", 0x20: "\\040", 0x5C: "\\134",
        ]
        let bytes: [UInt8] = path.utf8.flatMap { escapes[$0].map { Array($0.utf8) } ?? [$0] }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// As the kernel would list a mount there. Touches no mount: a blocklisted one fails, and one
    /// that is cut off hangs.
    package static func listedName(of path: String) -> String? {
        let slash: String.Index = path.lastByteIndex(of: "/") ?? path.startIndex
        return resolved(String(path[..<slash])).map { escaped($0 + path[slash...]) }
    }

    /// The device and the root that a bind mount of the path would have.
    package static func source(of path: String) -> (device: String, root: [Substring])? {
        guard let real = resolved(path) else { return nil }
        let parts: [Substring] = escaped(real).splitBytes(separator: "/")
        let above: [ProcessMount] = ProcessMount.all(of: "self").reversed().filter {
            parts.starts(with: $0.point.splitBytes(separator: "/"))
        }
        guard let mount = above.max(by: { $0.point.utf8.count < $1.point.utf8.count }) else {
            return nil
        }
        let depth: Int = mount.point.splitBytes(separator: "/").count
        return (mount.device, mount.root.splitBytes(separator: "/") + parts.dropFirst(depth))
    }

    package static func has(_ path: String) throws -> Bool {
        guard let real = listedName(of: path) else { return false }
        return try SystemFile.text(of: "/proc/self/mounts").splitBytes(separator: "\n").contains {
            $0.splitBytes(separator: " ", maxSplits: 2).dropFirst().first == real[...]
        }
    }
}
