import Base
package import JSON
package import Objects

/// What the loss of a node would do. It plays the failover on a copy of the cluster's state, with
/// the ``FailoverClass`` and the ``Scheduler`` that would decide it.
package struct FailoverForecast {
    /// The types that it reads.
    package static let resources: [Resource] = [
        .namespaces, .nodes, .pods, .services, .deployments, .replicaSets, .replicationControllers,
        .statefulSets, .jobs, .podDisruptionBudgets, .persistentVolumeClaims, .persistentVolumes,
        .storageClasses, .csiDrivers, .csiNodes, .csiStorageCapacities, .volumeAttachments,
        .leases,
    ]

    /// What becomes of some Pods of one workload.
    private struct Row: Equatable {
        enum Outcome: String {
            case moves, waits, stops
        }

        let namespace: String
        let workload: String
        var policy: FailoverPolicy
        var outcome: Outcome = .waits
        var destination: String?
        var obstacle: FailoverObstacle?

        func json(_ pods: [String]) -> JSON {
            var json: JSON = [
                "namespace": .string(namespace), "workload": .string(workload),
                "pods": .array(pods.map(JSON.string)), "class": .string(policy.rawValue),
                "outcome": .string(outcome.rawValue),
            ]
            let details: [(String, String?)] = [
                ("to", destination), ("cause", obstacle?.cause.rawValue),
                ("reason", obstacle?.reason), ("fix", obstacle?.fix),
            ]
            for (name, text) in details { json[name] = text.map(JSON.string) }
            return json
        }
    }

    private var state: ClusterState
    private let context: ControlContext
    private let voters: [String]

    /// - Parameter alive: the nodes that respond now.
    package init(
        _ objects: some Sequence<(ObjectKey, StoredObject)>, alive: Set<String>, voters: [String],
        configuration: ControlConfiguration
    ) {
        self.voters = voters
        context = ControlContext(
            configuration: configuration, now: .zero, wall: WallTime(seconds: 0))
        state = ClusterState(isTolerationConfigured: configuration.defaultTolerationSeconds != nil)
        for (key, object) in objects { _ = state.apply(key, object) }
        if voters.count == 1 {
            state.failover.soleVoter = SoleVoter(name: voters[0], isStopping: false)
        }
        for name in nodes + voters {
            _ = state.setMachine(name, alive.contains(name) ? .alive : .failed, since: .zero)
        }
    }

    package var nodes: [String] { state.sortedNodes.map(\.name) }

    /// `docs/reference/cli.md` documents the fields.
    package func loss(of node: String) -> JSON {
        var copy: FailoverForecast = self
        _ = copy.state.setMachine(node, .failed, since: .zero)
        let hasQuorum: Bool = voters.count(where: copy.state.isMachineAlive) > voters.count / 2
        let pods: [PodRecord] = state.pods(onNode: node)
            .filter { state.isActive($0) && !$0.belongsToNode }
        let fates: [ObjectKey: Row] = hasQuorum ? copy.failOver(pods) : copy.loseQuorum(pods)
        var rows: [(row: Row, pods: [String])] = []
        for (key, row) in fates.sorted(by: { $0.key < $1.key }) {
            if let index = rows.lastIndex(where: { $0.row == row }) {
                rows[index].pods.append(key.name)
            } else {
                rows.append((row, [key.name]))
            }
        }
        return [
            "name": .string(node), "keepsQuorum": .bool(hasQuorum),
            "workloads": .array(rows.map { $0.row.json($0.pods) }),
        ]
    }

    private func row(of pod: PodRecord) -> Row {
        let workload: ObjectKey? = state.workload(of: pod)?.key
        let kind: String = workload?.resource.kind ?? pod.controller?.kind ?? Resource.pods.kind
        let name: String = workload?.name ?? pod.controller?.name ?? pod.key.name
        let failover: FailoverClass = FailoverClass(of: pod, in: state)
        let obstacle: FailoverObstacle? = failover.obstacle(in: state) ?? delay(of: pod, failover)
        return Row(
            namespace: pod.key.namespace, workload: "\(kind.lowercased())/\(name)",
            policy: obstacle == nil ? failover.policy : .wait, obstacle: obstacle)
    }

    /// Why a Pod that could move would not do so at once.
    private func delay(of pod: PodRecord, _ failover: FailoverClass) -> FailoverObstacle? {
        let taint: Taint = Taint(key: WellKnownTaint.unreachable, effect: "NoExecute")
        guard !state.isDisplaced(pod) else { return nil }
        guard pod.mobility != .pending, pod.mobility != .pinned else { return .unconfirmed }
        let time: Span? =
            failover.isFenced
            ? pod.parse().fencedAfter : Eviction.toleration(of: pod, for: taint, in: state, context)
        return time == .zero ? nil : .toleration(seconds: time.map { $0.milliseconds / 1_000 })
    }

    /// Nothing moves, and the other nodes lose their leases.
    private func loseQuorum(_ pods: [PodRecord]) -> [ObjectKey: Row] {
        let fenced: [PodRecord] = state.parseFencedPods()
        var rows: [ObjectKey: Row] = [:]
        for pod in pods + fenced {
            rows[pod.key] = row(of: pod)
            rows[pod.key]?.obstacle = .quorum
        }
        for pod in fenced { rows[pod.key]?.outcome = .stops }
        return rows
    }

    private mutating func failOver(_ pods: [PodRecord]) -> [ObjectKey: Row] {
        var rows: [ObjectKey: Row] = [:]
        for pod in pods { rows[pod.key] = row(of: pod) }
        for policy in [FailoverPolicy.replace, .fence] {
            let moving: [PodRecord] = pods.filter { rows[$0.key]?.policy == policy }
            for pod in moving where !state.isDisplaced(pod) { _ = state.remove(pod.key) }
            for pod in moving.sorted(by: { $0.priority > $1.priority }) {
                let (node, hindrance) = place(successorOf: pod)
                let obstacle: FailoverObstacle? =
                    hindrance ?? (policy == .replace ? leaseWait(after: pod) : nil)
                rows[pod.key]?.destination = node
                rows[pod.key]?.obstacle = obstacle
                rows[pod.key]?.outcome = obstacle == nil ? .moves : .waits
            }
        }
        return rows
    }

    /// The Pod's longest Lease, unless that expires before fencing could release it.
    private func leaseWait(after pod: PodRecord) -> FailoverObstacle? {
        let fencing: Fencing = context.configuration.fencing
        let leases: [Lease] = state.leaseHolders.leases(heldBy: pod.uid).compactMap { key in
            state.record(key).map { Lease($0.parse()) }
        }
        guard let lease = leases.max(by: { ($0.durationSeconds ?? 0) < ($1.durationSeconds ?? 0) }),
            let seconds = lease.durationSeconds,
            Span.seconds(seconds) > fencing.lease + fencing.killMargin
        else { return nil }
        return .lease(lease.key, seconds: seconds)
    }

    private mutating func place(successorOf old: PodRecord) -> (String?, FailoverObstacle?) {
        // The node may be down already.
        let siblings: [PodRecord] =
            old.isReady ? [] : state.pods(controlledBy: old.controllerUID ?? "")
        if let node = siblings.first(where: { $0.replaces == old.key.name })?.nodeName {
            return (node, nil)
        }
        let document: Pod = Self.successor(of: old.parse())
        _ = state.apply(document.key, StoredObject(document.json))
        guard let pod = state.podWithDocument(document.key) else { return (nil, nil) }
        let (name, obstacle) = schedule(pod)
        guard let node = name.flatMap(state.node(named:)) else { return (nil, obstacle) }
        state.assume(pod.key, on: node.name)
        let missing: PodImage? = state.images(of: old.parse())
            .first { !node.hasImages([$0.reference]) }
        return (node.name, obstacle ?? missing.map { .image($0, on: node) })
    }

    private func schedule(_ pod: PodRecord) -> (String?, FailoverObstacle?) {
        let volumes: VolumeRules = VolumeRules(of: pod, in: state)
        switch Scheduler.decide(pod, volumes, in: state) {
        case .node(let name): return (name, nil)
        case .unschedulable(let explain):
            if let writer = volumes.writer { return (nil, .writer(writer.key.name)) }
            guard case .made(let room) = Scheduler.room(for: pod, volumes, explain, in: state)
            else { return (nil, .capacity(explain.headline)) }
            return (room.node, .capacity("it must first preempt Pods on \(room.node)"))
        }
    }

    private static func successor(of old: Pod) -> Pod {
        var pod: Pod = old.with(origin: PodOrigin(after: old))
        // No stored Pod has such a name.
        pod.metadata.json["name"] = .string(old.name + "+")
        pod.metadata.json["uid"] = .string(old.uid + "+")
        pod.json["spec"]?["nodeName"] = JSON?.none
        pod.json["spec"]?["volumes"] = .array(old.volumes.filter { $0["ephemeral"] == nil })
        pod.json["status"] = JSON?.none
        return pod
    }
}
