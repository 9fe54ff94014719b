import JSON
import Objects

extension Scheduler {
    /// The positions in ``NodeTable`` of those Nodes that can take the Pod. Most Pods ask only for
    /// resources and most Nodes have no taint; then the table's numbers decide.
    static func feasible(
        _ positions: [Int], for pod: PodRecord, _ volumes: VolumeRules, _ topology: TopologyRules,
        in state: ClusterState
    ) -> [Int] {
        let (nodes, loads) = (state.nodeTable.nodes, state.nodeTable.loads)
        let isPlain: Bool =
            pod.hostPorts.isEmpty && pod.requests.extended.isEmpty && volumes.isEmpty
            && topology.isEmpty && pod.parse().missingDevices == nil
        let isChoosy: Bool = NodeAffinity.isSet(in: pod.parse())
        let hasNominees: Bool = state.hasNominees
        let request: NodeTable.Amounts = NodeTable.Amounts(pod.requests)
        let unsupported: Set<String> = state.unsupportedArchitectures(of: pod)
        return positions.filter { position in
            guard loads[position].hasRoom(for: request),
                unsupported.isEmpty || !unsupported.contains(nodes[position].architecture)
            else { return false }
            guard isPlain, loads[position].isOpen,
                !hasNominees || state.nominees(of: nodes[position].name).isEmpty
            else {
                return refusals(of: nodes[position], for: pod, volumes, topology, in: state).isEmpty
            }
            return !isChoosy || NodeAffinity.allows(pod.parse(), on: nodes[position])
        }
    }

    /// Why the Node cannot take the Pod; empty when it can. As in Kubernetes the first filter that
    /// refuses ends the search, and those of resources and volumes name all that is missing.
    static func refusals(
        of node: NodeRecord, for pod: PodRecord, _ volumes: VolumeRules,
        _ topology: TopologyRules, in state: ClusterState
    ) -> [Explain.Refusal] {
        func refusal(_ reason: String) -> [Explain.Refusal] {
            [Explain.Refusal(reason, isResolvable: false)]
        }
        if let reason: String = pod.parse().missingDevices {
            return refusal("node(s) cannot provide devices (\(reason))")
        }
        // It would be replaced again, without end.
        if node.isShuttingDown, pod.failover.origin != nil {
            return refusal("node(s) were shutting down")
        }
        let tolerations = pod.parse().tolerations
        if node.isUnschedulable {
            let taint = Taint(key: WellKnownTaint.unschedulable, effect: "NoSchedule")
            guard tolerations.contains(where: { $0.tolerates(taint) }) else {
                return refusal("node(s) were unschedulable")
            }
        }
        if untolerated(state.effectiveTaints(of: node), by: tolerations) {
            return refusal("node(s) had untolerated taint(s)")
        }
        guard NodeAffinity.allows(pod.parse(), on: node) else {
            return refusal("node(s) didn't match Pod's node affinity/selector")
        }
        if state.unsupportedArchitectures(of: pod).contains(node.architecture) {
            return refusal("node(s) had an architecture that the Pod's images do not support")
        }
        return refusals(
            of: node, with: state.ledger(node.name, before: pod), for: pod, volumes, topology)
    }

    /// The same of a Node that the Pod may run on, for what is there.
    /// - Parameter gone: Pods that are taken for ended.
    static func refusals(
        of node: NodeRecord, with ledger: NodeLedger, for pod: PodRecord, _ volumes: VolumeRules,
        _ topology: TopologyRules, without gone: Set<ObjectKey> = []
    ) -> [Explain.Refusal] {
        guard !pod.hostPorts.contains(where: ledger.hostPorts.clash) else {
            let reason = "node(s) didn't have free ports for the requested pod ports"
            return [Explain.Refusal(reason, isResolvable: true)]
        }
        let shortages = shortages(of: node, ledger, for: pod)
        guard shortages.isEmpty else { return shortages }
        let refusals = volumes.refusals(of: node, without: gone)
        guard refusals.isEmpty else { return refusals }
        return [topology.refusal(of: node)].compactMap { $0 }
    }

