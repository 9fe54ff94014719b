import Base
import JSON
import Objects

extension PodLifecycle {
    mutating func beginProbes(_ index: Int, _ turn: PodTurn) {
        let spec = containers[index].spec.json
        guard containers[index].role == .application || containers[index].role == .sidecar
        else { return }
        let startedAt = containers[index].instance?.runningSince ?? turn.instant
        containers[index].probes = [ProbeKind.startup, .liveness, .readiness].compactMap { kind in
            spec[kind.field].map {
                ProbeWorker(kind, expanded($0, env: spec["env"]), startedAt: startedAt)
            }
        }
    }

    /// A probe's command may refer to variables whose values stand in the container's spec
    /// (`ExpandContainerCommandOnlyStatic`).
    private func expanded(_ action: JSON, env: JSON?) -> JSON {
        guard let exec = action["exec"] else { return action }
        var values: [String: String] = [:]
        for variable in env?.array ?? [] {
            guard let name = variable["name"]?.string else { continue }
            values[name] = variable["value"]?.string ?? ""
        }
        var expansion = Expansion()
        let command = try? expansion.expand(exec["command"].strings) { values[$0] }
        // Without variables where the whole would be too long for any process.
        guard let command else { return action }
        var action = action
        action["exec"]?["command"] = .array(command.map { .string($0) })
        return action
    }

    /// What the API was told of a container that runs on holds until its probes say otherwise, so
    /// that a new daemon costs nobody its endpoints (`setReadyStateOnKubeletRestart`).
    mutating func resumeProbes(_ index: Int) {
        guard let id = containers[index].instance?.id,
            let status = pod.containerStatuses.first(where: {
                ReportedID.id(in: $0["containerID"]) == id
            })
        else { return }
        for position in containers[index].probes.indices {
            let kind = containers[index].probes[position].kind
            if status[kind == .startup ? "started" : "ready"] == true {
                containers[index].probes[position].noteReported()
            }
        }
    }

    /// Starts the probes that are due; a startup probe silences the others until it passes. Of a
    /// container that is being stopped only readiness is still asked.
    mutating func advanceProbes(_ index: Int, _ turn: inout PodTurn) {
        if let until = containers[index].postStartUntil, until <= turn.instant {
            containers[index].postStartUntil = nil
            containers[index].isPostStartPending = false
        }
        let container = containers[index]
        guard container.isRunning, !container.isPostStartPending,
            let id = container.instance?.id
        else { return }
        let isStarting = container.probes.contains { $0.kind == .startup && !$0.isSuccessful }
        for position in container.probes.indices {
            let probe = container.probes[position]
            guard probe.isDue(turn.instant), (probe.kind == .startup) == isStarting,
                container.stop == nil || probe.kind == .readiness
            else { continue }
            containers[index].probes[position].noteBegun(turn.instant)
            let request: RuntimeRequest
            do throws(ConfigurationError) {
                request = try handlerRequest(
                    probe.action, container, id: id, timeout: probe.timeout)
            } catch {
                note(.errored(error.message), of: position, in: index, &turn)
                continue
            }
            send(.probe(container.name, id: id, probe.kind), request, &turn)
        }
    }

    mutating func onProbe(
        _ index: Int, _ kind: ProbeKind, _ result: Result<RuntimeResponse, RuntimeError>,
        _ turn: inout PodTurn
    ) {
        guard containers[index].isRunning,
            let position = containers[index].probes.firstIndex(where: { $0.kind == kind })
        else { return }
        let action = containers[index].probes[position].action
        var outcome: ProbeOutcome = ProbeOutcome(result, action, kind)
        // A container that logs blocks while the runtime does not read its output. It cannot serve
        // then, but it recovers with the runtime and needs no restart.
        if case .failure = outcome, kind != .readiness, !turn.isRuntimeReady {
            outcome = .errored(RuntimeError.stalled.message)
        }
        note(outcome, of: position, in: index, &turn)
    }

