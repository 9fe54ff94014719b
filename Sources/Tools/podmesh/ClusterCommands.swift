import ArgumentParser
import Base
import ClusterAdmin
import ClusterSetup
import ContainerRuntime
import DaemonProcess
import Disk
import Foundation
import HostSystem
import NodeConfiguration
import NodeSetup
import Objects
import PKI

struct InitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Create a cluster with this node as its first member.",
        discussion: """
            Creates the cluster CA, this node's identity and an empty WAL in the configured \
            dataDirectory, prints a join token for other nodes, and writes an administrator's \
            kubeconfig.
            """)

    @OptionGroup var machine: ConfigurationOption

    @Option(help: "Where to write the administrator's kubeconfig.", completion: .file())
    var kubeconfig = "/etc/podmesh/kubeconfig"

    func run() async throws {
        let configuration = try machine.read()
        try IdentityDirectory(dataDirectory: configuration.dataDirectory)
            .checkFree(to: "create a cluster")
        try configuration.checkMayVote(to: "create a cluster")
        // A place that cannot be written is noticed before there is a cluster.
        let folder = URL(fileURLWithPath: kubeconfig).deletingLastPathComponent()
        try? FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        _ = try File(opening: kubeconfig, O_WRONLY | O_CREAT)
        let result = try ClusterCreation(configuration: configuration).create(at: .now)
        try result.kubeconfig.write(to: kubeconfig)
        remark(
            """
            Created a cluster in \(configuration.dataDirectory). Start this node with

                podmesh run --config \(machine.path)

            The administrator's kubeconfig is \(kubeconfig). Other servers can join with this \
            token, which is valid for 24 hours:

            """)
        print(result.joinToken)
    }
}

struct JoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Join this node to a cluster.")

    @OptionGroup var machine: ConfigurationOption

    @Option(help: "The API of any server in the cluster, as ADDRESS or ADDRESS:PORT.")
    var server: String

    @Option(help: "The join token that \"podmesh init\" or \"podmesh token create\" printed.")
    var token: String

    func run() async throws {
        let configuration = try machine.read()
        try await ClusterJoin(server: server, token: JoinToken(parsing: token))
            .join(as: configuration)
        remark(
            """
            \(configuration.name) is a member of the cluster now. Start it with

                podmesh run --config \(machine.path)

            """)
    }
}

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run this node's daemon in the foreground.",
        discussion: "On SIGTERM or SIGINT the daemon exits gracefully; Pods keep running.")

    @OptionGroup var machine: ConfigurationOption

    /// For `bench raft`, which compares the log with etcd's and so bypasses the API.
    @Flag(help: .private)
    var acceptStoreCalls: Bool = false

    func run() async throws {
        let node: MachineConfiguration = try machine.read()
        ProxyEnvironment.ofDaemon(on: node).apply(for: node)
        ContainerdUpgrades.watch(node)
        try await DaemonRunner(configuration: node, acceptsStoreCalls: acceptStoreCalls).run()
    }
}

struct ForgetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget", abstract: "Move this node's identity and cluster state aside.",
        discussion: """
            Use this before the node rejoins or restores a backup. It moves the node's identity, \
            WAL and snapshot to a new directory under dataDirectory. PVC data stays in place. The \
            daemon must be stopped. To remove the node from the cluster, run "podmesh members \
            remove NAME" on a server.
            """)

    @OptionGroup var machine: ConfigurationOption

    func run() throws {
        let configuration = try machine.read()
        let wasWorker: Bool = IdentityDirectory(dataDirectory: configuration.dataDirectory).isWorker
        let old = try DataDirectory.forget(configuration.dataDirectory)
        remark("\(configuration.name) is in no cluster now. Its old state is in \(old).\n")
        if wasWorker { remark("\(NodeReset.workerAdvice)\n") }
    }
}

/// Started by the daemon, and by nobody else.
struct GuardCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "guard", abstract: "Fence Pods when this node's lease expires.",
        shouldDisplay: false)

    @Argument(help: "The file that lists the Pods and their deadlines.")
    var file: String

    @Option(help: "Keep this watchdog alive; the file then lists mounts.")
    var watchdog: String?

    func run() throws {
        try? File(opening: "/proc/self/comm", O_WRONLY).write(Array(GuardProcess.name.utf8))
        Systemd.leaveUnit(forCgroup: GuardProcess.name)
        guard let watchdog else { return try GuardProcess(file: GuardFile(path: file)).run() }
        try WatchdogProcess(file: GuardFile(path: file), device: watchdog).run()
    }
}

struct TokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Manage join tokens.",
        subcommands: [Create.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a join token and print it.")

        @OptionGroup var machine: ConfigurationOption

        @Option(help: "How many hours the token is valid.")
        var hours = 24

        @Flag(help: "Admit workers, which hold only what their own Pods need. Prints a command.")
        var worker: Bool = false

        @Option(help: "A label for the workers' Nodes, as KEY=VALUE. Repeatable.")
        var nodeLabel: [String] = []

        @Option(help: "A taint for the workers' Nodes, as KEY=VALUE:EFFECT. Repeatable.")
        var nodeTaint: [String] = []

        func validate() throws {
            guard worker || (nodeLabel + nodeTaint).isEmpty else {
                throw ValidationError("--node-label and --node-taint need --worker")
            }
            guard (1...8_760).contains(hours) else {
                throw ValidationError("--hours must be from 1 to 8760")
            }
        }

        func run() async throws {
            var options: NodeDefaults = NodeDefaults()
            (options.labels, options.taints) = (nodeLabel, nodeTaint)
            let profile: WorkerProfile = try options.workerProfile()
            let node: MachineConfiguration = try machine.read()
            let token: JoinToken = try await ClusterAdministration(configuration: node)
                .createToken(lifetimeSeconds: Int64(hours) * 3_600, worker: worker ? profile : nil)
            if !worker, isatty(STDERR_FILENO) == 1 {
                remark("This token makes servers. For workers, add --worker.\n")
            }
            print(worker ? NodeUp.command(joining: token, through: node) : "\(token)")
        }
    }
}

struct KubeconfigCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig",
        abstract: "Print a new administrator's kubeconfig for this node's API.")

    @OptionGroup var machine: ConfigurationOption

    func run() async throws {
        print(
            try await ClusterAdministration(configuration: machine.read()).kubeconfig(),
            terminator: "")
    }
}
