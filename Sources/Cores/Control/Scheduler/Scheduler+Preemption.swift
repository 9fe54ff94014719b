import Base
import JSON
import Objects

/// Makes room for a Pod that fits nowhere, at the cost of less important ones
/// (`DefaultPreemption`).
extension Scheduler {
    /// The Pods that have to go for another to fit on a Node.
    struct Preemption {
        let node: String
        let victims: [PodRecord]
        /// How many of them no budget lets go.
        let violations: Int

        /// The Node whose victims matter least: by the budgets that they break, by the most
        /// important of them, by all of them, by their number, and last the Node whose most
        /// important victims ran the shortest time (`pickOneNodeForPreemption`).
        fileprivate func costsLess(than other: Preemption) -> Bool {
            for (left, right) in zip(cost, other.cost) where left != right { return left < right }
            guard let oldest, let others = other.oldest else { return false }
            return others < oldest
        }

        private var cost: [Int64] {
            let priorities = victims.map(\.priority)
            return [
                Int64(violations), priorities.max() ?? 0,
                priorities.reduce(0) { $0 + $1 + Int64(Int32.max) }, Int64(victims.count),
            ]
        }

        /// When the first of the most important victims was made.
        private var oldest: WallTime? {
            let highest = victims.map(\.priority).max()
            return victims.filter { $0.priority == highest }.map(\.createdAt).min()
        }
    }

    /// What becomes of a Pod that fits nowhere.
    enum Room {
        /// Less important Pods go for it, or go already.
        case made(Preemption)
        /// They have been told to, and are not gone yet.
        case awaited
        /// Nobody goes, for this reason.
        case refused(String)
    }

    /// - Parameter explain: what the Nodes said.
    static func room(
        for pod: PodRecord, _ volumes: VolumeRules, _ explain: Explain, in state: ClusterState
    ) -> Room {
        guard pod.parse().spec["preemptionPolicy"]?.string != "Never" else {
            return .refused("not eligible due to preemptionPolicy=Never.")
        }
        guard !isAwaitingRoom(pod, explain, in: state) else { return .awaited }
        var best: Preemption?
        var answers = Explain(nodeCount: explain.nodeCount)
        lazy var topology = TopologyRules(of: pod, in: state)
        for node in explain.candidates.compactMap(state.node(named:)) {
            var search = VictimSearch(
                node: node, pod: pod, volumes: volumes, state: state, topology: topology)
            switch search.run() {
            case .refused(let refusals): answers.add(refusals, of: node.name)
            case .found(let found):
                // Those that leave already make the room.
                guard !found.victims.isEmpty else { return .made(found) }
                if best.map(found.costsLess) ?? true { best = found }
            }
        }
        if let best { return .made(best) }
        answers.add(
            "Preemption is not helpful for scheduling",
            nodes: explain.nodeCount - explain.candidates.count)
        return .refused(answers.headline)
    }

    /// Whether Pods that were told to go are still where the room is kept, and it is of use yet.
    private static func isAwaitingRoom(
        _ pod: PodRecord, _ explain: Explain, in state: ClusterState
    ) -> Bool {
        guard let node = pod.nominatedNode, explain.candidates.contains(node) else { return false }
        return state.pods(onNode: node).contains {
            $0.priority < pod.priority && $0.disruptedSince != nil && state.isDeparting($0)
        }
    }

    /// Ends the victims with their grace. Room that was kept there for less important Pods is not
    /// any more, so that they are tried elsewhere.
    static func preempt(
        _ preemption: Preemption, for pod: PodRecord, in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        for victim in preemption.victims {
            var condition: JSON = [
                "type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler",
                "message": .string("\(name): preempting to accommodate a higher priority pod"),
                "lastTransitionTime": .string(context.wall.rfc3339),
            ]
            condition["observedGeneration"] = .integer(victim.generation)
            result.propose(
                .patchStatus(victim.key, uid: victim.uid, ["conditions": [condition]]),
                why: "it makes room for a more important Pod")
            var event = event(
                about: victim, "Preempted", action: "Preempting",
                "Preempted by pod \(pod.uid) on node \(preemption.node)")
            event.related = EventDraft.reference(to: pod.key, uid: pod.uid)
            result.propose(
                .delete(victim.key, uid: victim.uid),
                why: "it makes room for a more important Pod", event: event)
        }
        for other in state.nominees(of: preemption.node) where other.priority < pod.priority {
            result.propose(
                .patchStatus(other.key, uid: other.uid, ["nominatedNodeName": .null]),
                why: "a more important Pod takes its room")
        }
    }
}
