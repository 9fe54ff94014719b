import Base
import JSON
import Objects

extension KubeletCore {
    mutating func onPodsChanged(
        _ changes: [(ObjectKey, JSON?)], _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        let isFirst = !knowsPods
        knowsPods = true
        if isFirst { statics.isStale = true }
        guard relist.last != nil else {
            for (key, json) in changes { waitingPods[key] = json }
            return
        }
        var changes: [(ObjectKey, JSON?)] = changes
        if isFirst {
            let parts = endRecall(changes, now, &out)
            for (key, json) in parts.others { waitingPods[key] = json }
            admitWaiting(now, &out)
            changes = parts.recalled
        }
        for (key, json) in changes where !takeMirror(key, json) {
            if let json {
                onPod(Pod(json).withContainers(atMost: limits.podPartsMax), key, now, &out)
            } else if let uid = uids.removeValue(forKey: key) {
                withPod(uid, now, &out) { $0.onPodGone(&$1) }
            }
        }
    }

    private mutating func onPod(
        _ pod: Pod, _ key: ObjectKey, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        if let uid = uids[key], uid != pod.uid {
            withPod(uid, now, &out) { $0.onPodGone(&$1) }
        }
        guard pods[pod.uid] != nil || !pod.isLetGo else { return }
        uids[key] = pod.uid
        if pods[pod.uid] == nil {
            admit(pod, [], [], isStatic: false, now, &out)
        } else {
            fences.noteChange(pod, cgroup: pods[pod.uid]?.cgroup, at: now)
            withPod(pod.uid, now, &out) { $0.noteFresh(pod, &$1) }
        }
    }

    /// The first list of the runtime meets the first list of Pods: what belongs together is
    /// adopted, and what nobody wants is ended.
    mutating func admitWaiting(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard knowsPods, let state = relist.last else { return }
        csi.invalidate()
        let waiting = waitingPods
        waitingPods = [:]
        for key in waiting.keys.sorted() {
            guard let json = waiting[key] else { continue }
            guard !takeMirror(key, json) else { continue }
            let pod = Pod(json).withContainers(atMost: limits.podPartsMax)
            uids[key] = pod.uid
            admit(
                pod, state.sandboxes.filter { $0.podUID == pod.uid },
                state.containers.filter { $0.labels[PodLabels.podUID] == pod.uid },
                isStatic: false, now, &out)
        }
        // What static Pods held is theirs before the rest is nobody's.
        settleStatics(now, &out)
        endOrphans(state, now, &out)
    }

    mutating func admit(
        _ pod: Pod, _ sandboxes: [SandboxState], _ containers: [ContainerState], isStatic: Bool,
        _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        var lifecycle = PodLifecycle(pod, isStatic: isStatic, configuration)
        lifecycle.report.acknowledged = pod.json["status"]
        // What runs stays in its cgroup, which an older version may have chosen.
        if let running = sandboxes.filter(\.isReady).max(by: { $0.attempt < $1.attempt }) {
            lifecycle.cgroup = configuration.cgroup(of: running)
        }
        insert(lifecycle)
        let isNew = sandboxes.isEmpty && !pod.isFinished && !pod.isBeingDeleted
        let refusal = isNew ? refusal(of: lifecycle, now, &out) : nil
        withPod(pod.uid, now, &out) { lifecycle, turn in
            if pod.isFinished, sandboxes.isEmpty, containers.isEmpty {
                lifecycle.report.isFrozen = true
                lifecycle.stage = .finished
            } else {
                lifecycle.adopt(sandboxes, containers, &turn)
            }
            if let refusal { lifecycle.refuse(refusal, &turn) }
            lifecycle.onPodChanged(pod, &turn)
        }
    }

    mutating func insert(_ lifecycle: PodLifecycle) {
        areNeedsStale = true
        areResizesStale = true
        pods[lifecycle.uid] = lifecycle
        if !lifecycle.isStatic { fences.note(lifecycle.pod, cgroup: lifecycle.cgroup) }
        let position = order.firstIndex { $0 > lifecycle.uid } ?? order.endIndex
        order.insert(lifecycle.uid, at: position)
    }

