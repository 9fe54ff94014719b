import Base
import JSON
import Objects

extension PodLifecycle {
    /// How the Pod as a whole ends, once its containers allow to say so.
    var outcome: String? {
        if failure != nil { return hasEndedWell ? "Succeeded" : "Failed" }
        for container in containers where container.role == .initial {
            if container.hasExited, !container.isDone, !container.mayRestart(pod.restartPolicy),
                !isInitialised
            {
                return "Failed"
            }
        }
        let applications = containers.filter { $0.role == .application }
        guard !applications.isEmpty,
            applications.allSatisfy({ $0.hasExited && !$0.mayRestart(pod.restartPolicy) })
        else { return nil }
        return hasEndedWell ? "Succeeded" : "Failed"
    }

    /// What containers say of themselves counts also when the kubelet has ended them, unless the
    /// Pod was refused (`rejectPod`) or is out of time (`getPhase`).
    var hasEndedWell: Bool {
        !isRefused && failure?.reason != "DeadlineExceeded" && containers.allSatisfy {
            $0.role != .application || $0.hasExited && $0.instance?.exitCode == 0
        }
    }

    /// The Pod is deleted and nothing of it runs any more, so that it has an end also where its
    /// policy would have had it go on (`podIsTerminal`).
    var isOver: Bool {
        (stage == .terminating || stage == .removed) && !hasRunningContainers && !isStarting
            && !mustSeeList
    }

    // MARK: Ending by itself

    mutating func advanceFinishing(_ turn: inout PodTurn) {
        stopContainers(
            graceSeconds: finishingGrace ?? pod.terminationGracePeriodSeconds, &turn)
        guard !hasRunningContainers, !isStarting, !isInFlight(.runSandbox) else { return }
        guard sandbox.retry.isDue(turn.instant) else { return }
        switch sandbox.phase {
        case .ready, .lost:
            send(.stopSandbox(id: sandbox.id), .stopSandbox(id: sandbox.id), &turn)
        case .stopped where failure?.reason == "Evicted":
            // What its containers have written goes with them (`ShouldPodContentBeRemoved`).
            removeSandbox(&turn)
        case .none, .stopped: stage = .finished
        case .creating: break
        }
    }

    /// With all containers in it.
    mutating func removeSandbox(_ turn: inout PodTurn) {
        send(.removeSandbox(id: sandbox.id), .removeSandbox(id: sandbox.id), &turn)
    }

    /// The volumes of a Pod take no room, on the disk or in memory, once its end is told
    /// (`SyncTerminatedPod`). Its logs stay.
    mutating func releaseVolumes(_ turn: inout PodTurn) {
        guard pod.isFinished, !volumes.isReleased, cleanup.isDue(turn.instant),
            // One that had ended before the daemon was started again may have left some.
            volumes.prepared != nil || sandbox.nextAttempt > 0 || report.isFrozen,
            !isReadingMessage, !isInFlight(.prepareVolumes), !turn.csi.isHeld
        else { return }
        send(
            .releaseVolumes,
            .removePodDirectory(
                path: paths.directory, cgroups: turn.configuration.cgroups(ofPod: uid)), &turn)
    }

    // MARK: Deletion

    mutating func beginTermination(graceSeconds: Int64, _ turn: inout PodTurn) {
        stage = .terminating
        sandbox.retry = Retry()
        volumes.retry = Retry()
        let deadline = turn.instant + .seconds(max(0, graceSeconds))
        for index in containers.indices where containers[index].stop != nil {
            containers[index].hasten(to: deadline)
        }
        terminationGrace = graceSeconds
        terminationDeadline = deadline
    }

    mutating func shortenGrace(to seconds: Int64, _ turn: inout PodTurn) {
        let deadline = turn.instant + .seconds(max(0, seconds))
        guard let current = terminationDeadline, deadline < current else { return }
        terminationDeadline = deadline
        terminationGrace = seconds
        endpointDrain.fit(graceSeconds: seconds, turn)
        for index in containers.indices { containers[index].hasten(to: deadline) }
    }

