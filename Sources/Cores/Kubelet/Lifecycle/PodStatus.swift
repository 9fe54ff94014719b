import Base
import JSON
import Objects

extension PodLifecycle {
    /// `v1.PodStatus` as far as a kubelet owns it (`generateAPIPodStatus`).
    mutating func status(_ turn: PodTurn) -> JSON {
        let phase = phase()
        lastPhase = phase
        var status: JSON = [
            "phase": .string(phase),
            "qosClass": .string(PodResources.qualityOfService(pod).rawValue),
        ]
        status["observedGeneration"] = observedGeneration
        // Why it failed is told when it has, not while its containers end (`mergePodStatus`).
        if let failure, phase == "Failed" {
            status["reason"] = .string(failure.reason)
            status["message"] = .string(failure.message)
        }
        if let startTime { status["startTime"] = .string(startTime.rfc3339) }
        guard !isRefused else { return status }
        let host = turn.configuration.addresses
        if let first = host.first {
            status["hostIP"] = .string(first)
            status["hostIPs"] = .array(host.map { ["ip": .string($0)] })
        }
        let addresses = pod.usesHostNetwork ? host : shownAddresses
        if let first = addresses.first {
            status["podIP"] = .string(first)
            status["podIPs"] = .array(addresses.map { ["ip": .string($0)] })
        }
        let allocated = grantedPod.totalRequests
        if !allocated.isEmpty { status["allocatedResources"] = allocated.json }
        status["resources"] = PodResources.inForce(in: runningPod)
        status["conditions"] = .array(conditions(phase, turn.wall, turn.instant))
        addContainers(to: &status, turn)
        return status
    }

    /// Nil for static Pods: a manifest has none.
    private var observedGeneration: JSON? {
        isStatic ? nil : .integer(pod.metadata.generation)
    }

    /// The addresses of the last sandbox stay visible after the Pod's end.
    private var shownAddresses: [String] {
        stage == .active ? sandbox.addresses : lastAddresses
    }

    /// `getPhase` of the kubelet.
    func phase() -> String {
        // Nothing comes back from its end.
        if lastPhase == "Succeeded" || lastPhase == "Failed" { return lastPhase }
        if isOver, !isStatic { return hasEndedWell ? "Succeeded" : "Failed" }
        let applications = containers.filter { $0.role == .application }
        if !isStartingOver, let outcome {
            // A Pod whose end is decided ends when nothing runs, and nothing may be on its way.
            if stage == .finished || !containers.contains(where: \.isLive) { return outcome }
            // What ran already, in an earlier life of the daemon perhaps, is no longer Pending.
            if stage != .active {
                return applications.contains(where: \.isUpcoming) ? lastPhase : "Running"
            }
        }
        if !awaited.isEmpty { return "Pending" }
        // One that has run and will run again counts as running.
        let isFirst = applications.contains { $0.isUpcoming && $0.restartCount == 0 }
        return isFirst ? "Pending" : "Running"
    }

    // MARK: Conditions

    private mutating func conditions(_ phase: String, _ wall: WallTime, _ now: Instant) -> [JSON] {
        let hasSandbox = sandbox.phase == .ready
        let ready = readiness(phase)
        let gate = ready.isReady ? missingGate() : nil
        let initialised = initialisation()
        var result = [
            condition("PodReadyToStartContainers", hasSandbox, (nil, nil), wall),
            condition("Initialized", initialised.reason == nil, initialised, wall),
            condition("Ready", ready.isReady && gate == nil, gate ?? ready.why, wall),
            condition("ContainersReady", ready.isReady, ready.why, wall),
            condition("PodScheduled", true, (nil, nil), wall),
        ]
        if phase == "Succeeded" { result[1]["reason"] = "PodCompleted" }
        if firstReadiness.follow(isReady: ready.isReady && gate == nil, containers, at: now) {
            result.append(condition(Pod.neverReadyCondition, true, (nil, nil), wall))
        }
        if hasRuleForAll { result.append(restartOfAll(phase, wall)) }
        for resize in resizeConditions {
            var condition = condition(resize.type, true, (nil, nil), wall)
            if let reason = resize.reason { condition["reason"] = .string(reason) }
            if let message = resize.message { condition["message"] = .string(message) }
            condition["observedGeneration"] = .integer(resize.generation)
            result.append(condition)
        }
        if let disruption, phase == "Failed" || phase == "Succeeded" {
            var target = condition("DisruptionTarget", true, (nil, nil), wall)
            target["reason"] = "TerminationByKubelet"
            target["message"] = .string(disruption)
            result.append(target)
        }
        return result
    }

