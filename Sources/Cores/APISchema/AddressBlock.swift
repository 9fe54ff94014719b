import Base

/// A block of addresses of either family, such as `10.0.0.0/8`.
package struct AddressBlock: Equatable {
    private let address: [UInt8]
    private let prefix: Int

    /// Reads leading zeros, too, and bits behind the prefix, as the first versions of Kubernetes
    /// did; ``fault(of:)`` names them.
    package init?(_ text: String) {
        let parts = text.splitBytes(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let prefix = Self.number(parts[1], max: 128),
            let address = Self.bytes(ofIPv4: parts[0]) ?? IPText.bytes(ofIPv6: String(parts[0])),
            prefix <= address.count * 8
        else { return nil }
        self.address = address
        self.prefix = prefix
    }

    private static func bytes(ofIPv4 text: Substring) -> [UInt8]? {
        let parts = text.splitBytes(separator: ".", omittingEmptySubsequences: false)
        let bytes = parts.compactMap { number($0, max: 255) }.map { UInt8($0) }
        return parts.count == 4 && bytes.count == 4 ? bytes : nil
    }

    private static func number(_ text: Substring, max: Int) -> Int? {
        guard text.utf8.allSatisfy({ (48...57).contains($0) }), let number = Int(text) else {
            return nil
        }
        return number <= max ? number : nil
    }

    private func bit(_ index: Int) -> Bool { address[index / 8] & (0x80 >> (index % 8)) != 0 }

    /// Whether the other block lies in this one and is smaller.
    package func strictlyContains(_ other: AddressBlock) -> Bool {
        address.count == other.address.count && prefix < other.prefix
            && (0..<prefix).allSatisfy { bit($0) == other.bit($0) }
    }

    /// What is wrong with a text that is to name a block (`IsValidCIDRForLegacyField`).
    package static func fault(of text: String) -> String? {
        guard let block = AddressBlock(text) else {
            return "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"
        }
        let numbers = text.split { $0 == "." || $0 == "/" }.filter { !$0.containsBytes(":") }
        if numbers.contains(where: { $0.count > 1 && $0.first == "0" }) {
            return "must not have leading 0s in IP or prefix length"
        }
        if block.address.starts(with: IPText.mappedPrefix) {
            return "must not have an IPv4-mapped IPv6 address"
        }
        if (block.prefix..<block.address.count * 8).contains(where: block.bit) {
            return "must not have bits set beyond the prefix length"
        }
        return nil
    }
}
