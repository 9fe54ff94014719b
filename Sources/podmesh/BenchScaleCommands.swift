import ArgumentParser
import Bench
import Foundation
import Simulator

struct BenchClusterCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Measure a large simulated cluster's leader, and the repair of a node's death.",
        discussion: """
            Runs 100 and then 500 nodes with 100 Pods each in the simulator, and cuts the power of \
            a learner and then of the leader. The voters' real CPU time counts as virtual time. \
            Takes about 15 minutes and 6 GB. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure only a cluster of this many nodes; may be repeated.")
    var nodes: [Int] = []

    @Option(help: "The speed of each node's link, in Mbit/s.")
    var megabits: Int = 1_000

    @Option(help: "The seed of the simulation.")
    var seed: UInt64 = 1

    /// Fewer have no room for the Pods of two dead nodes.
    private static let nodesMin: Int = 25

    func validate() throws {
        guard nodes.allSatisfy((Self.nodesMin...ApplicationTrial.nodesMax).contains) else {
            throw ValidationError(
                "--nodes must be from \(Self.nodesMin) to \(ApplicationTrial.nodesMax)")
        }
        try validateLinkSpeed(megabits)
    }

    func run() async throws {
        let sizes: [Int] = options.quick ? [50] : [100, ApplicationTrial.nodesMax]
        let bench: ClusterBench = ClusterBench(
            sizes: nodes.isEmpty ? sizes : nodes, podsPerNode: 100, megabitsPerSecond: megabits,
            seed: seed)
        try await options.run(bench.run)
    }
}

private func validateLinkSpeed(_ megabits: Int) throws {
    guard (1...100_000).contains(megabits) else {
        throw ValidationError("--megabits must be from 1 to 100000")
    }
}
