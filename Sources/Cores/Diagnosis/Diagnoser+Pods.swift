import Base
import JSON
import Objects

extension Diagnoser {
    private static let pullFailures: Set<String> = [
        "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
        "ImageInspectError",
    ]
    private static let setUpFailures: Set<String> = [
        "FailedMount", "FailedAttachVolume", "FailedMapVolume", "FailedCreatePodSandBox",
    ]

    /// Whether ``examine(_:)`` would find nothing, without its cost.
    func isSound(_ pod: Pod) -> Bool {
        pod.isReady && !evidence.lostNodes.contains(pod.nodeName ?? "")
            && !pod.reports.contains { isCrashing($0) }
    }

    private func isCrashing(_ container: ContainerReport) -> Bool {
        container.keepsCrashing(restarts: 2, isPatient: false, at: evidence.now)
    }

    func examine(_ pod: Pod) -> Finding {
        if pod.phase == "Succeeded" { return Finding(healthy: pod.key, "has completed") }
        if isSound(pod), !pod.isBeingDeleted {
            let restarts: Int64 = pod.reports.map(\.restartCount).max() ?? 0
            return Finding(
                healthy: pod.key,
                "is ready" + (restarts > 0 ? ", after \(restarts.counted("restart"))" : ""))
        }
        if pod.isFinished, let finding = refusal(of: pod) { return finding }
        guard let node = pod.nodeName else { return examine(unscheduled: pod) }
        if !pod.isFinished, let finding = outage(ofNode: node) {
            return finding.under(pod.key, "is on a node that is down")
        }
        if !pod.isFinished, pod.condition("Ready")?.reason == Pod.nodeLostReason {
            return Finding(
                .nodeDown, pod.key, "is on node \(node), which does not respond",
                fix: "ask the cluster's operator to start that node")
        }
        if pod.isBeingDeleted {
            let isRecent: Bool = evidence.isRecent(pod.metadata.deletionTimestamp)
            return Finding(starting: pod.key, "is being deleted", isRecent: isRecent)
        }
        let events: [Event] = evidence.events(ofUID: pod.uid, in: pod.namespace)
        let findings: [Finding] = pod.reports.compactMap { examine($0, of: pod, events) }
        return findings.clearest ?? examine(waiting: pod, events)
    }

    private func refusal(of pod: Pod) -> Finding? {
        guard let (reason, text) = pod.refusal else { return nil }
        let message: String = "has failed (\(reason)): \(text)"
        let see: String = "see \(pod.key.command("describe"))"
        if reason == "Evicted", text.containsBytes("low on resource: memory") {
            return Finding(.outOfMemory, pod.key, message, fix: "request the memory that it needs")
        }
        let hasRun: Bool = pod.reports.contains { $0.lastEnd?.startedAt != nil }
        return hasRun || ["DeadlineExceeded", "Terminated"].contains(reason)
            ? Finding(.unknown, pod.key, message, fix: see)
            : Finding(.rejected, pod.key, message, fix: "correct its spec, or choose another node")
    }

    private func examine(unscheduled pod: Pod) -> Finding {
        for name in pod.claimNames {
            let key: ObjectKey = ObjectKey(
                .persistentVolumeClaims, namespace: pod.namespace, name: name)
            let finding: Finding? =
                evidence.lacks(key)
                ? Self.missing(key) : (try? evidence.get(key)).flatMap { obstacle(in: Claim($0)) }
            if let finding { return finding.under(pod.key, "waits for its PVC") }
        }
        if let name = pod.nodeSelector["kubernetes.io/hostname"], Subject.isName(name),
            !evidence.lacks(ObjectKey(.nodes, name: name)), let finding = outage(ofNode: name)
        {
            return finding.under(pod.key, "may only run on a node that is down")
        }
        guard let condition = pod.condition("PodScheduled"), !condition.isTrue else {
            guard pod.schedulerName != "default-scheduler" else {
                return Finding(starting: pod.key, "has no node yet", isRecent: true)
            }
            return Finding(
                .unschedulable, pod.key, "waits for the scheduler \(pod.schedulerName)",
                fix: "start that scheduler, or remove schedulerName")
        }
        let message: String = "has no node: \(condition.message)"
        if message.containsBytes("persistentvolumeclaim \""), message.namesSomethingMissing {
            return Finding(.notFound, pod.key, message, fix: "create it, or correct the name")
        }
        let fix: String =
            condition.reason == "SchedulingGated"
            ? "remove its schedulingGates"
            : message.containsBytes("Insufficient")
                ? "lower its resources.requests, or add a node"
                : "relax the constraint that is named, or give it a node that fits"
        return Finding(.unschedulable, pod.key, message, fix: fix)
    }

