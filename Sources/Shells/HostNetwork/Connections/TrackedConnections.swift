import Base
import Glibc
import HostSystem
import Services

/// Reads the kernel's connection tracking table over netlink. The numbers are from
/// `linux/netfilter/nfnetlink_conntrack.h`.
enum TrackedConnections {
    private typealias Bytes = UnsafeRawBufferPointer

    /// From SYN_RECV to LAST_ACK, the states in which a socket can wait for its peer.
    private static let openStates: ClosedRange<UInt8> = 2...6
    /// A connection stays in CLOSE for 10 s after a reset was sent, whether or not that arrived.
    private static let resetState: UInt8 = 8

    typealias Visitor = (_ client: TCPSocket, _ server: TCPSocket, _ isOpen: Bool) -> Void

    /// Calls `body` for each TCP connection that is open or has just been reset.
    static func dump(_ body: Visitor) throws(ShellError) {
        let operation: String = "read the connection tracking table"
        // NETLINK_NETFILTER.
        let descriptor: Int32 = socket(
            AF_NETLINK, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), 12)
        guard descriptor >= 0 else { throw .system(operation) }
        defer { close(descriptor) }
        // IPCTNL_MSG_CT_GET, with NLM_F_REQUEST and NLM_F_DUMP.
        let request: [UInt32] = [20, 0x0301_0101, 0, 0, UInt32(AF_INET)]
        guard send(descriptor, request, 20, 0) == 20 else { throw .system(operation) }
        let buffer: UnsafeMutableRawBufferPointer = .allocate(byteCount: 65_536, alignment: 4)
        defer { buffer.deallocate() }
        while true {
            let count: Int = recv(descriptor, buffer.baseAddress, buffer.count, 0)
            guard count > 0 || errno == EINTR else { throw .system(operation) }
            var rest: Bytes = Bytes(rebasing: buffer.prefix(max(0, count)))
            while rest.count >= 20, case let length = Int(rest.load(as: UInt32.self)), length >= 20
            {
                // NLMSG_ERROR and NLMSG_DONE both end the dump with a negated errno.
                guard rest.load(fromByteOffset: 4, as: UInt16.self) > 3 else {
                    let code: Int32 = rest.load(fromByteOffset: 16, as: Int32.self)
                    guard code >= 0 else { throw .system(operation, -code) }
                    return
                }
                read(Bytes(rebasing: rest.prefix(length).dropFirst(20)), body)
                rest = Bytes(rebasing: rest.dropFirst((length + 3) & ~3))
            }
        }
    }

    private static func read(_ entry: Bytes, _ body: Visitor) {
        // CTA_PROTOINFO, CTA_PROTOINFO_TCP, CTA_PROTOINFO_TCP_STATE.
        guard let state = attribute(1, attribute(1, attribute(4, entry))).first,
            openStates.contains(state) || state == resetState
        else { return }
        // CTA_TUPLE_ORIG and CTA_TUPLE_REPLY.
        body(sender(of: attribute(1, entry)), sender(of: attribute(2, entry)), state != resetState)
    }

    private static func sender(of tuple: Bytes) -> TCPSocket {
        let (addresses, ports): (Bytes, Bytes) = (attribute(1, tuple), attribute(2, tuple))
        func end(address: UInt16, port: UInt16) -> TCPEndpoint {
            TCPEndpoint(
                IPv4Address(
                    number: attribute(address, addresses).reduce(0) { $0 << 8 | UInt32($1) }),
                attribute(port, ports).reduce(0) { $0 << 8 | UInt16($1) })
        }
        return TCPSocket(local: end(address: 1, port: 2), remote: end(address: 2, port: 3))
    }

    /// Returns no bytes if the attribute is missing.
    private static func attribute(_ type: UInt16, _ attributes: Bytes) -> Bytes {
        var rest: Bytes = attributes
        while rest.count >= 4, case let length = Int(rest.load(as: UInt16.self)), length >= 4 {
            if rest.load(fromByteOffset: 2, as: UInt16.self) & 0x3FFF == type {
                return Bytes(rebasing: rest.prefix(length).dropFirst(4))
            }
            rest = Bytes(rebasing: rest.dropFirst((length + 3) & ~3))
        }
        return Bytes(start: nil, count: 0)
    }
}