    mutating func advanceTerminating(_ turn: inout PodTurn) {
        stopContainers(graceSeconds: terminationGrace, &turn)
        for index in containers.indices { advanceProbes(index, &turn) }
        guard !hasRunningContainers, !isStarting, !isInFlight(.runSandbox) else { return }
        guard !mustSeeList, strays.isEmpty else { return }
        guard sandbox.retry.isDue(turn.instant) else { return }
        switch sandbox.phase {
        case .creating: break
        case .ready, .lost:
            send(.stopSandbox(id: sandbox.id), .stopSandbox(id: sandbox.id), &turn)
        case .stopped:
            removeSandbox(&turn)
        case .none:
            guard !isInFlight(.prepareVolumes), !isInFlight(.releaseVolumes), !turn.csi.isHeld
            else { break }
            guard isDirectoryRemoved else {
                guard cleanup.isDue(turn.instant) else { break }
                send(
                    .removeDirectory,
                    .removePodDirectory(
                        path: paths.directory, logDirectory: paths.logDirectory,
                        cgroups: turn.configuration.cgroups(ofPod: uid)), &turn)
                break
            }
            stage = .removed
        }
    }

    var hasRunningContainers: Bool {
        containers.contains { $0.instance?.phase == .running }
    }

    /// Stops all that runs. Every preStop hook begins at once; after it the sidecars wait for the
    /// applications, and then for the sidecars that started later, until the grace period is over
    /// (`terminationOrdering`).
    mutating func stopContainers(graceSeconds: Int64, _ turn: inout PodTurn) {
        guard drainedAt <= turn.instant else { return }
        let deadline = stage == .terminating
            ? terminationDeadline ?? turn.instant : turn.instant + .seconds(max(0, graceSeconds))
        var isSidecarsTurn = !containers.contains { $0.role != .sidecar && $0.isRunning }
        for index in containers.indices.reversed() where containers[index].isRunning {
            let isSidecar = containers[index].role == .sidecar
            if containers[index].stop == nil {
                beginStop(
                    index, deadline: deadline,
                    "Stopping container \(containers[index].name)", &turn)
            }
            let isInGrace = containers[index].stop.map { $0.deadline > turn.instant } ?? false
            containers[index].stop?.waitsForTurn = isSidecar && !isSidecarsTurn && isInGrace
            advanceStop(index, &turn)
            if isSidecar { isSidecarsTurn = false }
        }
    }

    // MARK: One container

    mutating func beginStop(
        _ index: Int, deadline: Instant, _ message: String, _ turn: inout PodTurn
    ) {
        guard containers[index].isRunning, containers[index].stop == nil else { return }
        var stop = ContainerTrack.Stop(deadline: deadline)
        if preStop(of: containers[index]) == nil { stop.hook = .done }
        containers[index].stop = stop
        turn.note("Killing", message, container: containers[index])
    }

    /// A runtime that was killed while it started a container may not know whether it runs. It is
    /// ended before another one starts (`computePodActions`).
    mutating func endUnknown(_ index: Int, _ turn: inout PodTurn) {
        if containers[index].instance?.phase == .created {
            becomeRunning(index, startedAt: turn.wall, &turn)
        }
        let isInitial = [.initial, .sidecar].contains(containers[index].role)
        beginStop(
            index, deadline: turn.instant + .seconds(pod.terminationGracePeriodSeconds),
            "\(isInitial ? "Init container" : "Container") is in \"unknown\" state, "
                + "try killing it before restart",
            &turn)
        if containers[index].role == .application { containers[index].mustRunAgain = true }
    }

    /// preStop first, then TERM with what is left of the grace period, at least two seconds
    /// (`killContainer`); again when the runtime failed to do it.
    mutating func advanceStop(_ index: Int, _ turn: inout PodTurn) {
        guard containers[index].isRunning, var stop = containers[index].stop else { return }
        defer { if containers[index].stop != nil { containers[index].stop = stop } }
        let name = containers[index].name
        guard let id = containers[index].instance?.id, !isInFlight(.inspect(name, id: id))
        else { return }
        let isDrained: Bool = !endpointDrain.isUnderWay(at: turn.instant)
        if isDrained || sleepsBeforeStop(containers[index]) { advanceHook(index, &stop, &turn) }
        guard isDrained, stop.hook == .done, !stop.waitsForTurn, stop.retry.isDue(turn.instant),
            !signals(containers[index], id, &stop, &turn)
        else { return }
        let left = max(0, graceLeft(until: stop.deadline, turn).nanoseconds)
        let seconds = stop.signalledAt != nil ? 0 : max(
            turn.limits.gracePeriodMinSeconds, (left + 999_999_999) / 1_000_000_000)
        let request = RuntimeRequest.stopContainer(id: id, gracePeriodSeconds: seconds)
        if !isInFlight(.stop(name, id: id)) {
            stop.toldDeadline = stop.deadline
            send(.stop(name, id: id), request, &turn)
        } else if let told = stop.toldDeadline, stop.deadline < told {
            stop.toldDeadline = stop.deadline
            send(.hasten(name, id: id), request, &turn)
        }
    }

