import Base
import Foundation
import HostSystem

/// The mounts that this process sees.
package enum Mounts {
    /// As the kernel would list a mount there. Touches no mount: a blocklisted one fails, and one
    /// that is cut off hangs.
    static func listedName(of path: String) -> String? {
        let slash: String.Index = path.lastByteIndex(of: "/") ?? path.startIndex
        guard let parent = realpath(String(path[..<slash]), nil) else { return nil }
        defer { free(parent) }
        return (String(cString: parent) + path[slash...]).replacing(" ", with: "\\040")
    }

    /// The device and the root that a bind mount of the path would have.
    package static func source(of path: String) -> (device: String, root: [Substring])? {
        guard let parts = listedName(of: path)?.splitBytes(separator: "/") else { return nil }
        let above: [ProcessMount] = ProcessMount.all(of: "self").reversed().filter {
            parts.starts(with: $0.point.splitBytes(separator: "/"))
        }
        guard let mount = above.max(by: { $0.point.utf8.count < $1.point.utf8.count }) else {
            return nil
        }
        let depth: Int = mount.point.splitBytes(separator: "/").count
        return (mount.device, mount.root.splitBytes(separator: "/") + parts.dropFirst(depth))
    }

    static func has(_ path: String) throws -> Bool {
        guard let real = listedName(of: path) else { return false }
        return try SystemFile.text(of: "/proc/self/mounts").splitBytes(separator: "\n").contains {
            $0.splitBytes(separator: " ", maxSplits: 2).dropFirst().first == real[...]
        }
    }

    static func unmount(_ path: String) async throws {
        guard try has(path) else { return }
        try await execute(["umount", "--no-canonicalize", path], limit: .minutes(10))
    }
}
