import Base
import JSON
import Objects

/// The sandbox of a Pod that is in use.
struct SandboxTrack: Sendable {
    enum Phase: Sendable, Equatable {
        case none
        case creating
        case ready
        /// Its pause container died, or the machine lost its lease: it must be stopped.
        case lost
        case stopped
    }

    var phase = Phase.none
    var id = ""
    var nextAttempt: UInt32 = 0
    var addresses: [String] = []
    var retry = Retry()
}

/// How far the volumes of a Pod have come.
struct VolumesTrack: Sendable {
    var prepared: [PreparationStep]?
    var preparing: [PreparationStep]?
    var missing: VolumeError?
    /// A source changed since the steps were last worked out.
    var isStale = true
    /// Nothing of them is left on the machine.
    var isReleased = false
    var retry = Retry()
    var tokensAsked: Set<TokenRequest> = []
    var tokenRetry = Retry()
    /// When the next token is to take each one's place.
    var tokenRenewals: [TokenRequest: Instant] = [:]
    /// Of volumes that show an image, by name.
    var images: [String: ImageVolume] = [:]
}

extension PodLifecycle {
    mutating func advanceActive(_ turn: inout PodTurn) {
        if startTime == nil { begin(&turn) }
        guard turn.lease != .lost else {
            if sandbox.phase == .ready { turn.marks.append("pod fenced") }
            loseSandbox(&turn)
            advanceSandbox(&turn)
            return
        }
        if turn.csi.isRevoked {
            loseSandbox(&turn)
            advanceSandbox(&turn)
            return
        }
        guard suspension == nil else { return advanceSuspension(&turn) }
        if let activeDeadline, activeDeadline <= turn.instant {
            let message = "Pod was active on the node longer than the specified deadline"
            turn.note("DeadlineExceeded", message)
            fail("DeadlineExceeded", message, &turn)
            return
        }
        restartChangedContainers(&turn)
        advanceResize(&turn)
        for index in containers.indices { advanceStop(index, &turn) }
        if isStartingOver { startOver(&turn) }
        if !isStartingOver, outcome != nil {
            stage = .finishing
            advanceFinishing(&turn)
            return
        }
        guard turn.sources.knows(needs) else { return }
        askForTokens(&turn)
        prepareVolumes(&turn)
        advanceSandbox(&turn)
        for index in containers.indices { start(index, &turn) }
        if !isStartingOver {
            for index in startable() { advanceStart(index, &turn) }
        }
        for index in containers.indices { advanceProbes(index, &turn) }
    }

    /// Stops what runs; when nothing does any more, the init containers are to run again.
    private mutating func startOver(_ turn: inout PodTurn) {
        stopContainers(
            graceSeconds: isRestartedByRule ? 0 : pod.terminationGracePeriodSeconds, &turn)
        guard !hasLiveContainers, !isStarting else { return }
        for index in containers.indices where containers[index].role != .ephemeral {
            containers[index].isDone = false
            containers[index].mustRunAgain = containers[index].hasExited
            if isRestartedByRule, containers[index].hasExited {
                containers[index].waiting = .restartOfAll
            }
        }
        isStartingOver = false
        isRestartedByRule = false
        isInitialised = false
    }

    private mutating func begin(_ turn: inout PodTurn) {
        startTime = turn.wall
        noteActiveDeadline(turn)
    }

    /// The deadline counts from the Pod's start, also when the daemon or the limit is younger.
    mutating func noteActiveDeadline(_ turn: PodTurn) {
        guard let seconds = pod.spec["activeDeadlineSeconds"]?.integer, let startTime else {
            activeDeadline = nil
            return
        }
        let age = max(.zero, turn.wall - startTime)
        activeDeadline = turn.instant + max(.zero, .seconds(max(0, seconds)) - age)
    }

    /// Ends the Pod as Failed whatever its containers do.
    mutating func fail(_ reason: String, _ message: String, _ turn: inout PodTurn) {
        beginFailure(Failure(reason: reason, message: message))
        advanceFinishing(&turn)
    }

    mutating func beginFailure(_ failure: Failure) {
        // Until its containers have ended the Pod's phase is what it is now, which may not have
        // been worked out yet.
        if lastPhase == "Pending" { lastPhase = phase() }
        self.failure = failure
        stage = .finishing
    }

    // MARK: Volumes

