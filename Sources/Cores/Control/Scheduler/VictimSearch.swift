import JSON
import Objects

/// Which Pods would have to leave one Node for a more important one to fit there
/// (`SelectVictimsOnNode`).
struct VictimSearch {
    let node: NodeRecord
    let pod: PodRecord
    let volumes: VolumeRules
    let state: ClusterState
    /// Whether somebody's end can change what other Pods mean for this one.
    private let isMoved: Bool
    /// That, of those that stay.
    private var topology: TopologyRules
    private var ledger = NodeLedger()
    private var gone: Set<ObjectKey> = []

    enum Outcome {
        case found(Scheduler.Preemption)
        /// What the Node lacks even without all less important Pods.
        case refused([Explain.Refusal])
    }

    init(
        node: NodeRecord, pod: PodRecord, volumes: VolumeRules, state: ClusterState,
        topology: TopologyRules
    ) {
        self.node = node
        self.pod = pod
        self.volumes = volumes
        self.state = state
        self.topology = topology
        isMoved = !topology.isEmpty
    }

    /// As few as possible: with all less important Pods gone, one after the other is let stay
    /// that can, those first whose going would break a budget, the more important before the
    /// less. Pods that leave already do not count.
    mutating func run() -> Outcome {
        guard state.ledger(node.name).lowestPriority ?? .max < pod.priority else {
            let reason = "No preemption victims found for incoming pod"
            return .refused([Explain.Refusal(reason, isResolvable: true)])
        }
        let others = state.pods(onNode: node.name).filter { !$0.isFinished }
        var weaker: [PodRecord] = []
        for other in others {
            if other.priority >= pod.priority {
                ledger.add(other)
            } else {
                gone.insert(other.key)
                if isMoved { topology.count(other, on: node, -1, for: pod, in: state) }
                if !state.isDeparting(other) { weaker.append(other) }
            }
        }
        for nominee in state.nominees(of: node.name, before: pod) { ledger.add(nominee) }
        let refusals = refusals(ledger, topology, without: gone)
        guard refusals.isEmpty else { return .refused(refusals) }
        weaker.sort { left, right in
            (-left.priority, left.createdAt, left.key)
                < (-right.priority, right.createdAt, right.key)
        }
        let (protected, free) = divide(weaker)
        let broken = protected.filter { !spare($0) }
        let rest = free.filter { !spare($0) }
        return .found(
            Scheduler.Preemption(
                node: node.name, victims: broken + rest, violations: broken.count))
    }

    /// Lets a Pod stay if the new one fits beside it.
    private mutating func spare(_ other: PodRecord) -> Bool {
        var fuller = ledger
        fuller.add(other)
        var closer = topology
        if isMoved { closer.count(other, on: node, 1, for: pod, in: state) }
        let fewer = gone.subtracting([other.key])
        guard refusals(fuller, closer, without: fewer).isEmpty else { return false }
        (ledger, topology, gone) = (fuller, closer, fewer)
        return true
    }

    private func refusals(
        _ ledger: NodeLedger, _ topology: TopologyRules, without gone: Set<ObjectKey>
    ) -> [Explain.Refusal] {
        Scheduler.refusals(
            of: node, with: ledger, for: pod, volumes, topology, without: gone)
    }

    /// Splits Pods by whether a PodDisruptionBudget lets them go, each taking one of what its
    /// budgets allow (`filterPodsWithPDBViolation`).
    private func divide(_ pods: [PodRecord]) -> (protected: [PodRecord], free: [PodRecord]) {
        var budgets: [ObjectKey: Budget] = [:]
        var (protected, free): ([PodRecord], [PodRecord]) = ([], [])
        for pod in pods {
            var isFree = true
            for record in state.budgets(selecting: pod) {
                var budget: Budget = budgets[record.key] ?? Budget(record)
                guard budget.covers(pod) else { continue }
                budget.allowed -= 1
                if budget.allowed < 0 { isFree = false }
                budgets[record.key] = budget
            }
            if isFree { free.append(pod) } else { protected.append(pod) }
        }
        return (protected, free)
    }

    private struct Budget {
        /// One with an empty selector covers nothing here.
        private let isSelective: Bool
        /// Pods whose eviction is already taken off what is allowed.
        private let disrupted: Set<String>
        var allowed: Int64

        init(_ record: ObjectRecord) {
            let json = record.parse()
            isSelective = record.selectors.contains { !$0.isEmpty }
            disrupted = Set(json["status"]?["disruptedPods"]?.object?.map { $0.name } ?? [])
            allowed = json["status"]?["disruptionsAllowed"]?.integer ?? 0
        }

        func covers(_ pod: PodRecord) -> Bool {
            isSelective && !pod.labels.isEmpty && !disrupted.contains(pod.key.name)
        }
    }
}
