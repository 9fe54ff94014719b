import Base

/// The LoadBalancer addresses that a node holds, as it gossips them.
///
/// To fit into a tag, it has one bit for each last octet. So it may cover more addresses than the
/// node holds, which is harmless as long as all nodes go by the same claims.
package struct AddressClaim: Sendable, Equatable {
    private var bits: [UInt8] = Array(repeating: 0, count: 32)
    /// The node was alone a moment ago, and took addresses that others may have served all along.
    private var isWeak: Bool

    init(_ addresses: some Sequence<IPv4Address>, isWeak: Bool) {
        self.isWeak = isWeak
        for number in addresses.map(\.number) { bits[Int(number % 256 / 8)] |= 1 << (number % 8) }
    }

    package init?(tag: String) {
        guard let bytes = Base64.decode(tag), bytes.count == 33 else { return nil }
        (bits, isWeak) = (Array(bytes.dropLast()), bytes.last != 0)
    }

    package var tag: String { Base64.encode(bits + [isWeak ? 1 : 0]) }

    /// Zero for an address that it does not cover.
    func strength(for address: IPv4Address) -> Int {
        let number: UInt32 = address.number
        return bits[Int(number % 256 / 8)] & (1 << (number % 8)) == 0 ? 0 : isWeak ? 1 : 2
    }
}