    private mutating func askForTokens(_ turn: inout PodTurn) {
        guard volumes.tokenRetry.isDue(turn.instant) else { return }
        for request in needs.tokens
        where volumes.tokenRenewals[request].map({ $0 <= turn.instant }) ?? true {
            if volumes.tokensAsked.insert(request).inserted { turn.tokens.append(request) }
        }
    }

    private mutating func prepareVolumes(_ turn: inout PodTurn) {
        guard needs.tokens.allSatisfy({ tokens[$0] != nil }) else {
            checkSources(&turn)
            return
        }
        guard volumes.isStale, volumes.retry.isDue(turn.instant), volumes.preparing == nil
        else { return }
        let plan = volumePlan(turn, tokens: tokens)
        guard let steps = volumeSteps(plan, &turn) else { return }
        volumes.isStale = false
        if volumes.prepared == nil {
            for message in plan.groupConflicts { turn.warn("AlreadyMountedVolume", message) }
        }
        guard steps != volumes.prepared else { return }
        volumes.preparing = steps
        // What runs had its volumes given to its group before, and may have changed their modes.
        let done = volumes.prepared ?? (hasLiveContainers ? steps.filter(\.isGroup) : [])
        send(.prepareVolumes, .prepare(steps.filter { !done.contains($0) }), &turn)
    }

    /// While tokens are under way, a missing ConfigMap is still worth telling.
    private mutating func checkSources(_ turn: inout PodTurn) {
        var complete = tokens
        for request in needs.tokens where complete[request] == nil {
            complete[request] = ServiceAccountToken(text: "", expiresAt: turn.wall)
        }
        _ = volumeSteps(volumePlan(turn, tokens: complete), &turn)
    }

    private func volumePlan(
        _ turn: PodTurn, tokens: [TokenRequest: ServiceAccountToken]
    ) -> PodVolumes {
        // Those of running containers are there, although a new daemon has not made them.
        let users = containers.filter { volumes.prepared != nil || $0.isLive }
        return PodVolumes(
            sources: turn.sources, fields: fields(turn), tokens: tokens, paths: paths,
            nodeLabels: turn.node?.metadata.labels
                ?? ["kubernetes.io/hostname": turn.configuration.nodeName],
            held: turn.heldVolumes, present: Set(users.flatMap(\.spec.volumeNames)))
    }

    private mutating func volumeSteps(
        _ plan: PodVolumes, _ turn: inout PodTurn
    ) -> [PreparationStep]? {
        do throws(VolumeError) {
            let steps = try plan.steps()
            volumes.missing = nil
            return steps
        } catch {
            if volumes.missing != error {
                volumes.missing = error
                warnOfMount(error.volume, error.message, step: error.step, &turn)
            }
            if error.mustRetry { volumes.retry.noteFailure(turn.limits, now: turn.instant) }
            return nil
        }
    }

    func warnOfMount(
        _ volume: String, _ message: String, step: String = "SetUp", _ turn: inout PodTurn
    ) {
        turn.warn(
            "FailedMount", "MountVolume.\(step) failed for volume \"\(volume)\" : \(message)")
    }

    // MARK: Sandbox

    /// Gives the sandbox up; its containers die with it.
    mutating func loseSandbox(_ turn: inout PodTurn) {
        guard sandbox.phase == .ready else { return }
        sandbox.phase = .lost
        sandbox.retry = Retry()
        // A Pod that has ended, or is to end, gets no other one.
        guard stage == .active, outcome == nil, !pod.isFinished, !pod.isBeingDeleted else { return }
        guard turn.lapse == nil else { return }
        turn.note("SandboxChanged", "Pod sandbox changed, it will be killed and re-created.")
    }

    mutating func advanceSandbox(_ turn: inout PodTurn) {
        guard sandbox.retry.isDue(turn.instant) else { return }
        switch sandbox.phase {
        case .ready, .creating: break
        case .lost:
            send(.stopSandbox(id: sandbox.id), .stopSandbox(id: sandbox.id), &turn)
        case .stopped:
            inspectLive(&turn)
            guard !hasLiveContainers, !isStarting else { break }
            removeSandbox(&turn)
        case .none:
            guard stage == .active, turn.lease.isHeld, turn.hasRoom, volumes.missing == nil,
                turn.isNetworkReady || pod.usesHostNetwork, areCSIVolumesReady(turn)
            else { break }
            if let (resource, request) = turn.devices.question(for: pod) {
                return send(.preferDevices(resource: resource), request, &turn)
            }
            if let fault = sandboxFault(turn) ?? turn.devices.reserve(for: pod, on: turn.node) {
                noteFailedSandbox(fault, &turn)
                break
            }
            for message in PodDNS.omissions(for: pod, turn.configuration) {
                turn.warn("DNSConfigForming", message)
            }
            sandbox.phase = .creating
            let configuration = builder(turn).sandbox(attempt: sandbox.nextAttempt)
            send(.runSandbox, .runSandbox(configuration), &turn)
        }
    }