    /// Ends what the machine holds for UIDs that the API does not have; true when there is such.
    @discardableResult
    mutating func endOrphans(
        _ state: RuntimeState, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        guard knowsPods else { return false }
        let strangers = state.podKeys { pods[$0] == nil }
        for uid in strangers.keys.sorted() where !isFresh(uid, relist.begunAt) {
            let sandboxes = state.sandboxes.filter { $0.podUID == uid }
            guard let key = strangers[uid], knowsSource(of: sandboxes) else { continue }
            let containers = state.containers.filter { $0.labels[PodLabels.podUID] == uid }
            insert(PodLifecycle(orphan: uid, key, containers, configuration))
            out.append(.mark("orphan ended"))
            withPod(uid, now, &out) { lifecycle, turn in
                lifecycle.adopt(sandboxes, containers, &turn)
                lifecycle.onPodGone(&turn)
            }
        }
        return !strangers.isEmpty
    }

    /// Whether the Pod was dropped after the list began.
    private func isFresh(_ uid: String, _ begun: UInt64) -> Bool {
        relist.touched[uid].map { $0 >= begun } ?? false
    }

    // MARK: One Pod's turn

    private mutating func beginTurn(
        of pod: PodLifecycle, _ uid: String, _ now: Instant
    ) -> PodTurn {
        var turn = PodTurn(
            configuration: configuration,
            machine: node.machine
                ?? MachineFacts(cpuMilli: 0, memoryBytes: 0, ephemeralStorageBytes: 0),
            sources: sources, lease: fences.lease(of: uid, at: now), at: now, wall: wall)
        turn.lapse = fences.lapse(of: uid, at: now)
        turn.isNetworkReady = node.runtimeMessage.isEmpty
        turn.isRuntimeReady = node.isRuntimeReady
        turn.node = node.document
        turn.heldVolumes = heldVolumes(besides: pod)
        turn.hasRoom = makingRoom[uid] == nil
        turn.isDraining = shutdown?.mayDrain(pod, at: now) ?? false
        if pod.stage == .active, pod.pod.hasOwnUsers { userRanges.claim(for: uid, configuration) }
        turn.users = userRanges[uid]
        turn.devices = devices
        turn.imageAccess = imageAccess
        turn.usage = usage.newest?.pods[uid] ?? [:]
        turn.csi = csi.supplies[uid] ?? CSISupply()
        return turn
    }

    /// Lets a Pod act, carries out what it asks for, and reports how it is.
    mutating func withPod(
        _ uid: String, _ now: Instant, _ out: inout Outbox<KubeletEffect>,
        _ body: (inout PodLifecycle, inout PodTurn) -> Void
    ) {
        // Taken out of the dictionary, so that it is changed in place.
        guard var pod = pods.removeValue(forKey: uid) else { return }
        relist.agreed = nil
        relist.endQuiet(listingBy: now + limits.relistPeriod)
        rotation.running = nil
        var turn: PodTurn = beginTurn(of: pod, uid, now)
        let (stage, needs) = (pod.stage, pod.needs)
        let running: Int = pod.containers.count(where: \.isRunning)
        body(&pod, &turn)
        if pod.containers.count(where: \.isRunning) > running { rotation.onContainerStarted() }
        devices = turn.devices
        if pod.stage == .finished || pod.stage == .removed { devices.release(uid) }
        if !pod.needs.csiVolumes.isEmpty || csi.concerns(uid) {
            csi.note(pod.csiDemand(turn), of: uid)
        }
        if pod.reportFencing(&turn) { out.append(.podFenced(pod.key)) }
        if pod.stage != stage || pod.needs != needs { areNeedsStale = true }
        if pod.stage != stage || pod.resize.isWishNew { areResizesStale = true }
        if !pod.wishesToResize || node.machine == nil { pod.resize.isWishNew = false }
        for (operation, request) in turn.requests {
            let ticket = tickets.next()
            operations[ticket] = PendingOperation(uid: uid, operation: operation)
            if operation.changesRuntime { relist.touch(uid) }
            queue.add(ticket, request, for: operation)
            if case .pullImage(let image, _, _) = request {
                operations[ticket]?.image = image
                let name: String = ImageReference.listed(image)
                warmer.onPodPull(isPresent: node.images.contains { $0.isListed(as: name) }, at: now)
            }
        }
        for request in turn.tokens {
            let ticket = tickets.next()
            tokenRequests[ticket] = (uid, request)
            out.append(.requestToken(ticket, request))
        }
        for mark in turn.marks { out.append(.mark(mark)) }
        if !turn.firstPulls.isEmpty { reserveImages(turn.firstPulls, &out) }
        if !turn.pulls.isEmpty { notePulls(turn.pulls, now, &out) }
        if turn.wantsList { relist.isWanted = true }
        let subject = EventRecorder.Subject(
            kind: "Pod", namespace: pod.key.namespace, name: pod.key.name, uid: uid)
        for event in turn.events where pod.isInAPI || pod.isStatic {
            events.record(event, on: subject, now: now, wall: wall, name: eventName())
        }
        report(&pod, turn, &out)
        if pod.stage == .removed, !pod.isInAPI {
            drop(pod)
        } else {
            wakeAt[uid] = pod.deadline(after: now, limits)
            if pod.wishesToResize { resizing.insert(uid) } else { resizing.remove(uid) }
            pods[uid] = pod
        }
    }

