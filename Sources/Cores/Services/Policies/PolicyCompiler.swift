import Base
import Gossip

/// Turns ``PolicySources`` into the rules of one node, whose Pods they protect.
///
/// Each connection between Pods is judged twice: on the node that it leaves, and on the one where
/// it arrives. The kernel sees it there between the Pods' own addresses, behind the Services.
///
/// Invariants:
/// 1. The rules depend only on the newest sources, not on those before them.
/// 2. An update rewrites only the chains of the local Pods that a changed policy selects.
package struct PolicyCompiler: Sendable {
    /// What the policies say of local Pods with the same traits.
    struct Judgement: Sendable {
        /// None for a direction that no policy speaks of.
        var chains: [PolicyDirection: (name: String, lines: [String])] = [:]
        var sets: Set<AddressSet> = []
        /// The ports of cluster DNS that their egress rules allow.
        var dnsPorts: [AssignmentPort] = []
    }

    package private(set) var rules: PolicyRules = PolicyRules()
    private(set) var sources: PolicySources = PolicySources()
    /// The Pods of this node.
    private(set) var local: [IPv4Address: PodTraits] = [:]
    private(set) var judgements: [PodTraits: Judgement] = [:]
    /// By namespace and name.
    private var policies: [String: [String: NetworkPolicy]] = [:]
    private var members: SetMembers = SetMembers()
    private var matchCount: Int = 0

    package init() {}

    /// How often it has compared a Pod with a policy or a set, which is most of its work.
    package var comparisonCount: Int { matchCount + members.comparisonCount }

    /// Returns whether the rules have changed.
    @discardableResult
    package mutating func update(to newest: PolicySources) -> Bool {
        let before: PolicyRules = rules
        if newest.policies.isEmpty { self = PolicyCompiler() } else { follow(newest) }
        rules.isProvisional = newest.isProvisional
        return rules != before
    }

    private mutating func follow(_ newest: PolicySources) {
        let old: PolicySources = exchange(&sources, with: newest)
        var areChainsStale: Bool = rules.isEmpty || old.podNetwork != newest.podNetwork
        let dnsNamespace: String = ClusterDNSPeer.traits.namespace
        if areChainsStale || old.namespaces[dnsNamespace] != newest.namespaces[dnsNamespace] {
            (judgements, areChainsStale) = ([:], true)
        }
        for name in newest.namespaces.keys(differingFrom: old.namespaces) {
            members.setLabels(newest.namespaces[name], ofNamespace: name)
        }
        for address in newest.pods.keys(differingFrom: old.pods) {
            let (former, place): (PodPlace?, PodPlace?) = (old.pods[address], newest.pods[address])
            if let former { members.remove(former) }
            if let place { members.insert(place) }
            local[address] = place?.isLocal == true ? place?.traits : nil
            if former?.isLocal == true || place?.isLocal == true { areChainsStale = true }
        }
        for name in newest.policies.keys(differingFrom: old.policies) {
            let policy: NetworkPolicy? = newest.policies[name]
            policies[name.namespace, default: [:]][name.name] = policy
            if policies[name.namespace]?.isEmpty == true { policies[name.namespace] = nil }
            for selector in [old.policies[name]?.pods, policy?.pods].compactMap({ $0 }) {
                if forgetJudgements(selector, in: name.namespace) { areChainsStale = true }
            }
        }
        if areChainsStale { makeChains() }
        rules.sets = members.sets
    }

    /// Returns whether there were any.
    private mutating func forgetJudgements(_ selector: LabelMatcher, in namespace: String) -> Bool {
        matchCount += judgements.count
        let selected: [PodTraits] = judgements.keys.filter {
            $0.namespace == namespace && selector.matches($0.labels)
        }
        for traits in selected { judgements[traits] = nil }
        return !selected.isEmpty
    }

    private mutating func makeChains() {
        let known: [PodTraits: Judgement] = exchange(&judgements, with: [:])
        var used: Set<AddressSet> = []
        rules.chains = [:]
        for traits in Set(local.values) {
            let judgement: Judgement = known[traits] ?? judge(traits)
            judgements[traits] = judgement
            used.formUnion(judgement.sets)
            for (name, lines) in judgement.chains.values { rules.chains[name] = lines }
        }
        members.keep(used)
        (rules.forward, rules.input) = (forward, input)
    }

    private mutating func judge(_ pod: PodTraits) -> Judgement {
        let candidates: [String: NetworkPolicy] = policies[pod.namespace] ?? [:]
        matchCount += candidates.count
        let own: [NetworkPolicy] = candidates.filter { $0.value.pods.matches(pod.labels) }
            .sorted { $0.key < $1.key }.map(\.value)
        var judgement: Judgement = Judgement()
        for direction in PolicyDirection.allCases {
            let lists: [[NetworkPolicy.Rule]] = own.compactMap { direction.rules(of: $0) }
            guard !lists.isEmpty else { continue }
            let text: RuleText = RuleText(direction: direction, pod: pod)
            var lines: [String] = []
            for rule in lists.joined() { lines += text.lines(rule, &judgement.sets) }
            // The peer of a socket that is gone learns of that only from a reset to its ACK.
            lines += ["tcp flags == ack ct state new reject with tcp reset", "drop"]
            let name: String = "\(direction)-\(contentName(lines.joined(separator: "\n")))"
            judgement.chains[direction] = (name, lines)
        }
        let dns: ClusterDNSPeer = ClusterDNSPeer(
            podNetwork: sources.podNetwork, namespaces: members.namespaces)
        let egress: [NetworkPolicy.Rule] = own.flatMap { $0.egress ?? [] }
        judgement.dnsPorts = ClusterDNSPeer.traits.ports.filter { port in
            egress.contains { dns.opens(port, by: $0) }
        }
        return judgement
    }
}
