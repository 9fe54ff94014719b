package import Base
import Glibc

/// An IPv4 socket for a short exchange on a thread that may wait. It belongs to that thread.
package final class BlockingSocket {
    package enum Kind: Sendable {
        case tcp, udp, icmp
        /// Sends whole IP packets.
        case raw
    }

    package struct Endpoint: Sendable, Equatable {
        package let address: IPv4Address
        package let port: UInt16

        package init(_ address: IPv4Address, port: UInt16 = 0) {
            (self.address, self.port) = (address, port)
        }

        fileprivate func withSocketAddress<Value>(_ body: (inout sockaddr, socklen_t) -> Value)
            -> Value
        {
            var own: sockaddr_in = sockaddr_in()
            (own.sin_family, own.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
            own.sin_addr.s_addr = address.number.bigEndian
            var generic: sockaddr = unsafeBitCast(own, to: sockaddr.self)
            return body(&generic, socklen_t(MemoryLayout<sockaddr>.size))
        }
    }

    private let descriptor: Int32

    package init(_ kind: Kind, at local: Endpoint) throws(ShellError) {
        let type: __socket_type = kind == .tcp ? SOCK_STREAM : kind == .udp ? SOCK_DGRAM : SOCK_RAW
        descriptor = socket(
            AF_INET, Int32(type.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue),
            kind == .icmp ? Int32(IPPROTO_ICMP) : kind == .raw ? Int32(IPPROTO_RAW) : 0)
        var reuses: Int32 = kind == .tcp ? 1 : 0
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &reuses, 4)
        guard descriptor >= 0, local.withSocketAddress({ bind(descriptor, &$0, $1) }) == 0 else {
            throw .system("bind a socket to \(local.address)")
        }
    }

    deinit { close(descriptor) }

    package func setOption(_ option: Int32, to value: Int32) throws(ShellError) {
        guard setsockopt(descriptor, SOL_SOCKET, option, [value], 4) == 0 else {
            throw .system("set the socket option \(option)")
        }
    }

    /// The kernel then completes connections by itself.
    package func listen() throws(ShellError) {
        guard Glibc.listen(descriptor, 16) == 0 else { throw .system("listen on a socket") }
    }

    /// Listens, sends the bytes on each connection, and closes it.
    package func greet(with bytes: [UInt8], until deadline: Instant) throws(ShellError) {
        try listen()
        while .now < deadline, wait(for: POLLIN, until: deadline) != 0 {
            let connection: Int32 = accept(descriptor, nil, nil)
            guard connection >= 0 else {
                if errno == EAGAIN || errno == ECONNABORTED { continue }
                throw .system("accept a connection")
            }
            Glibc.send(connection, bytes, bytes.count, Int32(MSG_NOSIGNAL))
            close(connection)
        }
    }

    package func connect(to peer: Endpoint, by deadline: Instant) -> Bool {
        guard peer.withSocketAddress({ Glibc.connect(descriptor, &$0, $1) }) != 0 else {
            return true
        }
        return errno == EINPROGRESS && wait(for: POLLOUT, until: deadline) == POLLOUT
    }

    /// What the kernel rejects is lost, as on the network.
    package func send(_ bytes: [UInt8], to peer: Endpoint) {
        _ = peer.withSocketAddress { sendto(descriptor, bytes, bytes.count, 0, &$0, $1) }
    }

    /// The first 256 bytes of the next datagram; for ICMP, from its IP header on.
    package func receive(until deadline: Instant) -> (bytes: [UInt8], sender: Endpoint)? {
        guard wait(for: POLLIN, until: deadline) != 0 else { return nil }
        var bytes: [UInt8] = Array(repeating: 0, count: 256)
        var (generic, length): (sockaddr, socklen_t) = (sockaddr(), 16)
        let count: Int = recvfrom(descriptor, &bytes, 256, 0, &generic, &length)
        let sender: sockaddr_in = unsafeBitCast(generic, to: sockaddr_in.self)
        let address: IPv4Address = IPv4Address(number: sender.sin_addr.s_addr.bigEndian)
        return (
            Array(bytes.prefix(max(0, count))), Endpoint(address, port: sender.sin_port.bigEndian)
        )
    }

    private func wait(for event: Int32, until deadline: Instant) -> Int32 {
        var entry: pollfd = pollfd(fd: descriptor, events: Int16(event), revents: 0)
        while poll(&entry, 1, Int32(clamping: max(0, (deadline - .now).milliseconds))) < 0 {
            guard errno == EINTR else { break }
        }
        return Int32(entry.revents)
    }
}
