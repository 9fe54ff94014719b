package import Base
import Glibc
package import HostSystem
import NIOCore

/// Passes open sockets to another process, through a Unix socket that only its owner can use
/// (`SCM_RIGHTS` in unix(7)).
package struct SocketHandover: Sendable {
    private let path: String

    /// A control message, in the layout that the `CMSG` macros give it on 64-bit Linux.
    private struct Rights {
        var lengthBytes: Int = 0
        var level: Int32 = SOL_SOCKET
        var type: Int32 = Int32(SCM_RIGHTS)
        var descriptors: (Int32, Int32, Int32, Int32) = (-1, -1, -1, -1)
    }

    private static let descriptorsMax: Int = 4
    /// The giver may still be starting.
    private static let takeTimeout: Span = .seconds(3)

    package init(path: String) { self.path = path }

    /// Returns the listener for ``give(_:through:within:)``. From now on, a taker waits for that.
    package func listen() throws(ShellError) -> Int32 {
        unlink(path)
        let listener: Int32 = Self.makeSocket()
        guard call(bind, on: listener), chmod(path, 0o600) == 0, Glibc.listen(listener, 1) == 0
        else {
            let error: ShellError = .system("listen on \(path)")
            close(listener)
            throw error
        }
        return listener
    }

    /// False if nobody took the sockets in time.
    package static func give(_ sockets: [Int32], through listener: Int32, within limit: Span)
        -> Bool
    {
        guard sockets.count <= descriptorsMax, isReadable(listener, within: limit) else {
            return false
        }
        let connection: Int32 = accept(listener, nil, nil)
        guard connection >= 0 else { return false }
        defer { close(connection) }
        var rights: Rights = Rights(lengthBytes: MemoryLayout<cmsghdr>.size + 4 * sockets.count)
        withUnsafeMutableBytes(of: &rights.descriptors) { target in
            sockets.withUnsafeBytes { target.copyMemory(from: $0) }
        }
        return transfer(&rights) { sendmsg(connection, &$0, Int32(MSG_NOSIGNAL)) }
    }

    /// The sockets on offer; none if nobody offers any.
    package func take() -> [Int32] {
        let connection: Int32 = Self.makeSocket()
        defer { close(connection) }
        defer { unlink(path) }
        var rights: Rights = Rights()
        guard call(connect, on: connection), Self.isReadable(connection, within: Self.takeTimeout),
            Self.transfer(&rights, { recvmsg(connection, &$0, Int32(MSG_CMSG_CLOEXEC)) })
        else { return [] }
        let count: Int = max(0, rights.lengthBytes - MemoryLayout<cmsghdr>.size) / 4
        return withUnsafeBytes(of: rights.descriptors) {
            Array($0.bindMemory(to: Int32.self).prefix(count))
        }
    }

    private static func makeSocket() -> Int32 {
        socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    }

    private func call(
        _ function: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32, on descriptor: Int32
    ) -> Bool {
        let address: SocketAddress? = try? SocketAddress(unixDomainSocketPath: path)
        return address?.withSockAddr { function(descriptor, $0, socklen_t($1)) } == 0
    }

    private static func isReadable(_ descriptor: Int32, within limit: Span) -> Bool {
        var watched: pollfd = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        while true {
            let count: Int32 = poll(&watched, 1, Int32(clamping: limit.milliseconds))
            if count >= 0 || errno != EINTR { return count > 0 }
        }
    }

    /// Sends or receives the control message with the one byte of data that it needs.
    private static func transfer(_ rights: inout Rights, _ move: (inout msghdr) -> Int) -> Bool {
        var byte: UInt8 = 0
        return withUnsafeMutableBytes(of: &byte) { data in
            var vector: iovec = iovec(iov_base: data.baseAddress, iov_len: 1)
            return withUnsafeMutablePointer(to: &vector) { vector in
                withUnsafeMutableBytes(of: &rights) { control in
                    var message: msghdr = msghdr(
                        msg_name: nil, msg_namelen: 0, msg_iov: vector, msg_iovlen: 1,
                        msg_control: control.baseAddress, msg_controllen: control.count,
                        msg_flags: 0)
                    return move(&message) == 1
                }
            }
        }
    }
}
