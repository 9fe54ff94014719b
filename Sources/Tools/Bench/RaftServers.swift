import Base
import ClusterSetup
import Foundation
import NodeConfiguration

/// A cluster of one kind, running in namespaces, and how the load client reaches its leader.
protocol RaftServers: Sendable {
    var processes: [ChildProcess] { get }

    /// The part of the load's settings that is about the server.
    func settings(
        _ server: LoadSettings.Server, _ operation: LoadSettings.Operation
    ) throws -> LoadSettings
}

extension RaftServers {
    /// Of all members together.
    var processorSeconds: Double { processes.compactMap(\.processorSeconds).reduce(0, +) }
    func stop() { for process in processes { process.stop() } }
}

/// Real daemons, each with its own namespace and data folder, and without a container runtime.
struct PodmeshServers: RaftServers {
    let processes: [ChildProcess]
    private let folder: String
    private let founder: Int

    private static let apiPort = 6443
    private static let raftPort = 7947

    /// - Parameter founder: the number of the first of its machines in the network.
    init(
        count: Int, from founder: Int = 0, network: BenchNetwork, folder: String,
        flags: [String] = []
    ) async throws {
        self.folder = folder
        self.founder = founder
        let (program, machines) = (ChildProcess.podmesh, founder..<founder + count)
        for number in machines { try Self.configure(number, voters: count, folder) }
        let config = { "\(folder)/\($0 as Int)/config.yaml" }
        func run(_ number: Int, _ arguments: [String]) throws -> String {
            let command = network.command(number, program, arguments)
            return try ChildProcess.run(command.program, command.arguments)
        }
        func start(_ number: Int) throws -> ChildProcess {
            let command = network.command(
                number, program, ["run", "--config", config(number)] + flags)
            return try ChildProcess(
                command.program, command.arguments, log: "\(folder)/\(number)/console.log")
        }
        let output = try run(
            founder,
            [
                "init", "--config", config(founder), "--kubeconfig",
                "\(folder)/\(founder)/kubeconfig",
            ])
        guard let token = output.splitBytes(separator: "\n").last(where: { $0.containsBytes("@") })
        else {
            throw BenchError("podmesh init printed no token: \(output)")
        }
        var processes = [try start(founder)]
        try await Self.wait(for: config(founder), in: folder) { $0.contains("\"role\":\"leader\"") }
        for number in machines.dropFirst() {
            _ = try run(
                number,
                [
                    "join", "--config", config(number), "--server", BenchNetwork.address(founder),
                    "--token", String(token),
                ])
            processes.append(try start(number))
        }
        let voters = machines.map { "\"machine-\($0)\"" }
        try await Self.wait(for: config(founder), in: folder) { status in
            status.splitBytes(separator: "[").contains { list in
                voters.allSatisfy { list.prefix(beforeByte: "]").contains($0) }
            }
        }
        self.processes = processes
    }

    func settings(
        _ server: LoadSettings.Server, _ operation: LoadSettings.Operation
    ) throws -> LoadSettings {
        let data = "\(folder)/\(founder)/data"
        var settings = LoadSettings(
            server: server, operation: operation, host: BenchNetwork.address(founder),
            port: server == .kubernetes ? Self.apiPort : Self.raftPort)
        settings.identity =
            try server == .store
            ? ClientIdentity(dataDirectory: data)
            : ClientIdentity(kubeconfig: "\(folder)/\(founder)/kubeconfig", dataDirectory: data)
        return settings
    }

    static func configure(_ number: Int, voters: Int, _ folder: String) throws {
        let own = "\(folder)/\(number)"
        try FileManager.default.createDirectory(atPath: own, withIntermediateDirectories: true)
        let text = """
            name: machine-\(number)
            address: \(BenchNetwork.address(number))
            dataDirectory: \(own)/data
            niceness: 0
            logLevel: error
            raft:
                voters: \(voters)
            containerRuntime:
                endpoint: \(own)/no-runtime.sock
            network:
                cniConfigurationDirectory: \(own)/cni
            kubelet:
                podDirectory: \(own)/pods
                logDirectory: \(own)/logs

            """
        try text.write(toFile: "\(own)/config.yaml", atomically: true, encoding: .utf8)
    }

    private static func wait(
        for config: String, in folder: String, until isReady: (String) -> Bool
    ) async throws {
        let watch = Stopwatch()
        let configuration = try MachineConfiguration(contentsOf: config)
        var last = ""
        while watch.elapsedSeconds < 30 {
            let status: [UInt8]? = try? await AdministrationClient(configuration: configuration)
                .get(AdministrationClient.statusPath)
            if let status { last = String(decoding: status, as: UTF8.self) }
            if isReady(last.filter { !$0.isWhitespace }) { return }
            try await Task.sleep(for: .milliseconds(50))
        }
        throw BenchError("podmesh was not ready within 30 s: \(last) (see the logs in \(folder))")
    }
}

/// etcd as Debian packages it, with its defaults and without TLS, which is to its advantage.
struct EtcdServers: RaftServers {
    let processes: [ChildProcess]

    private static let clientPort = 2379
    private static let peerPort = 2380

    init(program: String, count: Int, network: BenchNetwork, folder: String) async throws {
        let members = (0..<count).map {
            "etcd-\($0)=http://\(BenchNetwork.address($0)):\(Self.peerPort)"
        }
        processes = try (0..<count).map { number in
            let client = "http://\(BenchNetwork.address(number)):\(Self.clientPort)"
            let peer = "http://\(BenchNetwork.address(number)):\(Self.peerPort)"
            let command = network.command(
                number, program,
                [
                    "--name", "etcd-\(number)", "--data-dir", "\(folder)/etcd-\(number)",
                    "--listen-client-urls", client, "--advertise-client-urls", client,
                    "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                    "--initial-cluster", members.joined(separator: ","),
                    "--initial-cluster-state", "new",
                    // The first member campaigns before the others would, so that it leads and
                    // clients need not be passed on. Afterwards only heartbeats matter.
                    "--election-timeout", number == 0 ? "1000" : "5000",
                ])
            return try ChildProcess(
                command.program, command.arguments, log: "\(folder)/etcd-\(number).log")
        }
    }

    func settings(
        _ server: LoadSettings.Server, _ operation: LoadSettings.Operation
    ) throws -> LoadSettings {
        LoadSettings(
            server: server, operation: operation, host: BenchNetwork.address(0),
            port: Self.clientPort)
    }
}
