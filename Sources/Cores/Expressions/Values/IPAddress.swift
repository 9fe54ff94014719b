import Base

/// An IPv4 or IPv6 address of an expression. One that maps the other family, or has a zone, is
/// none, as in Kubernetes.
package struct IPAddress: Hashable, Sendable, CustomStringConvertible {
    let number: UInt128
    let isIPv6: Bool

    var bits: Int { isIPv6 ? 128 : 32 }

    init(number: UInt128, isIPv6: Bool) {
        self.number = number
        self.isIPv6 = isIPv6
    }

    init?(_ text: String) {
        if let address = IPv4Address(text) {
            self.init(number: UInt128(address.number), isIPv6: false)
            return
        }
        guard let groups = Self.groups(of: text) else { return nil }
        let number = groups.reduce(0) { $0 << 16 | UInt128($1) }
        guard number >> 32 != 0xFFFF else { return nil }
        self.init(number: number, isIPv6: true)
    }

    /// Also one that maps an IPv4 address.
    static func isIPv6(_ text: String) -> Bool { groups(of: text) != nil }

    /// The eight groups of an IPv6 address (RFC 4291 §2.2).
    private static func groups(of text: String) -> [UInt16]? {
        let halves = text.splitBytes(separator: "::", omittingEmptySubsequences: false)
        guard text.containsBytes(":"), halves.count <= 2, !text.containsBytes(":::") else {
            return nil
        }
        var groups: [[UInt16]] = []
        for (position, half) in halves.enumerated() {
            guard let part = Self.groups(in: half, isLast: position == halves.count - 1) else {
                return nil
            }
            groups.append(part)
        }
        let count = groups.reduce(0) { $0 + $1.count }
        guard halves.count == 2 else { return count == 8 ? groups[0] : nil }
        guard count < 8 else { return nil }
        return groups[0] + Array(repeating: 0, count: 8 - count) + groups[1]
    }

    /// The last one may end with an IPv4 address.
    private static func groups(in text: Substring, isLast: Bool) -> [UInt16]? {
        guard !text.isEmpty else { return [] }
        let parts = text.splitBytes(separator: ":", omittingEmptySubsequences: false)
        var groups: [UInt16] = []
        for (position, part) in parts.enumerated() {
            if isLast, position == parts.count - 1, let address = IPv4Address(String(part)) {
                groups += [UInt16(address.number >> 16), UInt16(address.number & 0xFFFF)]
                continue
            }
            guard (1...4).contains(part.utf8.count), part.first != "+", part.first != "-",
                let group = UInt16(part, radix: 16)
            else { return nil }
            groups.append(group)
        }
        return groups
    }

    /// RFC 5952: the first of the longest runs of zeros is left out.
    package var description: String {
        guard isIPv6 else { return IPv4Address(number: UInt32(number)).description }
        let groups = (0..<8).map { UInt16(truncatingIfNeeded: number >> UInt128(112 - 16 * $0)) }
        var longest = 0..<1
        var start = 0
        for (position, group) in groups.enumerated() {
            if group != 0 { start = position + 1 }
            if position + 1 - start > longest.count { longest = start..<position + 1 }
        }
        func text(_ groups: ArraySlice<UInt16>) -> String {
            groups.map { String($0, radix: 16) }.joined(separator: ":")
        }
        guard longest.count > 1 else { return text(groups[...]) }
        return text(groups[..<longest.lowerBound]) + "::" + text(groups[longest.upperBound...])
    }
}

/// An address with the length of a prefix. What stands behind the prefix is kept.
package struct IPRange: Hashable, Sendable, CustomStringConvertible {
    let address: IPAddress
    let prefix: Int

    init?(_ text: String) {
        let parts = text.splitBytes(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPAddress(String(parts[0])),
            let prefix = Int(parts[1]), String(prefix) == parts[1],
            (0...address.bits).contains(prefix)
        else { return nil }
        self.init(address: address, prefix: prefix)
    }

    private init(address: IPAddress, prefix: Int) {
        self.address = address
        self.prefix = prefix
    }

    var masked: IPRange {
        let rest = UInt128(address.bits - prefix)
        let base = IPAddress(number: (address.number >> rest) << rest, isIPv6: address.isIPv6)
        return IPRange(address: base, prefix: prefix)
    }

    func contains(_ other: IPAddress) -> Bool {
        guard address.isIPv6 == other.isIPv6 else { return false }
        return (address.number ^ other.number) >> UInt128(address.bits - prefix) == 0
    }

    func contains(_ other: IPRange) -> Bool { prefix <= other.prefix && contains(other.address) }

    package var description: String { "\(address)/\(prefix)" }
}
