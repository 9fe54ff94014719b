package import Backups
import Base
import ClusterAdmin
import ClusterSetup
import Foundation
import HostSystem
import JSON
package import NodeConfiguration
package import PKI

/// `podmesh up`: from an installed package to a Ready node. Each step skips what is done already.
package struct NodeUp: Sendable {
    private let defaults: NodeDefaults
    private let token: JoinToken?
    private let say: @Sendable (String) -> Void

    package static let configurationPath: String = "/etc/podmesh/config.yaml"
    static let kubeconfigPath: String = InstalledKubeconfig.path
    /// A Raspberry Pi may import image archives for minutes.
    private static let readyTimeout: Span = .minutes(10)

    /// - Parameters:
    ///   - token: with a server, to join a cluster; nil creates one.
    ///   - say: shows a line of progress.
    package init(
        defaults: NodeDefaults, token: JoinToken?, say: @escaping @Sendable (String) -> Void
    ) {
        self.defaults = defaults
        self.token = token
        self.say = say
    }

    /// Returns the command with which further nodes join; nil on a worker.
    package func run() async throws -> String? {
        let (configuration, created): (MachineConfiguration, String?) = try await configure()
        do {
            try await enterCluster(configuration)
        } catch {
            // It would override the options of the next attempt.
            if let created, try MachineConfiguration.ofMember() == nil {
                try Folder.remove(created)
            }
            throw error
        }
        guard IdentityDirectory(dataDirectory: configuration.dataDirectory).isWorker else {
            return try await start(configuration)
        }
        try await startServices(configuration)
        say("Worker \(configuration.name) is Ready. Use kubectl on a server.")
        return nil
    }

    /// The same with a cluster from a backup.
    ///
    /// - Parameter confirm: throws to leave the data directory as it is.
    package func restore(_ restore: ClusterRestore, confirm: () throws -> Void) async throws
        -> String
    {
        let configuration: MachineConfiguration = try await configure().node
        if try !restore.isDone(in: configuration) {
            try Folder.remove(Self.kubeconfigPath)
            try await restore.run(configuration, confirm: confirm)
        }
        return try await start(configuration)
    }

    /// What to run on a new machine.
    package static func command(joining token: JoinToken, through node: MachineConfiguration)
        -> String
    {
        var token: JoinToken = token
        token.server = "\(node.address):\(node.api.port)"
        // Timeouts must be equal on all nodes, and the patient profile's are the longest.
        let isPatient: Bool = node.raft.electionTimeoutMilliseconds >= 2_500
        return "podmesh up --join \(token)\(isPatient ? " --patient" : "")"
    }

    private func startServices(_ configuration: MachineConfiguration) async throws {
        let services: NodeServices = NodeServices(configuration: configuration)
        try services.startRuntime()
        try services.startDaemon()
        try await waitUntilReady(configuration)
    }

    /// The steps for a server that is in a cluster.
    func start(_ configuration: MachineConfiguration) async throws -> String {
        try await startServices(configuration)
        // After a change of address, kubectl works only with the renewed certificate.
        let identity: IdentityDirectory = .init(dataDirectory: configuration.dataDirectory)
        try? await poll(for: .seconds(15), each: .milliseconds(100), or: "") {
            try ClusterAuthority.certificate(
                identity.read().certificatePEM, isGoodAt: [configuration.address])
        }
        let administration: ClusterAdministration = .init(configuration: configuration)
        // Earlier versions did not sync it, so a power cut may have left it empty.
        if (try? SystemFile.bytes(of: Self.kubeconfigPath))?.isEmpty ?? true {
            try writeDurably(try await administration.kubeconfig(), to: Self.kubeconfigPath)
        }
        let next: JoinToken = try await administration.createToken(lifetimeSeconds: 24 * 3_600)
        say(
            """
            Node \(configuration.name) is Ready. To use kubectl here:

                export KUBECONFIG=\(Self.kubeconfigPath)

            """)
        return Self.command(joining: next, through: configuration)
    }

    private var join: ClusterJoin? {
        get throws {
            try token.flatMap { token in
                try token.server.map { try .init(server: $0, token: token) }
            }
        }
    }

    /// Writes files only once the machine has passed its checks. Also returns the path of a new
    /// configuration.
    private func configure() async throws -> (node: MachineConfiguration, created: String?) {
        let path: String = Self.configurationPath
        if let node = try MachineConfiguration.ofMember() {
            if !defaults.options.isEmpty { say("\(path) exists, and overrides the options.") }
            if token != nil {
                say("The token is not used, because this machine already has a node's identity.")
            }
            try await check(node)
            try keepProxy(for: node)
            return (node, nil)
        }
        let found: NodeDefaults.Surroundings = try await .init(joining: join)
        let (fields, node): (JSON, MachineConfiguration) = try defaults.plan(in: found)
        for option in defaults.options
        where found.file?.fields[path: option.field] ?? option.value != option.value {
            say("\(option.field.joined(separator: ".")) in \(path) overrides \(option.flag).")
        }
        try await check(node)
        try keepProxy(for: node)
        let beside: String = MachineConfiguration.defaultsPath(for: path)
        let (target, remark): (String, String) =
            found.file == nil
            ? (path, "After a change, run \"systemctl restart podmesh\".")
            : (beside, "The fields of \(path) override these.")
        if found.file == nil || fields == [:] { try Folder.remove(beside) }
        guard fields != [:] else { return (node, nil) }
        try writeDurably(
            "# Written by \"podmesh up\". \(remark)\n\(NodeDefaults.text(of: fields))", to: target)
        say("Wrote \(target): name \(node.name), address \(node.address), MTU \(node.network.mtu).")
        return (node, found.stored == [:] ? target : nil)
    }

    private func check(_ node: MachineConfiguration) async throws {
        if token == nil, !IdentityDirectory(dataDirectory: node.dataDirectory).exists {
            try node.checkMayVote(to: "create a cluster")
        }
        say("Checking this machine.")
        let report: DoctorReport = await Doctor(node, joining: token?.server).examine()
        if !report.problems.isEmpty { say(report.problemsText) }
        guard !report.hasErrors else {
            throw ShellError(
                .badRequest, "set up this node", underlying: "fix the errors above and try again")
        }
    }

    /// Services inherit nothing from the shell in which `up` runs.
    private func keepProxy(for node: MachineConfiguration) throws {
        let (proxy, path): (ProxyEnvironment, String) = (ProxyEnvironment(), ProxyEnvironment.path)
        guard proxy.hasProxy, proxy != (try? ProxyEnvironment(contentsOf: path)) else { return }
        try writeDurably(proxy.text, to: path)
        say("Wrote the proxy variables to \(path). Services read it when they start.")
        if !node.hasOwnContainerd { say("The system's containerd needs them in its own unit.") }
    }

    private func writeDurably(_ text: String, to path: String) throws {
        let url: URL = URL(filePath: path)
        let directory: String = url.deletingLastPathComponent().path
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true)
        try Folder.replace(url.lastPathComponent, in: directory, with: [Array(text.utf8)])
        try Folder.syncName(of: directory)
    }

    private func enterCluster(_ configuration: MachineConfiguration) async throws {
        let identity: IdentityDirectory = .init(dataDirectory: configuration.dataDirectory)
        if identity.exists {
            let known: [String?] = ClusterAuthority.certificates(
                inPEM: try identity.read().trustedPEM
            )
            .map { ClusterAuthority.fingerprint(ofPEM: $0) }
            guard let token else { return }
            if known.contains(token.fingerprint) {
                guard await ClusterMember.isRemoved(configuration, asking: try join?.host) else {
                    return say(
                        "Node \(configuration.name) is in the token's cluster already, and keeps "
                            + "its name and role.")
                }
                throw ShellError(
                    .identity, "join the token's cluster",
                    underlying: "this node was removed from it; run \"podmesh reset\", which keeps "
                        + "PVC data, and then this command again")
            }
            throw ShellError(
                .wrongOwner, "join the token's cluster",
                underlying: "this node belongs to another one, or has an earlier CA; run "
                    + "\"podmesh reset\" first, which ends a cluster that has no other server")
        }
        if let join = try join {
            try await join.join(as: configuration)
            say("Joined the cluster through \(join.host):\(join.port).")
        } else {
            try identity.checkFree(to: "create a cluster")
            _ = try ClusterCreation(configuration: configuration, hasTraefik: true).create(at: .now)
            say("Created a cluster.")
        }
        // One that an earlier cluster has left.
        try Folder.remove(Self.kubeconfigPath)
    }

    private func waitUntilReady(_ configuration: MachineConfiguration) async throws {
        let deadline: Instant = .now + Self.readyTimeout
        var shown: String?
        var nextRemovalCheck: Instant = .now + .seconds(10)
        while let reason = await NodeReadiness.obstacle(of: configuration) {
            if reason != shown { say("Waiting for the node: \(reason)") }
            shown = reason
            if nextRemovalCheck <= .now {
                if let copy = await NodeReadiness.copy(configuration) {
                    throw SetupError(copy.description)
                }
                if let removal = await NodeReadiness.removal(of: configuration) {
                    throw SetupError("\(removal.message); \(removal.fix)")
                }
                nextRemovalCheck = .now + .minutes(1)
            }
            guard Instant.now < deadline else {
                throw ShellError(
                    .other, "wait for the node to be Ready",
                    underlying: "timed out; see \"podmesh doctor\" and \"\(NodeServices.logHint)\"")
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }
}