    /// Why the runtime need not be asked for a sandbox.
    private func sandboxFault(_ turn: PodTurn) -> String? {
        // The Pod waits instead of failing, or its controller would replace it without end.
        if let reason: String = pod.missingDevices ?? NULSearch.fault(in: pod) { return reason }
        // A static Pod is from no backup.
        if !isStatic, let refusal = turn.sources.rehearsal?.refusal(of: pod) { return refusal }
        if pod.hasOwnUsers {
            // A runtime that knows nothing of them would give the Pod the machine's users.
            let handler = builder(turn).runtimeHandler
            guard turn.machine.runtime.handler(named: handler)?.hasUserNamespaces == true else {
                return "can't set `spec.hostUsers: false`, RuntimeClass handler \"\(handler)\" "
                    + "does not support user namespaces"
            }
            guard turn.users != nil else {
                return "could not find an empty slot to allocate a user namespace"
            }
        }
        guard !pod.usesHostNetwork else { return nil }
        let name = PodNames.sandboxHostname(
            pod, clusterDomain: turn.configuration.clusterDomain)
        let (length, limit) = (name.utf8.count, PodNames.kernelNameMax)
        guard length > limit else { return nil }
        return "failed to construct FQDN from pod hostname and cluster domain, FQDN \(name) "
            + "is too long (\(limit) characters is the max, \(length) characters requested)"
    }

    var hasLiveContainers: Bool { containers.contains(where: \.isLive) }

    /// A container is being made or started, so the sandbox must stay for the answer.
    var isStarting: Bool {
        containers.contains { container in
            isInFlight(.create(container.name))
                || container.instance.map { isInFlight(.start(container.name, id: $0.id)) }
                    ?? false
        }
    }

    /// Asks what became of containers whose sandbox is gone. One that never ran is forgotten.
    private mutating func inspectLive(_ turn: inout PodTurn) {
        for index in containers.indices {
            guard let instance = containers[index].instance, instance.phase != .exited,
                !isInFlight(.start(containers[index].name, id: instance.id))
            else { continue }
            if instance.phase == .created {
                containers[index].forgetCreated()
            } else {
                inspect(index, &turn)
            }
        }
    }

    mutating func inspect(_ index: Int, _ turn: inout PodTurn) {
        guard let id = containers[index].instance?.id else { return }
        send(.inspect(containers[index].name, id: id), .containerStatus(id: id), &turn)
    }

    /// The sandbox and all in it are gone: the next one starts from the init containers.
    mutating func resetSandbox() {
        sandbox = SandboxTrack(nextAttempt: sandbox.nextAttempt)
        guard stage == .active else { return }
        isInitialised = false
        for index in containers.indices {
            containers[index].previous = nil
            containers[index].isDone = false
        }
    }

    // MARK: Containers

    /// The containers that should be there and are not, in order.
    private mutating func startable() -> [Int] {
        var result = containers.indices.filter {
            containers[$0].role == .ephemeral && containers[$0].instance == nil
        }
        let policy = pod.restartPolicy
        for (index, container) in containers.enumerated() {
            switch container.role {
            case .initial:
                if isInitialised || container.isDone { continue }
                if !container.isLive, container.mayRestart(policy) { result.append(index) }
                return result
            case .sidecar:
                if !container.isLive { result.append(index) }
                if !isInitialised, !container.isStarted, !isPassed(index) { return result }
            case .application:
                if !isInitialised { isInitialised = true }
                if !container.isLive, container.mayRestart(policy) { result.append(index) }
                if container.holdsBackOthers { return result }
            case .ephemeral: break
            }
        }
        return result
    }

    /// A later init container has begun, so that the end of this sidecar holds nobody back
    /// (`computeInitContainerActions`).
    private func isPassed(_ index: Int) -> Bool {
        sandbox.phase == .ready && containers[(index + 1)...].contains { later in
            (later.role == .initial || later.role == .sidecar) && !later.mustRunAgain
                && later.instance?.sandboxID == sandbox.id
        }
    }

