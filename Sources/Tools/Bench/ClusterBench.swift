import Base
import CMalloc
import Glibc
import Simulator

/// What a large cluster costs its leader, and how fast it repairs a node's death, in the simulator.
package struct ClusterBench: Sendable {
    private let sizes: [Int]
    private let podsPerNode: Int
    private let megabitsPerSecond: Int
    private let seed: UInt64
    private let hasWorkers: Bool

    private static let idleSpan: Span = .seconds(2)

    package init(
        sizes: [Int], podsPerNode: Int, megabitsPerSecond: Int, seed: UInt64, hasWorkers: Bool
    ) {
        self.hasWorkers = hasWorkers
        self.sizes = sizes
        self.podsPerNode = podsPerNode
        self.megabitsPerSecond = megabitsPerSecond
        self.seed = seed
    }

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) throws -> Bool {
        var table: FigureTable = FigureTable()
        var notes: [String] = []
        defer { print(table.text + notes.map { "\n\($0)\n" }.joined()) }
        for nodes in sizes {
            var leader: (any Sendable)? = try measure(nodes: nodes, &table, &notes)
            // Only now are the other nodes gone, with which the leader shared its Store.
            let before: Int = withExtendedLifetime(leader) { Self.heapBytes }
            leader = nil
            let bytes: Double = Double(before - Self.heapBytes)
            table.append(Figure("    the leader's memory (heap)", .bytes, bytes))
        }
        return table.isEveryBoundMet
    }

    /// Returns the state of the last leader.
    @inline(never)
    private func measure(
        nodes: Int, _ table: inout FigureTable, _ notes: inout [String]
    ) throws -> (any Sendable)? {
        let trial: ScaleTrial = try ScaleTrial(
            seed: seed, nodes: nodes, workers: hasWorkers ? nodes - 3 : 0,
            deployments: nodes * podsPerNode / ScaleTrial.replicas,
            bitsPerSecond: megabitsPerSecond * 1_000_000, cpuTime: Self.cpuTime,
            tell: { tellProgress("\($0)…") })
        table.append(Figure("\(nodes) nodes: Pods", .count, Double(trial.runningPods)))
        if let rejection = trial.rejection {
            notes.append("Node \(nodes + 1) is rejected: \(rejection)")
        }
        let idle: ScaleTrial.Load = try trial.idle(for: Self.idleSpan)
        let seconds: Double = Self.idleSpan.seconds
        table.append(
            Figure(
                "    idle: the leader's CPU, each second", .milliseconds,
                idle.leader.cpu.seconds * 1_000 / seconds))
        table.append(
            Figure(
                "        sent, each second", .bytes, Double(idle.leaderLink.bytesSent) / seconds))
        for victim in [hasWorkers ? "a worker" : "a learner", "the leader"] {
            tellProgress("killing \(victim)…")
            let repair: ScaleTrial.Repair = try trial.kill(leader: victim == "the leader") {
                tellProgress($0)
            }
            append(repair, of: victim, among: nodes, to: &table)
        }
        return trial.leaderState
    }

    private func append(
        _ repair: ScaleTrial.Repair, of victim: String, among nodes: Int,
        to table: inout FigureTable
    ) {
        let (usage, link): (NodeUsage, LinkTraffic) = (repair.load.leader, repair.load.leaderLink)
        let pods: Double = Double(repair.lostPods)
        let figures: [Figure] = [
            Figure(
                "    \(victim) dies with \(repair.lostPods) Pods: repaired after", .seconds,
                repair.duration.seconds, bound: .atMost(nodes <= 100 ? 2 : hasWorkers ? 3 : 4)),
            Figure("        detected after", .seconds, repair.detection.seconds),
            Figure("        the leader's CPU", .milliseconds, usage.cpu.seconds * 1_000),
            Figure("        its longest step", .milliseconds, usage.longestStep.seconds * 1_000),
            Figure("        messages sent", .count, Double(usage.messagesSent)),
            Figure("        bytes sent", .bytes, Double(link.bytesSent)),
            Figure(
                "        longest wait for a link", .milliseconds, link.longestWait.seconds * 1_000),
            Figure("        for each Pod: writes", .count, Double(repair.writes) / pods),
            Figure(
                "            bytes to each node", .bytes,
                Double(repair.load.bytesToEachNode) / pods,
                bound: .atMost(hasWorkers ? 4_000 : 12_000)),
        ]
        for figure in figures { table.append(figure) }
        guard hasWorkers else { return }
        table.append(
            Figure(
                "        oldest lease of a worker", .seconds, repair.leaseAgeMax.seconds,
                bound: .atMost(4)))
    }

    /// Unlike resident memory, this falls by exactly what is freed.
    private static var heapBytes: Int {
        let heap: mallinfo2 = mallinfo2()
        return heap.uordblks + heap.hblkhd
    }

    static func cpuTime() -> Span {
        var time: timespec = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(Int64(time.tv_sec)) + .nanoseconds(Int64(time.tv_nsec))
    }
}
