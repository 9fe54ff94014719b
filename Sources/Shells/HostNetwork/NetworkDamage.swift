import Base
import PodRoutes
import Services

/// What another program may have taken from the kernel.
package struct NetworkDamage: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// podmesh's own nftables tables.
    package static let tables: NetworkDamage = NetworkDamage(rawValue: 1)
    /// Routes, addresses, devices and forwarding.
    package static let routes: NetworkDamage = NetworkDamage(rawValue: 2)
    package static let hostPorts: NetworkDamage = NetworkDamage(rawValue: 4)
    package static let firewall: NetworkDamage = NetworkDamage(rawValue: 8)
    package static let all: NetworkDamage = [.tables, .routes, .hostPorts, .firewall]
}

/// Finds ``NetworkDamage`` in the kernel's netlink notifications (`netlink(7)`).
///
/// Invariant: a repair that finds nothing missing causes no damage here, or it would never end.
package struct NetlinkDecoder: Sendable {
    /// Those of podmesh that the current nftables transaction has deleted and not created again.
    private var deletedTables: Set<String> = []

    /// From `linux/rtnetlink.h` and `linux/netfilter/nf_tables.h`.
    private enum Kind: Int {
        case deleteAddress = 21
        case newRoute = 24
        case deleteRoute = 25
        case newSetting = 80
        case newTable = 0xA00
        case deleteTable = 0xA02
        case newChain = 0xA03
        case newRule = 0xA06
        case deleteRule = 0xA08
        case commit = 0xA0F
    }

    private static let headerBytes: Int = 16

    package init() {}

    package mutating func decode(_ datagram: ArraySlice<UInt8>) -> NetworkDamage {
        var damage: NetworkDamage = []
        var rest: ArraySlice<UInt8> = datagram
        while case let length = Self.number(rest.prefix(4)), length >= Self.headerBytes {
            if let kind = Kind(rawValue: Self.number(rest.dropFirst(4).prefix(2))) {
                damage.formUnion(decode(kind, rest.prefix(length).dropFirst(Self.headerBytes)))
            }
            rest = rest.dropFirst((length + 3) & ~3)
        }
        return damage
    }

    private mutating func decode(_ kind: Kind, _ body: ArraySlice<UInt8>) -> NetworkDamage {
        switch kind {
        case .deleteAddress: return .routes
        // A link that goes down loses its routes in silence; the kernel's own return with it.
        case .newRoute, .deleteRoute:
            let isOwn: Bool = body.dropFirst(5).first == UInt8(PodRoute.mark)
            return isOwn == (kind == .deleteRoute) ? .routes : []
        // The interface -1 stands for all of them, as in `net.ipv4.ip_forward`.
        case .newSetting:
            return Self.attribute(1, in: body) == [255, 255, 255, 255] ? .routes : []
        case .commit:
            defer { deletedTables = [] }
            return deletedTables.isEmpty ? [] : .tables
        case .newTable, .deleteTable, .newChain, .newRule, .deleteRule:
            let table: String = Self.text(1, in: body)
            if table == ConnectionSweep.table { return [] }
            if table == "filter" || table == "firewalld" { return .firewall }
            if table == "nat", kind == .deleteRule, Self.text(2, in: body) == "PREROUTING" {
                return .hostPorts
            }
            if kind == .deleteTable, table.hasBytePrefix("podmesh") { deletedTables.insert(table) }
            if kind == .newTable { deletedTables.remove(table) }
            return table == "nat" && kind == .deleteTable ? .hostPorts : []
        }
    }

    private static func text(_ type: Int, in body: ArraySlice<UInt8>) -> String {
        String(decoding: attribute(type, in: body).dropLast(), as: UTF8.self)
    }

    private static func attribute(_ type: Int, in body: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var rest: ArraySlice<UInt8> = body.dropFirst(4)
        while case let length = number(rest.prefix(2)), length >= 4 {
            if number(rest.dropFirst(2).prefix(2)) == type {
                return rest.prefix(length).dropFirst(4)
            }
            rest = rest.dropFirst((length + 3) & ~3)
        }
        return []
    }

    /// Little-endian, as amd64 and arm64 are.
    private static func number(_ bytes: ArraySlice<UInt8>) -> Int {
        bytes.reversed().reduce(0) { $0 << 8 | Int($1) }
    }
}
