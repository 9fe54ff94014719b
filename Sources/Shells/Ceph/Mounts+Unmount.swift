import Base
import HostSystem

extension Mounts {
    static func unmount(_ path: String) async throws {
        guard try has(path) else { return }
        try await execute(["umount", "--no-canonicalize", path], limit: .minutes(10))
    }
}