    private mutating func advanceStart(_ index: Int, _ turn: inout PodTurn) {
        followPushes(index, turn)
        endWaitForPull(index, &turn)
        let container = containers[index]
        guard container.stop == nil, container.retry.isDue(turn.instant),
            container.holdUntil.map({ $0 <= turn.instant }) ?? true,
            !isInFlight(.create(container.name)), !isWaitingForRestart(index, &turn)
        else { return }
        switch container.image {
        case .inspecting, .pulling: break
        case .unknown: advanceImage(index, &turn)
        case .ready(let image): create(index, image, &turn)
        }
    }

    private mutating func isWaitingForRestart(_ index: Int, _ turn: inout PodTurn) -> Bool {
        let container = containers[index]
        guard container.hasExited, let end = container.instance?.endedAt,
            container.restartBackOff.mayRetry(after: end) > turn.instant
        else { return false }
        guard container.waiting?.reason != "CrashLoopBackOff" else { return true }
        let delay = GoDuration.text(container.restartBackOff.delay)
        containers[index].waiting = .init(
            reason: "CrashLoopBackOff",
            message: "back-off \(delay) restarting failed container=\(container.name) "
                + "pod=\(identity)")
        turn.warn(
            "BackOff",
            "Back-off restarting failed container \(container.name) in pod \(identity)",
            container: container)
        return true
    }

    /// The container whose processes an ephemeral one is to see.
    private func targetID(
        of container: ContainerTrack
    ) throws(ConfigurationError) -> String? {
        guard container.role == .ephemeral,
            let name = container.spec.json["targetContainerName"]?.string, !name.isEmpty
        else { return nil }
        guard let target = containers.first(where: { $0.name == name }), target.isRunning else {
            throw ConfigurationError("unable to find target container \(name)")
        }
        return target.instance?.id
    }

    private mutating func create(_ index: Int, _ image: ImageState, _ turn: inout PodTurn) {
        guard sandbox.phase == .ready, volumes.prepared != nil, areCSIVolumesReady(turn),
            hasEnvironmentFiles(index, &turn), mountImages(of: containers[index], &turn)
        else { return }
        let container = containers[index]
        containers[index].environmentFiles = [:]
        let environment = PodEnvironment(
            sources: turn.sources, fields: fields(turn), files: container.environmentFiles)
        let builder = builder(turn)
        var configuration: ContainerConfiguration
        do throws(ConfigurationError) {
            let target = try targetID(of: container)
            configuration = try builder.container(
                container.spec, attempt: container.nextAttempt, image: image,
                environment: try environment.variables(for: container.spec),
                addresses: fields(turn).podAddresses)
            configuration.deviceGrants = try turn.devices.grants(
                to: container.spec, of: pod, on: turn.machine)
            if let target {
                configuration.namespaces.processes = .target
                configuration.namespaces.targetID = target
            }
        } catch {
            if container.waiting?.message != error.message {
                turn.warn("Failed", "Error: \(error.message)", container: container)
            }
            containers[index].waiting = .init(
                reason: "CreateContainerConfigError", message: error.message)
            containers[index].retry.noteFailure(turn.limits, now: turn.instant)
            return
        }
        containers[index].noteTry(turn.instant)
        send(
            .create(container.name),
            .createContainer(
                sandboxID: sandbox.id, configuration,
                sandbox: builder.sandbox(attempt: sandbox.nextAttempt &- 1)),
            &turn)
    }
}

extension ContainerTrack {
    /// Containers start in order, and a postStart hook is part of the start of its container.
    var holdsBackOthers: Bool {
        guard spec.json["lifecycle"]?["postStart"] != nil, restartCount == 0, !hasExited,
            waiting == nil
        else { return false }
        return !isRunning || isPostStartPending
    }

    /// Counts a restart once, however often its creation is tried.
    mutating func noteTry(_ now: Instant) {
        guard hasExited, let end = instance?.endedAt, backOffNoted != instance?.attempt
        else { return }
        backOffNoted = instance?.attempt
        restartBackOff.noteTry(endedAt: end, now: now)
    }

    /// Drops an instance that was created and never started.
    mutating func forgetCreated() {
        guard instance?.phase == .created else { return }
        nextAttempt = instance?.attempt ?? nextAttempt
        instance = previous
        previous = nil
    }
}
