import Base
import Objects

extension SpreadRules {
    /// How much the soft constraints speak for the Nodes at these positions, from 0 to 100; empty
    /// when they say nothing. Replicas of a Pod without constraints are spread all the same.
    func scores(of positions: [Int], for pod: PodRecord, in state: ClusterState) -> [Int64] {
        guard !isEmpty else { return Self.defaultScores(of: positions, for: pod, in: state) }
        let soft = constraints.filter { !$0.isRequired }
        guard !soft.isEmpty else { return [] }
        let nodes: [NodeRecord] = positions.map { state.nodeTable.nodes[$0] }
        // The Pod's own constraints say nothing of a Node that has not all their labels.
        let isCounted = nodes.map { node in soft.allSatisfy { node.labels[$0.topologyKey] != nil } }
        var crowds = [Double](repeating: 0, count: nodes.count)
        for constraint in soft {
            let domains = zip(nodes, isCounted).map { node, isCounted in
                isCounted ? node.labels[constraint.topologyKey] : nil
            }
            let weight = Logarithm.natural(Double(Set(domains.compactMap { $0 }).count + 2))
            for (index, domain) in domains.enumerated() {
                guard let domain else { continue }
                crowds[index] += Double(constraint.counts[domain] ?? 0) * weight
                crowds[index] += Double(constraint.maxSkew - 1)
            }
        }
        return Self.scores(of: zip(crowds, isCounted).map { $1 ? Int64($0 + 0.5) : nil })
    }

    private static func scores(of crowds: [Int64?]) -> [Int64] {
        let known = crowds.compactMap { $0 }
        let (least, most) = (known.min() ?? 0, known.max() ?? 0)
        return crowds.map { crowd in
            guard let crowd else { return 0 }
            return most > 0 ? 100 * (most + least - crowd) / most : 100
        }
    }

    /// Pods that are alike are kept apart on machines and, less strictly, in zones
    /// (`systemDefaultConstraints`).
    private static func defaultScores(
        of positions: [Int], for pod: PodRecord, in state: ClusterState
    ) -> [Int64] {
        guard let counts = countsOfLike(pod, in: state) else { return [] }
        let table: NodeTable = state.nodeTable
        let placed: [(position: Int, count: Int)] = counts.compactMap { name, count in
            table.positions[name].map { ($0, count) }
        }
        var crowds: [Double] = Array(repeating: 0, count: positions.count)
        for (domains, maxSkew) in [(table.hosts, 3), (table.zones, 5)] where domains.count > 0 {
            var pods: [Int] = Array(repeating: 0, count: domains.count)
            for (position, count) in placed {
                if let domain = domains.ofNode[position] { pods[domain] += count }
            }
            var isFeasible: [Bool] = Array(repeating: false, count: domains.count)
            for position in positions {
                if let domain = domains.ofNode[position] { isFeasible[domain] = true }
            }
            let weight: Double = Logarithm.natural(Double(isFeasible.count { $0 } + 2))
            for (index, position) in positions.enumerated() {
                guard let domain = domains.ofNode[position] else { continue }
                crowds[index] += Double(pods[domain]) * weight
                crowds[index] += Double(maxSkew - 1)
            }
        }
        return scores(of: crowds.map { Int64($0 + 0.5) })
    }

    /// How many Pods of the same owner, or else of the same Services, each Node has; nil when the
    /// Pod has neither. Those of one owner are counted already, however many there are.
    private static func countsOfLike(
        _ pod: PodRecord, in state: ClusterState
    ) -> [String: Int]? {
        let owners: [Resource] = [.replicaSets, .statefulSets, .replicationControllers]
        let owner = state.record(pod.key)?.controller
        if let owner, owners.contains(where: { $0.kind == owner.kind }) {
            var counts: [String: Int] = state.replicaCounts[owner.uid] ?? [:]
            // A replica whose volume is being provisioned will stay with that volume.
            for node in state.nominatedNodes {
                counts[node, default: 0] += state.nominees(of: node, before: pod).count {
                    $0.controllerUID == owner.uid
                }
            }
            return counts
        }
        let selectors: [LabelSelector] = state.records(state.services(selecting: pod))
            .flatMap(\.selectors)
        guard let first = selectors.first else { return nil }
        var counts: [String: Int] = [:]
        for other in state.pods(selectedBy: first, inNamespace: pod.key.namespace)
        where state.isActive(other) && selectors.allSatisfy({ $0.matches(other.labels) }) {
            if let node = state.node(of: other, before: pod) { counts[node, default: 0] += 1 }
        }
        return counts
    }
}