    /// The PersistentVolumes that other Pods have mounted, with the group of the first of each.
    private func heldVolumes(besides pod: PodLifecycle) -> [String: Int64?] {
        guard pod.stage == .active,
            pod.needs.documents.contains(where: { $0.resource == .persistentVolumeClaims })
        else { return [:] }
        var held: [String: Int64?] = [:]
        let others = order.compactMap { pods[$0] }.filter(\.hasVolumes)
            .sorted { ($0.startTime ?? wall) < ($1.startTime ?? wall) }
        for other in others {
            let group = other.pod.spec["securityContext"]?["fsGroup"]?.integer
            for key in other.needs.documents
            where key.resource == .persistentVolumes && !held.keys.contains(key.name) {
                held.updateValue(group, forKey: key.name)
            }
        }
        return held
    }

    private mutating func drop(_ pod: PodLifecycle) {
        order.removeAll { $0 == pod.uid }
        if pod.isStatic { statics.noteEnd(of: pod) }
        wakeAt[pod.uid] = nil
        fences.forget(pod.uid)
        csi.note(nil, of: pod.uid)
        userRanges.release(pod.uid)
        resizing.remove(pod.uid)
        areResizesStale = true
        if uids[pod.key] == pod.uid { uids[pod.key] = nil }
        events.forget(pod.uid)
        relist.touch(pod.uid)
    }

    /// Sends the status when it changed and none is under way; the last word is the deletion.
    private mutating func report(
        _ pod: inout PodLifecycle, _ turn: PodTurn, _ out: inout Outbox<KubeletEffect>
    ) {
        guard let uid = pod.reportedUID, !pod.report.isWriting, !pod.report.isDeleting,
            pod.report.retry.isDue(turn.instant)
        else { return }
        if !pod.report.isFrozen, !pod.isReadingMessage, !pod.resize.isWishNew,
            !pod.isAwaitedByClients(turn.instant, configuration.limits)
        {
            let status = pod.status(turn)
            if status != pod.report.sent {
                let known = pod.report.acknowledged ?? pod.pod.status
                terminations.note(status, after: pod.report.counted ?? known)
                pod.report.counted = status
                let patch = JSON.statusPatch(status, over: known)
                pod.report.sent = status
                pod.report.isWriting = true
                let ticket = tickets.next()
                writes[ticket] = .status(uid: pod.uid)
                out.append(
                    .write(
                        ticket,
                        .patch(
                            pod.key,
                            ["metadata": ["uid": .string(uid)], "status": patch],
                            subresource: "status")))
                return
            }
        }
        guard pod.stage == .removed, !pod.isStatic, !pod.isReadingMessage else { return }
        pod.report.isDeleting = true
        let ticket = tickets.next()
        writes[ticket] = .deletion(uid: pod.uid)
        out.append(
            .write(ticket, .delete(pod.key, uid: pod.uid, gracePeriodSeconds: 0)))
    }

