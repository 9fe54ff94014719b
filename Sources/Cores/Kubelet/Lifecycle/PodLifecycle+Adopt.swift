import Base
import JSON
import Objects

extension PodLifecycle {
    /// A Pod that the machine holds and the API does not know: it exists only to be ended.
    init(
        orphan uid: String, _ key: ObjectKey, _ states: [ContainerState],
        _ configuration: KubeletConfiguration
    ) {
        var names: [String] = []
        for state in states where !names.contains(state.name) { names.append(state.name) }
        let specs = names.map { JSON.object(["name": .string($0)]) }
        self.init(
            Pod([
                "metadata": [
                    "name": .string(key.name), "namespace": .string(key.namespace),
                    "uid": .string(uid),
                ],
                "spec": ["containers": .array(specs)],
            ]),
            isInAPI: false, configuration)
    }

    /// Takes over what runs already, after a restart of the daemon or of the machine. Nothing
    /// is restarted that still runs (`computePodActions` finds nothing to do).
    mutating func adopt(
        _ sandboxes: [SandboxState], _ states: [ContainerState], _ turn: inout PodTurn
    ) {
        startTime = pod.status["startTime"].time
        hasStartedEarlier = startTime != nil
        noteActiveDeadline(turn)
        if !pod.phase.isEmpty { lastPhase = pod.phase }
        adoptReported(turn)
        resize.granted = reportedResources
        let ordered = sandboxes.sorted { ($0.attempt, $0.createdAt) > ($1.attempt, $1.createdAt) }
        if let newest = ordered.first {
            sandbox.id = newest.id
            sandbox.nextAttempt = newest.attempt &+ 1
            sandbox.addresses = newest.addresses
            lastAddresses = newest.addresses
            sandbox.phase = .ready
            strays.sandboxes = ordered.dropFirst().map(\.id)
        }
        for index in containers.indices { adoptContainer(index, states, &turn) }
        noteForgottenInitContainers()
        isInitialised = containers.contains { container in
            container.role == .application && container.instance?.sandboxID == sandbox.id
        }
        let known = Set(containers.map(\.name))
        strays.containers += states.filter { state in
            !known.contains(state.name) && !strays.sandboxes.contains(state.sandboxID)
        }.map(\.id)
        if let newest = ordered.first, !newest.isReady || newest.users != turn.users {
            // In another sandbox only those run again whose policy says so.
            for index in containers.indices { containers[index].mustRunAgain = false }
            loseSandbox(&turn)
        }
        if pod.isFinished, stage == .active {
            report.isFrozen = true
            stage = .finishing
        }
    }

    /// What was set aside for the Pod as a whole, of which its status says more than its spec.
    private var reportedResources: JSON? {
        guard var resources = pod.spec["resources"] else { return nil }
        for list in ["requests", "limits"] {
            for (name, wished) in resources[list]?.object ?? [:] {
                let told = pod.status["resources"]?[list]?[name]
                guard let told, Amount(told) != Amount(wished) else { continue }
                resources[list]?[name] = told
            }
        }
        return resources
    }

    /// What the API was told outlives what the runtime has forgotten: restart counts, and that a
    /// container has run, so that one which must not run twice does not.
    private mutating func adoptReported(_ turn: PodTurn) {
        for status in pod.containerStatuses {
            guard let name = status["name"]?.string, let index = index(of: name) else { continue }
            // What was set aside may be less than what is wished by now.
            if let resources = status["resources"],
                resources != containers[index].spec.json["resources"] ?? [:]
            {
                containers[index].spec.json["resources"] = resources
            }
            guard let count = status["restartCount"]?.integer.flatMap(UInt32.init(exactly:)),
                let state = ContainerState(reported: status, attempt: count, at: turn.wall)
            else { continue }
            containers[index].adopt(ContainerInstance(state))
            containers[index].end(state, turn)
        }
    }

    /// An init container that the runtime has forgotten is done when a later one has run in the
    /// sandbox (`findNextInitContainerToRun`).
    private mutating func noteForgottenInitContainers() {
        func isHeld(_ container: ContainerTrack) -> Bool {
            container.instance.map { $0.sandboxID == sandbox.id } ?? false
        }
        guard sandbox.phase == .ready,
            let last = containers.lastIndex(where: { $0.role != .ephemeral && isHeld($0) })
        else { return }
        for index in 0..<last
        where containers[index].role == .initial && !isHeld(containers[index]) {
            containers[index].isDone = true
        }
    }

