import Base
import JSON
import Objects

/// A DaemonSet with its Pods sorted by the Nodes that they belong to.
struct DaemonPlan {
    private let set: ObjectRecord
    private let placement: DaemonPlacement
    private let hash: String
    private let state: ClusterState
    private let context: ControlContext
    private let places: [Place]
    /// Pods on Nodes that are gone, or made for none.
    private let stray: [PodRecord]
    private let minReadySeconds: Int64

    /// One Node and the set's Pods there, the oldest first.
    private struct Place {
        let node: String
        let shouldRun: Bool
        let mayStay: Bool
        let pods: [PodRecord]
    }

    init(
        _ set: ObjectRecord, _ members: [PodRecord], hash: String, in state: ClusterState,
        _ context: ControlContext
    ) {
        self.set = set
        self.hash = hash
        self.state = state
        self.context = context
        minReadySeconds = set.parseSpec()["minReadySeconds"]?.integer ?? 0
        let placement = DaemonPlacement(set)
        self.placement = placement
        // One that has ended and is to go holds nobody up, though somebody holds it.
        let present = members.filter { !($0.isFinished && $0.isBeingDeleted) }
        var byNode = Dictionary(
            grouping: present.sorted { ($0.createdAt, $0.key) < ($1.createdAt, $1.key) }
        ) { DaemonPlacement.target(of: $0, in: state) ?? "" }
        places = state.sortedNodes.map { node in
            let (shouldRun, mayStay) = placement.judge(node, in: state)
            return Place(
                node: node.name, shouldRun: shouldRun, mayStay: mayStay,
                pods: byNode.removeValue(forKey: node.name) ?? [])
        }
        stray = byNode.keys.sorted().flatMap { byNode[$0] ?? [] }
    }

    var isRolling: Bool { self.set.parseSpec()["updateStrategy"]?["type"]?.string != "OnDelete" }

    private func isCurrent(_ pod: PodRecord) -> Bool {
        pod.labels[RevisionHistory.podLabel] == hash
    }

    private func isAvailable(_ pod: PodRecord) -> Bool {
        state.isActive(pod)
            && pod.isAvailable(minReadySeconds: minReadySeconds, at: context.wall)
    }

    /// Makes what is missing and deletes what has ended, what is too many and what must not stay.
    func manage(_ result: inout Reconciliation) {
        var missing: [String] = []
        let surges = maxSurge > 0
        for place in places {
            // Who may have two Pods on a Node does not wait for the end of the one that goes.
            let isMissing =
                surges ? place.pods.allSatisfy(state.isDeparting) : place.pods.isEmpty
            if place.shouldRun, isMissing { missing.append(place.node) }
            guard place.mayStay else {
                for pod in place.pods { delete(pod, "its Node is not the set's", &result) }
                continue
            }
            let running = place.pods.filter { !$0.isFinished && !state.isDeparting($0) }
            for pod in place.pods where pod.isFinished { replace(pod, place.node, &result) }
            // While one Pod takes over from another there are two.
            let groups =
                surges
                ? [running.filter(isCurrent), running.filter { !isCurrent($0) }] : [running]
            for pod in groups.flatMap({ $0.dropFirst() }) {
                delete(pod, "its Node has another", &result)
            }
        }
        for pod in stray where state.isActive(pod) { delete(pod, "its Node is gone", &result) }
        let limit = context.refusals > 0 ? 1 : context.configuration.burstMax
        for node in missing.prefix(limit) { create(on: node, &result) }
    }

    private func create(on node: String, _ result: inout Reconciliation) {
        result.propose(
            .create(.pods, placement.pod(on: node, of: set, hash: hash)),
            why: "\(node) has no Pod of the set",
            event: event("SuccessfulCreate", "Created pod: ", .name),
            failureEvent: event("FailedCreate", "Error creating: ", .refusal))
    }

    private func delete(_ pod: PodRecord, _ why: String, _ result: inout Reconciliation) {
        guard !state.isDeparting(pod) else { return }
        result.propose(
            .delete(pod.key, uid: pod.uid), why: why,
            event: event("SuccessfulDelete", "Deleted pod: \(pod.key.name)"),
            failureEvent: event("FailedDelete", "Error deleting: ", .refusal))
    }

    /// Deletes a Pod that has ended; not at once when its machine refused it as soon as it came.
    private func replace(_ pod: PodRecord, _ node: String, _ result: inout Reconciliation) {
        guard !state.isDeparting(pod) else { return }
        let hasFailed = pod.parse().phase == "Failed"
        let due = pod.createdAt + context.configuration.daemonRetryDelay
        let isRefused = hasFailed && !(pod.parse().status["reason"]?.string ?? "").isEmpty
        guard !isRefused || due <= context.wall else {
            return result.requeue(after: due - context.wall)
        }
        result.events.append(
            EventDraft(
                about: set.key, uid: set.uid, isWarning: hasFailed,
                reason: hasFailed ? "FailedDaemonPod" : "SucceededDaemonPod",
                message: hasFailed
                    ? "Found failed daemon pod \(pod.key.namespace)/\(pod.key.name) on node "
                        + "\(node), will try to kill it"
                    : "Found succeeded daemon pod \(pod.key.namespace)/\(pod.key.name) on node "
                        + "\(node), will try to delete it",
                component: DaemonSetController.component))
        delete(pod, "it has ended", &result)
    }

