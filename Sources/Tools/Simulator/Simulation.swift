import Base
import Objects

/// One run of a cluster under one seed: it forms, gets work, suffers the faults that the seed
/// drew, comes to rest, and is looked over.
package struct Simulation {
    package let seed: UInt64
    package let machines: Int
    package let length: SimulationLength
    /// Told every line of the trace when set.
    package var trace: ((String) -> Void)?

    package init(seed: UInt64, machines: Int = 3, length: SimulationLength = .storm) {
        self.seed = seed
        self.machines = machines
        self.length = length
    }

    /// How long a cluster may need to form, and to heal once faults are over.
    /// A snapshot in chunks of 512 bytes takes half a minute on a lossy network.
    private static let formLimit = Span.seconds(90)
    private static let settleLimit = Span.seconds(90)

    /// A run that fails is run again with its trace kept, which gives the same.
    package func run() -> SimulationReport {
        let report = run(isTraceKept: false)
        guard report.failure != nil, trace == nil else { return report }
        return run(isTraceKept: true)
    }

    private func run(isTraceKept: Bool) -> SimulationReport {
        var random = Random(seed: seed ^ 0x5EED)
        let plan = FaultPlan(random: &random, machines: machines, length: length)
        let features: [SimulatedFeature] = SimulatedFeature.all(of: seed)
        let workers: Int = features.contains(.workers) ? 1 + random.below(3) : 0
        let world = World(
            seed: seed, machines: plan.machinesAtStart, workers: workers, plan: plan,
            isTraceKept: isTraceKept)
        world.trace.sink = trace
        // Else the Pods of a Service with the Local policy might all be where none is announced.
        for number in world.workers {
            world.machines[number].labels[Node.loadBalancerLabel] = "true"
        }
        let cluster = SimulatedCluster(world)
        var problem: String?
        if !cluster.form(within: Self.formLimit) {
            problem = "the cluster does not form: \(cluster.pending)"
        }
        if problem == nil {
            cluster.startLoad()
            if features.contains(.loadBalancers) { cluster.startLoadBalancers() }
            cluster.startLocalDataLoad()
            if features.contains(.csiVolumes) {
                cluster.startVolumeLoad(trouble: random.fraction() * 0.25)
                cluster.moveVolumes()
            }
            if features.contains(.fenceAnnotation) { cluster.startFencedLoad() }
            if workers > 0 { cluster.startSecretLoad() }
            if features.contains(.replicatedStorage) { cluster.enableStorage() }
            if features.contains(.backups) { cluster.enableBackups() }
            for liar in world.workers where random.chance(0.4) {
                let span: Span = random.span(from: .seconds(1), to: .seconds(6))
                world.schedule(
                    .lie(liar, for: span), after: random.span(from: .zero, to: plan.length))
            }
            for (after, fault) in plan.faults { world.schedule(fault, after: after) }
            world.run(for: plan.length)
            problem = settle(cluster) ?? cluster.checkLossOfOnlyVoter(&random)
        }
        return SimulationReport(world, length, problem: problem)
    }

    /// Ends the trouble and the work, and waits until everything is as it should be.
    private func settle(_ cluster: SimulatedCluster) -> String? {
        guard cluster.world.violation == nil else { return nil }
        cluster.world.calm()
        // The last faults may end by themselves a little later, which is harmless now.
        cluster.world.run(for: .seconds(1))
        cluster.endLoad()
        guard
            cluster.settle(within: Self.settleLimit)
                || cluster.forceDeleteUnfencedPods() && cluster.settle(within: Self.settleLimit)
        else {
            return "not at rest \(Self.settleLimit.milliseconds / 1_000) s after the faults: "
                + (Convergence(cluster.world).pending() ?? "unsteady")
        }
        let wrong =
            Convergence(cluster.world).storeDifference() ?? cluster.world.unexplained()
        if let wrong { cluster.world.fail(wrong) }
        return cluster.settleAgents()
    }
}
