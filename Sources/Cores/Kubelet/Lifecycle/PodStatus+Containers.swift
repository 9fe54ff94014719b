import Base
import JSON
import Objects

/// `v1.ContainerStatus` (`convertToAPIContainerStatuses`).
extension PodLifecycle {
    /// Init containers stay in the order of the spec, the others are sorted by name.
    func addContainers(to status: inout JSON, _ turn: PodTurn) {
        func containerStatus(_ container: ContainerTrack) -> JSON {
            self.containerStatus(container, turn)
        }
        let initial = containers.filter { $0.role == .initial || $0.role == .sidecar }
        if !initial.isEmpty {
            status["initContainerStatuses"] = .array(initial.map(containerStatus))
        }
        func sorted(_ role: ContainerTrack.Role) -> [JSON] {
            containers.filter { $0.role == role }.sorted { $0.name < $1.name }
                .map(containerStatus)
        }
        status["containerStatuses"] = .array(sorted(.application))
        let ephemeral = sorted(.ephemeral)
        if !ephemeral.isEmpty { status["ephemeralContainerStatuses"] = .array(ephemeral) }
    }

    private func containerStatus(_ container: ContainerTrack, _ turn: PodTurn) -> JSON {
        var json: JSON = ["name": .string(container.name)]
        // One that was made and has not begun is nothing to tell of: it starts in a moment. Who
        // waits for a number of restarts expects the container to run by then.
        let isMade = container.instance?.phase == .created
        let instance = isMade ? container.previous : container.instance
        let count = Int64(container.restartCount)
        json["state"] = state(container)
        json["lastState"] = lastState(container)
        json["ready"] = .bool(container.isReady)
        json["restartCount"] = .integer(isMade ? max(0, count - 1) : count)
        json["image"] = .string(instance?.image ?? container.spec.image)
        json["imageID"] = .string(instance?.imageID ?? "")
        if let id = instance?.id { json["containerID"] = ReportedID.text(of: id) }
        if container.role != .ephemeral { json["started"] = .bool(container.isStarted) }
        let spec = container.spec.json
        if let instance {
            let resources = instance.phase == .running ? instance.resources : spec["resources"]
            json["resources"] = resources ?? [:]
            json["allocatedResources"] = spec["resources"]?["requests"]
        }
        let mounts = (spec["volumeMounts"]?.array ?? []).map { mountStatus($0, turn) }
        if !mounts.isEmpty { json["volumeMounts"] = .array(mounts) }
        if let signal = spec["lifecycle"]?["stopSignal"] { json["stopSignal"] = signal }
        return json
    }

    /// `v1.VolumeMountStatus`.
    private func mountStatus(_ mount: JSON, _ turn: PodTurn) -> JSON {
        var json: JSON = [
            "name": mount["name"] ?? "", "mountPath": mount["mountPath"] ?? "",
        ]
        guard mount["readOnly"]?.bool == true else { return json }
        json["readOnly"] = true
        let isRecursive =
            mount["recursiveReadOnly"] != nil && builder(turn).isRecursivelyReadOnly(mount)
        json["recursiveReadOnly"] = isRecursive ? "Enabled" : "Disabled"
        return json
    }

    /// Whether the state to show is that the container waits for its next life. One that the
    /// kubelet itself replaces is never shown as terminated.
    func isWaiting(_ container: ContainerTrack) -> Bool {
        switch container.instance?.phase {
        case nil, .created: true
        case .running: container.isPostStartPending && container.stop == nil
        case .exited: (container.waiting != nil || container.mustRunAgain) && stage == .active
        }
    }

    /// All containers of a Pod that is over count as ended, also those that never ran, but for
    /// what should have followed the init container at which it stopped (`TerminatePod`).
    private func isLost(_ container: ContainerTrack) -> Bool {
        guard isOver, !container.hasExited else { return false }
        let initial = containers.filter { $0.role == .initial || $0.role == .sidecar }
        switch container.role {
        case .ephemeral: return false
        case .application: return initial.isEmpty || isInitialised
        case .initial, .sidecar:
            let reached = initial.lastIndex(where: \.hasExited) ?? 0
            return initial.prefix(reached + 1).contains { $0.name == container.name }
        }
    }

    private func state(_ container: ContainerTrack) -> JSON {
        if isLost(container) {
            return [
                "terminated": [
                    "exitCode": 137, "reason": "ContainerStatusUnknown",
                    "message": .string(ContainerState.lostMessage),
                ]
            ]
        }
        guard let instance = container.instance, !isWaiting(container) else {
            return ["waiting": waiting(container)]
        }
        if instance.phase == .running {
            guard let startedAt = instance.startedAt else { return ["running": [:]] }
            return ["running": ["startedAt": .string(startedAt.rfc3339)]]
        }
        return ["terminated": terminated(instance)]
    }

    private func lastState(_ container: ContainerTrack) -> JSON {
        if container.hasExited, isWaiting(container), let instance = container.instance {
            return ["terminated": terminated(instance)]
        }
        guard let previous = container.previous, previous.phase == .exited else { return [:] }
        return ["terminated": terminated(previous)]
    }

    private func waiting(_ container: ContainerTrack) -> JSON {
        if let waiting = container.waiting {
            var json: JSON = ["reason": .string(waiting.reason)]
            if let message = waiting.message { json["message"] = .string(message) }
            return json
        }
        let hasInitial = containers.contains { $0.role == .initial || $0.role == .sidecar }
        return ["reason": hasInitial ? "PodInitializing" : "ContainerCreating"]
    }

    private func terminated(_ instance: ContainerInstance) -> JSON {
        var json: JSON = ["exitCode": .integer(Int64(instance.exitCode))]
        json["reason"] = .string(instance.reason)
        if !instance.message.isEmpty { json["message"] = .string(instance.message) }
        // One that never ran has the epoch there, as in Kubernetes.
        json["startedAt"] = .string((instance.startedAt ?? WallTime(seconds: 0)).rfc3339)
        if let finishedAt = instance.finishedAt {
            json["finishedAt"] = .string(finishedAt.rfc3339)
        }
        json["containerID"] = ReportedID.text(of: instance.id)
        return json
    }
}

extension ContainerTrack {
    /// Not yet running as users count it: a postStart hook is part of the start.
    var isUpcoming: Bool {
        switch instance?.phase {
        case nil, .created: true
        case .running: isPostStartPending && stop == nil
        case .exited: false
        }
    }
}