    private func event(
        _ reason: String, _ message: String, _ ending: EventDraft.Ending = .none
    ) -> EventDraft {
        EventDraft(
            about: set.key, uid: set.uid, reason: reason, message: message,
            ending: ending, component: DaemonSetController.component)
    }
}

extension DaemonPlan {
    private static let isOld = "its template is old"

    private var rolling: JSON? { self.set.parseSpec()["updateStrategy"]?["rollingUpdate"] }
    private var desired: Int { places.count(where: \.shouldRun) }

    private var maxSurge: Int {
        isRolling ? IntOrPercent.resolve(rolling?["maxSurge"] ?? 0, of: desired) : 0
    }

    private var maxUnavailable: Int {
        let given = rolling?["maxUnavailable"] ?? (maxSurge > 0 ? 0 : 1)
        let count = IntOrPercent.resolve(given, of: desired)
        return count == 0 && maxSurge == 0 ? 1 : count
    }

    /// Moves Pods of older templates on, some at a time.
    func roll(_ result: inout Reconciliation) {
        if maxSurge > 0 { surge(&result) } else { swap(&result) }
    }

    /// Deletes old Pods; their successors are made when they are gone, where there may be any.
    private func swap(_ result: inout Reconciliation) {
        var unavailable = 0
        var broken: [PodRecord] = []
        var candidates: [PodRecord] = []
        for place in places where place.shouldRun || !place.pods.isEmpty {
            let old = place.pods.first { !isCurrent($0) && !$0.isFinished }
            let new = place.pods.first { isCurrent($0) && !$0.isFinished }
            if let old {
                if state.isDeparting(old) {
                    unavailable += 1
                } else if isAvailable(old) {
                    candidates.append(old)
                } else {
                    unavailable += 1
                    broken.append(old)
                }
            } else if !(new.map(isAvailable) ?? false) {
                unavailable += 1
                if let new { result.requeue(untilAvailable: new, minReadySeconds, context) }
            }
        }
        let room = max(0, maxUnavailable - unavailable)
        for pod in broken + candidates.prefix(room) {
            delete(pod, Self.isOld, &result)
        }
    }

    /// Makes new Pods beside old ones, and deletes the old where the new are available.
    private func surge(_ result: inout Reconciliation) {
        var (surging, available) = (0, 0)
        var broken: [String] = []
        var candidates: [String] = []
        /// Those on Nodes where there may be no new one.
        var last: [PodRecord] = []
        for place in places {
            let old = place.pods.first { !isCurrent($0) && state.isActive($0) }
            let new = place.pods.first { isCurrent($0) && state.isActive($0) }
            if (old ?? new).map(isAvailable) ?? false { available += 1 }
            guard let old else { continue }
            if let new {
                surging += 1
                if isAvailable(new) {
                    delete(old, "its successor is available", &result)
                } else {
                    result.requeue(untilAvailable: new, minReadySeconds, context)
                }
            } else if !place.shouldRun {
                if isAvailable(old) { last.append(old) } else { delete(old, Self.isOld, &result) }
            } else if isAvailable(old) {
                candidates.append(place.node)
            } else {
                broken.append(place.node)
            }
        }
        // They serve until there are enough others.
        for pod in last.prefix(max(0, available - desired)) { delete(pod, Self.isOld, &result) }
        let room = max(0, maxSurge - surging)
        for node in broken + candidates.prefix(room) { create(on: node, &result) }
    }

    func updateStatus(_ result: inout Reconciliation) {
        var status = set.parseStatus()
        func store(_ name: String, _ count: Int, isOptional: Bool = false) {
            status[name] = isOptional && count == 0 ? JSON?.none : .integer(Int64(count))
        }
        let wanted = places.filter(\.shouldRun)
        /// The Pod that stands for the Node: the oldest, for it serves until it is gone.
        let chosen = wanted.compactMap { place in
            place.pods.first { $0.nodeName != nil } ?? place.pods.first
        }
        let available = chosen.count {
            $0.isAvailable(minReadySeconds: minReadySeconds, at: context.wall)
        }
        for pod in chosen { result.requeue(untilAvailable: pod, minReadySeconds, context) }
        store("currentNumberScheduled", wanted.count { !$0.pods.isEmpty })
        store("numberMisscheduled", places.count { !$0.shouldRun && !$0.pods.isEmpty })
        store("desiredNumberScheduled", wanted.count)
        store("numberReady", chosen.count(where: \.isReady))
        store("updatedNumberScheduled", chosen.count(where: isCurrent), isOptional: true)
        store("numberAvailable", available, isOptional: true)
        store("numberUnavailable", wanted.count - available, isOptional: true)
        status["observedGeneration"] = .integer(set.generation)
        result.proposeStatus(status, of: set, why: "its counts changed")
    }
}
