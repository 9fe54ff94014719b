import Base

/// An ACK in the name of a socket's peer, with a sequence number outside of the socket's window.
/// The socket drops it and sends an ACK of its own, as for a keepalive (RFC 9293 §3.10.7.4).
///
/// A SYN would do that too, but Linux before 6.0 responds to only 1,000 of those a second, and a
/// listener would take it for a new connection.
package enum TCPProbe {
    /// The packet mark that exempts a probe from connection tracking and NAT.
    package static let mark: UInt32 = 0x170
    /// The sequence and acknowledgment numbers. They are half of the number space apart, so that
    /// one is outside of any window, and one pair looks like an old duplicate to a firewall.
    static let numbers: [UInt32] = [0x706F_646D, 0xF06F_646D]

    /// Returns the IP packet. The kernel fills in the IP checksum.
    ///
    /// - Parameter attempt: four attempts in a row use all pairs of numbers.
    package static func packet(to socket: TCPSocket, attempt: Int) -> [UInt8] {
        let (source, target): (TCPEndpoint, TCPEndpoint) = (socket.remote, socket.local)
        var words: [UInt32] = [
            0x4500_0028,  // IPv4, 40 bytes
            0x0000_4000,  // don't fragment
            0x4006_0000,  // TTL 64, TCP
            source.address.number, target.address.number,
            UInt32(source.port) << 16 | UInt32(target.port),
            numbers[attempt & 1], numbers[attempt >> 1 & 1],
            0x5010_FFFF,  // ACK, and the window
            0,
        ]
        // The pseudo-header adds the protocol and the segment's length.
        var sum: UInt32 = 6 + 20
        for word in words[3...] { sum += word >> 16 + word & 0xFFFF }
        while sum > 0xFFFF { sum = sum >> 16 + sum & 0xFFFF }
        words[9] = ~sum << 16
        return words.map(\.bigEndian).withUnsafeBytes { Array($0) }
    }
}