    mutating func onWritten(
        _ ticket: Ticket, _ result: WriteResult, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        if events.onWritten(ticket, result) { return }
        if node.onWritten(ticket, result, now: now) { return }
        if reclaimer.onWritten(ticket, result, now: now) { return }
        guard let write = writes.removeValue(forKey: ticket) else {
            return withCSI(now, &out) { $0.onWritten(ticket, result, &$1) }
        }
        switch write {
        case .status(let uid):
            withPod(uid, now, &out) { $0.onStatusWritten(result, $1) }
        case .deletion(let uid):
            withPod(uid, now, &out) { $0.onDeleted(result, $1) }
        case .mirror(let key): onMirrorWritten(key, now)
        }
    }
}

extension Pod {
    /// It has ended, and only finalizers keep its document.
    fileprivate var isLetGo: Bool {
        isFinished && isBeingDeleted && metadata.deletionGracePeriodSeconds == 0
    }
}

extension PodLifecycle {
    /// A status that lacks the message would be followed by another at once.
    var isReadingMessage: Bool {
        inFlight.contains { operation in
            switch operation {
            case .terminationMessage, .terminationLog: true
            default: false
            }
        }
    }

    /// Whether somebody is about to attach to a container that began to run just now.
    func isAwaitedByClients(_ now: Instant, _ limits: KubeletLimits) -> Bool {
        stage == .active
            && containers.contains { $0.attachableAt(limits).map { $0 > now } ?? false }
    }

    /// Takes the Pod as the API has it; what another writer made of the status is put right.
    mutating func noteFresh(_ fresh: Pod, _ turn: inout PodTurn) {
        if let status = fresh.json["status"], status != report.acknowledged,
            !report.isWriting, let sent = report.sent
        {
            if !status.says(sent) { report.sent = nil }
            report.acknowledged = status
        }
        onPodChanged(fresh, &turn)
    }

    /// Whether volumes may be mounted for the Pod. One whose containers have ended needs none.
    var hasVolumes: Bool {
        guard stage != .finished, stage != .removed else { return false }
        return volumes.prepared != nil || volumes.preparing != nil || hasLiveContainers
    }

    mutating func onSourcesChanged(_ turn: inout PodTurn) {
        needs = PodNeeds(pod, turn.sources, isStatic: isStatic)
        volumes.isStale = true
        volumes.retry.hasten()
        for index in containers.indices
        where containers[index].waiting?.reason == "CreateContainerConfigError" {
            containers[index].retry.hasten()
        }
        advance(&turn)
    }

    mutating func onStatusWritten(_ result: WriteResult, _ turn: PodTurn) {
        report.isWriting = false
        switch result {
        case .success(let json):
            report.acknowledged = json["status"]
            report.retry.noteSuccess()
            noteOthers(since: json)
        case .failure(let error):
            report.sent = nil
            if error.reason == .notFound, !isStatic {
                // The deletion is on its way here; there is nothing left to tell.
                report.isFrozen = true
            }
            report.retry.noteFailure(turn.limits, now: turn.instant)
        }
    }

    /// Another writer's change of the status may have come before the answer to this one's.
    private mutating func noteOthers(since answer: JSON) {
        let answered = UInt64(answer["metadata"]?["resourceVersion"]?.string ?? "") ?? 0
        guard let sent = report.sent, UInt64(pod.metadata.resourceVersion) ?? 0 > answered,
            !pod.status.says(sent)
        else { return }
        report.acknowledged = pod.status
        report.sent = nil
    }

    mutating func onDeleted(_ result: WriteResult, _ turn: PodTurn) {
        switch result {
        case .success: isInAPI = false
        case .failure(let error) where error.reason == .notFound || error.reason == .conflict:
            isInAPI = false
        case .failure:
            report.isDeleting = false
            report.retry.noteFailure(turn.limits, now: turn.instant)
        }
    }
}
