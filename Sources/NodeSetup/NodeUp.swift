package import Backups
import Base
import ClusterAdmin
import ClusterSetup
import Foundation
import HostSystem
import NodeConfiguration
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

    /// Returns the command with which further nodes join.
    package func run() async throws -> String {
        let configuration: MachineConfiguration = try await configure()
        try await enterCluster(configuration)
        return try await start(configuration)
    }

    /// The same with a cluster from a backup.
    ///
    /// - Parameter confirm: throws to leave the data directory as it is.
    package func restore(_ restore: ClusterRestore, confirm: () throws -> Void) async throws
        -> String
    {
        let configuration: MachineConfiguration = try await configure()
        if try !restore.isDone(in: configuration) {
            try Folder.remove(Self.kubeconfigPath)
            try await restore.run(configuration, confirm: confirm)
        }
        return try await start(configuration)
    }

    /// The steps for a machine that is in a cluster.
    func start(_ configuration: MachineConfiguration) async throws -> String {
        let services: NodeServices = NodeServices(configuration: configuration)
        try services.startRuntime()
        try services.startDaemon()
        try await waitUntilReady(configuration)
        let administration: ClusterAdministration = .init(configuration: configuration)
        if access(Self.kubeconfigPath, F_OK) != 0 {
            try writePrivately(try await administration.kubeconfig(), to: Self.kubeconfigPath)
        }
        var next: JoinToken = try await administration.createToken(lifetimeSeconds: 24 * 3_600)
        next.server = "\(configuration.address):\(configuration.api.port)"
        say(
            """
            Node \(configuration.name) is Ready. To use kubectl here:

                export KUBECONFIG=\(Self.kubeconfigPath)

            """)
        // Timeouts must be equal on all nodes, and the patient profile's are the longest.
        let isPatient: Bool = configuration.raft.electionTimeoutMilliseconds >= 2_500
        return "podmesh up --join \(next)\(isPatient ? " --patient" : "")"
    }

    /// Writes a new configuration only once the machine has passed its checks.
    private func configure() async throws -> MachineConfiguration {
        let path: String = Self.configurationPath
        let isNew: Bool = access(path, F_OK) != 0
        let text: String? = isNew ? try defaults.text() : nil
        let configuration: MachineConfiguration =
            try text.map { try MachineConfiguration(yaml: $0, file: "the new \(path)") }
            ?? MachineConfiguration(contentsOf: path)
        if !isNew, !defaults.isEmpty { say("\(path) exists, and overrides the options.") }
        if token == nil, !IdentityDirectory(dataDirectory: configuration.dataDirectory).exists {
            try configuration.checkMayVote(to: "create a cluster")
        }
        say("Checking this machine.")
        let report: DoctorReport = await Doctor(configuration, joining: token?.server).examine()
        if !report.problems.isEmpty { say(report.problemsText) }
        guard !report.hasErrors else {
            throw ShellError(
                .badRequest, "set up this node", underlying: "fix the errors above and try again")
        }
        guard let text else { return configuration }
        try writePrivately(text, to: path)
        say(
            "Wrote \(path): name \(configuration.name), address \(configuration.address), "
                + "MTU \(configuration.network.mtu).")
        return configuration
    }

    private func enterCluster(_ configuration: MachineConfiguration) async throws {
        let identity: IdentityDirectory = .init(dataDirectory: configuration.dataDirectory)
        if identity.exists {
            let known: [String?] = ClusterAuthority.certificates(
                inPEM: try identity.read().trustedPEM
            )
            .map { ClusterAuthority.fingerprint(ofPEM: $0) }
            guard let token, !known.contains(token.fingerprint) else { return }
            throw ShellError(
                .wrongOwner, "join the token's cluster",
                underlying: "this node belongs to another one; run \"podmesh reset\" first")
        }
        if let token, let server = token.server {
            try await ClusterJoin(configuration: configuration, server: server, token: token).join()
            say("Joined the cluster through \(server).")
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
        while let reason = await NodeReadiness.obstacle(of: configuration) {
            if reason != shown { say("Waiting for the node: \(reason)") }
            shown = reason
            guard Instant.now < deadline else {
                throw ShellError(
                    .other, "wait for the node to be Ready",
                    underlying: "timed out; see \"podmesh doctor\" and \"\(NodeServices.logHint)\"")
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }
}