    private var hasRuleForAll: Bool {
        containers.contains { container in
            (container.spec.json["restartPolicyRules"]?.array ?? []).contains {
                $0["action"]?.string == "RestartAllContainers"
            }
        }
    }

    /// `GenerateAllContainersRestartingCondition`.
    private mutating func restartOfAll(_ phase: String, _ wall: WallTime) -> JSON {
        let reasons = ["Succeeded": "PodCompleted", "Failed": "PodFailed"]
        let isUnderWay = isRestartedByRule && reasons[phase] == nil
        var json = condition(
            "AllContainersRestarting", isUnderWay, (reasons[phase], nil), wall)
        guard isUnderWay else { return json }
        json["reason"] = "RestartAllContainersStarted"
        json["message"] = "container exited with restart policy rule"
        return json
    }

    private typealias Why = (reason: String?, message: String?)

    /// The init containers and sidecars that hold the applications back, also when they run once
    /// more in a new sandbox.
    private var awaited: [ContainerTrack] {
        guard !isInitialised else { return [] }
        return containers.filter {
            $0.role == .initial && !$0.isDone || $0.role == .sidecar && !$0.isStarted
        }
    }

    private func initialisation() -> Why {
        let awaited = awaited
        guard !awaited.isEmpty else { return (nil, nil) }
        let names = awaited.map(\.name).joined(separator: " ")
        return ("ContainersNotInitialized", "containers with incomplete status: [\(names)]")
    }

    private func readiness(_ phase: String) -> (isReady: Bool, why: Why) {
        if phase == "Succeeded" { return (false, ("PodCompleted", nil)) }
        // Endpoints do not wait until the containers of a Pod out of time have ended.
        if phase == "Failed" || failure?.reason == "DeadlineExceeded" {
            return (false, ("PodFailed", nil))
        }
        guard suspension == nil else { return (false, (Pod.nodeShutdownReason, nil)) }
        let unready = containers.filter {
            ($0.role == .application || $0.role == .sidecar) && !$0.isReady
        }
        let isHeldBack = !isInitialised && containers.contains { $0.role == .initial }
        guard !unready.isEmpty || isHeldBack else { return (true, (nil, nil)) }
        let names = unready.map(\.name).joined(separator: " ")
        return (false, ("ContainersNotReady", "containers with unready status: [\(names)]"))
    }

    /// `spec.readinessGates`: conditions that others set.
    private func missingGate() -> Why? {
        guard let gates = pod.spec["readinessGates"]?.array, !gates.isEmpty else { return nil }
        let known = Dictionary(pod.conditions.map { ($0.type, $0) }) { first, _ in first }
        let lacks = gates.compactMap { gate -> String? in
            guard let type = gate["conditionType"]?.string else { return nil }
            guard let condition = known[type] else {
                return "corresponding condition of pod readiness gate \"\(type)\" does not exist."
            }
            guard !condition.isTrue else { return nil }
            return "the status of pod readiness gate \"\(type)\" is not \"True\", "
                + "but \(condition.status)"
        }
        return lacks.isEmpty ? nil : ("ReadinessGatesNotReady", lacks.joined(separator: ", "))
    }

    private mutating func condition(
        _ type: String, _ isTrue: Bool, _ why: Why, _ wall: WallTime
    ) -> JSON {
        let status = isTrue ? "True" : "False"
        let told = pod.condition(type)
        let since = report.transitions.time(of: type, status, told, at: wall)
        var json: JSON = ["type": .string(type), "status": .string(status)]
        if !isTrue, let reason = why.reason { json["reason"] = .string(reason) }
        if !isTrue, let message = why.message { json["message"] = .string(message) }
        json["lastTransitionTime"] = .string(since.rfc3339)
        json["observedGeneration"] = observedGeneration
        return json
    }
}
