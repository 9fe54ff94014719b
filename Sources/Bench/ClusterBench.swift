import Base
import CMalloc
import Glibc
import Simulator

/// What a large cluster costs its leader, and how fast it repairs a node's death, in the simulator.
package struct ClusterBench: Sendable {
    private let sizes: [Int]
    private let podsPerNode: Int
    private let seed: UInt64

    private static let repairSecondsMax: Double = 3
    private static let idleSpan: Span = .seconds(2)

    package init(sizes: [Int], podsPerNode: Int, seed: UInt64) {
        self.sizes = sizes
        self.podsPerNode = podsPerNode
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
            seed: seed, nodes: nodes, deployments: nodes * podsPerNode / ScaleTrial.replicas,
            cpuTime: Self.cpuTime, tell: { tellProgress("\($0)…") })
        table.append(Figure("\(nodes) nodes: Pods", .count, Double(trial.runningPods)))
        if let rejection = trial.rejection {
            notes.append("Node \(nodes + 1) is rejected: \(rejection)")
        }
        let idle: NodeUsage? = trial.idle(for: Self.idleSpan)
        let seconds: Double = Self.idleSpan.seconds
        table.append(
            Figure(
                "    idle: the leader's CPU, each second", .milliseconds,
                idle.map { $0.cpu.seconds * 1_000 / seconds }))
        table.append(
            Figure(
                "        sent, each second", .bytes, idle.map { Double($0.bytesSent) / seconds }))
        tellProgress("killing a learner…")
        append(try trial.kill(leader: false), of: "a learner", to: &table)
        tellProgress("killing the leader…")
        append(try trial.kill(leader: true), of: "the leader", to: &table)
        return trial.leaderState
    }

    private func append(_ repair: ScaleTrial.Repair, of victim: String, to table: inout FigureTable)
    {
        let usage: NodeUsage = repair.usage
        let figures: [Figure] = [
            Figure(
                "    \(victim) dies with \(repair.lostPods) Pods: repaired after", .seconds,
                repair.duration.seconds, bound: .atMost(Self.repairSecondsMax)),
            Figure("        detected after", .seconds, repair.detection.seconds),
            Figure("        the leader's CPU", .milliseconds, usage.cpu.seconds * 1_000),
            Figure("        its longest step", .milliseconds, usage.longestStep.seconds * 1_000),
            Figure("        messages sent", .count, Double(usage.messagesSent)),
            Figure("        bytes sent", .bytes, Double(usage.bytesSent)),
            Figure("        which at 1 Gbit/s take", .seconds, Double(usage.bytesSent) * 8 / 1e9),
        ]
        for figure in figures { table.append(figure) }
    }

    /// Unlike resident memory, this falls by exactly what is freed.
    private static var heapBytes: Int {
        let heap: mallinfo2 = mallinfo2()
        return heap.uordblks + heap.hblkhd
    }

    private static func cpuTime() -> Span {
        var time: timespec = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(Int64(time.tv_sec)) + .nanoseconds(Int64(time.tv_nsec))
    }
}
