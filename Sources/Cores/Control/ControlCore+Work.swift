import Base
import JSON
import Objects

extension ControlCore {
    /// Marks what a change concerns.
    mutating func markDirty(_ change: ObjectChange) {
        if change.key.resource == .pods, !state.isWaiting(change.key) {
            reports.leave(WorkItem(.scheduler, change.key))
            roomWaiters.remove(change.key)
        }
        for node in Scheduler.vacatedNodes(change, in: state) { roomWaiters.offerRoom(on: node) }
        schedule(Scheduler.keys(affectedBy: change, in: state))
        for controller in ControllerName.allCases where controller != .scheduler {
            for key in controller.implementation.keys(affectedBy: change, in: state) {
                enqueue(WorkItem(controller, key))
            }
        }
    }

    /// Reconciles dirty keys until none is left or a bound is reached.
    mutating func work(_ now: Instant, _ out: inout Outbox<ControlEffect>) {
        var left = budget.flatMap { $0.at == now ? $0.left : nil } ?? configuration.workPerTurnMax
        defer { budget = (left, now) }
        isOverBudget = false
        writes.send(into: &out)
        // However busy the controllers are, each turn tries one.
        if left == configuration.workPerTurnMax, !queue.isEmpty, let item = retries.pop(in: state) {
            enqueue(item)
        }
        while max(flights.count, writes.count) < configuration.writesInFlightMax {
            guard left > 0 else {
                isOverBudget =
                    !queue.isEmpty || !bursts.isEmpty || !unreviewed.isEmpty
                    || roomWaiters.hasOffers || !retries.isEmpty
                if isOverBudget { out.append(.mark("control.step-bound-reached")) }
                return
            }
            guard let item = bursts.pop(withRoomIn: writes) ?? popItem() else {
                if !unreviewed.isEmpty {
                    reviewLoaded()
                    left = 0
                    continue
                }
                guard let retry = retries.pop(in: state) else { return }
                enqueue(retry)
                left = max(1, left - RetryQueue.work)
                continue
            }
            if item.controller == .scheduler { state.park(item.key) }
            guard !bursts.contains(item) else { continue }
            // A key may stand twice in the queue; its own writes may be under way by now.
            guard flightCounts[item] == nil else {
                blocked.insert(item)
                continue
            }
            // A refused key waits for the end of its pause whatever else changes.
            if let pause = deadlines[item], pause > now, refusals[item] != nil {
                continue
            }
            if !rests.isEmpty, let end = rests[item], end > now {
                deadlines.schedule(item, at: end)
                continue
            }
            let before = flights.count
            reconcile(item, now, &out)
            writes.send(into: &out)
            left -= 1 + flights.count - before
        }
        out.append(.mark("control.writes-bound-reached"))
    }

    private mutating func reconcile(
        _ item: WorkItem, _ now: Instant, _ out: inout Outbox<ControlEffect>
    ) {
        let refusals = refusals[item] ?? Refusals()
        var context = ControlContext(
            configuration: configuration, now: now, wall: wall, refusals: refusals.count,
            refusal: refusals.message)
        context.usage = autoscaling.usage
        context.scaling = autoscaling.histories[item.key]
        if item.controller == .autoscaler, context.usage?.number != context.scaling?.measurement {
            context.autoscalers = autoscaling.bySelector(in: state)
        }
        context.signature = signatures.answered(to: item)
        if Self.asksOthers(item.controller) {
            context.extensionAnswer = probes.answer(about: item.key)
        }
        if item.controller == .quota { state.beginTally(of: item.key) }
        let result = item.controller.implementation.reconcile(item.key, in: state, context)
        if result.rest != nil || !rests.isEmpty { rests[item] = result.rest.map { now + $0 } }
        if item.controller == .scheduler {
            roomWaiters.remove(item.key)
            if result.lacksRoom, let pod = state.pod(item.key) { roomWaiters.insert(pod) }
        }
        guard result.proposals.count < BurstQueue.writesMin || writes.hasRoom(for: item) else {
            return bursts.append(item)
        }
        remember(result, of: item, now, &out)
        requestSignature(result.signing, for: item, now, &out)
        requestProbe(result.probe, for: item, now, &out)
        if let span = result.requeueAfter {
            deadlines.schedule(item, at: now + max(span, .milliseconds(1)))
        } else {
            deadlines.cancel(item)
        }
        guard !result.isReport || mayReport(result, of: item, now) else {
            out.append(.mark("control.report-waits"))
            return
        }
        // A user's list may give rise to thousands, of which so many would not be remembered.
        for draft in result.events.prefix(configuration.burstMax) {
            record(draft, by: item.user, now)
        }
        for proposal in result.proposals { issue(proposal, of: item, now, &out) }
        // Nothing is left to retry. The object may be gone, so no later write would clear this.
        if flightCounts[item] == nil, result.requeueAfter == nil { self.refusals[item] = nil }
    }

