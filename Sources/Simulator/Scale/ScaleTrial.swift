package import Base
import Daemon
import Gossip
import JSON
import Objects
import Raft
import Store

/// A large cluster full of Pods, in which nodes lose their power. See ``PreparedCluster`` and
/// ``SharedState`` for what is left out to make it fit.
package final class ScaleTrial {
    /// What followed a node's death.
    package struct Repair: Sendable {
        package let lostPods: Int
        /// Until the leader declared the node failed.
        package let detection: Span
        /// Until each lost Pod had a Ready replacement, and every node's assignment table said so.
        package let duration: Span
        /// Of the leader, from the death until a second after the repair.
        package let usage: NodeUsage
    }

    /// Each Deployment has so many, a Service, and a namespace of its own.
    package static let replicas: Int = 10
    private static let repairLimit: Span = .minutes(1)
    private static let lookPause: Span = .milliseconds(10)

    private let world: World

    /// Starts a cluster in which all Pods run.
    ///
    /// - Parameter cpuTime: the CPU time of this thread, by which the voters are measured.
    package init(
        seed: UInt64, nodes: Int, deployments: Int, cpuTime: @escaping () -> Span,
        tell: (String) -> Void = { _ in }
    ) throws(SimulationFailure) {
        world = World(seed: seed, machines: nodes, names: "node", isTraceKept: false)
        var prepared: PreparedCluster = PreparedCluster(world)
        let names: [String] = (0..<deployments).map { "app-\($0)" }
        tell("scheduling \(deployments * Self.replicas) Pods on \(nodes) nodes")
        try prepared.create(.namespaces, names.map { ["metadata": ["name": .string($0)]] })
        prepared.runControllers()
        try prepared.create(.deployments, names.map(Self.deployment))
        prepared.runControllers()
        tell("starting the Pods")
        prepared.runKubelets()
        try prepared.create(.services, names.map(Self.service))
        prepared.runControllers()
        tell("starting the daemons")
        try world.start(from: prepared)
        guard runningPods == deployments * Self.replicas else {
            throw SimulationFailure(.liveness, "only \(runningPods) Pods run")
        }
        for number in world.voters {
            world.machines[number].meter = NodeMeter(cpuTime: cpuTime)
            world.slow(number, perInput: .nanoseconds(1))
        }
    }

    private static func deployment(_ name: String) -> JSON {
        var deployment: JSON = Requests.deployment(name, replicas: replicas, image: "busybox")
        deployment[path: ["metadata", "namespace"]] = .string(name)
        return deployment
    }

    private static func service(_ name: String) -> JSON {
        var service: JSON = Requests.service(name, clusterIP: nil)
        service[path: ["metadata", "namespace"]] = .string(name)
        return service
    }

    private var leader: VirtualMachine? { world.leader.map { world.machines[$0] } }

    package var runningPods: Int { world.liveContainers.reduce(0, +) }

    /// What one more node would be told; nil when it may join.
    package var rejection: String? {
        let name: MachineName = world.machineName(world.machineCount)
        return leader?.core?.inspect { $0.limitRejection(of: name)?.message } ?? nil
    }

    /// What the leader uses while nothing happens.
    package func idle(for span: Span) -> NodeUsage? {
        resetMeters()
        world.run(for: span)
        return leader?.meter?.usage
    }

    /// Cuts the power of the leader, or of a learner.
    package func kill(leader isLeader: Bool) throws(SimulationFailure) -> Repair {
        let voters: [Int] = world.voters
        let learner: Int? = world.running.last { !voters.contains($0) }
        guard let number = isLeader ? world.leader : learner,
            let revision = leader?.core?.inspect({ $0.store.revision })
        else { throw SimulationFailure(.liveness, "there is no such node to kill") }
        let victim: VirtualMachine = world.machines[number]
        var progress: RepairProgress = RepairProgress(of: victim, after: revision)
        let (start, lostPods) = (world.now, progress.unreplaced.count)
        resetMeters()
        world.crash(number)
        var detection: Span?
        let isRepaired: Bool = world.run(within: Self.repairLimit, lookingEach: Self.lookPause) {
            guard let leader else { return false }
            if detection == nil, leader.core?.healthIfLive(victim.name) == nil {
                detection = world.now - start
            }
            return progress.isDone(in: world, leader: leader)
        }
        let duration: Span = world.now - start
        world.run(for: .seconds(1))
        guard isRepaired, world.violation == nil, let usage = leader?.meter?.usage else {
            throw SimulationFailure(
                .liveness,
                world.violation
                    ?? "\(progress.unreplaced.count) of \(lostPods) Pods have no replacement")
        }
        return Repair(
            lostPods: lostPods, detection: detection ?? duration, duration: duration, usage: usage)
    }

    /// A copy of the leader's cores that can outlive the trial, to weigh it alone.
    package var leaderState: (any Sendable)? { leader?.core }

    private func resetMeters() {
        for node in world.machines { node.meter?.usage = NodeUsage() }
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
        let read = leader.core?.inspect { $0.store.changes(after: after, in: pods, limit: .max) }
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
        node.core?.inspect { core in
            replacements.allSatisfy {
                core.gossip.table.pod($0.namespace, $0.name)?.isReady == true
            }
        } ?? true
    }
}
