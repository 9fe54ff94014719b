import Base
import JSON
import Objects

/// A StatefulSet with its Pods in the order of their numbers.
struct StatefulPlan {
    private let set: ObjectRecord
    private let spec: JSON
    private let current: ObjectRecord
    private let update: ObjectRecord
    private let state: ClusterState
    private let context: ControlContext
    private let start: Int
    private let replicas: Int
    private let minReadySeconds: Int64
    /// Of all numbers, the lowest first.
    private let members: [StatefulMember]

    init(
        _ set: ObjectRecord, _ pods: [PodRecord], current: ObjectRecord, update: ObjectRecord,
        in state: ClusterState, _ context: ControlContext
    ) {
        self.set = set
        self.current = current
        self.update = update
        self.state = state
        self.context = context
        spec = set.parseSpec()
        start = Int(clamping: spec["ordinals"]?["start"]?.integer ?? 0)
        replicas = Int(clamping: spec["replicas"]?.integer ?? 1)
        minReadySeconds = spec["minReadySeconds"]?.integer ?? 0
        members = pods.compactMap { pod in
            StatefulMember.ordinal(of: pod.key.name, in: set.key.name).map {
                StatefulMember(ordinal: $0, pod: pod)
            }
        }.sorted { $0.ordinal < $1.ordinal }
    }

    private var range: Range<Int> { start..<start + replicas }
    private var condemned: [StatefulMember] { members.filter { !range.contains($0.ordinal) } }
    private var isInOrder: Bool { spec["podManagementPolicy"]?.string != "Parallel" }
    private var strategy: JSON? { spec["updateStrategy"] }
    private var isRolling: Bool { strategy?["type"]?.string != "OnDelete" }
    private var partition: Int {
        Int(clamping: strategy?["rollingUpdate"]?["partition"]?.integer ?? 0)
    }

    private func revision(of pod: PodRecord) -> String {
        pod.labels[RevisionHistory.podLabel] ?? ""
    }

    private func isRunningAndReady(_ pod: PodRecord) -> Bool {
        pod.isReady && pod.isRunning
    }

    private func isAvailable(_ pod: PodRecord) -> Bool {
        isRunningAndReady(pod)
            && pod.isAvailable(minReadySeconds: minReadySeconds, at: context.wall)
    }

    private func isHealthy(_ pod: PodRecord) -> Bool {
        isAvailable(pod) && !state.isDeparting(pod)
    }

    private func identity(_ ordinal: Int) -> StatefulIdentity {
        StatefulIdentity(set: set, spec: spec, ordinal: ordinal)
    }

    var liveRevisions: Set<String> {
        Set(members.map { revision(of: $0.pod) } + [current.key.name, update.key.name])
    }

    /// Takes the next steps: what is missing or broken, then what is too much, then the update.
    func act(_ result: inout Reconciliation) {
        let byOrdinal = Dictionary(members.map { ($0.ordinal, $0.pod) }) { first, _ in first }
        for ordinal in ordinalsInTurn(byOrdinal) {
            // Each Pod may have thousands of claims.
            guard result.proposals.count < 3 * context.configuration.burstMax else {
                return result.requeue(after: .zero)
            }
            let mayGoOn = settle(ordinal, byOrdinal[ordinal], &result)
            if !mayGoOn, isInOrder { return }
        }
        guard condemn(byOrdinal, &result) else { return }
        guard isRolling, result.proposals.isEmpty else { return }
        roll(byOrdinal, &result)
    }

    /// The numbers that have a Pod, and the first of those that lack one: there may be two thousand
    /// million of these.
    private func ordinalsInTurn(_ byOrdinal: [Int: PodRecord]) -> [Int] {
        let limit = context.refusals > 0 ? 1 : context.configuration.burstMax
        let missing = range.lazy.filter { byOrdinal[$0] == nil }.prefix(limit)
        return (byOrdinal.keys.filter { range.contains($0) } + missing).sorted()
    }

    /// Brings one number to a Pod that runs; false while those behind it have to wait.
    private func settle(
        _ ordinal: Int, _ pod: PodRecord?, _ result: inout Reconciliation
    ) -> Bool {
        guard let pod else {
            create(ordinal, &result)
            return false
        }
        if pod.isFinished {
            delete(pod, "it has ended", &result)
            return false
        }
        if state.isDeparting(pod) { return false }
        if isOutdatedWithoutService(ordinal, pod) {
            delete(pod, "its template is old, and it has never been Ready", &result)
            return false
        }
        if pod.nodeName == nil { createClaims(ordinal, &result) }
        identity(ordinal).restoreLabels(of: pod, &result)
        identity(ordinal).retainClaims(of: pod, isCondemned: false, in: state, &result)
        result.requeue(untilAvailable: pod, minReadySeconds, context)
        return isAvailable(pod)
    }

    /// Kubernetes waits for such a Pod for ever, also after the template that broke it is gone.
    private func isOutdatedWithoutService(_ ordinal: Int, _ pod: PodRecord) -> Bool {
        isRolling && ordinal - start >= partition && revision(of: pod) != update.key.name
            && !pod.isReady && (pod.nodeName == nil || pod.parse().wasNeverReady)
    }

