import Foundation

/// The cluster under test: machines made by the scripts that users run, in a network and a state
/// folder of their own, so that a cluster that runs already is not disturbed.
struct Cluster: Sendable {
    let root: String
    let folder: String
    /// Those in which the machines live in turns. Users' machines live in 172.30.77.
    let networks: [String]
    let names: [String]
    /// Whether its machines run containerd 2 in place of the computer's own.
    let hasNewerRuntime: Bool
    /// For the script `up`.
    let option: String
    /// The other nodes are workers.
    private(set) var servers: Int
    /// Whether `kill` loses what a machine has not synced.
    let hasLoopDisks: Bool

    var state: String { "\(folder)/state" }
    var configurations: String { "\(folder)/configs" }

    /// Three nodes for the tests of the current suite.
    @TaskLocal static var shared: Cluster = .inLane(0)
    /// Three nodes from the package, with a registry.
    static let installed = Cluster(
        of: 3, in: "installed", networks: ["172.30.90"], option: "--installed")
    /// The same and a worker, to lose their quorum.
    static let recovered = Cluster(
        of: 4, in: "recovered", networks: ["172.30.95"], option: "--installed", servers: 3)
    /// Three nodes from the package, for the guides' procedures.
    static let guided = Cluster(
        of: 3, in: "guided", networks: ["172.30.102"], option: "--installed")
    /// The same, to lose nodes under applications.
    static let applications = Cluster(
        of: 3, in: "applications", networks: ["172.30.103"], option: "--installed")
    /// The same, to reboot.
    static let rebooted = Cluster(
        of: 3, in: "rebooted", networks: ["172.30.104"], option: "--installed")
    /// The same, to move, remove and restore.
    static let returning = Cluster(
        of: 3, in: "returning", networks: ["172.30.181"], option: "--installed")
    /// The same, with the CSI test driver.
    static let installedStorage = Cluster(
        of: 3, in: "disks", networks: ["172.30.105"], option: "--installed")
    /// The same, with replicated storage.
    static let replicated = Cluster(
        of: 3, in: "replicated", networks: ["172.30.106"], option: "--installed")
    /// The same with a fourth node, to change who stores.
    static let maintained = Cluster(
        of: 4, in: "maintained", networks: ["172.30.107"], option: "--installed")
    /// The same, for ReadWriteMany volumes.
    static let sharing = Cluster(
        of: 4, in: "sharing", networks: ["172.30.141"], option: "--installed")
    /// The same, to break their storage.
    static let repaired = Cluster(
        of: 4, in: "repaired", networks: ["172.30.109"], option: "--installed")
    /// Three installed nodes, to lose with their disks.
    static let burnt = Cluster(of: 3, in: "burnt", networks: ["172.30.110"], option: "--installed")
    /// Two installed servers, of which the second becomes a spare machine.
    static let backedUp = Cluster(
        of: 2, in: "backed-up", networks: ["172.30.116"], option: "--installed")
    /// An installed server and two workers.
    static let withWorkers = Cluster(
        of: 3, in: "workers", networks: ["172.30.113"], option: "--installed", servers: 1)
    /// The same, to lose that server.
    static let oneServer = Cluster(
        of: 3, in: "one-server", networks: ["172.30.171"], option: "--installed", servers: 1)
    /// Three installed servers and a worker, for clients that keep their connections.
    static let connected = Cluster(
        of: 4, in: "connected", networks: ["172.30.114"], option: "--installed", servers: 3)
    /// Two installed nodes, for what users bring from k3s.
    static let migrated = Cluster(
        of: 2, in: "migrated", networks: ["172.30.108"], option: "--installed")
    /// The same, to set up anew.
    static let unusual = Cluster(
        of: 2, in: "unusual", networks: ["172.30.111"], option: "--installed")
    /// The same, on a network that filters.
    static let filtered = Cluster(
        of: 2, in: "filtered", networks: ["172.30.112"], option: "--installed")
    /// Two machines with a router between them.
    static let routed = Cluster(of: 2, in: "routed", networks: ["172.30.91", "172.30.92"])
    /// One machine with the runtime of Debian 14.
    static let newer = Cluster(of: 1, in: "newer", networks: ["172.30.93"], hasNewerRuntime: true)
    /// Three machines, of which one ends up at another address.
    static let moving = Cluster(of: 3, in: "moving", networks: ["172.30.94"])
    /// A voter and a learner.
    static let pair = Cluster(of: 2, in: "pair", networks: ["172.30.96"])
    /// Three machines on which the package is installed.
    static let bare = Cluster(of: 3, in: "bare", networks: ["172.30.97"], option: "--bare")
    /// Three nodes behind LoadBalancer addresses.
    static let balanced = Cluster(of: 3, in: "balanced", networks: ["172.30.100"])
    /// Three nodes that switch to WireGuard.
    static let encrypted = Cluster(of: 3, in: "encrypted", networks: ["172.30.101"])
    /// Three nodes with the CSI test driver.
    static let storage = Cluster(of: 3, in: "storage", networks: ["172.30.98"])
    /// An installed server and a worker, to lose their unsynced writes.
    static let unsynced = Cluster(
        of: 2, in: "unsynced", networks: ["172.30.130"], option: "--installed", servers: 1,
        hasLoopDisks: true)
    /// Three installed servers and a worker with such disks, for pushed and shared images.
    static let imaged = Cluster(
        of: 4, in: "imaged", networks: ["172.30.132"], option: "--installed", servers: 3,
        hasLoopDisks: true)
    /// The same for logs, causes and notifications.
    static let monitored = Cluster(
        of: 4, in: "monitored", networks: ["172.30.133"], option: "--installed", servers: 3,
        hasLoopDisks: true)
    /// The same for upgrades and reboots.
    static let patched = Cluster(
        of: 4, in: "patched", networks: ["172.30.134"], option: "--installed", servers: 3,
        hasLoopDisks: true)
    static let patchedAlone = Cluster(
        of: 4, in: "patched-alone", networks: ["172.30.135"], option: "--installed", servers: 1)
    /// One node with such a disk, and the CSI test driver.
    static let unsyncedStorage = Cluster(
        of: 1, in: "unsynced-csi", networks: ["172.30.131"], hasLoopDisks: true)

