package import Base
import Gossip

/// Turns the cluster's NetworkPolicies into the rules of one machine, whose Pods they protect.
///
/// Each connection between Pods is judged twice: on the machine that it leaves, and on the one
/// where it arrives. The kernel sees it there between the Pods' own addresses, behind the Services.
package struct NetworkPolicies: Sendable {
    /// The interface that leads to this machine's Pods.
    private let bridge: String
    private var policies: [String: [String: NetworkPolicy]] = [:]
    /// Labels of the namespaces.
    private var namespaces: [String: [String: String]] = [:]
    private var pods = PodDirectory()
    /// The addresses that this machine gives to Pods.
    private var podNetwork: IPv4Network?

    /// The sets that the chains refer to.
    private var sets: [AddressSet: Set<PolicySet.Element>] = [:]
    private var made = PolicyRules()
    /// Another Pod of this machine, or what is allowed to one.
    private var areChainsStale = true

    package init(bridge: String) { self.bridge = bridge }

    package var isEmpty: Bool { policies.isEmpty }

    // MARK: What the documents say; true when the rules may have changed by it

    package mutating func update(_ name: ObjectName, _ policy: NetworkPolicy?) -> Bool {
        guard policies[name.namespace]?[name.name] != policy else { return false }
        policies[name.namespace, default: [:]][name.name] = policy
        if policies[name.namespace]?.isEmpty == true { policies[name.namespace] = nil }
        areChainsStale = true
        return true
    }

    /// - Parameter labels: nil for a namespace that is gone.
    package mutating func update(namespace: String, labels: [String: String]?) -> Bool {
        guard namespaces[namespace] != labels else { return false }
        namespaces[namespace] = labels
        // One without Pods concerns nobody.
        guard
            namespace == ClusterDNSPeer.traits.namespace
                || pods.groups.keys.contains(where: { $0.namespace == namespace })
        else { return false }
        sets = [:]
        areChainsStale = true
        return true
    }

    package mutating func update(podNetwork: IPv4Network?) -> Bool {
        guard self.podNetwork != podNetwork else { return false }
        self.podNetwork = podNetwork
        areChainsStale = true
        return true
    }

    /// - Parameter place: nil for a Pod that is gone, has ended, has no address yet or has that of
    ///     its machine.
    package mutating func update(_ name: ObjectName, _ place: PodPlace?) -> Bool {
        var isNews = false
        for step in pods.update(name, place) {
            isNews = put(step.place, isThere: step.isThere) || isNews
        }
        return isNews
    }

    private mutating func put(_ place: PodPlace, isThere: Bool) -> Bool {
        var isNews = place.isLocal
        if place.isLocal { areChainsStale = true }
        // An array, since whoever walks over the dictionary while it changes copies all sets.
        for set in Array(sets.keys) {
            let elements = set.elements(of: place.traits, place.address, namespaces: namespaces)
            guard !elements.isEmpty else { continue }
            isNews = true
            if isThere {
                sets[set]?.formUnion(elements)
            } else {
                sets[set]?.subtract(elements)
            }
        }
        return isNews
    }

    // MARK: The rules

    package mutating func makeRules() -> PolicyRules {
        guard !isEmpty else { return PolicyRules() }
        if areChainsStale { makeChains() }
        made.sets = [:]
        for (set, elements) in sets {
            made.sets[set.name] = PolicySet(content: set.content, elements: elements)
        }
        return made
    }

    private mutating func makeChains() {
        areChainsStale = false
        made = PolicyRules()
        var used: Set<AddressSet> = []
        var ways: [PolicyDirection: [String]] = [:]
        /// Pods of one workload share what is allowed to them.
        var known: [PodTraits: [(PolicyDirection, String)]] = [:]
        for address in pods.local.keys.sorted() {
            guard let traits = pods.local[address] else { continue }
            let chains = known[traits] ?? makeChains(of: traits, &used)
            known[traits] = chains
            for (direction, name) in chains {
                ways[direction, default: []].append("\(address) : jump \(name)")
            }
        }
        made.forward = forward(ways)
        made.input = input(egress: ways[.egress])
        sets = sets.filter { used.contains($0.key) }
        for set in used where sets[set] == nil {
            var elements: Set<PolicySet.Element> = []
            for (traits, addresses) in pods.groups {
                for address in addresses {
                    let own = set.elements(of: traits, address, namespaces: namespaces)
                    // What the first one of a group is not, the others are not either.
                    guard !own.isEmpty else { break }
                    elements.formUnion(own)
                }
            }
            sets[set] = elements
        }
    }

    private func policies(of pod: PodTraits) -> [NetworkPolicy] {
        (policies[pod.namespace] ?? [:]).sorted { $0.key < $1.key }.map(\.value)
            .filter { $0.pods.matches(pod.labels) }
    }

    /// The chains that judge a Pod: none for a direction that no policy speaks of.
    private mutating func makeChains(
        of pod: PodTraits, _ used: inout Set<AddressSet>
    ) -> [(PolicyDirection, String)] {
        let mine = policies(of: pod)
        return PolicyDirection.allCases.compactMap { direction in
            let policies = mine.compactMap { direction.rules(of: $0) }
            guard !policies.isEmpty else { return nil }
            let text = RuleText(direction: direction, pod: pod)
            var lines: [String] = []
            for rule in policies.joined() { lines += text.lines(rule, &used) }
            // The peer of a socket that is gone learns of that only from a reset to its ACK.
            lines += ["tcp flags == ack ct state new reject with tcp reset", "drop"]
            let name = "\(direction)-\(contentName(lines.joined(separator: "\n")))"
            made.chains[name] = lines
            return (direction, name)
        }
    }

    /// The way of every packet that the machine passes on, also from one of its Pods to another.
    /// What the machine itself says to its Pods, and they to it, does not come here. The first is
    /// always allowed, as Kubernetes requires for probes.
    private func forward(_ ways: [PolicyDirection: [String]]) -> [String] {
        var lines = [
            "type filter hook forward priority filter; policy accept;",
            "ct state established,related accept",
        ]
        if !ways.isEmpty {
            // Neighbours also have addresses that no policy speaks of, and may call many at once.
            let neighbours = "iifname \"\(bridge)\" oifname \"\(bridge)\""
            lines += [
                "\(neighbours) meta nfproto ipv6 drop",
                "\(neighbours) ip daddr { 224.0.0.0/4, 255.255.255.255 } drop",
            ]
        }
        // A Pod reaches itself, through a Service too.
        let addresses = pods.local.keys.sorted()
        if !addresses.isEmpty {
            let pairs = addresses.map { "\($0) . \($0)" }.joined(separator: ", ")
            lines.append("ip saddr . ip daddr { \(pairs) } accept")
        }
        // A Pod that has just begun waits for the rules that are made for it.
        if let podNetwork {
            lines += ["ip saddr", "ip daddr"].map { dropStrangers($0, in: podNetwork) }
        }
        for direction in [PolicyDirection.egress, .ingress] {
            guard let chains = ways[direction] else { continue }
            lines.append("\(direction.ownField) vmap { \(chains.joined(separator: ", ")) }")
        }
        return lines
    }

    /// The way from a Pod to its own node, and so to the API and DNS, also through their Services.
    private func input(egress: [String]?) -> [String] {
        var lines: [String] = [
            "type filter hook input priority filter; policy accept;",
            "iifname != \"\(bridge)\" accept",
            "ct state established,related accept",
        ]
        if let podNetwork { lines.append(dropStrangers("ip saddr", in: podNetwork)) }
        guard let egress else { return lines }
        // The node has a link-local address on the bridge, where its ports are open too.
        lines.append("meta nfproto ipv6 drop")
        let dns: ClusterDNSPeer = ClusterDNSPeer(podNetwork: podNetwork, namespaces: namespaces)
        let clients: [PodTraits: [IPv4Address]] = Dictionary(
            pods.local.map { ($0.value, [$0.key]) }, uniquingKeysWith: +)
        for port in ClusterDNSPeer.traits.ports {
            let allowed: [IPv4Address] = clients.filter { pod, _ in
                policies(of: pod).flatMap { $0.egress ?? [] }.contains { dns.opens(port, by: $0) }
            }.flatMap(\.value).sorted()
            guard !allowed.isEmpty else { continue }
            lines.append(
                "ip saddr { \(allowed.map(\.description).joined(separator: ", ")) } "
                    + "\(port.protocol.text.lowercased()) dport \(port.number) accept")
        }
        return lines + ["ip saddr vmap { \(egress.joined(separator: ", ")) }"]
    }

    private func dropStrangers(_ field: String, in podNetwork: IPv4Network) -> String {
        let known: String = pods.local.keys.sorted().map(\.description).joined(separator: ", ")
        return "\(field) \(podNetwork)\(known.isEmpty ? "" : " \(field) != { \(known) }") drop"
    }
}