    /// At most 68 years: the runtime counts in nanoseconds, and with more than its numbers hold it
    /// would kill the container at once.
    func graceLeft(until deadline: Instant, _ turn: PodTurn) -> Span {
        min(deadline - turn.instant, .seconds(Int64(Int32.max)))
    }

    /// Sends `lifecycle.stopSignal` in place of TERM, and lets the grace pass; false when it is
    /// the runtime's turn to stop the container.
    private mutating func signals(
        _ container: ContainerTrack, _ id: String, _ stop: inout ContainerTrack.Stop,
        _ turn: inout PodTurn
    ) -> Bool {
        guard let signal = container.spec.json["lifecycle"]?["stopSignal"]?.string,
            !stop.isSignalRefused
        else { return false }
        if let killAt = stop.killAt(turn.limits) { return turn.instant < killAt }
        stop.signalledAt = turn.instant
        send(
            .signal(container.name, id: id), .signalContainer(id: id, signal: signal), &turn)
        return true
    }

    mutating func onSignalled(
        _ index: Int, _ result: Result<RuntimeResponse, RuntimeError>
    ) {
        guard case .failure = result else { return }
        containers[index].stop?.isSignalRefused = true
        containers[index].stop?.signalledAt = nil
    }

    private mutating func advanceHook(
        _ index: Int, _ stop: inout ContainerTrack.Stop, _ turn: inout PodTurn
    ) {
        let container = containers[index]
        guard let id = container.instance?.id else { return }
        switch stop.hook {
        case .done: break
        case .running:
            if stop.deadline <= turn.instant { stop.hook = .done }
        case .sleeping(let until):
            if min(until, stop.deadline) <= turn.instant { stop.hook = .done }
        case .pending:
            guard let hook = preStop(of: container), stop.deadline > turn.instant else {
                stop.hook = .done
                break
            }
            if let seconds = hook["sleep"]?["seconds"]?.integer {
                stop.hook = .sleeping(until: turn.instant + .seconds(max(0, seconds)))
            } else if let request = try? hookRequest(
                hook, container, id: id, timeout: hookTimeout(until: stop.deadline, turn))
            {
                stop.hook = .running
                send(.preStop(container.name, id: id), request, &turn)
            } else {
                turn.warn("FailedPreStopHook", "PreStopHook failed", container: container)
                stop.hook = .done
            }
        }
    }

    /// A new image of a container replaces its instance, whatever the policy (`containerChanged`).
    mutating func restartChangedContainers(_ turn: inout PodTurn) {
        for index in containers.indices {
            let container = containers[index]
            guard container.role != .initial, container.isRunning, container.stop == nil,
                let hash = container.instance?.hash, !hash.isEmpty,
                hash != PodLabels.hash(of: container.spec)
            else { continue }
            replace(index, "definition changed", isRestarted: true, &turn)
        }
    }

    /// Ends a container for what the kubelet found; another one follows unless the policy forbids
    /// it, also when this one ends well (`computePodActions`).
    mutating func replace(
        _ index: Int, within seconds: Int64? = nil, _ reason: String, isRestarted: Bool,
        _ turn: inout PodTurn
    ) {
        let container = containers[index]
        guard container.isRunning, container.stop == nil else { return }
        let isSidecar = container.role == .sidecar
        let subject = isSidecar ? "Init container" : "Container"
        let grace = seconds ?? pod.terminationGracePeriodSeconds
        beginStop(
            index, deadline: turn.instant + .seconds(max(0, grace)),
            "\(subject) \(container.name) \(reason)"
                + (isRestarted && !isSidecar ? ", will be restarted" : ""),
            &turn)
        containers[index].mustRunAgain = isRestarted
    }
}

extension ContainerTrack {
    /// Brings the end of the grace period nearer.
    mutating func hasten(to deadline: Instant) {
        guard let current = stop?.deadline, deadline < current else { return }
        stop?.deadline = deadline
    }
}
