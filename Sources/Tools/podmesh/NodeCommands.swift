import ArgumentParser
import ClusterAdmin
import DaemonProcess
import Foundation
import HostSystem
import NodeConfiguration
import NodeSetup
import PKI

func requireRoot() throws {
    guard geteuid() == 0 else { throw CleanExit.failure("run this command as root") }
}

func confirm() throws {
    remark("Continue? [y/N] ")
    guard ["y", "yes"].contains(readLine()?.lowercased()) else {
        throw CleanExit.failure("nothing was changed; --yes skips the question")
    }
}

struct UpCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "up", abstract: "Make this machine a node of a new or an existing cluster.",
        discussion: """
            Checks the machine, writes or completes \(NodeUp.configurationPath), creates or \
            joins the cluster, enables the services and waits until the node is Ready. It is safe \
            to repeat, and prints a new join token each time.
            """)

    @Option(
        name: .customLong("join"),
        help: ArgumentHelp("Join the cluster that printed this token.", valueName: "token"))
    var token: String?

    @Option(help: "A server to join through, as ADDRESS[:PORT], if the token names none.")
    var server: String?

    @Option(
        name: [.long, .customLong("node-name")], help: "The node's name. (default: the host name)")
    var name: String?

    @Option(
        name: [.long, .customLong("node-ip")],
        help: "The node's IPv4 address. (default: that of its route to the cluster or the internet)"
    )
    var address: String?

    @Option(help: "A further DNS name or IPv4 address for the API certificate. Repeatable.")
    var tlsSan: [String] = []

    @Option(help: "A label for the Node, as KEY=VALUE. Repeatable.")
    var nodeLabel: [String] = []

    @Option(help: "A taint for the Node, as KEY=VALUE:EFFECT. Repeatable.")
    var nodeTaint: [String] = []

    @Option(help: "The Node's ExternalIP, which is also added to the API certificate.")
    var nodeExternalIp: String?

    @Option(help: "The range of Pod addresses in a new cluster. (default: 10.244.0.0/16)")
    var clusterCidr: String?

    @Option(help: "The range of ClusterIPs in a new cluster. (default: 10.96.0.0/16)")
    var serviceCidr: String?

    @Flag(help: "Use patient failure detection, for slow boards and Wi-Fi. Set it on all nodes.")
    var patient: Bool = false

    @Flag(help: "Never vote or lead, for a board with an SD card beside servers. Needs --join.")
    var neverVote: Bool = false

    func run() async throws {
        var token: JoinToken? = try self.token.map { try JoinToken(parsing: $0) }
        if let server { token?.server = server }
        guard token == nil ? server == nil : token?.server != nil else {
            throw ValidationError(
                token == nil
                    ? "--server needs --join"
                    : "this token names no node; add --server with the address of a server")
        }
        try requireRoot()
        var defaults: NodeDefaults = NodeDefaults(name: name, address: address, isPatient: patient)
        (defaults.tlsSANs, defaults.externalAddress) = (tlsSan, nodeExternalIp)
        (defaults.labels, defaults.taints) = (nodeLabel, nodeTaint)
        (defaults.podCIDR, defaults.serviceCIDR) = (clusterCidr, serviceCidr)
        defaults.neverVotes = neverVote
        let command: String? = try await NodeUp(defaults: defaults, token: token) {
            remark("\($0)\n")
        }
        .run()
        guard let command else { return }
        remark("To add a machine within 24 hours, run this on it:\n\n")
        printRejoin(command)
    }
}

struct DoctorCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "doctor", abstract: "Check this machine, and print how to fix each problem.",
        discussion: "Changes nothing. Exits with 1 if there is an error, but not for warnings.")

    @OptionGroup var machine: ConfigurationOption

    @Option(name: .shortAndLong, help: "The output format.")
    var output: OutputForm = .table

    func run() async throws {
        try requireRoot()
        let doctor: Doctor =
            try await machine.path == NodeUp.configurationPath ? Doctor() : Doctor(machine.read())
        let report: DoctorReport = await doctor.examine(includingNode: true)
        print(output == .json ? report.json : report.text)
        if report.hasErrors { throw ExitCode.failure }
    }
}

struct ResetCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "reset", abstract: "Take this node out of its cluster and clean the machine.",
        discussion: """
            Kills the node's Pods, and removes its identity, cluster state, mounts, interfaces and \
            rules. The configuration stays. To stop Pods gracefully, drain the node first.
            """)

    @OptionGroup var machine: ConfigurationOption

    @Flag(help: "Do not ask for confirmation.")
    var yes: Bool = false

    @Flag(help: "Also delete the node's volume data, and the backups in the data directory.")
    var deleteVolumes: Bool = false

    @Flag(help: "Go on if the node cannot leave its cluster, or its replicated storage is needed.")
    var force: Bool = false

    func run() async throws {
        try requireRoot()
        let configuration: MachineConfiguration = try machine.read()
        let reset: NodeReset = NodeReset(configuration) { remark("\($0)\n") }
        try await reset.run(deletingVolumes: deleteVolumes, isForced: force) { isCopy in
            guard !yes else { return }
            let volumes: String = deleteVolumes ? ", and deletes its volumes and backups" : ""
            remark(
                isCopy
                    ? "This erases this copy's identity and cluster state and kills its Pods"
                        + "\(volumes). The original stays in its cluster.\n"
                    : "This removes \(configuration.name) from its cluster and kills its Pods"
                        + "\(volumes). On the last node it deletes the cluster.\n")
            try confirm()
        }
    }
}

struct TakeOverCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "take-over", abstract: "Let this machine run as the node whose disk it has.",
        discussion: """
            The daemon does not start on what seems to be a copy of a node. Use this if the disk \
            has moved to other hardware, or the original is off for good. It fails while the \
            original responds.
            """)

    @OptionGroup var machine: ConfigurationOption

    func run() async throws {
        try requireRoot()
        let node: MachineConfiguration = try machine.read()
        let name: String = try IdentityDirectory(dataDirectory: node.dataDirectory).read().machine
        guard let check = CloneCheck(node) else {
            throw CleanExit.failure("this machine cannot be identified; see \"podmesh doctor\"")
        }
        try await check.takeOver()
        remark(
            "This machine is node \(name) now; start it with \"podmesh up\". Keep any other "
                + "machine with this identity off.\n")
    }
}

struct RecoverCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "recover",
        abstract: "Continue a cluster that has lost its quorum on this node alone.",
        discussion: """
            Keeps every write on this node's disk, and removes all other servers. Works with or \
            without a running daemon. If it is interrupted, run it again.
            """)

    @Flag(inversion: .prefixedNo, help: "Whether the workers stay in the cluster.")
    var workers: Bool = true

    @Flag(help: "Do not ask for confirmation.")
    var yes: Bool = false

    func run() async throws {
        try requireRoot()
        let configuration: MachineConfiguration = try .init(contentsOf: NodeUp.configurationPath)
        let join: String = try await NodeRecovery(configuration.ofServer()) { remark("\($0)\n") }
            .run(keepingWorkers: workers) { if !yes { try confirm() } }
        remark("On each removed node that returns, run \"podmesh reset --force\", and then:\n\n")
        printRejoin(join)
    }
}

/// Started by the unit `podmesh-containerd`.
struct ContainerdCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "containerd", abstract: "Run this node's own containerd instance.")

    @OptionGroup var machine: ConfigurationOption

    func run() throws { try OwnContainerd.run(for: machine.read()) }
}
