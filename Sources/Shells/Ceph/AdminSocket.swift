import Glibc
import HostSystem
import JSON
import ReplicatedStorage

/// Asks a daemon of this node, without a quorum and without the half second that `ceph` takes to
/// start. A request is JSON and a NUL; the response is JSON after four bytes of length.
enum AdminSocket {
    /// This blocks.
    static var osdUsage: OSDUsage? {
        // An OSD aborts if it is asked for its usage while it mounts its store.
        guard ask(.osd, ["prefix": "status"])?["state"]?.string == "active" else { return nil }
        return ask(.osd, ["prefix": "bluestore bluefs device info"]).flatMap { OSDUsage($0) }
    }

    /// Nil if the daemon does not respond. This blocks.
    static func ask(_ daemon: CephDaemon, _ request: JSON) -> JSON? {
        let descriptor: Int32 = socket(
            AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(descriptor) }
        var limit: timeval = timeval(tv_sec: 2, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(
                descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
        var address: sockaddr_un = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) {
            $0.copyBytes(from: "\(CephFiles.run)/\(daemon.rawValue).asok".utf8)
        }
        let result: Int32 = withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        let bytes: [UInt8] = request.bytes + [0]
        guard result == 0, send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
        else { return .none }
        var response: [UInt8] = []
        var buffer: [UInt8] = Array(repeating: 0, count: 16_384)
        while case let count = recv(descriptor, &buffer, buffer.count, 0), count > 0 {
            response += buffer[..<count]
        }
        // A metadata server passes on whatever bytes a Pod has put into a file's name.
        return try? JSON(
            parsing: Array(String(decoding: response.dropFirst(4), as: UTF8.self).utf8))
    }
}
