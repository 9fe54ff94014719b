import Base
import ContainerRuntime
import Foundation
import HostNetwork
import Kubelet
import NodeConfiguration

/// The start of many Pods at once through podmesh, beside the same Pods made by driving the
/// container runtime directly, with the same concurrency and in the same run.
///
/// It runs on a machine whose runtime has no sandboxes and no daemon, and leaves it so.
package struct PodsBench: Sendable {
    private let pods: Int
    private let machine: MachineConfiguration
    private let folder: String

    static let image = "docker.io/library/busybox:latest"
    private static let rounds = 3
    static let command = ["sleep", "100000"]

    /// - Parameters:
    ///   - configuration: of the machine, as its daemon would read it.
    ///   - directory: takes the daemon's data, the Pods' files and logs.
    package init(configuration: String, pods: Int, directory: String) throws {
        machine = try MachineConfiguration(contentsOf: configuration)
        self.pods = pods
        folder = try Cleanup.temporaryFolder("pods", in: directory)
    }

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        let client = try RuntimeClient(endpoint: machine.containerRuntime.endpoint)
        let runner = Task { try await client.run() }
        defer { runner.cancel() }
        try writeNetwork()
        try await waitUntilReady(client)
        let sandboxes = RuntimeSandboxes(client: client, folder: folder)
        guard try await sandboxes.isEmpty else {
            throw BenchError("the container runtime has sandboxes; stop podmesh and remove them")
        }
        Cleanup.add(.runtime) { sandboxes.removeAllBlocking() }
        defer {
            sandboxes.removeAllBlocking()
            Cleanup.remove(.runtime)
        }
        print(
            "\(pods) Pods of one container at once; the runtime is given at most "
                + "\(RuntimeClient.buildsAtOnce) requests at a time by either side.\n\n")
        try await sandboxes.makeFiles()
        // The first sandbox makes the bridge.
        _ = try await sandboxes.start(count: 1)
        try await sandboxes.removeAll()
        var (ours, direct) = (Rounds(), Rounds())
        for round in 1...Self.rounds {
            tellProgress("round \(round) of \(Self.rounds)…")
            direct.singles.append(try await sandboxes.startOneByOne(count: 5))
            try await sandboxes.removeAll()
            direct.append(try await sandboxes.start(count: pods))
            try await sandboxes.removeAll()
            try await measure(into: &ours, in: "\(folder)/\(round)")
        }
        let table = Self.table(pods, &ours, &direct)
        print(table.text)
        return table.isEveryBoundMet
    }

    /// What the rounds of one side took. They alternate, so that what else the machine does hits
    /// both sides.
    private struct Rounds {
        /// Seconds until the last Pod of each round ran.
        var wholes = Samples()
        /// Milliseconds of each Pod among many, and of those that were started alone.
        var times = Samples()
        var singles = Samples()

        mutating func append(_ run: PodsRun) {
            wholes.append(run.seconds)
            times.append(run.times)
        }
    }

    /// The daemon would end sandboxes that are not its own, so it lives for one round.
    private func measure(into rounds: inout Rounds, in folder: String) async throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let server = try await PodServer(machine: machine, folder: folder)
        defer { server.stop() }
        for number in 0..<5 {
            let run = try await server.start(count: 1, prefix: "single-\(number)")
            rounds.singles.append(run.times)
        }
        rounds.append(try await server.start(count: pods, prefix: "many"))
    }

    private static func table(
        _ pods: Int, _ ours: inout Rounds, _ direct: inout Rounds
    ) -> FigureTable {
        var table = FigureTable(peer: "runtime alone")
        table.append(
            Figure(
                "\(pods) Pods, until the last runs", .seconds, ours.wholes.median(),
                peer: direct.wholes.median(), bound: .atMostTimesPeer(1.3)))
        table.append(
            Figure(
                "    create to Running, median", .milliseconds, ours.times.median(),
                peer: direct.times.median()))
        let alone = direct.singles.median()
        table.append(
            Figure(
                "1 Pod, create to Running, median", .milliseconds, ours.singles.median(),
                peer: alone, bound: alone.map { .atMost($0 + 40) }))
        return table
    }

    /// A runtime that was just started takes a moment.
    private func waitUntilReady(_ client: RuntimeClient) async throws {
        let watch = Stopwatch()
        var state = await client.readiness()
        while !state.isReady {
            guard watch.elapsedSeconds < 30 else { throw BenchError(state.message) }
            try await Task.sleep(for: .milliseconds(50))
            state = await client.readiness()
        }
    }

    /// The network configuration that podmesh writes, so that both sides do the same work.
    private func writeNetwork() throws {
        let directory = machine.network.cniConfigurationDirectory
        let text = CNIConfiguration.conflist(
            podCIDR: "10.244.0.0/24", bridge: machine.network.bridge, mtu: machine.network.mtu)
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true)
        try text.write(
            toFile: "\(directory)/\(CNIConfiguration.fileName)", atomically: true, encoding: .utf8)
    }
}

/// How long many Pods took.
struct PodsRun: Sendable {
    /// From the first request until the last one ran.
    var seconds: Double
    /// Milliseconds of each.
    var times = Samples()
}
