import Glibc
package import NIOCore

/// A UDP and a TCP socket on one port. They are plain descriptors, so that they can pass from one
/// daemon to the next.
package struct DNSSockets: Sendable {
    package let datagram: Int32
    package let stream: Int32

    /// Room for the queries of a restart: some ten thousand over UDP.
    private static let receiveBufferBytes: Int32 = 4 << 20
    private static let backlog: Int32 = 4_096

    /// Takes the sockets of an earlier daemon, in the order of ``descriptors``.
    package static func pairs(of descriptors: [Int32]) -> [DNSSockets] {
        stride(from: 1, to: descriptors.count, by: 2).map {
            DNSSockets(datagram: descriptors[$0 - 1], stream: descriptors[$0])
        }
    }

    private init(datagram: Int32, stream: Int32) {
        self.datagram = datagram
        self.stream = stream
    }

    /// Throws NIO's `IOError` if either transport's port is in use.
    package init(address: String, port: Int) throws {
        let local: SocketAddress = try SocketAddress(ipAddress: address, port: port)
        stream = try Self.bind(SOCK_STREAM, to: local)
        do {
            datagram = try Self.bind(SOCK_DGRAM, to: Self.address(of: stream) ?? local)
        } catch {
            Glibc.close(stream)
            throw error
        }
        // Only root may exceed `net.core.rmem_max`.
        for option in [SO_RCVBUF, SO_RCVBUFFORCE] {
            Self.set(option, to: Self.receiveBufferBytes, on: datagram)
        }
        listen()
    }

    package var descriptors: [Int32] { [datagram, stream] }
    package var address: SocketAddress? { Self.address(of: stream) }

    func listen() { Glibc.listen(stream, Self.backlog) }

    package func close() { for descriptor in descriptors { Glibc.close(descriptor) } }

    private static func bind(_ type: __socket_type, to local: SocketAddress) throws -> Int32 {
        let flags: UInt32 = type.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
        let descriptor: Int32 = socket(AF_INET, Int32(flags), 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        // Connections that are closing do not count.
        if type == SOCK_STREAM { set(SO_REUSEADDR, to: 1, on: descriptor) }
        guard local.withSockAddr({ Glibc.bind(descriptor, $0, socklen_t($1)) }) == 0 else {
            let error: IOError = IOError(errnoCode: errno, reason: "bind")
            Glibc.close(descriptor)
            throw error
        }
        return descriptor
    }

    private static func set(_ option: Int32, to value: Int32, on descriptor: Int32) {
        var value: Int32 = value
        setsockopt(descriptor, SOL_SOCKET, option, &value, 4)
    }

    private static func address(of descriptor: Int32) -> SocketAddress? {
        withUnsafeTemporaryAllocation(of: sockaddr_in.self, capacity: 1) { address in
            var length: socklen_t = socklen_t(MemoryLayout<sockaddr_in>.size)
            let result: Int32 = address.withMemoryRebound(to: sockaddr.self) {
                getsockname(descriptor, $0.baseAddress, &length)
            }
            return result == 0 ? SocketAddress(address[0]) : nil
        }
    }
}
