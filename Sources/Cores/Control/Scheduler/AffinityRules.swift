import JSON
import Objects

/// `podAffinity` and `podAntiAffinity` of a Pod and of those that run (`InterPodAffinity`), with
/// the Pods that they look at found once for all Nodes.
struct AffinityRules {
    /// A topology's label and one of its values.
    private struct Domain: Hashable {
        let key: String
        let value: String
    }

    private let required: [AffinityTerms.Term]
    /// Where Pods run that all required terms mean, and how many. The others are counted, too, so
    /// that one of them can be taken off.
    private var friends: [Domain: Int] = [:]
    /// Whether the Pod itself is such a Pod.
    private var isOwnFriend = false
    /// Where Pods run that its required anti-affinity means.
    private var foes: [Domain: Int] = [:]
    /// Where the required anti-affinity of Pods that run closes a domain to this one.
    private var closed: [Domain: Int] = [:]
    /// The sum of the weights of preferred terms, of the Pod's and of others', by domain.
    private var weights: [Domain: Int64] = [:]

    /// What a required affinity of a Pod that runs weighs in favour of a new one that it means
    /// (`hardPodAffinityWeight`).
    private static let requiredWeight: Int64 = 1

    /// Whether no Pod's end could change what is refused.
    var isEmpty: Bool { required.isEmpty && foes.isEmpty && closed.isEmpty }

    /// Whether the Pod is more welcome on some Nodes than on others.
    var hasPreference: Bool { !weights.isEmpty }

    init(of pod: PodRecord, in state: ClusterState) {
        required = pod.affinity?.required ?? []
        if let own = pod.affinity {
            isOwnFriend = own.required.allSatisfy {
                $0.means(pod, from: pod.key.namespace, in: state)
            }
            for other in Self.candidates(of: own, from: pod.key.namespace, in: state)
            where !other.isFinished {
                guard let name = state.node(of: other, before: pod),
                    let node = state.node(named: name)
                else { continue }
                look(at: other, on: node, from: pod, own, state, 1)
            }
        }
        for other in state.podsWithAffinity(for: pod) {
            guard let name = state.node(of: other, before: pod),
                let node = state.node(named: name),
                let terms = other.affinity
            else { continue }
            hear(terms, of: other, on: node, about: pod, state, 1)
        }
    }

    /// The Pods that one of the terms may mean, in no order.
    private static func candidates(
        of own: AffinityTerms, from home: String, in state: ClusterState
    ) -> [PodRecord] {
        var found: [ObjectKey: PodRecord] = [:]
        for term in own.all {
            for pod in term.candidates(from: home, in: state) { found[pod.key] = pod }
        }
        return Array(found.values)
    }

    /// Counts a Pod on its Node once more or, with a change of -1, takes it off.
    mutating func count(
        _ other: PodRecord, on node: NodeRecord, _ change: Int, for pod: PodRecord,
        in state: ClusterState
    ) {
        if let own = pod.affinity { look(at: other, on: node, from: pod, own, state, change) }
        if let terms = other.affinity {
            hear(terms, of: other, on: node, about: pod, state, change)
        }
    }

    private mutating func look(
        at other: PodRecord, on node: NodeRecord, from pod: PodRecord, _ own: AffinityTerms,
        _ state: ClusterState, _ change: Int
    ) {
        func means(_ term: AffinityTerms.Term) -> Bool {
            term.means(other, from: pod.key.namespace, in: state) && !state.isDisplaced(other)
        }
        if !own.required.isEmpty, isSettled(other, state), own.required.allSatisfy(means) {
            for term in own.required { Self.count(term, node, change, in: &friends) }
        }
        for term in own.requiredAway where means(term) {
            Self.count(term, node, change, in: &foes)
        }
        for term in own.preferred where means(term) { weigh(term.weight, term, node, change) }
        for term in own.preferredAway where means(term) {
            weigh(-term.weight, term, node, change)
        }
    }

    /// Whether a Pod is on its Node, or comes there as soon as its volumes do. One that waits for
    /// room may never come.
    private func isSettled(_ pod: PodRecord, _ state: ClusterState) -> Bool {
        state.node(of: pod) != nil
            || pod.claims.compactMap { state.claim($0) }.contains {
                !$0.isBound || ClassRecord.of($0, in: state)?.waitsForConsumer ?? false
            }
    }

    /// What a Pod that runs says about the new one.
    private mutating func hear(
        _ terms: AffinityTerms, of other: PodRecord, on node: NodeRecord, about pod: PodRecord,
        _ state: ClusterState, _ change: Int
    ) {
        func means(_ term: AffinityTerms.Term) -> Bool {
            term.means(pod, from: other.key.namespace, in: state) && !state.isDisplaced(other)
        }
        for term in terms.requiredAway where means(term) {
            Self.count(term, node, change, in: &closed)
        }
        for term in terms.required where means(term) {
            weigh(Self.requiredWeight, term, node, change)
        }
        for term in terms.preferred where means(term) { weigh(term.weight, term, node, change) }
        for term in terms.preferredAway where means(term) {
            weigh(-term.weight, term, node, change)
        }
    }

    private static func count(
        _ term: AffinityTerms.Term, _ node: NodeRecord, _ change: Int,
        in domains: inout [Domain: Int]
    ) {
        guard let value = node.labels[term.topologyKey] else { return }
        let domain = Domain(key: term.topologyKey, value: value)
        let count = (domains[domain] ?? 0) + change
        domains[domain] = count > 0 ? count : nil
    }

    private mutating func weigh(
        _ weight: Int64, _ term: AffinityTerms.Term, _ node: NodeRecord, _ change: Int
    ) {
        guard let value = node.labels[term.topologyKey] else { return }
        let domain = Domain(key: term.topologyKey, value: value)
        weights[domain, default: 0] += weight * Int64(change)
    }

    func refusal(of node: NodeRecord) -> Explain.Refusal? {
        guard satisfiesAffinity(node) else {
            return Explain.Refusal(
                "node(s) didn't match pod affinity rules", isResolvable: false)
        }
        if contains(foes, node) {
            return Explain.Refusal(
                "node(s) didn't match pod anti-affinity rules", isResolvable: true)
        }
        if contains(closed, node) {
            return Explain.Refusal(
                "node(s) didn't satisfy existing pods anti-affinity rules", isResolvable: true)
        }
        return nil
    }

    private func satisfiesAffinity(_ node: NodeRecord) -> Bool {
        var hasFriends = true
        for term in required {
            guard let value = node.labels[term.topologyKey] else { return false }
            if friends[Domain(key: term.topologyKey, value: value)] == nil { hasFriends = false }
        }
        // The first Pod of a group that wants to be together may go anywhere.
        return hasFriends || (friends.isEmpty && isOwnFriend)
    }

    private func contains(_ domains: [Domain: Int], _ node: NodeRecord) -> Bool {
        guard !domains.isEmpty else { return false }
        return node.labels.contains { domains[Domain(key: $0.key, value: $0.value)] != nil }
    }

    /// How welcome the Pod is on the Node to those that run near it, and they to it.
    func welcome(on node: NodeRecord) -> Int64 {
        guard !weights.isEmpty else { return 0 }
        return node.labels.reduce(0) { sum, label in
            sum + (weights[Domain(key: label.key, value: label.value)] ?? 0)
        }
    }
}