    /// Whether a report is written now. One that says what was said already needs no turn.
    private mutating func mayReport(
        _ result: Reconciliation, of item: WorkItem, _ now: Instant
    ) -> Bool {
        guard !result.proposals.isEmpty || result.events.contains(where: { isNews($0, now) })
        else {
            reports.leave(item)
            return true
        }
        return reports.admits(item, at: now)
    }

    private mutating func issue(
        _ proposal: Proposal, of item: WorkItem, _ now: Instant, _ out: inout Outbox<ControlEffect>
    ) {
        guard !isInVain(proposal.write) else { return }
        let ticket = tickets.next()
        var flight = Flight(
            item: item, write: proposal.write, uid: "", event: proposal.event,
            failureEvent: proposal.failureEvent, deadline: now + configuration.writeTimeout)
        var change: ObjectChange?
        switch proposal.write {
        case .delete(let key, _, _, _):
            flight.uid = state.record(key)?.uid ?? ""
            change = state.beginDeletion(of: key)
            if let origin = proposal.successor, let owner = state.pod(key)?.controllerUID,
                state.record(uid: owner) != nil
            {
                state.failover.expectSuccessor(origin, from: owner)
            }
        case .bind(let key, let uid, let node):
            flight.uid = uid
            state.assume(key, on: node)
        case .patch(let key, let patch, _):
            if let node = patch["status"]?["nominatedNodeName"] {
                state.nominate(key, on: node.string)
            }
        case .create, .update:
            break
        }
        flights[ticket] = flight
        flightOrder.append(ticket)
        flightCounts[item, default: 0] += 1
        let user: ControlUser = item.user(of: proposal.write)
        if item.controller.isPaced {
            writes.append(.init(ticket: ticket, request: proposal.write, user: user), of: item.user)
        } else {
            out.append(.write(ticket, proposal.write, by: user))
        }
        if let change { markDirty(change) }
    }

    /// Nothing is made in a namespace that is being deleted.
    private func isInVain(_ write: ObjectWrite) -> Bool {
        guard case .create(_, let document) = write,
            let namespace = document["metadata"]?["namespace"]?.string
        else { return false }
        return state.record(ObjectKey(.namespaces, name: namespace))?.isBeingDeleted ?? false
    }
}

extension ControllerName {
    var implementation: any Controller.Type {
        switch self {
        case .bootstrap: BootstrapController.self
        case .nodeAddresses: NodeAddressController.self
        case .leaseRelease: LeaseReleaseController.self
        case .nodeLifecycle: NodeLifecycleController.self
        case .nodeLeases: NodeLeaseController.self
        case .podGarbage: PodGarbageController.self
        case .deployment: DeploymentController.self
        case .replicaSet: ReplicaSetController.self
        case .replication: ReplicationManager.self
        case .statefulSet: StatefulSetController.self
        case .daemonSet: DaemonSetController.self
        case .job: JobController.self
        case .cronJob: CronJobController.self
        case .ephemeralClaims: EphemeralClaimController.self
        case .claims: ClaimController.self
        case .volumes: VolumeController.self
        case .storageProtection: StorageProtectionController.self
        case .scheduler: Scheduler.self
        case .detach: DetachController.self
        case .attach: AttachController.self
        case .mobility: MobilityController.self
        case .relocation: RelocationController.self
        case .warmImages: WarmImageController.self
        case .endpoints: EndpointsController.self
        case .connectionResets: ConnectionResetController.self
        case .endpointMirrors: EndpointMirrorController.self
        case .drain: DrainController.self
        case .volumeUse: VolumeUseController.self
        case .disruption: DisruptionController.self
        case .autoscaler: AutoscalerController.self
        case .serviceAccount: ServiceAccountController.self
        case .accountTokens: AccountTokenController.self
        case .certificates: CertificateController.self
        case .serviceAddresses: ServiceAddressController.self
        case .loadBalancers: LoadBalancerController.self
        case .encryption: EncryptionController.self
        case .roleAggregation: RoleAggregationController.self
        case .flowSchemas: FlowSchemaController.self
        case .quota: QuotaController.self
        case .namespace: NamespaceController.self
        case .garbage: GarbageController.self
        case .stuckDeletions: StuckDeletionController.self
        case .definitions: DefinitionController.self
        case .apiServices: APIServiceController.self
        case .eventExpiry: EventExpiryController.self
        case .migrations: MigrationController.self
        }
    }
}
