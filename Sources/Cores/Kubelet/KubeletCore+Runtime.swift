import Base
import Objects

/// When the runtime was last listed, and what has been asked of it since.
struct RelistState: Sendable {
    /// The first list is needed before anything else.
    var nextAt = Instant.zero
    var ticket: Ticket?
    /// The step number at which the list under way was asked for.
    var begunAt: UInt64 = 0
    var last: RuntimeState?
    /// A list that showed every Pod as it is; nil since a Pod has had a turn.
    var agreed: RuntimeState?
    /// A Pod cannot go on without a list.
    var isWanted = false
    /// How many lists in a row showed nothing new, while nothing else happened.
    var quietLists: Int = 0
    var isRuntimeAsked = false
    /// The step number of each Pod's last request or answer that changed the runtime.
    var touched: [String: UInt64] = [:]
    private(set) var steps: UInt64 = 0
    /// When the Node is no longer ready, unless a list succeeds before.
    var unhealthyAt: Instant?
    /// Why the last list failed; nil when it did not.
    var failure: String?

    var deadline: Instant? { ticket == nil && isRuntimeAsked ? nextAt : nil }

    mutating func touch(_ uid: String) {
        steps += 1
        touched[uid] = steps
    }

    mutating func begin(_ ticket: Ticket) {
        steps += 1
        begunAt = steps
        self.ticket = ticket
        isWanted = false
    }

    /// Something happened, which the next list must not be late for.
    mutating func endQuiet(listingBy latest: Instant) {
        if quietLists > 0 { nextAt = min(nextAt, latest) }
        quietLists = 0
    }

    /// Whether the list that just came shows this Pod as it is.
    func isCurrent(_ uid: String) -> Bool { (touched[uid] ?? 0) < begunAt }
}

extension KubeletCore {
    mutating func advanceRelist(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        checkRelistHealth(now)
        relist.isRuntimeAsked = node.isRuntimeReady && knowsImageAccess(&out)
        guard relist.ticket == nil, relist.isRuntimeAsked else { return }
        if relist.isWanted {
            relist.nextAt = min(relist.nextAt, now + .milliseconds(100))
            relist.isWanted = false
        }
        guard relist.nextAt <= now else { return }
        let ticket = tickets.next()
        relist.begin(ticket)
        if relist.unhealthyAt == nil, node.relistMessage == nil {
            relist.unhealthyAt = now + limits.relistFailureMax
        }
        out.append(.runtime(ticket, .listState(podLogRoot: configuration.podLogRoot)))
    }

    /// Without lists the kubelet misses what happens to containers. Operators know this by the
    /// name of Kubernetes' Pod lifecycle event generator.
    private mutating func checkRelistHealth(_ now: Instant) {
        guard let unhealthyAt = relist.unhealthyAt, unhealthyAt <= now else { return }
        relist.unhealthyAt = nil
        node.relistMessage =
            "PLEG is not healthy: cannot list containers: \(relist.failure ?? "no response")"
    }

    mutating func onFinished(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        queue.finish(ticket)
        if ticket == relist.ticket {
            onListed(result, now, &out)
            return
        }
        if onImageAccess(ticket, result, &out) || onWarmImage(ticket, result, now, &out) { return }
        if node.onFinished(ticket, result, now: now) || onUsage(ticket, result, now, &out)
            || onImages(ticket, result, now, &out)
            || reclaimer.onFinished(ticket, result, now: now)
        {
            return
        }
        if rotation.onFinished(ticket) {
            guard case .failure(let error) = result else { return }
            let message: String = "Failed to rotate a container log: \(error.message)"
            return recordOnNode("LogRotationFailed", message, isWarning: true, now)
        }
        if tiers.onFinished(ticket, result, limits, now: now) {
            guard case .failure(let error) = result else { return }
            let message = "Failed to update Node Allocatable Limits: \(error.message)"
            return recordOnNode("FailedNodeAllocatableEnforcement", message, isWarning: true, now)
        }
        guard let pending = operations.removeValue(forKey: ticket) else {
            let document: Node? = node.document
            return withCSI(now, &out) { $0.onFinished(ticket, result, document, &$1) }
        }
        if let image = pending.image, case .failure(let error) = result {
            warmer.onPullFailed(image, error, at: now)
        }
        if pending.operation == .runSandbox { startLimit.noteStart(at: now) }
        if pending.operation.changesRuntime { relist.touch(pending.uid) }
        withPod(pending.uid, now, &out) { $0.onFinished(pending.operation, result, &$1) }
    }

    private mutating func onListed(
        _ result: Result<RuntimeResponse, RuntimeError>, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        relist.ticket = nil
        relist.nextAt = now + limits.relistPeriod
        if case .failure(let error) = result { relist.failure = error.message }
        guard case .success(.state(let state)) = result else { return }
        (relist.unhealthyAt, relist.failure, node.relistMessage) = (nil, nil, nil)
        let isFirst = relist.last == nil
        relist.last = isFirst || !knowsAll ? state : RuntimeState()
        if isFirst {
            statics.isStale = true
            userRanges.adopt(state.sandboxes)
            devices.adopt(state.sandboxes)
            admitWaiting(now, &out)
        } else if state != relist.agreed {
            (relist.agreed, relist.quietLists) = (nil, 0)
            if reconcile(state, now, &out) { relist.agreed = state }
        } else {
            relist.quietLists += 1
            guard relist.quietLists >= limits.quietListsMin else { return }
            relist.nextAt = now + limits.relistPeriod * limits.quietRelistFactor
        }
    }

    /// True when every Pod was found as it is known, so that the same list says nothing new.
    private mutating func reconcile(
        _ state: RuntimeState, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        var hasAgreed = knowsAll
        var sandboxes: [String: [SandboxState]] = [:]
        var containers: [String: [ContainerState]] = [:]
        for sandbox in state.sandboxes { sandboxes[sandbox.podUID, default: []].append(sandbox) }
        for container in state.containers {
            guard let uid = container.labels[PodLabels.podUID] else { continue }
            containers[uid, default: []].append(container)
        }
        for uid in order {
            guard let pod = pods[uid], pod.stage != .removed, !pod.changesRuntime else {
                hasAgreed = false
                continue
            }
            guard relist.isCurrent(uid) else {
                if pod.mustSeeList { relist.isWanted = true }
                hasAgreed = false
                continue
            }
            let (mine, held) = (sandboxes[uid] ?? [], containers[uid] ?? [])
            if pod.isAsListed(mine, held) { continue }
            hasAgreed = false
            withPod(uid, now, &out) { $0.reconcile(mine, held, &$1) }
        }
        if endOrphans(state, now, &out) { hasAgreed = false }
        for uid in relist.touched.keys.sorted() where pods[uid] == nil && relist.isCurrent(uid) {
            relist.touched[uid] = nil
        }
        return hasAgreed
    }

    /// Looks at once at a container that is said to have ended.
    mutating func onContainerExited(
        _ id: String, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        // The exit of a sandbox shows only in a list.
        relist.endQuiet(listingBy: now + limits.relistPeriod)
        for uid in order {
            guard let pod = pods[uid],
                let index = pod.containers.firstIndex(where: { $0.instance?.id == id }),
                pod.containers[index].isRunning
            else { continue }
            withPod(uid, now, &out) { $0.inspect(index, &$1) }
            return
        }
    }
}
