import ArgumentParser
import Bench
import Foundation

struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench",
        abstract: "Benchmark podmesh on this host against the programs it replaces.",
        discussion: """
            Each result is printed with its target, whether the target is met, and the result of a \
            comparable program in the same run, if there is one. The exit code is 1 if a target \
            is missed. A benchmark stops every process that it starts, also on Ctrl-C.
            """,
        subcommands: [
            BenchRaftCommand.self, BenchStoreCommand.self, BenchNoiseCommand.self,
            BenchMeshCommand.self, BenchPodsCommand.self, BenchProbesCommand.self,
            BenchJSONCommand.self, BenchAPICommand.self, BenchLoadCommand.self,
            MeshAgentCommand.self, BenchClusterCommand.self, BenchSchedulerCommand.self,
            BenchLinksCommand.self, BenchChurnCommand.self, BenchWorkerCommand.self,
        ])
}

/// The options that every bench has.
struct BenchOptions: ParsableArguments {
    @Flag(help: "Run for under a minute, with noisier results.")
    var quick = false

    @Flag(help: "Install etcd or Serf with apt-get if it is missing.")
    var installPeers = false

    /// Prints what repeats this run, and what a bench tells. A bound that is missed is a failure.
    func run(_ bench: (_ print: (String) -> Void) async throws -> Bool) async throws {
        let command = ["podmesh"] + CommandLine.arguments.dropFirst()
        print(BenchHeader.text(command: command.joined(separator: " ")), terminator: "")
        if try await !bench({ print($0, terminator: "") }) { throw ExitCode.failure }
    }
}

struct BenchStoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store",
        abstract: "Compare the store's memory, restart time and watches with etcd.",
        discussion: """
            Fills a real daemon's store and Debian's etcd-server with 100,000 Pods of 3 KB, \
            restarts both, and has 10,000 clients watch one object. Needs root and 20,000 open \
            files (ulimit -n). See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory = "/var/tmp"

    func run() async throws {
        let bench = StoreBench(
            isQuick: options.quick, mayInstallPeers: options.installPeers, directory: directory)
        try await options.run(bench.run)
    }
}

struct BenchJSONCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "json",
        abstract: "Measure parsing, validating, patching and encoding an object.",
        discussion: "Uses one CPU and no sockets or disks. Takes a few seconds.")

    @OptionGroup var options: BenchOptions

    func run() async throws {
        let bench = JSONBench(isQuick: options.quick)
        try await options.run(bench.run)
    }
}

struct BenchAPICommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "api",
        abstract: "Measure requests to the Kubernetes API of one daemon, through TLS.",
        discussion: "Starts a real daemon in a network namespace. Needs root.")

    @OptionGroup var options: BenchOptions

    @Option(
        help: ArgumentHelp(
            "Compare with the Kubernetes servers in this directory.",
            discussion: "kube-apiserver, kube-controller-manager and kube-scheduler; etcd there or "
                + "in PATH. Needs kubectl.", valueName: "folder"), completion: .directory)
    var kubernetes: String?

    @Flag(help: "Authenticate with an administrator's certificate, not a ServiceAccount token.")
    var certificate = false

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory = "/var/tmp"

    func run() async throws {
        let bench = APIBench(
            isQuick: options.quick, directory: directory, kubernetes: kubernetes,
            usesTokens: !certificate)
        try await options.run(bench.run)
    }
}

struct BenchRaftCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "raft",
        abstract: "Compare Raft writes and linearizable reads with etcd.",
        discussion: """
            Starts real daemons and Debian's etcd-server in network namespaces, with one voter and \
            with three, and puts each under the same load in turn. Needs root. A full run takes \
            under five minutes. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "A directory on the disk to measure; its contents are removed at the end.")
    var directory = "/var/tmp"

    func run() async throws {
        let bench = RaftBench(
            isQuick: options.quick, mayInstallPeers: options.installPeers, directory: directory)
        try await options.run(bench.run)
    }
}

/// The process that `bench raft` lets ask its servers.
struct BenchLoadCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "load", abstract: "Put a server under load and print the results as JSON.",
        shouldDisplay: false)

    @Argument(help: "A file with the load's settings.", completion: .file(extensions: ["json"]))
    var settings: String

    func run() async throws {
        let data = try Data(contentsOf: URL(fileURLWithPath: settings))
        let result = try await LoadClient(
            JSONDecoder().decode(LoadSettings.self, from: data)
        ).run()
        print(String(decoding: try JSONEncoder().encode(result), as: UTF8.self))
    }
}

struct BenchMeshCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mesh",
        abstract: "Compare gossip failure detection, dissemination and traffic with Serf.",
        discussion: """
            Runs first in virtual time, with podmesh's parameters and then Serf's in the same \
            core; then kills real agents and Debian's serf in network namespaces. Needs root. A \
            full run takes hours; select parts with --part and --machines.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "The seed for the runs in virtual time.")
    var seed: UInt64 = 1

    @Option(help: "Measure only this part; may be repeated.")
    var part: [MeshBench.Part] = []

    @Option(help: "In virtual time, measure only clusters of this many nodes.")
    var machines: Int?

    func validate() throws {
        guard machines.map((2...10_000).contains) ?? true else {
            throw ValidationError("--machines must be from 2 to 10,000")
        }
    }

    func run() async throws {
        let bench = MeshBench(
            isQuick: options.quick, mayInstallPeers: options.installPeers, seed: seed,
            parts: part.isEmpty ? MeshBench.Part.allCases : part, machines: machines)
        try await options.run(bench.run)
    }
}

extension MeshBench.Part: ExpressibleByArgument {}

/// The process of which `bench mesh` runs one in each namespace.
struct MeshAgentCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mesh-agent", abstract: "Run a gossip member without a daemon.",
        shouldDisplay: false)

    @Argument(help: "The node's number.")
    var index: Int

    @Option(help: "The secret from which all agents' keys derive: 64 hexadecimal digits.")
    var secret: String

    func run() throws {
        let digits = secret.compactMap(\.hexDigitValue)
        let bytes = stride(from: 0, to: digits.count - 1, by: 2).map {
            UInt8(digits[$0] << 4 | digits[$0 + 1])
        }
        guard bytes.count == 32 else {
            throw ValidationError("--secret must have 64 hexadecimal digits")
        }
        var agent = try MeshAgent(index: index, secret: bytes)
        try agent.run()
    }
}