    static func inLane(_ lane: Int) -> Cluster {
        Cluster(of: 3, in: "lane-\(lane)", networks: ["172.30.\(200 + lane)"])
    }

    /// Of the nodes after the first.
    enum Role: CaseIterable { case server, worker }

    var role: Role { servers == 1 ? .worker : .server }

    func with(_ role: Role) -> Cluster {
        var cluster = self
        cluster.servers = role == .worker ? 1 : names.count
        return cluster
    }

    private init(
        of size: Int, in folder: String, networks: [String], hasNewerRuntime: Bool = false,
        option: String = "", servers: Int = 7, hasLoopDisks: Bool = false
    ) {
        self.hasLoopDisks = hasLoopDisks
        self.servers = servers
        self.option = option
        self.hasNewerRuntime = hasNewerRuntime
        root = Self.checkout
        self.folder = "\(root)/.build/\(folder)"
        self.networks = networks
        names = (1...size).map { "machine-\($0)" }
    }

    /// Whether this machine can run the journey at all.
    static var canRun: Bool {
        getuid() == 0 && FileManager.default.isExecutableFile(atPath: shared.binary)
            && FileManager.default.fileExists(
                atPath: "\(shared.root)/.build/machine-images/containerd")
    }

    private static var checkout: String {
        if let root = ProcessInfo.processInfo.environment["PODMESH_ROOT"] { return root }
        var folder = URL(filePath: #filePath).deletingLastPathComponent()
        while folder.path != "/" {
            let scripts = folder.appending(path: "docker-compose-free-scripts").path
            if FileManager.default.fileExists(atPath: scripts) { return folder.path }
            folder.deleteLastPathComponent()
        }
        return "/"
    }

    var binary: String {
        ProcessInfo.processInfo.environment["PODMESH_BINARY"] ?? "\(root)/.build/release/podmesh"
    }

    var environment: [String: String] {
        [
            "PODMESH_CONFIGS": configurations, "PODMESH_STATE": state, "PODMESH_BINARY": binary,
            "KUBECONFIG": "\(state)/kubeconfig", "HOME": "\(folder)/home",
            "PODMESH_RUNTIME": hasNewerRuntime ? "\(root)/.build/newer-runtime" : "",
            "PODMESH_SERVERS": "\(servers)", "PODMESH_DISKS": hasLoopDisks ? "loop" : "",
        ]
    }

    func address(of name: String) -> String {
        let number = Int(name.suffix(1)) ?? 1
        return "\(networks[(number - 1) % networks.count]).1\(number)"
    }

    // MARK: Power

    /// Removes what an earlier run may have left, and starts the machines.
    func up() async throws {
        if !option.isEmpty { try await Self.packaging.value }
        try copyConfigurations()
        _ = try await script("down")
        let result = try await script("up", "\(names.count)", option)
        guard result.succeeded else { throw Failed("\(result)") }
        if option != "--bare" { try await waitForVoters() }
    }

    private func copyConfigurations() throws {
        let files = FileManager.default
        try? files.removeItem(atPath: configurations)
        for created in [configurations, "\(folder)/home", "\(folder)/work"] {
            try files.createDirectory(atPath: created, withIntermediateDirectories: true)
        }
        for name in names {
            let text = try String(
                contentsOfFile: "\(root)/cluster-configs/\(name).yaml", encoding: .utf8)
            let moved = text
                .replacing(/(?m)^address: .*/, with: "address: \(address(of: name))")
                .replacing("172.30.77.", with: "\(networks[0]).")
            try moved.write(
                toFile: "\(configurations)/\(name).yaml", atomically: true, encoding: .utf8)
        }
    }

    /// Runs one of the users' scripts, which have limits of their own and tell what was missing.
    func script(_ arguments: String...) async throws -> CommandResult {
        var line = arguments
        line[0] = "\(root)/docker-compose-free-scripts/\(line[0])"
        return try await Command(
            arguments: line, environment: environment, timeout: .seconds(180)
        ).run()
    }

    // MARK: Machines

    /// What `machines.json` tells.
    struct Machine: Decodable, Sendable {
        let name: String
        let address: String
        let pid: Int32?
        let daemonPID: Int32?
        let containerd: String

        enum CodingKeys: String, CodingKey {
            case name, address, pid, containerd
            case daemonPID = "daemon_pid"
        }
    }

    func machine(_ name: String) throws -> Machine {
        let data = try Data(contentsOf: URL(filePath: "\(state)/machines.json"))
        let all = try JSONDecoder().decode([Machine].self, from: data)
        guard let machine = all.first(where: { $0.name == name }) else {
            throw Failed("\(name) is not in machines.json")
        }
        return machine
    }

    /// Runs a command in all namespaces of a machine.
    func inside(_ name: String, _ arguments: String...) async throws -> CommandResult {
        guard let process = try machine(name).pid else { throw Failed("\(name) is off") }
        let line = [
            "nsenter", "--target", "\(process)", "--mount", "--net", "--uts", "--ipc", "--pid",
            "--cgroup", "sh", "-c", "PATH=/run/podmesh/bin:$PATH exec \"$@\"", "sh",
        ]
        return try await Command(arguments: line + arguments).run()
    }

    /// What the daemon of a machine says of itself.
    struct Status: Decodable, Sendable {
        struct Raft: Decodable, Sendable {
            let leader: String?
            /// The one that feeds a worker.
            let server: String?
            let role: String

            var isConnected: Bool { leader != nil || server != nil }
        }
        struct Mesh: Decodable, Sendable {
            let datagramsDropped: Int
        }
        let raft: Raft
        let mesh: Mesh
        let cluster: String
    }

    func status(of name: String) async throws -> Status {
        let answer = try await inside(name, "podmesh", "status")
        guard answer.succeeded else { throw Failed("\(answer)") }
        return try JSONDecoder().decode(Status.self, from: Data(answer.output.utf8))
    }

    /// The machine that leads, as soon as a machine that runs knows of one that runs.
    func leader() async throws -> String {
        for name in names where try machine(name).pid != nil {
            guard let leader = try? await status(of: name).raft.leader,
                try machine(leader).pid != nil
            else { continue }
            return leader
        }
        throw Failed("nobody knows a leader")
    }

    /// Kills the daemon of a machine, and waits until the next one has taken its place.
    func restartDaemon(of name: String) async throws {
        guard let daemon = try machine(name).daemonPID, kill(daemon, SIGKILL) == 0 else {
            throw Failed("\(name) has no daemon")
        }
        try await eventually("\(name) has a new daemon") {
            guard let new = try machine(name).daemonPID, new != daemon else { return false }
            return try await status(of: name).raft.isConnected
        }
        try await waitUntilAllReady()
    }

    /// The IDs of a machine's containers as containerd itself tells, sandboxes too.
    /// - Parameter pods: if any, only their containers.
    func containers(of name: String, inPods pods: [PodState] = []) async throws -> Set<String> {
        let filters = pods.map { #"labels."io.kubernetes.pod.uid"==\#($0.metadata.uid)"# }
        let answer = try await Command(arguments: [
            "ctr", "--address", try machine(name).containerd, "--namespace", "k8s.io",
            "containers", "list", "--quiet",
        ] + filters).run()
        guard answer.succeeded else { throw Failed("\(answer)") }
        return Set(answer.lines)
    }

    // MARK: Clients

    /// - Parameter machine: whose API is asked, in place of the virtual address.
    func kubectl(
        _ arguments: String..., through machine: String? = nil, input: String = "",
        timeout: Duration = .seconds(60)
    ) async throws -> CommandResult {
        try await kubectl(arguments, through: machine, input: input, timeout: timeout)
    }

    /// Runs a kubectl that must succeed.
    func change(_ arguments: String..., through machine: String? = nil) async throws {
        let result = try await kubectl(arguments, through: machine)
        guard result.succeeded else { throw Failed("\(result)") }
    }

    func kubectl(
        _ arguments: [String], through machine: String?, input: String = "",
        timeout: Duration = .seconds(60)
    ) async throws -> CommandResult {
        let server = machine.map { ["--server", "https://\(address(of: $0)):6443"] } ?? []
        return try await Command(
            arguments: ["kubectl"] + server + arguments, environment: environment, input: input,
            timeout: timeout
        ).run()
    }

    /// One of the programs in `Clients/`.
    func client(_ program: String, _ variables: [String: String] = [:]) -> Command {
        Command(
            arguments: [
                "\(root)/.build/clients/bin/python",
                "\(root)/Tests/JourneyTests/Clients/\(program).py",
            ],
            environment: environment.merging(variables) { $1 }, timeout: .seconds(900))
    }

    /// Runs such a program; it is an error when one of its checks fails, or it has none.
    func passChecks(of program: String, _ variables: [String: String] = [:]) async throws {
        let result = try await client(program, variables).run()
        guard result.succeeded, result.lines.contains(where: { $0.hasPrefix("ok ") }) else {
            throw Failed("\(result)")
        }
    }

    /// Gives kubectl what it needs under the authority of now.
    func renewKubeconfig(from node: String = "machine-2") async throws {
        let fresh = try await inside(node, "podmesh", "kubeconfig")
        guard fresh.succeeded else { throw Failed("\(fresh)") }
        try fresh.output.write(
            toFile: "\(state)/kubeconfig", atomically: true, encoding: .utf8)
    }

    /// Starts a kubectl that goes on until it is stopped.
    func startKubectl(_ arguments: String...) throws -> RunningCommand {
        try Command(arguments: ["kubectl"] + arguments, environment: environment).start()
    }

    /// Applies manifests; anything but success is an error.
    func apply(_ manifests: String) async throws {
        let result = try await kubectl("apply", "--filename", "-", input: manifests)
        guard result.succeeded else { throw Failed("\(result)") }
    }

    func applyExample(_ name: String) async throws {
        try await apply(
            String(contentsOfFile: "\(root)/docs/examples/\(name).yaml", encoding: .utf8))
    }

    /// Runs a command in a Pod.
    func exec(
        _ pod: String, _ arguments: String..., input: String? = nil
    ) async throws -> CommandResult {
        let line =
            ["kubectl", "exec"] + (input == nil ? [] : ["--stdin"]) + [pod, "--"] + arguments
        return try await Command(
            arguments: line, environment: environment, input: input ?? ""
        ).run()
    }

    /// The short answer of a machine's DNS.
    func dig(_ machine: String, _ question: [String]) async throws -> [String] {
        let answer = try await Command(
            arguments: ["dig", "@\(address(of: machine))", "+short", "+time=2", "+tries=2"]
                + question
        ).run()
        guard answer.succeeded else { throw Failed("\(answer)") }
        return answer.lines
    }
}