    /// No container has anything to tell.
    private func examine(waiting pod: Pod, _ events: [Event]) -> Finding {
        let isSetUp: Bool = pod.condition("PodReadyToStartContainers")?.isTrue == true
        if !isSetUp, let event = events.first(where: { Self.setUpFailures.contains($0.reason) }) {
            let message: String = "cannot start: \(event.message)"
            return event.reason == "FailedMount" && event.message.namesSomethingMissing
                ? Finding(.notFound, pod.key, message, fix: "create it, or correct the name")
                : Finding(.unknown, pod.key, message, fix: "see \(pod.key.command("describe"))")
        }
        let isRecent: Bool = evidence.isRecent(pod.createdAt)
        if let gate = pod.condition("Ready"), gate.reason == "ReadinessGatesNotReady" {
            return Finding(starting: pod.key, "is not ready: \(gate.message)", isRecent: isRecent)
        }
        let isPulling: Bool = events.first?.reason == "Pulling"
        return Finding(
            starting: pod.key, isPulling ? "is pulling its image" : "is not ready yet",
            isRecent: isRecent || isPulling)
    }

    // MARK: Containers

    private func examine(_ container: ContainerReport, of pod: Pod, _ events: [Event]) -> Finding? {
        let subject: String = "container \(container.name)"
        let witness: Finding.Witness = Finding.Witness(
            namespace: pod.namespace, pod: pod.name, container: container.name, node: pod.nodeName)
        if let finding = obstacle(toStart: container, of: pod, events) { return finding }
        let own: [Event] = events.filter { $0.isAbout(container: container.name) }
        let restarts: Bool = !container.runsOnce && pod.restartPolicy == "Always"
        let isDown: Bool =
            container.waitingReason == "CrashLoopBackOff"
            || container.end.map { $0.exitCode != 0 || restarts } ?? false
        if isDown || isCrashing(container), let end = container.lastEnd {
            var witness: Finding.Witness = witness
            (witness.startedAt, witness.endedAt) = (end.startedAt, end.finishedAt)
            return explain(end, of: container, in: pod, own).with(witness)
        }
        guard let since = container.runningSince else { return nil }
        if container.runsOnce {
            let message: String = "init \(subject) has not finished"
            let isRecent: Bool = evidence.isRecent(since)
            return Finding(starting: pod.key, message, isRecent: isRecent).with(witness)
        }
        guard !container.isReady, let (kind, delay) = container.pendingProbe else { return nil }
        let failure: Event? = own.first {
            $0.reason == "Unhealthy" && $0.message.lowercased().hasBytePrefix(kind)
        }
        // Many programs take a few seconds to listen, and a startup probe is there to wait.
        let patience: Span = delay + (kind == "startup" ? .minutes(2) : .seconds(15))
        guard evidence.now - since > patience else {
            let message: String = "\(subject) has not passed its \(kind) probe yet"
            return Finding(starting: pod.key, message, isRecent: true)
        }
        return Finding(
            .probe, pod.key,
            "\(subject) is not ready: \(failure?.message ?? "its \(kind) probe fails")",
            fix: "check the port, path or command of its \(kind)Probe, and what the program needs"
        ).with(witness)
    }

