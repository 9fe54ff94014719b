import ArgumentParser
import Base
import Simulator

struct SimulateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Simulate whole clusters in virtual time, with injected faults.",
        discussion: """
            Each seed generates a network, disks, a workload and faults, and checks invariants: no \
            acknowledged write is lost, each term has one leader, no container runs twice, and \
            every Deployment recovers. The same seed always gives the same run.

              podmesh simulate --seed 42                     one run
              podmesh simulate --seeds 500 --jobs 2          500 runs
              podmesh simulate --for 5m --jobs 2             run for 5 minutes
              podmesh simulate --hours 20 --for 5m --jobs 2  20 cluster-hours, or exit 9
              podmesh simulate --seed 1 --fresh 77 --hours 20   half of the hours from \
            seed 1, half from seed 77
              podmesh simulate -f app.yaml --nodes 50 --fail node-3@30s   how a node failure \
            affects an application

            Exit codes: 0 success; 9 fewer hours than requested, or two features never tested \
            together; 10 crash; 11 liveness failure; 12 safety violation. \
            docs/internals/testing.md explains the traces.
            """)

    @Option(help: "The first seed; random by default.")
    var seed: UInt64?

    @Option(help: "Number of seeds to run.")
    var seeds: Int?

    @Option(name: .customLong("for"), help: "How long to run seeds: 90s, 5m, 2h.")
    var duration: DurationArgument?

    @Option(help: "Run seeds until this many cluster-hours are simulated.")
    var hours: Double?

    @Option(help: "The first seed for the second half of --hours.")
    var fresh: UInt64?

    @Option(help: "Number of parallel runs, each in its own process.")
    var jobs = 1

    @Option(help: "Nodes per cluster. Batches vary it by default.")
    var machines: Int?

    @Option(help: "storm: a chaos run of seconds; season: a soak run of hours. Batches mix both.")
    var length: SimulationLength?

    @Flag(help: "Print every input and effect of one run, not only the last ones of a failure.")
    var trace = false

    @Option(name: .customShort("f"), help: "Manifests of an application to simulate.")
    var file: String?

    @Option(help: "Number of nodes in the application's cluster.")
    var nodes = 3

    @Option(
        name: .customLong("fail"),
        help: "Cut a node's power this long after the application is running: node-3@30s.")
    var failures: [FailureArgument] = []

    @Flag(help: "Simulate replicated storage instead, for --seed or --seeds.")
    var storage = false

    @Flag(help: .hidden)
    var worker = false

    func validate() throws {
        let bounds = 1...SimulationTask.machinesMax
        guard machines.map(bounds.contains) ?? true else {
            throw ValidationError("--machines must be from 1 to \(bounds.upperBound)")
        }
        guard (1...ApplicationTrial.nodesMax).contains(nodes) else {
            throw ValidationError(
                "--nodes must be from 1 to \(ApplicationTrial.nodesMax), the limit of a cluster")
        }
        guard (seeds ?? 1) > 0 else { throw ValidationError("--seeds must be at least 1") }
        guard (1...64).contains(jobs) else { throw ValidationError("--jobs must be from 1 to 64") }
        guard fresh == nil || hours != nil else { throw ValidationError("--fresh needs --hours") }
        guard !storage || (hours == nil && duration == nil && file == nil) else {
            throw ValidationError("--storage takes only --seed, --seeds and --trace")
        }
        guard failures.isEmpty || file != nil else { throw ValidationError("--fail needs -f") }
        guard failures.allSatisfy({ $0.node <= nodes }) else {
            throw ValidationError("--fail names a node above --nodes \(nodes)")
        }
    }

    func run() async throws {
        if worker { return SimulationWorker.serve() }
        if let file { return try tryOut(file) }
        let first = seed ?? .random(in: 0...UInt64(UInt32.max))
        if storage { return try runStorage(from: first) }
        if seeds == nil, duration == nil, hours == nil {
            let task = SimulationTask(
                seed: first, length: length ?? .storm, machines: machines ?? 3)
            if trace || jobs == 1 { return try runHere(task) }
        }
        let budget = SimulationBudget(
            schedule: SimulationSchedule(firstSeed: first, length: length, machines: machines),
            runsMax: seeds, time: duration?.span, hours: hours, freshSeed: fresh)
        let second = fresh.map { ", then \($0)" } ?? ""
        print("first seed \(first)\(second), commit \(SourceCommit.text)")
        let code = try SimulationPool(jobs: jobs, budget: budget).run()
        if code != 0 { throw ExitCode(code) }
    }

    /// One run in this process.
    private func runHere(_ task: SimulationTask) throws {
        let report = task.run(trace: trace ? { print($0) } : nil)
        let result = SimulationResult(task, report)
        if !trace { result.details.forEach { print($0) } }
        print(report.summary)
        report.coverage.lines.forEach { print($0) }
        guard let failure = report.failure else { return }
        print("replay at commit \(SourceCommit.text) with: \(task.command)")
        throw ExitCode(failure.kind.rawValue)
    }

    private func runStorage(from first: UInt64) throws {
        var cuts = 0
        for seed in (0..<(seeds ?? 1)).map({ first &+ UInt64($0) }) {
            for isSharing in [false, true] {
                var simulation: StorageSimulation = StorageSimulation(
                    seed: seed, isSharing: isSharing, trace: trace ? { print($0) } : nil)
                if let failure = simulation.run() {
                    print("\(failure.kind.word) failure \(failure)")
                    print("replay with: podmesh simulate --storage --seed \(seed) --trace")
                    throw ExitCode(failure.kind.rawValue)
                }
                cuts += simulation.cutCount
            }
        }
        print("storage has converged after \(cuts) power cuts, from seed \(first)")
    }

    private func tryOut(_ file: String) throws {
        let documents = try Manifests.read(file)
        let trial = ApplicationTrial(
            seed: seed ?? 1, nodes: nodes, documents: documents,
            failures: failures.map { ($0.node - 1, $0.after) })
        let isWell = trial.run { print($0) }
        if !isWell { throw ExitCode(SimulationFailure.Kind.liveness.rawValue) }
    }
}

extension SimulationLength: ExpressibleByArgument {}

/// `90s`, `5m`, `2h`.
struct DurationArgument: ExpressibleByArgument {
    let span: Span

    init?(argument: String) {
        let units: [Character: Int64] = ["s": 1, "m": 60, "h": 3_600]
        guard let unit = argument.last.flatMap({ units[$0] }),
            let count = Int64(argument.dropLast()), (1...1_000_000).contains(count)
        else { return nil }
        span = .seconds(count * unit)
    }
}

/// `node-3@30s`.
struct FailureArgument: ExpressibleByArgument {
    /// Counted from 1.
    let node: Int
    let after: Span

    init?(argument: String) {
        let parts = argument.splitBytes(separator: "@")
        guard parts.count == 2, parts[0].hasBytePrefix("node-"),
            let node = Int(parts[0].dropFirst(5)), node > 0,
            let after = DurationArgument(argument: String(parts[1]))
        else { return nil }
        self.node = node
        self.after = after.span
    }
}
