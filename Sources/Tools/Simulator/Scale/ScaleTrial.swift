package import Base
import Daemon
import Gossip
package import JSON
import Liveness
package import Objects
import Raft
import Store

/// A large cluster full of Pods, in which nodes lose their power. See ``PreparedCluster`` and
/// ``SharedState`` for what is left out to make it fit.
package final class ScaleTrial {
    /// What the cluster has used in some time.
    package struct Load: Sendable {
        package let leader: NodeUsage
        package let leaderLink: LinkTraffic
        /// The mean of the other nodes that run; of the workers, if there are any.
        package let bytesToEachNode: Int
    }

    /// What followed a node's death.
    package struct Repair: Sendable {
        package let lostPods: Int
        /// Until the leader declared the node failed.
        package let detection: Span
        /// Until each lost Pod had a Ready replacement, and every node's assignment table said so.
        package let duration: Span
        /// From the death until a second after the repair, or for as long as it was observed.
        package let load: Load
        /// Revisions of the Store in that time.
        package let writes: Int
        /// The longest that a worker went without a renewal of its lease.
        package let leaseAgeMax: Span
    }

    /// Each Deployment has so many, a Service, and a namespace of its own.
    package static let replicas: Int = 10
    private static let repairLimit: Span = .minutes(1)
    private static let lookPause: Span = .milliseconds(10)

    private let world: World

    /// Starts a cluster in which all Pods run.
    ///
    /// - Parameter workers: how many of the nodes are workers.
    /// - Parameter cpuTime: the CPU time of this thread, by which the voters are measured.
    package init(
        seed: UInt64, nodes: Int, workers: Int = 0, deployments: Int,
        bitsPerSecond: Int = 1_000_000_000, cpuTime: @escaping () -> Span,
        tell: (String) -> Void = { _ in }
    ) throws(SimulationFailure) {
        world = World(
            seed: seed, machines: nodes - workers, workers: workers, names: "node",
            isTraceKept: false)
        var prepared: PreparedCluster = PreparedCluster(world)
        let objects: [(Resource, JSON)] = (0..<deployments).flatMap(Self.application)
        func create(_ resource: Resource) throws(SimulationFailure) {
            try prepared.create(resource, objects.filter { $0.0 == resource }.map(\.1))
            prepared.runControllers()
        }
        tell("scheduling \(deployments * Self.replicas) Pods on \(nodes) nodes")
        try create(.namespaces)
        try create(.deployments)
        tell("starting the Pods")
        prepared.runKubelets()
        try create(.services)
        tell("starting the daemons")
        try world.start(from: prepared)
        guard runningPods == deployments * Self.replicas else {
            throw SimulationFailure(.liveness, "only \(runningPods) Pods run")
        }
        world.limitBandwidth(bitsPerSecond: bitsPerSecond)
        for number in world.voters {
            world.machines[number].meter = NodeMeter(cpuTime: cpuTime)
            world.slow(number, perInput: .nanoseconds(1))
        }
    }

    /// A namespace, and a Deployment and a Service in it.
    package static func application(_ number: Int) -> [(Resource, JSON)] {
        let name: String = "app-\(number)"
        var deployment: JSON = Requests.deployment(name, replicas: replicas, image: "busybox")
        var service: JSON = Requests.service(name, clusterIP: nil)
        deployment[path: ["metadata", "namespace"]] = .string(name)
        service[path: ["metadata", "namespace"]] = .string(name)
        return [
            (.namespaces, ["metadata": ["name": .string(name)]]), (.deployments, deployment),
            (.services, service),
        ]
    }

    private var leader: VirtualMachine? { world.leader.map { world.machines[$0] } }

    package var runningPods: Int { world.liveContainers.reduce(0, +) }

    /// What one more node would be told; nil when it may join.
    package var rejection: String? {
        let name: MachineName = world.machineName(world.machineCount)
        return leader?.core?.server?.limitRejection(of: name)?.message
    }

    /// What is used while nothing happens.
    package func idle(for span: Span) throws(SimulationFailure) -> Load {
        resetMeters()
        world.run(for: span)
        return try load()
    }

    /// Cuts the power of the leader, or of a node without a vote, and runs for at least that span.
    package func kill(
        leader isLeader: Bool, observing span: Span = .zero, tell: (String) -> Void = { _ in }
    ) throws(SimulationFailure) -> Repair {
        let voters: [Int] = world.voters
        let learner: Int? = world.running.last { !voters.contains($0) }
        guard let number = isLeader ? world.leader : learner,
            let revision = leader?.core?.store.revision
        else { throw SimulationFailure(.liveness, "there is no such node to kill") }
        let victim: VirtualMachine = world.machines[number]
        var progress: RepairProgress = RepairProgress(of: victim, after: revision)
        let (start, lostPods) = (world.now, progress.unreplaced.count)
        resetMeters()
        world.crash(number)
        var detection: Span?
        var toldAt: Instant = start
        var leaseAgeMax: Span = .zero
        let isRepaired: Bool = world.run(within: Self.repairLimit, lookingEach: Self.lookPause) {
            if world.now - toldAt >= .seconds(1) {
                toldAt = world.now
                tell("\(progress.unreplaced.count) Pods to go; \(voterStates)")
            }
            leaseAgeMax = max(leaseAgeMax, oldestWorkerLease)
            guard let leader else { return false }
            if detection == nil, leader.liveness?.healthIfLive(victim.name) == nil {
                detection = world.now - start
            }
            return progress.isDone(in: world, leader: leader)
        }
        let duration: Span = world.now - start
        world.run(for: max(.seconds(1), span - duration))
        guard isRepaired, world.violation == nil,
            let last = leader?.core?.store.revision
        else {
            throw SimulationFailure(
                .liveness,
                world.violation
                    ?? "\(progress.unreplaced.count) of \(lostPods) Pods have no replacement")
        }
        return Repair(
            lostPods: lostPods, detection: detection ?? duration, duration: duration,
            load: try load(), writes: Int(last.number - revision.number), leaseAgeMax: leaseAgeMax)
    }

    private var oldestWorkerLease: Span {
        world.machines.compactMap { node in
            node.liveness?.workerContact.map { node.clock.local(at: world.now) - $0 }
        }.max() ?? .zero
    }

    private var voterStates: String {
        let fed: [Int] = world.running.compactMap(world.feedServer)
        return world.machines.filter { $0.meter != nil }.compactMap { voter in
            voter.core.map { core in
                "\(voter.name) has term \(voter.liveness?.raft?.term ?? 0), "
                    + "index \(core.store.appliedIndex), "
                    + "\(core.gossip.members.liveCount + 1) live nodes, "
                    + "\(fed.count { $0 == voter.number }) feeds, "
                    + "\(voter.meter?.usage.cpu.milliseconds ?? 0) ms of CPU"
            }
        }.joined(separator: "; ")
    }

    private func load() throws(SimulationFailure) -> Load {
        guard let leader, let usage = leader.meter?.usage else {
            throw SimulationFailure(.liveness, world.violation ?? "no first voter leads")
        }
        let traffic: [LinkTraffic] = world.traffic
        let others: [Int] = world.running.filter {
            $0 != leader.number && (world.machines[$0].isWorker || world.workers.isEmpty)
        }
        return Load(
            leader: usage, leaderLink: traffic[leader.number],
            bytesToEachNode: others.reduce(0) { $0 + traffic[$1].bytesReceived } / others.count)
    }

    /// A copy of the leader's cores that can outlive the trial, to weigh it alone.
    package var leaderState: (any Sendable)? { leader.map { ($0.core, $0.liveness) } }

    private func resetMeters() {
        for node in world.machines { node.meter?.usage = NodeUsage() }
        world.resetTraffic()
    }
}