    private mutating func adoptContainer(
        _ index: Int, _ states: [ContainerState], _ turn: inout PodTurn
    ) {
        let name = containers[index].name
        let own = states.filter { $0.name == name && !strays.sandboxes.contains($0.sandboxID) }
            .sorted { ($0.attempt, $0.createdAt) > ($1.attempt, $1.createdAt) }
        guard var newest = own.first else { return }
        // The API was told this kubelet's own time, which may be that of another second.
        if let told = containers[index].instance, told.id == newest.id {
            newest.startedAt = told.startedAt ?? newest.startedAt
        }
        containers[index].instance = nil
        if let older = own.dropFirst().first {
            containers[index].instance = ContainerInstance(older)
            if older.phase == .exited {
                containers[index].end(older, turn)
            } else {
                strays.containers.append(older.id)
            }
        }
        strays.containers += own.dropFirst(2).map(\.id)
        take(index, newest, &turn)
        if containers[index].previous == nil { adoptLastState(index, before: newest, turn) }
        if containers[index].role == .initial, newest.phase == .exited,
            containers[index].instance?.initialExitCode == 0, newest.sandboxID == sandbox.id
        {
            containers[index].isDone = true
        }
    }

    /// Keeps the reported `lastState` of a container that was removed with an earlier sandbox.
    private mutating func adoptLastState(
        _ index: Int, before present: ContainerState, _ turn: PodTurn
    ) {
        let reported = pod.containerStatuses.first {
            ReportedID.id(in: $0["containerID"]) == present.id
        }
        guard var status = reported, present.attempt > 0 else { return }
        status["state"] = nil
        status["containerID"] = status["lastState"]?["terminated"]?["containerID"]
        let last = ContainerState(reported: status, attempt: present.attempt - 1, at: turn.wall)
        guard let last, last.id != present.id else { return }
        var track = containers[index]
        track.instance = ContainerInstance(last)
        track.end(last, turn)
        containers[index].previous = track.instance
    }

    /// Makes a container of the runtime the present instance.
    private mutating func take(_ index: Int, _ state: ContainerState, _ turn: inout PodTurn) {
        containers[index].adopt(ContainerInstance(state))
        let spec = containers[index].spec
        let resources = spec.json["resources"]
        containers[index].instance?.resources = resources
        // The runtime may know the image by another tag, too.
        if containers[index].instance?.hash == PodLabels.hash(of: spec) {
            containers[index].instance?.image = ImageReference.full(spec.image)
        }
        containers[index].instance?.podResources = resize.granted
        switch state.phase {
        case .unknown:
            endUnknown(index, &turn)
        case .running:
            becomeRunning(index, startedAt: state.startedAt, &turn)
            resumeProbes(index)
        case .exited:
            containers[index].end(state, turn)
            let path = paths.terminationLog(state.name, attempt: state.attempt)
            send(
                .terminationMessage(state.name, id: state.id),
                .readTail(path: path, limit: turn.limits.terminationMessageMax), &turn)
        case .created: break
        }
    }

    // MARK: Relisting

    /// Whether the runtime holds exactly what is known, as it does nearly always.
    func isAsListed(_ sandboxes: [SandboxState], _ states: [ContainerState]) -> Bool {
        guard !mustSeeList, strays.isEmpty, sandboxes.count == (sandbox.phase == .none ? 0 : 1)
        else { return false }
        if let state = sandboxes.first {
            guard state.id == sandbox.id, state.isReady == (sandbox.phase == .ready)
            else { return false }
        }
        var phases: [String: ContainerInstance.Phase] = [:]
        for container in containers {
            for instance in [container.instance, container.previous].compactMap({ $0 }) {
                phases[instance.id] = instance.phase
            }
        }
        let live = phases.values.filter { $0 != .exited }.count
        var seen = 0
        for state in states {
            switch (phases[state.id], state.phase) {
            case (.exited?, .exited): break
            case (.running?, .running), (.created?, .created): seen += 1
            default: return false
            }
        }
        return seen == live
    }

