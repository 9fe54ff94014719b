import Foundation
import Shell

/// Requests through TLS to real daemons, from a process of its own.
///
/// No Kubernetes API server can be had from Debian. So the bounds are multiples of what Kubernetes
/// 1.36.2 with etcd 3.6 reached on a machine of 2 cores with the same requests, measured once.
package struct APIBench: Sendable {
    private let isQuick: Bool
    private let directory: String

    package init(isQuick: Bool, directory: String) {
        self.isQuick = isQuick
        self.directory = directory
    }

    /// One line of the report, before it is measured.
    private struct Line {
        var name: String
        var operation: LoadSettings.Operation
        var subject: LoadSettings.Subject
        var connections: Int
        var clientsOfEach = 1
        /// At least so many a second.
        var least = 0.0
        /// The 99th percentile of Kubernetes in milliseconds, where it is known.
        var slowest: Double?
    }

    private static let lines = [
        Line(
            name: "GET of 1.7 KB, 32 connections", operation: .read, subject: .document,
            connections: 32, least: 6 * 5_560, slowest: 19),
        Line(
            name: "POST of a Pod, 16 connections", operation: .write, subject: .pod,
            connections: 16, least: 5 * 1_185),
        Line(
            name: "POST of a ConfigMap, 16 connections", operation: .write, subject: .configMap,
            connections: 16, least: 5 * 2_206),
        Line(
            name: "POST of a ConfigMap, one connection", operation: .write, subject: .configMap,
            connections: 1, least: 3 * 789),
        Line(
            name: "LIST of 500 Pods, 4 connections", operation: .read, subject: .podList,
            connections: 4, least: 5 * 88),
    ]

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        FileLimit.raise()
        var table = FigureTable()
        let rates = try await withCluster(of: 1) { try measureRates($0, &table) }
        try await withCluster(of: 1) { try measureCrowd($0, beside: rates, &table) }
        try await withCluster(of: 1) { try measureWatchDelay($0, &table) }
        for share in [250, 1] {
            try await withCluster(of: 1) { try measureWatchMemory($0, share: share, &table) }
        }
        try await withCluster(of: 3) { cluster in
            try cluster.makeListed()
            for (line, alone) in zip(Self.lines, rates) {
                let rate = try load(line, cluster).result.rate
                table.append(
                    Figure(
                        "three voters: \(line.name)", .perSecond, rate,
                        bound: .atLeast(alone * 2 / 3)))
            }
        }
        print(table.text)
        return table.isEveryBoundMet
    }

    private func withCluster<Result>(
        of voters: Int, _ body: (BenchCluster) throws -> Result
    ) async throws -> Result {
        let folder = try Cleanup.temporaryFolder("api", in: directory)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let network = try BenchNetwork(count: voters + 1, prefix: "podmesh-bench")
        defer { network.remove() }
        let servers = try await PodmeshServers(count: voters, network: network, folder: folder)
        defer { servers.stop() }
        return try body(BenchCluster(servers: servers, network: network, folder: folder))
    }

    /// Returns the rate of each line.
    private func measureRates(
        _ cluster: BenchCluster, _ table: inout FigureTable
    ) throws -> [Double] {
        try cluster.makeListed()
        return try Self.lines.map { line in
            let (result, serverSeconds) = try load(line, cluster)
            table.append(Figure(line.name, .perSecond, result.rate, bound: .atLeast(line.least)))
            table.append(Figure("    median", .milliseconds, result.median))
            table.append(
                Figure(
                    "    99th percentile", .milliseconds, result.percentile99,
                    bound: line.slowest.map(Figure.Bound.atMost)))
            // What else the machine does changes these the least.
            for (name, seconds) in [
                ("daemon", serverSeconds), ("client", result.processorSeconds),
            ] {
                let each = seconds * 1e6 / Double(max(1, result.operations))
                table.append(Figure("    processor of the \(name), each", .microseconds, each))
            }
            return result.rate
        }
    }

    /// Memory with as many objects as Kubernetes was measured with, and reads among those.
    private func measureCrowd(
        _ cluster: BenchCluster, beside rates: [Double], _ table: inout FigureTable
    ) throws {
        let daemon = cluster.servers.processes[0]
        table.append(
            Figure(
                "resident memory at the start", .bytes, Double(try daemon.settledBytes()),
                bound: .atMost(497e6 / 5)))
        tellProgress("7,000 Pods and 13,000 ConfigMaps…")
        try cluster.makeListed()
        try cluster.create(6_500, .pod)
        try cluster.create(13_000, .configMap)
        table.append(
            Figure(
                "    with 7,000 Pods and 13,000 ConfigMaps", .bytes,
                Double(try daemon.settledBytes()), bound: .atMost(1_259e6 / 5)))
        for (line, alone) in zip(Self.lines, rates) where line.operation == .read {
            // Two runs of the same differ by up to a fifth.
            table.append(
                Figure(
                    "among those: \(line.name)", .perSecond, try load(line, cluster).result.rate,
                    bound: .atLeast(alone * 0.8)))
        }
    }

    private func measureWatchDelay(_ cluster: BenchCluster, _ table: inout FigureTable) throws {
        let line = Line(
            name: "50 watches told of an update", operation: .write, subject: .watched,
            connections: 50)
        let told = try load(line, cluster).result
        table.append(
            Figure("\(line.name): median", .milliseconds, told.median, bound: .atMost(5.4 / 5)))
        table.append(
            Figure(
                "    99th percentile", .milliseconds, told.percentile99, bound: .atMost(18.0 / 5)))
    }

    /// - Parameter share: how many watches each connection has.
    private func measureWatchMemory(
        _ cluster: BenchCluster, share: Int, _ table: inout FigureTable
    ) throws {
        let line = Line(
            name: "memory of 10,000 watches, \(share) a connection", operation: .write,
            subject: .watched, connections: 10_000 / share, clientsOfEach: share)
        let daemon = cluster.servers.processes[0]
        let before = try daemon.settledBytes()
        _ = try load(line, cluster)
        table.append(
            Figure(
                line.name, .bytes, daemon.peakBytes.map { Double($0 - before) },
                bound: .atMost(200e6)))
    }

    /// What the load client found, and the processor seconds that the servers used meanwhile.
    private func load(
        _ line: Line, _ cluster: BenchCluster
    ) throws -> (result: LoadResult, serverSeconds: Double) {
        tellProgress("\(line.name)…")
        var settings = try cluster.servers.settings(.kubernetes, line.operation)
        settings.subject = line.subject
        settings.clients = line.connections * line.clientsOfEach
        settings.connections = line.connections
        settings.seconds = isQuick ? 2 : 10
        settings.run = String(UInt32.random(in: 0 ... .max), radix: 16)
        let before = cluster.servers.processorSeconds
        let result = try cluster.network.load(settings, in: cluster.folder)
        if result.failures > 0 { tellProgress("  \(result.failures) failed") }
        // The warm-up counts like the rest.
        let share = settings.seconds / (settings.seconds + settings.warmUpSeconds)
        return (result, (cluster.servers.processorSeconds - before) * share)
    }
}

