import Base
import Gossip

/// What a machine's kernel must know to judge the connections of its Pods.
package struct PolicyRules: Sendable, Equatable {
    /// The sets that rules refer to, by their names.
    package internal(set) var sets: [String: PolicySet] = [:]
    /// What is allowed to some Pods; the same Pods always have the same name for it.
    package internal(set) var chains: [String: [String]] = [:]
    /// Finds the chains of a packet; empty when the cluster has no policies.
    package internal(set) var forward: [String] = []
    /// The same for a packet from a Pod to its own node.
    package internal(set) var input: [String] = []

    /// Whether nobody has told the machine yet that its Store is current: rules of an earlier run
    /// are better than these.
    package var isProvisional = false

    package init() {}

    package var isEmpty: Bool { forward.isEmpty }
}

/// Addresses that rules refer to. They change with every Pod that comes or goes, and may be many.
package struct PolicySet: Sendable, Equatable {
    enum Content { case addresses, ports }

    struct Element: Hashable, Comparable {
        var address: IPv4Address
        var port: UInt16 = 0
        var `protocol` = AssignmentProtocol.tcp

        static func < (left: Element, right: Element) -> Bool {
            (left.address, left.port, left.protocol.rawValue)
                < (right.address, right.port, right.protocol.rawValue)
        }
    }

    var content: Content
    var elements: Set<Element>

    fileprivate var type: String {
        switch content {
        case .addresses: "ipv4_addr"
        case .ports: "ipv4_addr . inet_proto . inet_service"
        }
    }

    fileprivate func list(_ elements: Set<Element>) -> String {
        let parts = elements.sorted().map { element in
            switch content {
            case .addresses: "\(element.address)"
            case .ports:
                "\(element.address) . \(element.protocol.text.lowercased()) . \(element.port)"
            }
        }
        return "{ " + parts.joined(separator: ", ") + " }"
    }
}

extension PolicyRules {
    private static let table = "inet podmesh-policies"

    /// The script for `nft -f` that puts these rules in the place of others; the kernel takes it
    /// as one transaction.
    ///
    /// Chains and sets have names that come from what they mean. So what stays keeps its name, and
    /// a Pod that comes or goes costs as much in a cluster of thousands as in a small one.
    ///
    /// - Parameter old: what the kernel has now; nil when that is not known.
    package func script(replacing old: PolicyRules?) -> String {
        let remove = ["table \(Self.table)", "delete table \(Self.table)"]
        guard !isEmpty else { return Self.text(remove) }
        guard let old, !old.isEmpty else {
            return Self.text(remove + additions(to: PolicyRules()))
        }
        var lines = additions(to: old)
        for (name, set) in sets.sorted(by: { $0.key < $1.key }) {
            guard let known = old.sets[name], known != set else { continue }
            let gone = known.elements.subtracting(set.elements)
            let fresh = set.elements.subtracting(known.elements)
            if !gone.isEmpty {
                lines.append("delete element \(Self.table) \(name) \(set.list(gone))")
            }
            if !fresh.isEmpty {
                lines.append("add element \(Self.table) \(name) \(set.list(fresh))")
            }
        }
        for name in old.chains.keys.sorted() where chains[name] == nil {
            lines.append("flush chain \(Self.table) \(name)")
            lines.append("delete chain \(Self.table) \(name)")
        }
        for name in old.sets.keys.sorted() where sets[name] == nil {
            lines.append("delete set \(Self.table) \(name)")
        }
        return Self.text(lines)
    }

    /// New sets and chains, and the way to them where it is another one.
    private func additions(to old: PolicyRules) -> [String] {
        var lines: [String] = []
        for (name, set) in sets.sorted(by: { $0.key < $1.key }) where old.sets[name] == nil {
            lines += ["  set \(name) {", "    type \(set.type)"]
            if !set.elements.isEmpty { lines.append("    elements = \(set.list(set.elements))") }
            lines.append("  }")
        }
        for (name, rules) in chains.sorted(by: { $0.key < $1.key }) where old.chains[name] == nil {
            lines += ["  chain \(name) {"] + rules.map { "    \($0)" } + ["  }"]
        }
        var flush: [String] = []
        for (hook, rules, known) in [("forward", forward, old.forward), ("input", input, old.input)]
        where rules != known {
            lines += ["  chain \(hook) {"] + rules.map { "    \($0)" } + ["  }"]
            if !old.isEmpty { flush.append("flush chain \(Self.table) \(hook)") }
        }
        guard !lines.isEmpty else { return [] }
        return flush + ["table \(Self.table) {"] + lines + ["}"]
    }

    private static func text(_ lines: [String]) -> String {
        lines.map { $0 + "\n" }.joined()
    }
}