    private mutating func note(
        _ outcome: ProbeOutcome, of position: Int, in index: Int, _ turn: inout PodTurn
    ) {
        let probe: ProbeWorker = containers[index].probes[position]
        let (kind, action): (ProbeKind, JSON) = (probe.kind, probe.action)
        guard !probe.isExtra || outcome.isSuccess else {
            return containers[index].probes[position].noteUnknown(turn.instant)
        }
        containers[index].probeCounts[kind, default: ProbeCounts()].note(outcome)
        warnOfProbe(kind, outcome, containers[index], &turn)
        if kind == .startup, outcome.isSuccess {
            let regular: Instant = probe.isExtra ? probe.regularAt : turn.instant
            for other in containers[index].probes.indices {
                containers[index].probes[other].noteStarted(turn.instant, regular: regular)
            }
        }
        let hasFailed: Bool
        switch outcome {
        case .errored:
            containers[index].probes[position].noteUnknown(turn.instant)
            return
        case .success, .warning:
            hasFailed = containers[index].probes[position].note(success: true, now: turn.instant)
        case .failure:
            hasFailed = containers[index].probes[position].note(success: false, now: turn.instant)
        }
        guard hasFailed, kind != .readiness, stage == .active else { return }
        let container = containers[index]
        let policy = container.spec.json["restartPolicy"]?.string ?? pod.restartPolicy
        replace(
            index, within: action["terminationGracePeriodSeconds"]?.integer,
            "failed \(kind.rawValue.lowercased()) probe", isRestarted: policy != "Never", &turn)
    }

    private func warnOfProbe(
        _ kind: ProbeKind, _ outcome: ProbeOutcome, _ container: ContainerTrack,
        _ turn: inout PodTurn
    ) {
        let probe = "\(kind.rawValue) probe"
        switch outcome {
        case .success: break
        case .warning(let text):
            turn.warn("ProbeWarning", "\(probe) warning: \(text)", container: container)
        case .failure(let text):
            turn.warn("Unhealthy", "\(probe) failed: \(text)", container: container)
        case .errored(let text, let state):
            turn.warn(
                "Unhealthy", "\(probe) errored and resulted in \(state) state: \(text)",
                container: container)
        }
    }

    // MARK: Requests

    /// A handler of a probe or hook as a request.
    func handlerRequest(
        _ action: JSON, _ container: ContainerTrack, id: String, timeout: Span
    ) throws(ConfigurationError) -> RuntimeRequest {
        if let exec = action["exec"] {
            return .execSync(id: id, command: exec["command"].strings, timeout: timeout)
        }
        if let http = action["httpGet"] {
            let path = http["path"]?.string ?? "/"
            let headers = (http["httpHeaders"]?.array ?? []).map {
                HTTPHeader(name: $0["name"]?.string ?? "", value: $0["value"]?.string ?? "")
            }
            return .httpGet(
                HTTPAction(
                    scheme: (http["scheme"]?.string ?? "HTTP").lowercased(),
                    host: host(http["host"]), port: try port(http["port"], container),
                    path: path.hasBytePrefix("/") ? path : "/" + path, headers: headers,
                    timeout: timeout))
        }
        if let tcp = action["tcpSocket"] {
            return .tcpConnect(
                host: host(tcp["host"]), port: try port(tcp["port"], container),
                timeout: timeout)
        }
        if let health = action["grpc"] {
            return .grpcHealth(
                host: host(nil), port: try port(health["port"], container),
                service: health["service"]?.string ?? "", timeout: timeout)
        }
        throw ConfigurationError("missing probe handler for \(pod.name):\(container.name)")
    }

    private func host(_ json: JSON?) -> String {
        if let host = json?.string, !host.isEmpty { return host }
        return sandbox.addresses.first ?? hostAddress
    }

    /// A number, or the name of one of the container's ports.
    private func port(
        _ json: JSON?, _ container: ContainerTrack
    ) throws(ConfigurationError) -> UInt16 {
        if let number = json?.integer {
            guard let port = UInt16(exactly: number), port > 0 else {
                throw ConfigurationError("invalid port number: \(number)")
            }
            return port
        }
        let name = json?.string ?? ""
        let port = container.spec.ports.first { $0["name"]?.string == name }
        if let number = port?["containerPort"]?.integer.flatMap(UInt16.init(exactly:)) {
            return number
        }
        guard let number = UInt16(name) else {
            throw ConfigurationError("strconv.Atoi: parsing \"\(name)\": invalid syntax")
        }
        return number
    }
}
