package import Base

/// An ARP packet for IPv4 over Ethernet (RFC 826).
package struct ARPPacket: Equatable {
    static let etherType: UInt16 = 0x0806
    static let ethernet: UInt16 = 1
    static let broadcast: [UInt8] = Array(repeating: 0xFF, count: 6)
    /// Hardware type, protocol type, the two address lengths, and the operation's first byte.
    private static let header: [UInt8] = [0, 1, 8, 0, 6, 4, 0]

    package var isRequest: Bool
    package var senderHardware: [UInt8]
    package var sender: IPv4Address
    package var targetHardware: [UInt8]
    package var target: IPv4Address

    package var bytes: [UInt8] {
        let operation: [UInt8] = [isRequest ? 1 : 2]
        return [
            Self.header, operation, senderHardware, sender.octets, targetHardware, target.octets,
        ]
        .flatMap { $0 }
    }

    /// Nil for anything but a question; another holder's announcement is none.
    package func response(from hardware: [UInt8]) -> ARPPacket? {
        guard isRequest, sender != target else { return nil }
        return ARPPacket(
            isRequest: false, senderHardware: hardware, sender: target,
            targetHardware: senderHardware, target: sender)
    }

    /// A gratuitous request (RFC 5227 §2.3) and a reply, since some routers heed only one kind.
    static func announcements(of address: IPv4Address, at hardware: [UInt8]) -> [ARPPacket] {
        [true, false].map { isRequest in
            ARPPacket(
                isRequest: isRequest, senderHardware: hardware, sender: address,
                targetHardware: isRequest ? Array(repeating: 0, count: 6) : hardware,
                target: address)
        }
    }
}

extension ARPPacket {
    package init?(_ bytes: [UInt8]) {
        guard bytes.count >= 28, bytes.starts(with: Self.header), (1...2).contains(bytes[7]) else {
            return nil
        }
        func address(at offset: Int) -> IPv4Address {
            IPv4Address(number: bytes[offset..<offset + 4].reduce(0) { $0 << 8 | UInt32($1) })
        }
        self.init(
            isRequest: bytes[7] == 1, senderHardware: Array(bytes[8..<14]), sender: address(at: 14),
            targetHardware: Array(bytes[18..<24]), target: address(at: 24))
    }
}