/// Follows the replacement of a dead node's Pods.
private struct RepairProgress {
    /// The names of the lost Pods that have no Ready replacement yet.
    private(set) var unreplaced: Set<String>
    private var replacements: [ObjectKey] = []
    private var revision: Revision
    /// The nodes before this one route to all replacements.
    private var informed: Int = 0

    init(of victim: VirtualMachine, after revision: Revision) {
        unreplaced = Set(victim.runtime.containers.values.filter(\.isLive).map(\.podName))
        self.revision = revision
    }

    mutating func isDone(in world: World, leader: VirtualMachine) -> Bool {
        follow(leader)
        guard unreplaced.isEmpty else { return false }
        while informed < world.machines.count, isInformed(world.machines[informed]) {
            informed += 1
        }
        return informed == world.machines.count
    }

    private mutating func follow(_ leader: VirtualMachine) {
        let pods: KeyRange = .resource(group: "", resource: "pods")
        let after: Revision = revision
        let read = leader.core?.store.changes(after: after, in: pods, limit: .max)
        guard case .changes(let changes, let through) = read else { return }
        revision = through
        for document in changes.compactMap(\.document) {
            guard let pod = (try? JSON(parsing: document.bytes)).map(Pod.init), pod.isReady,
                let original = pod.replaces, unreplaced.remove(original) != nil
            else { continue }
            replacements.append(pod.key)
        }
    }

    private func isInformed(_ node: VirtualMachine) -> Bool {
        node.core.map { core in
            replacements.allSatisfy {
                core.assignments.pod($0.namespace, $0.name)?.isReady == true
            }
        } ?? true
    }
}
