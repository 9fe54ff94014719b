package import Base

/// The addresses that LoadBalancer Services may have.
package struct AddressPool: Sendable, Equatable {
    private var ranges: [ClosedRange<UInt32>] = []

    package static let sizeMax: Int = 4_096

    package init() {}

    /// Reads addresses, `FIRST-LAST` ranges and CIDRs. Nil if one is malformed, or if there are
    /// more than ``sizeMax`` addresses.
    package init?(_ entries: [String]) {
        for entry in entries {
            guard let range = Self.range(entry) else { return nil }
            ranges.append(range)
        }
        guard ranges.reduce(0, { $0 + $1.count }) <= Self.sizeMax else { return nil }
    }

    package var isEmpty: Bool { ranges.isEmpty }

    /// In the order of the configuration.
    package var addresses: [IPv4Address] { ranges.joined().map { IPv4Address(number: $0) } }

    package func contains(_ address: IPv4Address) -> Bool {
        ranges.contains { $0.contains(address.number) }
    }

    private static func range(_ entry: String) -> ClosedRange<UInt32>? {
        let text: String = entry.filter { $0 != " " }
        if text.containsBytes("/") {
            guard let network = IPv4Network(text) else { return nil }
            return network.base.number...(network.base.number + UInt32(network.size - 1))
        }
        let ends: [IPv4Address?] = text.splitBytes(separator: "-", omittingEmptySubsequences: false)
            .map { IPv4Address(String($0)) }
        guard ends.count <= 2, case let first?? = ends.first, case let last?? = ends.last,
            first <= last
        else { return nil }
        return first.number...last.number
    }
}
