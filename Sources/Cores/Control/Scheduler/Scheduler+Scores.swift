import Objects

extension Scheduler {
    /// What weighs how much, as in Kubernetes' default profile.
    private enum Weight {
        static let taint: Int64 = 3
        static let affinity: Int64 = 2
        static let spread: Int64 = 2
        static let podAffinity: Int64 = 2
    }

    /// Where a successor is sure to start: on the Node that it was created for, where its
    /// predecessor ran, or where its images are. All of the Nodes for other Pods.
    static func preferred(
        among positions: [Int], for pod: PodRecord, _ topology: TopologyRules,
        in state: ClusterState
    ) -> [Int] {
        let table: NodeTable = state.nodeTable
        guard let origin = pod.failover.origin else { return positions }
        // A Pod may tolerate the taints of the very Node that it is to leave.
        let ready: [Int] = positions.filter {
            table.loads[$0].isOpen || table.nodes[$0].ready == "True"
        }
        if let home = table.positions[origin.target ?? origin.node], ready.contains(home) {
            return [home]
        }
        let images: [String] = state.images(of: pod.parse()).map(\.reference)
        // Only `Respread` makes up for a bad place, so other Pods take none to save a pull.
        let candidates: [Int] =
            FailoverClass(of: pod, in: state).policy == .replace
            ? ready : tiers(of: ready, for: pod, topology, in: state).first ?? []
        let warm: [Int] = candidates.filter { table.nodes[$0].hasImages(images) }
        return [warm, ready].first { !$0.isEmpty } ?? positions
    }

    /// The Node with the highest score; of equals the one with fewer Pods, then the first by name.
    /// Nodes are positions in ``NodeTable``. A score that is the same for all is left out.
    static func best(
        of positions: [Int], for pod: PodRecord, _ topology: TopologyRules, in state: ClusterState
    ) -> Int? {
        guard positions.count > 1 else { return positions.first }
        var table: NodeTable = state.nodeTable
        for node in state.nominatedNodes {
            table.setUsage(of: node, state.ledger(node, before: pod))
        }
        let loads: [NodeTable.Load] = table.loads
        let request: NodeTable.Amounts = NodeTable.Amounts(pod.requests)
        let scored: NodeTable.Amounts = NodeTable.Amounts(NodeLedger.scored(pod.requests))
        var scores: [Int64] = positions.map {
            load(loads[$0], adding: scored) + balance(loads[$0], adding: request)
        }
        let images: [Int64] = ImageRules.scores(of: positions, for: pod, in: state.nodeTable)
        for (index, value) in images.enumerated() { scores[index] += value }
        addPreferences(to: &scores, of: positions, for: pod, topology, in: state)
        var best: Int = 0
        for index in positions.indices where scores[index] >= scores[best] {
            let isEmptier: Bool = loads[positions[index]].pods < loads[positions[best]].pods
            if scores[index] > scores[best] || isEmptier { best = index }
        }
        return positions[best]
    }

    /// The Nodes in groups that the Pod likes equally, its favourites first. Unlike ``best``, this
    /// does not change with the Nodes' load and images.
    static func tiers(
        of positions: [Int], for pod: PodRecord, _ topology: TopologyRules, in state: ClusterState
    ) -> [[Int]] {
        var scores: [Int64] = Array(repeating: 0, count: positions.count)
        addPreferences(to: &scores, of: positions, for: pod, topology, in: state)
        return Dictionary(grouping: positions.indices) { scores[$0] }.sorted { $0.key > $1.key }
            .map { $0.value.map { positions[$0] } }
    }

    /// Soft taints, preferred affinity and topology spread.
    private static func addPreferences(
        to scores: inout [Int64], of positions: [Int], for pod: PodRecord,
        _ topology: TopologyRules, in state: ClusterState
    ) {
        let (nodes, loads) = (state.nodeTable.nodes, state.nodeTable.loads)
        func add(_ weight: Int64, _ values: [Int64]) {
            for (index, value) in values.enumerated() { scores[index] += weight * value }
        }
        if positions.contains(where: { !loads[$0].isOpen }) {
            let tolerations: [Toleration] = pod.parse().tolerations
            let disliked: [Int64] = positions.map {
                loads[$0].isOpen ? 0 : dislikedTaints(of: nodes[$0], despite: tolerations)
            }
            add(-Weight.taint, shares(disliked))
        }
        if NodeAffinity.hasPreference(pod.parse()) {
            let liked: [Int64] = positions.map {
                NodeAffinity.preference(of: pod.parse(), for: nodes[$0])
            }
            add(Weight.affinity, shares(liked))
        }
        add(Weight.spread, topology.spreadScores(of: positions, for: pod, in: state))
        if topology.hasPreference {
            let welcome: [Int64] = positions.map { topology.welcome(on: nodes[$0]) }
            let least: Int64 = welcome.min() ?? 0
            add(Weight.podAffinity, shares(welcome.map { $0 - least }))
        }
    }

    /// 0 for none, 100 for the most of all.
    private static func shares(_ values: [Int64]) -> [Int64] {
        guard let most = values.max(), most > 0 else { return values }
        return values.map { $0 * 100 / most }
    }

    /// `NodeResourcesFit` with LeastAllocated: the share of CPU and memory that stays free.
    private static func load(_ node: NodeTable.Load, adding request: NodeTable.Amounts) -> Int64 {
        let used = node.requestedForScore + request
        func free(_ used: Int64, _ offered: Int64) -> Int64 {
            guard offered > 0, used < offered else { return 0 }
            return Int64(Double(offered - used) * 100 / Double(offered))
        }
        return (free(used.milliCPU, node.offered.milliCPU)
            + free(used.memory, node.offered.memory)) / 2
    }

    /// `NodeResourcesBalancedAllocation`: 75 when CPU and memory stay as evenly used as they are,
    /// up to 25 more or less when the Pod makes them more or less so.
    private static func balance(
        _ node: NodeTable.Load, adding request: NodeTable.Amounts
    ) -> Int64 {
        // Pods that ask for nothing would all go to the Node that is the most even.
        guard request.milliCPU > 0 || request.memory > 0 else { return 0 }
        func evenness(_ used: NodeTable.Amounts) -> Int64 {
            let offered = node.offered
            guard offered.milliCPU > 0, offered.memory > 0 else { return 100 }
            let processors = min(1, Double(used.milliCPU) / Double(offered.milliCPU))
            let memory = min(1, Double(used.memory) / Double(offered.memory))
            return Int64((1 - abs(processors - memory) / 2) * 100)
        }
        let change = evenness(node.requested + request) - evenness(node.requested)
        return 50 + (50 + change) / 2
    }

    private static func dislikedTaints(
        of node: NodeRecord, despite tolerations: [Toleration]
    ) -> Int64 {
        Int64(
            node.taints.count { taint in
                taint.effect == "PreferNoSchedule" && !tolerations.contains { $0.tolerates(taint) }
            })
    }
}
