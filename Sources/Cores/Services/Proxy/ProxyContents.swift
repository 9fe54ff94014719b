import Base

/// The part of the table `podmesh` that belongs to some Services: their own chains, and their
/// elements of the shared maps and sets.
struct ProxyContents {
    /// A named map or set of the table.
    struct Collection: Hashable {
        var name: String
        var type: String

        var isMap: Bool { type.containsBytes(":") }

        private static let destination: String = "ipv4_addr . inet_proto . inet_service"
        static let services: Self = Self(name: "services", type: "\(destination) : verdict")
        static let nodePorts: Self = Self(
            name: "node-ports", type: "inet_proto . inet_service : verdict")
        /// Addresses outside the Service range that have no endpoints.
        static let unserved: Self = Self(name: "unserved", type: destination)
        /// Each endpoint as both source and destination.
        static let hairpins: Self = Self(name: "hairpins", type: "ipv4_addr . ipv4_addr")
        /// The endpoints of plain ports, by their position.
        static let endpoints: [Self] = (0..<ProxiedPort.plainMax).map {
            Self(name: "endpoint-\($0)", type: "\(destination) : ipv4_addr . inet_service")
        }
        static let all: [Self] = [services, nodePorts, unserved, hairpins] + endpoints
    }

    var chains: [String: [String]] = [:]
    var hasAffinity: Bool = false
    /// By the collection's name and the element's key; the values of sets are empty.
    private var elements: [String: [String: String]] = [:]

    private static let table: String = "ip podmesh"

    mutating func add(_ key: String, _ value: String = "", to collection: Collection) {
        elements[collection.name, default: [:]][key] = value
    }

    /// Replaces all rules in one transaction. The table itself stays, and with it the map that
    /// remembers where clients with session affinity were.
    func script(in configuration: ServiceProxy.Configuration) -> String {
        var lines: [String] = ["table \(Self.table)", "flush table \(Self.table)"]
        for collection in Collection.all {
            let name: String =
                "\(collection.isMap ? "map" : "set") \(Self.table) \(collection.name)"
            lines += ["add \(name) { type \(collection.type); }", "flush \(name)"]
        }
        lines += Self.block(ProxyScript(configuration: configuration).chains)
        return lines.joined(separator: "\n") + "\n" + script(replacing: ProxyContents())
    }

    /// Changes what differs, in one transaction; empty if nothing does. Chains that are no longer
    /// needed stay without rules, because older kernels cannot delete them in the same one.
    func script(replacing old: ProxyContents) -> String {
        var lines: [String] = old.chains.filter { chains[$0.key] != $0.value }.keys.sorted()
            .map { "flush chain \(Self.table) \($0)" }
        if hasAffinity, !old.hasAffinity {
            lines.append(
                "add map \(Self.table) clients { "
                    + "type ipv4_addr . ipv4_addr . inet_proto . mark : mark; "
                    + "flags dynamic, timeout; }"
            )
        }
        lines += Self.block(
            chains.filter { old.chains[$0.key] != $0.value }.sorted { $0.key < $1.key }
                .map { ($0.key, $0.value) })
        for name in Collection.all.map(\.name) {
            let (before, after): ([String: String], [String: String]) = (
                old.elements[name] ?? [:], elements[name] ?? [:]
            )
            let removed: [String] = before.filter { after[$0.key] != $0.value }.map(\.key)
            let added: [String] = after.filter { before[$0.key] != $0.value }
                .map { $0.value.isEmpty ? $0.key : "\($0.key) : \($0.value)" }
            for (verb, list) in [("delete", removed), ("add", added)] where !list.isEmpty {
                let text: String = list.sorted().joined(separator: ", ")
                lines.append("\(verb) element \(Self.table) \(name) { \(text) }")
            }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    private static func block(_ chains: [(name: String, rules: [String])]) -> [String] {
        guard !chains.isEmpty else { return [] }
        let body: [String] = chains.flatMap { name, rules in
            ["  chain \(name) {"] + rules.map { "    \($0)" } + ["  }"]
        }
        return ["table \(table) {"] + body + ["}"]
    }
}
