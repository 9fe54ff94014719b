import JSON
import Objects

/// `spec.topologySpreadConstraints` (`PodTopologySpread`), with the Pods that they look at counted
/// once for all Nodes.
struct SpreadRules {
    struct Constraint {
        let topologyKey: String
        let maxSkew: Int64
        var domainsMin = 1
        var isRequired = false
        var selector: LabelSelector?
        var honorsAffinity = true
        var honorsTaints = false
        /// The names of the Nodes whose Pods count.
        var nodes: Set<String> = []
        /// Matching Pods by the value of the topology's label.
        var counts: [String: Int64] = [:]
        var selfMatches = false

        /// The fewest of any domain; none when there are not as many domains as should be.
        var least: Int64 { counts.count < domainsMin ? 0 : counts.values.min() ?? 0 }

        func isCounted(_ other: PodRecord, for pod: PodRecord, in state: ClusterState) -> Bool {
            other.key.namespace == pod.key.namespace && state.isActive(other)
                && (selector?.matches(other.labels) ?? false) && !state.isDisplaced(other)
        }
    }

    private(set) var constraints: [Constraint]

    var isEmpty: Bool { constraints.isEmpty }

    init(of pod: PodRecord, in state: ClusterState, _ nodes: [NodeRecord]) {
        let rules = pod.parse().spec["topologySpreadConstraints"]?.array ?? []
        constraints = rules.map { Self.constraint($0, pod) }
        // A Node that has not all labels of the rules of one kind is in no domain of any.
        let all = constraints
        func keys(_ isRequired: Bool) -> [String] {
            all.filter { $0.isRequired == isRequired }.map(\.topologyKey)
        }
        let (required, soft) = (keys(true), keys(false))
        for index in constraints.indices {
            let needed = constraints[index].isRequired ? required : soft
            Self.count(
                &constraints[index], pod, state,
                nodes.filter { node in needed.allSatisfy { node.labels[$0] != nil } })
        }
    }

    /// Counts a Pod on its Node once more or, with a change of -1, takes it off.
    mutating func count(
        _ other: PodRecord, on node: NodeRecord, _ change: Int, for pod: PodRecord,
        in state: ClusterState
    ) {
        for index in constraints.indices where constraints[index].nodes.contains(node.name) {
            guard let value = node.labels[constraints[index].topologyKey],
                constraints[index].isCounted(other, for: pod, in: state)
            else { continue }
            constraints[index].counts[value, default: 0] += Int64(change)
        }
    }

    private static func constraint(_ json: JSON, _ pod: PodRecord) -> Constraint {
        // One that demands nothing counts nobody, as if there was no rule.
        let selector = json["labelSelector"].map {
            LabelSelector($0, keys: json["matchLabelKeys"].strings, pod.labels)
        }.flatMap { $0.isEmpty ? nil : $0 }
        return Constraint(
            topologyKey: json["topologyKey"]?.string ?? "",
            maxSkew: max(1, json["maxSkew"]?.integer ?? 1),
            domainsMin: Int(clamping: json["minDomains"]?.integer ?? 1),
            isRequired: json["whenUnsatisfiable"]?.string != "ScheduleAnyway",
            selector: selector,
            honorsAffinity: json["nodeAffinityPolicy"]?.string != "Ignore",
            honorsTaints: json["nodeTaintsPolicy"]?.string == "Honor",
            selfMatches: selector?.matches(pod.labels) ?? false)
    }

    private static func count(
        _ constraint: inout Constraint, _ pod: PodRecord, _ state: ClusterState,
        _ nodes: [NodeRecord]
    ) {
        let tolerations = pod.parse().tolerations
        let selected: [PodRecord] =
            constraint.selector.map { state.pods(selectedBy: $0, inNamespace: pod.key.namespace) }
            ?? []
        var matching: [String: Int64] = [:]
        for other in selected where constraint.isCounted(other, for: pod, in: state) {
            if let node = state.node(of: other, before: pod) { matching[node, default: 0] += 1 }
        }
        for node in nodes {
            guard let value = node.labels[constraint.topologyKey] else { continue }
            if constraint.honorsAffinity, !NodeAffinity.allows(pod.parse(), on: node) { continue }
            if constraint.honorsTaints,
                Scheduler.untolerated(state.effectiveTaints(of: node), by: tolerations)
            {
                continue
            }
            constraint.nodes.insert(node.name)
            constraint.counts[value, default: 0] += matching[node.name] ?? 0
        }
    }

    func refusal(of node: NodeRecord) -> Explain.Refusal? {
        let message = "node(s) didn't match pod topology spread constraints"
        for constraint in constraints where constraint.isRequired {
            guard let value = node.labels[constraint.topologyKey] else {
                return Explain.Refusal("\(message) (missing required label)", isResolvable: false)
            }
            let here = (constraint.counts[value] ?? 0) + (constraint.selfMatches ? 1 : 0)
            if here - constraint.least > constraint.maxSkew {
                return Explain.Refusal(message, isResolvable: true)
            }
        }
        return nil
    }
}
