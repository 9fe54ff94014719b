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

    @Flag(help: "Make all nodes but three workers.")
    var workers: Bool = false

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
            seed: seed, hasWorkers: workers)
        try await options.run(bench.run)
    }
}

private func validateLinkSpeed(_ megabits: Int) throws {
    guard (1...100_000).contains(megabits) else {
        throw ValidationError("--megabits must be from 1 to 100000")
    }
}

struct BenchLinksCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "links",
        abstract: "Compare real daemons' traffic on throttled links with the simulator's.",
        discussion: """
            Starts 30 daemons with a mock container runtime and 20 Pods each, and cuts the power \
            of one. Then a node joins three that hold 200 MB of state. Needs root, nftables and \
            4 GB; takes about 5 minutes. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "The speed of each node's link, in Mbit/s.")
    var megabits: Int = 100

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory: String = "/var/tmp"

    func validate() throws { try validateLinkSpeed(megabits) }

    func run() async throws {
        let bench: LinksBench = LinksBench(
            nodes: options.quick ? 6 : 30, megabitsPerSecond: megabits,
            stateMegabytes: options.quick ? 20 : 200, directory: directory)
        try await options.run(bench.run)
    }
}

struct BenchChurnCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "churn",
        abstract: "Check that memory, file descriptors and disk use level off under change.",
        discussion: """
            Makes a million changes to Pods and Services on three daemons with a mock container \
            runtime. Needs root and nftables; takes about 45 minutes. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory: String = "/var/tmp"

    func run() async throws {
        let bench: ChurnBench = ChurnBench(
            changes: options.quick ? 30_000 : 1_000_000, directory: directory)
        try await options.run(bench.run)
    }
}

struct BenchWorkerCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "worker",
        abstract: "Compare a worker's memory with a learner's, among 10,000 Pods.",
        discussion: """
            Starts three daemons with a mock container runtime. Needs root and nftables; takes \
            about 3 minutes. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory: String = "/var/tmp"

    func run() async throws {
        try await options.run(
            WorkerBench(pods: options.quick ? 1_000 : 10_000, directory: directory).run)
    }
}

struct BenchSchedulerCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "scheduler",
        abstract: "Compare the Pods bound a second on 500 Nodes with kube-scheduler.",
        discussion: """
            Creates Nodes without kubelets and then 10,000 Pods through the API of a real daemon, \
            and counts the bindings for up to 30 s. Does the same with kube-scheduler, once with \
            its defaults and once without its limit of 50 requests a second. Needs root.
            """)

    @OptionGroup var options: BenchOptions

    @Option(
        help: ArgumentHelp(
            "Compare with the Kubernetes servers in this directory.",
            discussion: "kube-apiserver and kube-scheduler; etcd there or in PATH. Needs kubectl.",
            valueName: "directory"), completion: .directory)
    var kubernetes: String?

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory: String = "/var/tmp"

    /// A file with a ``SchedulingLoad``, for the process that the benchmark starts as its client.
    @Option(help: .hidden)
    var client: String?

    func run() async throws {
        if let client {
            let load: SchedulingLoad = try JSONDecoder().decode(
                SchedulingLoad.self, from: Data(contentsOf: URL(fileURLWithPath: client)))
            let result: Data = try JSONEncoder().encode(await load.run())
            return print(String(decoding: result, as: UTF8.self))
        }
        let bench: SchedulerBench = SchedulerBench(
            isQuick: options.quick, directory: directory, kubernetes: kubernetes)
        try await options.run(bench.run)
    }
}
