import Foundation
import HostSystem

/// Pods bound a second on 500 Nodes, by a real daemon and by kube-scheduler, one after the other.
package struct SchedulerBench: Sendable {
    private let isQuick: Bool
    private let directory: String
    private let kubernetes: String?

    private static let factor: Double = 10
    /// In place of kube-scheduler's 50 requests a second and burst of 100.
    private static let unlimited: [String] = ["--kube-api-qps=100000", "--kube-api-burst=100000"]
    /// A new leader marks Nodes without a daemon as failed once, 5 s into its term.
    private static let leaderWait: Duration = .seconds(6)

    /// - Parameter kubernetes: the directory with its programs.
    package init(isQuick: Bool, directory: String, kubernetes: String?) {
        self.isQuick = isQuick
        self.directory = directory
        self.kubernetes = kubernetes
    }

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        FileLimit.raise()
        var table: FigureTable = FigureTable(peer: "Kubernetes")
        defer { print(table.text) }
        let ours: Finding = try await measure("podmesh") { network, folder in
            let servers = try await PodmeshServers(count: 1, network: network, folder: folder)
            try await Task.sleep(for: Self.leaderWait)
            return servers
        }
        let limited: Finding? = try await measurePeer("with its defaults", [])
        let lifted: Finding? = try await measurePeer("without its limit", Self.unlimited)
        let figures: [Figure] = [
            Figure(
                "Pods bound on \(SchedulingLoad.nodes) Nodes", .perSecond, ours.rate,
                peer: limited?.rate, bound: limited.map { _ in .atLeastTimesPeer(Self.factor) }),
            Figure(
                "    kube-scheduler's request limit lifted", .perSecond, ours.rate,
                peer: lifted?.rate),
            Figure("    CPU of the servers, each", .microseconds, ours.cpu, peer: lifted?.cpu),
        ]
        for figure in figures { table.append(figure) }
        return table.isEveryBoundMet
    }

    private struct Finding {
        let rate: Double
        /// Microseconds for each Pod that was created.
        let cpu: Double
    }

    /// Without its controller manager, which would mark the Nodes NotReady for want of kubelets.
    private func measurePeer(_ name: String, _ arguments: [String]) async throws -> Finding? {
        guard let kubernetes else { return nil }
        return try await measure("kube-scheduler \(name)") { network, folder in
            try KubernetesServers(
                programs: kubernetes, machine: 0, network: network, folder: folder,
                components: ["kube-scheduler": arguments])
        }
    }

    private func measure(
        _ name: String, start: (BenchNetwork, String) async throws -> any RaftServers
    ) async throws -> Finding {
        tellProgress("\(name)…")
        let folder: String = try Cleanup.temporaryFolder("scheduler", in: directory)
        defer { try? FileTree.remove(folder) }
        let network: BenchNetwork = try BenchNetwork(count: 2, prefix: "podmesh-bench")
        defer { network.remove() }
        let servers: any RaftServers = try await start(network, folder)
        defer { servers.stop() }
        let server: LoadSettings = try servers.settings(.kubernetes, .write)
        guard let identity = server.identity else { throw BenchError("\(name) has no client") }
        var load: SchedulingLoad = SchedulingLoad(
            host: server.host, port: server.port, identity: identity, isWarmUp: true, pods: 20,
            secondsMax: 30)
        _ = try run(load, network, folder)
        load.isWarmUp = false
        (load.pods, load.secondsMax) = isQuick ? (2_000, 8) : (10_000, 30)
        let before: Double = servers.processorSeconds
        let result: SchedulingLoad.Result = try run(load, network, folder)
        let used: Double = servers.processorSeconds - before
        tellProgress("  \(result.bound) of \(load.pods) Pods bound to \(result.nodes) Nodes")
        return Finding(
            rate: Double(result.bound) / result.seconds, cpu: used * 1e6 / Double(load.pods))
    }

    private func run(
        _ load: SchedulingLoad, _ network: BenchNetwork, _ folder: String
    ) throws -> SchedulingLoad.Result {
        let path: String = "\(folder)/load.json"
        try JSONEncoder().encode(load).write(to: URL(fileURLWithPath: path))
        let command = network.command(
            1, ChildProcess.podmesh, ["bench", "scheduler", "--client", path])
        let text: String = try ChildProcess.run(command.program, command.arguments)
        return try JSONDecoder().decode(SchedulingLoad.Result.self, from: Data(text.utf8))
    }
}
