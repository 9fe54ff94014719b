import Objects

/// What the Pods that run, by where they do, mean for one that waits.
struct TopologyRules {
    private var spread: SpreadRules
    private var affinity: AffinityRules

    init(of pod: PodRecord, in state: ClusterState) {
        spread = SpreadRules(of: pod, in: state, state.sortedNodes)
        affinity = AffinityRules(of: pod, in: state)
    }

    /// Counts a Pod on its Node once more or, with a change of -1, takes it for ended. To look at
    /// all Pods anew for each that could go would take a large cluster minutes.
    mutating func count(
        _ other: PodRecord, on node: NodeRecord, _ change: Int, for pod: PodRecord,
        in state: ClusterState
    ) {
        spread.count(other, on: node, change, for: pod, in: state)
        affinity.count(other, on: node, change, for: pod, in: state)
    }

    /// Whether no Pod's end could change what is refused.
    var isEmpty: Bool { spread.isEmpty && affinity.isEmpty }

    func refusal(of node: NodeRecord) -> Explain.Refusal? {
        spread.refusal(of: node) ?? affinity.refusal(of: node)
    }

    func spreadScores(
        of positions: [Int], for pod: PodRecord, in state: ClusterState
    ) -> [Int64] {
        spread.scores(of: positions, for: pod, in: state)
    }

    var hasPreference: Bool { affinity.hasPreference }

    func welcome(on node: NodeRecord) -> Int64 { affinity.welcome(on: node) }
}