/// Daemons that run, and the objects that are made before they are measured.
private struct BenchCluster {
    let servers: PodmeshServers
    let network: BenchNetwork
    let folder: String

    /// Makes the 500 Pods that are listed, in a namespace of their own.
    func makeListed() throws {
        let body = #"{"metadata":{"name":"\#(LoadContent.listed)"}}"#
        try post(body, to: "/api/v1/namespaces", connect())
        try create(500, .podList)
    }

    func create(_ count: Int, _ subject: LoadSettings.Subject) throws {
        let connection = try connect()
        for number in 0..<count {
            let body = KubernetesLoad.body(subject, name: "present-\(number)")
            try post(body, to: KubernetesLoad.path(subject), connection)
        }
    }

    private func connect() throws -> PlainConnection {
        try PlainConnection(socket: "\(folder)/0/data/podmesh.sock")
    }

    /// Tries for a while: a namespace's ServiceAccount comes a moment after it.
    private func post(_ body: String, to path: String, _ connection: PlainConnection) throws {
        let watch = Stopwatch()
        while true {
            try connection.send("POST", path, body: Array(body.utf8))
            let code = try connection.answer().code
            if code == 201 { return }
            guard watch.elapsedSeconds < 5 else { throw BenchError("POST \(path): \(code)") }
            usleep(10_000)
        }
    }
}