    private func create(_ ordinal: Int, _ result: inout Reconciliation) {
        let identity = identity(ordinal)
        guard !identity.hasStaleClaims(in: state) else {
            result.explanation = "a claim of \(identity.name) is still being deleted"
            return
        }
        let count = result.proposals.count
        createClaims(ordinal, &result)
        if result.proposals.count > count, mayRefuseClaims {
            // The status, which most often changes as well, brings the set back here before.
            return result.requeue(after: .seconds(1))
        }
        // What the update has not come to yet is restored as it was.
        let isOld = isRolling && ordinal < start + partition
        let revision = isOld ? current : update
        let name = identity.name
        let pod = identity.pod(RevisionHistory.template(of: revision), revision: revision.key.name)
        let origin: PodOrigin? = state.failover.origins[set.uid]?.first { $0.pod == name }
        result.propose(
            .create(.pods, Pod(pod).with(origin: origin).json),
            why: "the set has no \(name)",
            event: event(
                "SuccessfulCreate",
                "create Pod \(name) in StatefulSet \(set.key.name) successful"),
            failureEvent: event(
                "FailedCreate",
                "create Pod \(name) in StatefulSet \(set.key.name) failed error: ", .refusal))
    }

    /// Whether the namespace has limits: a Pod then waits until its claims are there. Elsewhere
    /// they are made together.
    private var mayRefuseClaims: Bool {
        [Resource.resourceQuotas, .limitRanges].contains {
            !state.keys($0, inNamespace: set.key.namespace).isEmpty
        }
    }

    private func createClaims(_ ordinal: Int, _ result: inout Reconciliation) {
        let identity = identity(ordinal)
        for claim in identity.missingClaims(in: state) {
            let name = claim["metadata"]?["name"]?.string ?? ""
            let place = "Pod \(identity.name) in StatefulSet \(set.key.name)"
            result.propose(
                .create(.persistentVolumeClaims, claim), why: "\(identity.name) mounts it",
                event: event("SuccessfulCreate", "create Claim \(name) \(place) success"),
                failureEvent: event(
                    "FailedCreate", "create Claim \(name) for \(place) failed error: ", .refusal))
        }
    }

    private func delete(_ pod: PodRecord, _ why: String, _ result: inout Reconciliation) {
        guard !state.isDeparting(pod) else { return }
        let text = "delete Pod \(pod.key.name) in StatefulSet \(set.key.name)"
        result.propose(
            .delete(pod.key, uid: pod.uid), why: why,
            event: event("SuccessfulDelete", "\(text) successful"),
            failureEvent: event("FailedDelete", "\(text) failed error: ", .refusal))
    }

    private func event(
        _ reason: String, _ message: String, _ ending: EventDraft.Ending = .none
    ) -> EventDraft {
        EventDraft(
            about: set.key, uid: set.uid, reason: reason, message: message,
            ending: ending, component: StatefulSetController.component)
    }

    /// Deletes Pods beyond the replicas, the last one first; false while the update has to wait.
    private func condemn(_ byOrdinal: [Int: PodRecord], _ result: inout Reconciliation) -> Bool {
        let broken = firstUnhealthy(byOrdinal)
        let count = result.proposals.count
        for member in condemned {
            identity(member.ordinal).retainClaims(
                of: member.pod, isCondemned: true, in: state, &result)
        }
        // A claim that goes with its Pod must say so before that is gone.
        guard result.proposals.count == count else { return false }
        for member in condemned.reversed() {
            let pod = member.pod
            if state.isDeparting(pod) {
                if isInOrder { return false }
                continue
            }
            // One that is broken itself may go though it is not healthy; others wait for it.
            if isInOrder, !isAvailable(pod), pod.uid != broken { return false }
            delete(pod, "it is beyond the replicas", &result)
            if isInOrder { return false }
        }
        return true
    }

    /// The Pod of the lowest number that is not healthy; nil when that number has no Pod.
    private func firstUnhealthy(_ byOrdinal: [Int: PodRecord]) -> String? {
        let missing = range.first { byOrdinal[$0] == nil }
        let member = members.first { !isHealthy($0.pod) }
        guard let member, member.ordinal < missing ?? .max else { return nil }
        return member.pod.uid
    }

    /// Deletes the last Pod of an older template. Each has to be there again before the next goes.
    private func roll(_ byOrdinal: [Int: PodRecord], _ result: inout Reconciliation) {
        for ordinal in range.dropFirst(partition).reversed() {
            guard let pod = byOrdinal[ordinal] else { return }
            if revision(of: pod) != update.key.name, !state.isDeparting(pod) {
                return delete(pod, "its template is old", &result)
            }
            guard isHealthy(pod) else { return }
        }
    }
}

extension StatefulPlan {
    func updateStatus(_ result: inout Reconciliation) {
        let pods = members.map(\.pod)
        var status = set.parseStatus()
        func count(_ isCounted: (PodRecord) -> Bool) -> Int64 {
            Int64(pods.count(where: isCounted))
        }
        func store(_ name: String, _ count: Int64) {
            status[name] = count == 0 ? JSON?.none : .integer(count)
        }
        func updated(_ revision: ObjectRecord) -> Int64 {
            count { !state.isDeparting($0) && self.revision(of: $0) == revision.key.name }
        }
        let ready = count(isRunningAndReady)
        status["replicas"] = .integer(Int64(pods.count))
        store("readyReplicas", ready)
        status["availableReplicas"] = .integer(count(isAvailable))
        store("currentReplicas", updated(current))
        store("updatedReplicas", updated(update))
        status["currentRevision"] = .string(current.key.name)
        status["updateRevision"] = .string(update.key.name)
        if status["collisionCount"] == nil { status["collisionCount"] = 0 }
        status["observedGeneration"] = .integer(set.generation)
        let total = Int64(pods.count)
        // A Pod that is missing comes back as it was, so it holds the update up as an old one does.
        if isRolling, [updated(update), ready, total].allSatisfy({ $0 == Int64(replicas) }) {
            status["currentRevision"] = .string(update.key.name)
            store("currentReplicas", total)
        }
        result.proposeStatus(status, of: set, why: "its counts changed")
    }
}
