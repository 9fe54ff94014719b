import ArgumentParser
import ClusterAdmin
import NodeConfiguration
import NodeSetup
import Objects
import RolloutPlan
import Rollouts

/// What `upgrade` and `reboot` have in common.
struct RolloutOptions: ParsableArguments {
    @OptionGroup var machine: ConfigurationOption

    @Flag(help: "Check the nodes and say what would be done, but change nothing.")
    var dryRun: Bool = false

    @Flag(help: "Show how far the last one has come.")
    var status: Bool = false

    @Flag(help: "Stop after the nodes that have begun, or dismiss the alert about a failure.")
    var cancel: Bool = false

    @Option(name: .shortAndLong, help: "The format of --status: table or json.")
    var output: OutputForm?

    /// - Parameter hasWork: whether the command has any argument for a new one.
    func check(hasWork: Bool) throws {
        guard !(status && cancel), !(status || cancel) || !(hasWork || dryRun) else {
            throw ValidationError("--status and --cancel take no further arguments")
        }
        guard status || output == nil else { throw ValidationError("--output needs --status") }
    }

    /// Serves `--status` and `--cancel`, or else starts the work.
    func run(_ kind: Rollout.Kind, _ work: (RolloutClient) async throws -> String) async throws {
        try requireRoot()
        let client: RolloutClient = RolloutClient(try machine.read().ofServer()) {
            remark("\($0)\n")
        }
        if status { return print(try await client.status(of: kind, as: output ?? .table)) }
        print(cancel ? try await client.cancel(kind) : try await work(client))
    }
}

struct UpgradeCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "upgrade", abstract: "Upgrade podmesh on all nodes, from one server.",
        discussion: """
            Checks every node first. Each then tries the new daemon before it installs the \
            package, and goes back to the old one if that fails. Containers keep running. The \
            upgrade goes on without this command, and can be repeated.
            """)

    @Argument(
        help: ArgumentHelp("A .deb for each architecture of the nodes.", valueName: "package"),
        completion: .file(extensions: ["deb"]))
    var packages: [String] = []

    @Option(
        help: ArgumentHelp("Leave this node out; can be repeated.", valueName: "node"),
        transform: PrintedName.node)
    var skip: [String] = []

    @Option(
        help: ArgumentHelp(
            "How long a new daemon may take to be ready. Above 20, a bad one can get Pods fenced.",
            valueName: "seconds"))
    var timeout: Int = Trial.defaultTimeoutSeconds

    @Flag(help: "Accept a package that is older than the installed one.")
    var allowDowngrade: Bool = false

    @Flag(help: "Upgrade only this node, which may be a worker, or still run 0.17.0.")
    var local: Bool = false

    @OptionGroup var options: RolloutOptions

    func validate() throws {
        try options.check(hasWork: !packages.isEmpty || !skip.isEmpty || allowDowngrade || local)
        guard !packages.isEmpty || options.status || options.cancel else {
            throw ValidationError("name a package")
        }
        guard !local || (packages.count == 1 && skip.isEmpty) else {
            throw ValidationError("--local takes one package, and no --skip")
        }
        guard (3...600).contains(timeout) else {
            throw ValidationError("--timeout must be from 3 to 600")
        }
    }

    func run() async throws {
        guard local else {
            return try await options.run(.upgrade) {
                try await $0.upgrade(
                    to: packages, skipping: skip, timeoutSeconds: timeout,
                    allowsDowngrade: allowDowngrade, isDryRun: options.dryRun)
            }
        }
        try requireRoot()
        let upgrade: LocalUpgrade = LocalUpgrade(try options.machine.read()) { remark("\($0)\n") }
        print(
            try await upgrade.run(
                packages[0], timeoutSeconds: timeout, allowsDowngrade: allowDowngrade,
                isDryRun: options.dryRun))
    }
}

struct RebootCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "reboot", abstract: "Reboot nodes one at a time, from one server.",
        discussion: """
            Before each node, it waits up to ten minutes until the quorum, replicated storage, \
            PodDisruptionBudgets and the workloads can spare it. Nothing is cordoned. The reboot \
            goes on without this command.
            """)

    @Argument(help: ArgumentHelp("The nodes.", valueName: "node"), transform: PrintedName.node)
    var nodes: [String] = []

    @Flag(help: "Reboot all nodes.")
    var all: Bool = false

    @Flag(help: "Only those that have Debian's /run/reboot-required.")
    var ifRequired: Bool = false

    @Flag(help: "Wait only for each node's return, and skip the nodes that are down.")
    var force: Bool = false

    @OptionGroup var options: RolloutOptions

    func validate() throws {
        try options.check(hasWork: !nodes.isEmpty || all || ifRequired || force)
        guard nodes.isEmpty == all || options.status || options.cancel else {
            throw ValidationError("either name nodes, or give --all")
        }
    }

    func run() async throws {
        try await options.run(.reboot) {
            try await $0.reboot(
                nodes, onlyIfRequired: ifRequired, isForced: force, isDryRun: options.dryRun)
        }
    }
}

/// Started by an upgrade, and by nobody else.
struct SuperviseUpgradeCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: UpgradeJob.subcommand, abstract: "Try a new daemon, and install its package.",
        shouldDisplay: false)

    @OptionGroup var machine: ConfigurationOption

    func run() async throws { try await UpgradeSupervisor.run(on: machine.read()) }
}
