package import Base

/// The nftables scripts of a sweep.
extension ConnectionSweep {
    package static let table: String = "podmesh-resets"
    /// Declaring the table first makes its deletion succeed where there is none.
    package static let removalScript: String = "table ip \(table)\ndelete table ip \(table)\n"

    /// Replaces the rules of the sweep before.
    ///
    /// - Parameter occupied: the addresses that this node's Pods have; connections to the others
    ///   are reset. Read them only while the rules of a sweep with ``ownPods`` are loaded. Those
    ///   learn each later Pod from its first handshake, so they stay right without the daemon.
    package func script(occupied: [IPv4Address]?) -> String {
        let expiry: String = "timeout \(Self.lifetime.milliseconds)ms"
        let address: String = "ipv4_addr; \(expiry)"
        let pair: String = "ipv4_addr . inet_service; \(expiry)"
        let lines: [[String]] = [
            ["table ip \(Self.table)", "flush table ip \(Self.table)"],
            Self.set("servers", address, servers.map(\.description)),
            Self.set("clients", address, clients.map(\.description)),
            Self.set("server-ports", pair, serverPorts.map(Self.element)),
            Self.set("client-ports", pair, clientPorts.map(Self.element)),
            ["add set ip \(Self.table) learned { type ipv4_addr; flags dynamic; size 65535; }"],
            Self.chain("prerouting", "raw", [Self.dropEchoes]),
            Self.chain(
                "output", "raw",
                ["meta l4proto tcp meta mark \(TCPProbe.mark) notrack", Self.dropEchoes]),
            // Resets are sent before DNAT, because one to a bridged Pod is not translated back.
            Self.chain("prerouting", "mangle", Self.givenUp),
            Self.chain("output", "mangle", Self.givenUp),
            Self.chain("forward", "mangle", vacancyRules(occupied: occupied)),
        ]
        return lines.joined().map { $0 + "\n" }.joined()
    }

    private static let reset: String = "reject with tcp reset"

    private static let givenUp: [String] = [
        "original ct reply ip saddr @servers",
        "original ct reply ip saddr . ct reply proto-src @server-ports",
        "reply ct original ip saddr @clients",
        "reply ct original ip saddr . ct original proto-dst @client-ports",
    ].map { "meta l4proto tcp ct direction \($0) \(reset)" }

    /// A socket that is gone responds to a probe with a reset that has the probe's number. The peer
    /// would ignore that, but connection tracking might forget the connection.
    private static let dropEchoes: String =
        "tcp flags & rst != 0 tcp sequence \(list(TCPProbe.numbers.map(\.description))) drop"

    private func vacancyRules(occupied: [IPv4Address]?) -> [String] {
        guard let ownPods else { return [] }
        let learn: String = "ip saddr \(ownPods) tcp flags & syn != 0 add @learned { ip saddr }"
        guard let occupied else { return [learn] }
        // The list is part of the rule, so that no packet can see it while it is refilled.
        let listed: String = Self.list(([ownPods.base] + occupied).map(\.description))
        let isVacant: String = "ip daddr \(ownPods) ip daddr != \(listed) ip daddr != @learned"
        return [learn, "\(isVacant) tcp flags & syn == 0 \(Self.reset)"]
    }

    private static func chain(_ hook: String, _ priority: String, _ rules: [String]) -> [String] {
        let name: String = "ip \(table) \(priority)-\(hook)"
        return ["add chain \(name) { type filter hook \(hook) priority \(priority); }"]
            + rules.map { "add rule \(name) \($0)" }
    }

    private static func set(_ name: String, _ type: String, _ elements: [String]) -> [String] {
        let set: String = "ip \(table) \(name)"
        return ["add set \(set) { type \(type); }", "flush set \(set)"]
            + (elements.isEmpty ? [] : ["add element \(set) \(list(elements))"])
    }

    private static func list(_ elements: [String]) -> String {
        "{ \(elements.sorted().joined(separator: ", ")) }"
    }

    private static func element(_ end: TCPEndpoint) -> String { "\(end.address) . \(end.port)" }
}