    /// Whether one of the taints keeps Pods away that have no more than these tolerations.
    static func untolerated(_ taints: [Taint], by tolerations: [Toleration]) -> Bool {
        taints.contains { taint in
            (taint.effect == "NoSchedule" || taint.effect == "NoExecute")
                && !tolerations.contains { $0.tolerates(taint) }
        }
    }

    /// `NodeResourcesFit`. What a Node could not offer even when empty is not resolvable.
    static func shortages(
        of node: NodeRecord, _ ledger: NodeLedger, for pod: PodRecord
    ) -> [Explain.Refusal] {
        var result: [Explain.Refusal] = []
        if Int64(ledger.runningCount) + 1 > node.podsMax {
            result.append(Explain.Refusal("Too many pods", isResolvable: true))
        }
        func check(_ name: String, _ request: Int64, _ used: Int64, _ offered: Int64) {
            guard request > 0 else { return }
            let (free, overflow) = offered.subtractingReportingOverflow(used)
            if overflow || request > free {
                result.append(
                    Explain.Refusal("Insufficient \(name)", isResolvable: request <= offered))
            }
        }
        let (request, used) = (pod.requests, ledger.requested)
        let offer = node.allocatable
        check("cpu", request.milliCPU, used.milliCPU, offer.milliCPU)
        check("memory", request.memory, used.memory, offer.memory)
        check(
            "ephemeral-storage", request.ephemeralStorage, used.ephemeralStorage,
            offer.ephemeralStorage)
        for name in request.extended.keys.sorted() {
            check(
                name, request.extended[name] ?? 0, used.extended[name] ?? 0,
                offer.extended[name] ?? 0)
        }
        return result
    }
}

/// `spec.nodeSelector` and `spec.affinity.nodeAffinity`.
enum NodeAffinity {
    static func isSet(in pod: Pod) -> Bool {
        !pod.nodeSelector.isEmpty || pod.spec["affinity"]?["nodeAffinity"] != nil
    }

    static func hasPreference(_ pod: Pod) -> Bool {
        pod.spec["affinity"]?["nodeAffinity"]?["preferredDuringSchedulingIgnoredDuringExecution"]
            != nil
    }

    static func allows(_ pod: Pod, on node: NodeRecord) -> Bool {
        pod.mayRun(onNodeNamed: node.name, labels: node.labels)
    }

    /// The only Nodes that come into question because each required term names some, as that of a
    /// DaemonSet's Pod does; none when each term contradicts itself.
    static func names(in pod: Pod) -> Set<String>? {
        let required = pod.spec["affinity"]?["nodeAffinity"]?[
            "requiredDuringSchedulingIgnoredDuringExecution"]
        guard let terms = required?["nodeSelectorTerms"]?.array else { return nil }
        var names: Set<String> = []
        for term in terms {
            let fields = (term["matchFields"]?.array ?? []).filter {
                $0["key"]?.string == "metadata.name" && $0["operator"]?.string == "In"
            }
            guard let first = fields.first else { return nil }
            names.formUnion(
                fields.dropFirst().reduce(Set(first["values"].strings)) {
                    $0.intersection($1["values"].strings)
                })
        }
        return names
    }

    /// Whether the Node matches one of the terms of a `v1.NodeSelector`.
    static func matches(selector: JSON, _ node: NodeRecord) -> Bool {
        NodeSelector(selector).matches(name: node.name, labels: node.labels)
    }

    /// The weights of the preferred terms that the Node matches.
    static func preference(of pod: Pod, for node: NodeRecord) -> Int64 {
        let preferred = pod.spec["affinity"]?["nodeAffinity"]?[
            "preferredDuringSchedulingIgnoredDuringExecution"]
        var sum: Int64 = 0
        for term in preferred?.array ?? [] {
            guard let weight = term["weight"]?.integer, (1...100).contains(weight),
                let preference = term["preference"],
                NodeSelector.holds(term: preference, name: node.name, labels: node.labels)
            else { continue }
            sum += weight
        }
        return sum
    }
}