    private func obstacle(toStart container: ContainerReport, of pod: Pod, _ events: [Event])
        -> Finding?
    {
        guard let reason = container.waitingReason else { return nil }
        let message: String =
            "container \(container.name) cannot start: \(container.waitingMessage)"
        if Self.pullFailures.contains(reason) {
            let lacksSecret: Bool = events.contains {
                $0.reason == "FailedToRetrieveImagePullSecret"
            }
            return Finding(
                .imagePull, pod.key, message,
                fix: lacksSecret
                    ? "create the Secret that its imagePullSecrets name, and check the image"
                    : "check the image's name and tag, and its imagePullSecrets")
        }
        switch reason {
        case "CreateContainerConfigError" where message.namesSomethingMissing:
            return Finding(.notFound, pod.key, message, fix: "create it, or correct the name")
        case "CreateContainerConfigError":
            return Finding(.rejected, pod.key, message, fix: "correct the container's spec")
        case "CreateContainerError":
            return Finding(.unknown, pod.key, message, fix: "see \(pod.key.command("describe"))")
        case "RunContainerError":
            return Finding(.crash, pod.key, message, fix: "correct its command and its mounts")
        case "PostStartHookError":
            return Finding(.crash, pod.key, message, fix: "correct its postStart hook")
        default: return nil
        }
    }

    private func explain(
        _ end: ContainerReport.End, of container: ContainerReport, in pod: Pod, _ events: [Event]
    ) -> Finding {
        let subject: String = "container \(container.name)"
        let count: String =
            container.restartCount > 0 ? " (\(container.restartCount.counted("restart")))" : ""
        let logs: String = "\"podmesh logs \(evidence.workload(of: pod).arguments)\""
        if end.reason == "OOMKilled" {
            let limit: String = container.memoryLimit.map { " at its limit of \($0)" } ?? ""
            return Finding(
                .outOfMemory, pod.key,
                "\(subject) ran out of memory\(limit)\(count)",
                fix: "raise its resources.limits.memory, or make it use less")
        }
        let kill: Event? = events.first {
            $0.reason == "Killing" && $0.time >= end.startedAt ?? $0.time
        }
        if kill?.message == "FailedPostStartHook" {
            let message: String = "\(subject) is killed, because its postStart hook fails\(count)"
            return Finding(.crash, pod.key, message, fix: "correct its postStart hook")
        }
        if let kill, kill.message.containsBytes(" probe") {
            let kind: String = kill.message.containsBytes("failed startup") ? "startup" : "liveness"
            let failure: Event? = events.first { $0.message.lowercased().hasBytePrefix(kind) }
            return Finding(
                .probe, pod.key,
                "\(subject) is killed by its \(kind) probe\(count)"
                    + (failure.map { ": \($0.message)" } ?? ""),
                fix: "check the port, path or command of its \(kind)Probe, or give it more time")
        }
        if end.reason == "StartError" {
            let message: String = "\(subject) cannot start: \(end.message)"
            return Finding(.crash, pod.key, message, fix: "correct its command and its mounts")
        }
        if end.exitCode == 137 || end.isOfNode {
            return Finding(
                .unknown, pod.key,
                "\(subject) was killed, or exited with code \(end.exitCode)\(count)",
                fix: "look for a lack of memory in the node's dmesg, and read \(logs)")
        }
        return Finding(
            .crash, pod.key, "\(subject) exits with code \(end.exitCode)\(count)",
            fix: end.exitCode == 0
                ? "keep its program in the foreground, or run it as a Job"
                : "correct what its log complains of; \(logs) has all of it")
    }
}

extension BinaryInteger {
    func counted(_ noun: String) -> String { "\(self) \(noun)\(self == 1 ? "" : "s")" }
}