    /// Compares with a list of the runtime that was taken while nothing was under way.
    mutating func reconcile(
        _ sandboxes: [SandboxState], _ states: [ContainerState], _ turn: inout PodTurn
    ) {
        mustSeeList = false
        reconcileSandbox(sandboxes, &turn)
        strays.sandboxes = sandboxes.filter { sandbox.phase == .none || $0.id != sandbox.id }
            .map(\.id)
        var matched: Set<String> = []
        for index in containers.indices {
            guard let id = containers[index].instance?.id else { continue }
            matched.insert(id)
            if let previous = containers[index].previous?.id { matched.insert(previous) }
            if let state = states.first(where: { $0.id == id }) {
                if state.phase != .running || !containers[index].isRunning {
                    observe(index, state, &turn)
                }
            } else if containers[index].isLive {
                loseInstance(index, &turn)
            }
        }
        strays.containers = []
        for state in states where !matched.contains(state.id) {
            guard !strays.sandboxes.contains(state.sandboxID) else { continue }
            if let index = index(of: state.name), mayTake(index, state) {
                turn.marks.append("container adopted after a lost answer")
                take(index, state, &turn)
            } else {
                strays.containers.append(state.id)
            }
        }
        advance(&turn)
    }

    private mutating func reconcileSandbox(
        _ sandboxes: [SandboxState], _ turn: inout PodTurn
    ) {
        if sandbox.phase == .none {
            // One that an earlier daemon asked for may have users that are another Pod's by now.
            // And the guard would miss one in another cgroup.
            let newest = sandboxes.filter {
                $0.isReady && $0.users == turn.users && turn.configuration.cgroup(of: $0) == cgroup
                    && $0.annotations[PodLabels.devices] == turn.devices.annotation(of: uid)
            }.max { $0.attempt < $1.attempt }
            guard let newest, stage == .active else { return }
            turn.marks.append("sandbox adopted after a lost answer")
            sandbox.phase = .ready
            sandbox.id = newest.id
            sandbox.addresses = newest.addresses
            lastAddresses = newest.addresses
            sandbox.nextAttempt = newest.attempt &+ 1
            sandbox.retry.noteSuccess()
        } else if let state = sandboxes.first(where: { $0.id == sandbox.id }) {
            if !state.isReady { loseSandbox(&turn) }
        } else {
            for index in containers.indices where containers[index].isLive {
                loseInstance(index, &turn)
            }
            if stage == .finished { return }
            resetSandbox()
        }
    }

    private func mayTake(_ index: Int, _ state: ContainerState) -> Bool {
        stage == .active && !containers[index].isLive && sandbox.phase == .ready
            && state.sandboxID == sandbox.id && state.attempt == containers[index].nextAttempt
    }
}

extension ContainerState {
    static let lostMessage = "The container could not be located when the pod was terminated"

    /// A container that only the API remembers; one that was running has ended unseen.
    fileprivate init?(reported status: JSON, attempt: UInt32, at wall: WallTime) {
        guard let id = ReportedID.id(in: status["containerID"]) else { return nil }
        let ended = status["state"]?["terminated"] ?? status["lastState"]?["terminated"]
        let running = status["state"]?["running"]
        guard ended != nil || running != nil else { return nil }
        self.init(
            id: id, sandboxID: "", name: status["name"]?.string ?? "", attempt: attempt,
            phase: .exited, createdAt: wall, image: status["image"]?.string ?? "",
            imageID: status["imageID"]?.string ?? "")
        if running != nil {
            startedAt = running?["startedAt"].time
            finishedAt = wall
            exitCode = 137
            reason = "ContainerStatusUnknown"
            message = Self.lostMessage
        } else {
            startedAt = ended?["startedAt"].time
            finishedAt = ended?["finishedAt"].time
            exitCode = ended?["exitCode"]?.integer.flatMap(Int32.init(exactly:)) ?? 0
            reason = ended?["reason"]?.string ?? ""
            message = ended?["message"]?.string ?? ""
        }
    }
}

extension ContainerInstance {
    init(_ state: ContainerState) {
        id = state.id
        sandboxID = state.sandboxID
        attempt = state.attempt
        phase = .created
        image = state.image
        imageID = state.annotations[PodLabels.imageID] ?? state.imageID
        hash = state.annotations[PodLabels.containerHash] ?? ""
        startedAt = state.startedAt
    }
}
