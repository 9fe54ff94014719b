import Foundation
import HostSystem

/// Requests through TLS to real daemons, from a process of its own.
///
/// The bounds are multiples of what Kubernetes reaches. Where its programs are given, it answers
/// the same requests in turns with podmesh; else they are multiples of what Kubernetes 1.36.2 with
/// etcd 3.6 once reached on a machine of 2 cores.
package struct APIBench: Sendable {
    private let isQuick: Bool
    private let directory: String
    private let kubernetes: String?
    private let usesTokens: Bool

    /// - Parameters:
    ///   - kubernetes: the folder with its programs.
    ///   - usesTokens: false for an administrator's client certificate.
    package init(isQuick: Bool, directory: String, kubernetes: String?, usesTokens: Bool) {
        self.usesTokens = usesTokens
        self.isQuick = isQuick
        self.directory = directory
        self.kubernetes = kubernetes
    }

    /// One load, before it is measured.
    private struct Line {
        var name: String
        var operation: LoadSettings.Operation
        var subject: LoadSettings.Subject
        var connections: Int
        var clientsOfEach = 1
        /// Whatever the others use.
        var usesCertificate = false
        /// At least so many times the rate of Kubernetes.
        var factor = 0.0
        /// What Kubernetes once reached: a rate, and its 99th percentile where that is known.
        var recorded: (rate: Double, slowest: Double?) = (0, nil)
    }

    /// Pods come last: a scheduler is busy with them for long afterwards.
    private static let lines = [
        Line(
            name: "GET of 1.7 KB, 32 connections", operation: .read, subject: .document,
            connections: 32, factor: 8, recorded: (5_560, 19)),
        Line(
            name: "LIST of 500 Pods, 4 connections", operation: .read, subject: .podList,
            connections: 4, factor: 5, recorded: (88, nil)),
        Line(
            name: "POST of a ConfigMap, one connection", operation: .write, subject: .configMap,
            connections: 1, factor: 3, recorded: (789, nil)),
        Line(
            name: "POST of a ConfigMap, 16 connections", operation: .write, subject: .configMap,
            connections: 16, factor: 6, recorded: (2_206, nil)),
        Line(
            name: "POST of a Pod, 16 connections", operation: .write, subject: .pod,
            connections: 16, factor: 6, recorded: (1_185, nil)),
    ]

    private static let selection = Line(
        name: "LIST of 10 Pods by a label", operation: .read, subject: .selection, connections: 4)

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        FileLimit.raise()
        var table = FigureTable(peer: "Kubernetes")
        // What was measured is worth seeing, whatever fails later.
        defer { print(table.text) }
        try await withClusters(of: 1, hasPeer: true) { clusters in
            try measureWatchDelay(clusters, &table)
            if usesTokens { try measureTokenCost(clusters[0], &table) }
            try measureRates(clusters, &table)
        }
        try await withClusters(of: 1, hasPeer: true) { try measureMemory($0, &table) }
        try await withClusters(of: 1, 1) { try measureCrowd($0, &table) }
        for share in [250, 1] {
            try await withClusters(of: 1) { try measureWatchMemory($0[0], share: share, &table) }
        }
        try await withClusters(of: 3, 1) { try measureVoters($0, &table) }
        return table.isEveryBoundMet
    }

    /// Runs clusters of podmesh with so many voters each, and behind them Kubernetes where that is
    /// wanted and there.
    private func withClusters(
        of sizes: Int..., hasPeer: Bool = false, _ body: ([BenchCluster]) throws -> Void
    ) async throws {
        let folder = try Cleanup.temporaryFolder("api", in: directory)
        defer { try? FileTree.remove(folder) }
        let network = try BenchNetwork(count: sizes.reduce(2, +), prefix: "podmesh-bench")
        defer { network.remove() }
        var all: [any RaftServers] = []
        defer { for servers in all { servers.stop() } }
        var next = 0
        for size in sizes {
            all.append(
                try await PodmeshServers(count: size, from: next, network: network, folder: folder))
            next += size
        }
        if hasPeer, let kubernetes {
            tellProgress("starting Kubernetes…")
            all.append(
                try KubernetesServers(
                    programs: kubernetes, machine: next, network: network, folder: folder))
        }
        try body(
            all.map {
                var cluster = BenchCluster(servers: $0, network: network, folder: folder)
                if usesTokens { try cluster.requestToken() }
                return cluster
            })
    }

    private func measureTokenCost(_ cluster: BenchCluster, _ table: inout FigureTable) throws {
        var administrator = cluster
        administrator.token = nil
        let found = try measure(Self.lines[0], [cluster, administrator])
        table.append(
            Figure(
                "GET with a token, of the rate with an administrator's certificate", .ratio,
                found[0].rate / found[1].rate, bound: .atLeast(0.9)))
    }

    private func measureRates(_ clusters: [BenchCluster], _ table: inout FigureTable) throws {
        for cluster in clusters { try cluster.makeListed() }
        for line in Self.lines {
            let found = try measure(line, clusters)
            let (ours, theirs) = (found[0], found.dropFirst().first)
            table.append(
                Figure(
                    line.name, .perSecond, ours.rate, peer: theirs?.rate,
                    bound: theirs == nil
                        ? .atLeast(line.factor * line.recorded.rate)
                        : .atLeastTimesPeer(line.factor)))
            table.append(Figure("    median", .milliseconds, ours.median, peer: theirs?.median))
            table.append(
                Figure(
                    "    99th percentile", .milliseconds, ours.slowest, peer: theirs?.slowest,
                    bound: theirs == nil
                        ? line.recorded.slowest.map(Figure.Bound.atMost) : .atMostTimesPeer(1)))
            // What else the machine does changes this the least.
            table.append(
                Figure(
                    "    CPU of the servers, each", .microseconds, ours.processor,
                    peer: theirs?.processor))
        }
    }

    /// A figure that may be a fifth of that of Kubernetes.
    private func fifth(
        _ name: String, _ unit: Figure.Unit, _ values: [Double], recorded: Double
    ) -> Figure {
        let peer = values.dropFirst().first
        return Figure(
            name, unit, values[0], peer: peer,
            bound: peer == nil ? .atMost(recorded / 5) : .atMostTimesPeer(0.2))
    }

    /// With as many objects as Kubernetes was once measured with.
    private func measureMemory(_ clusters: [BenchCluster], _ table: inout FigureTable) throws {
        let early = try clusters.map { try $0.residentBytes }
        table.append(fifth("resident memory at the start", .bytes, early, recorded: 497e6))
        for cluster in clusters {
            try cluster.makeListed()
            try cluster.makeCrowd()
        }
        let late = try clusters.map { try $0.residentBytes }
        table.append(
            fifth("    with 7,000 Pods and 13,000 ConfigMaps", .bytes, late, recorded: 1_259e6))
    }

    /// Reads in a cluster that holds many other objects, in turns with one that does not.
    private func measureCrowd(_ clusters: [BenchCluster], _ table: inout FigureTable) throws {
        for cluster in clusters {
            try cluster.makeListed()
            try cluster.create(10, .selection)
        }
        try clusters[0].makeCrowd()
        for line in Self.lines.filter({ $0.operation == .read }) + [Self.selection] {
            let found = try measure(line, clusters)
            // Two runs of the same differ by up to a fifth.
            table.append(
                Figure(
                    "among those, of the rate without: \(line.name)", .ratio,
                    found[0].rate / found[1].rate, bound: .atLeast(0.8)))
        }
    }

    private func measureWatchDelay(_ clusters: [BenchCluster], _ table: inout FigureTable) throws {
        let line = Line(
            name: "50 watches told of an update", operation: .write, subject: .watched,
            connections: 50)
        let told = try measure(line, clusters)
        table.append(
            fifth("\(line.name): median", .milliseconds, told.map(\.median), recorded: 5.4))
        table.append(fifth("    99th percentile", .milliseconds, told.map(\.slowest), recorded: 18))
    }

    /// - Parameter share: how many watches each connection has.
    private func measureWatchMemory(
        _ cluster: BenchCluster, share: Int, _ table: inout FigureTable
    ) throws {
        let line = Line(
            name: "memory of 10,000 watches, \(share) a connection", operation: .write,
            subject: .watched, connections: 10_000 / share, clientsOfEach: share,
            usesCertificate: true)
        tellProgress("\(line.name)…")
        let daemon = cluster.servers.processes[0]
        let before = try daemon.settledBytes()
        _ = try load(line, cluster)
        table.append(
            Figure(
                line.name, .bytes, daemon.peakBytes.map { Double($0 - before) },
                bound: .atMost(200e6)))
    }

    /// Three voters in turns with one.
    private func measureVoters(_ clusters: [BenchCluster], _ table: inout FigureTable) throws {
        for cluster in clusters { try cluster.makeListed() }
        for line in Self.lines {
            let found = try measure(line, clusters)
            table.append(Figure("three voters: \(line.name)", .perSecond, found[0].rate))
            table.append(
                Figure(
                    "    of the rate of one voter", .ratio, found[0].rate / found[1].rate,
                    bound: .atLeast(2.0 / 3)))
            table.append(
                Figure("    CPU of the servers, each", .microseconds, found[0].processor))
        }
    }

    /// What a load found: operations in a second, milliseconds of one, and the microseconds of
    /// processor time that the servers used for each.
    private struct Finding {
        var rate, median, slowest, processor: Double
    }

    /// The medians of rounds in which the clusters take turns.
    private func measure(_ line: Line, _ clusters: [BenchCluster]) throws -> [Finding] {
        tellProgress("\(line.name)…")
        let rounds = try (0..<(isQuick ? 3 : 5)).map { _ in
            try clusters.map { cluster in
                Self.waitUntilIdle(clusters)
                return try load(line, cluster)
            }
        }
        return clusters.indices.map { index in
            func median(_ figure: (Finding) -> Double) -> Double {
                var samples = Samples(rounds.map { figure($0[index]) })
                return samples.median() ?? 0
            }
            return Finding(
                rate: median(\.rate), median: median(\.median), slowest: median(\.slowest),
                processor: median(\.processor))
        }
    }

    /// Lets schedulers and garbage collectors finish what the last turn has left them, for up to
    /// 30 s. It would otherwise slow the next turn, which is the other side's.
    private static func waitUntilIdle(_ clusters: [BenchCluster]) {
        func used() -> Double { clusters.reduce(0) { $0 + $1.servers.processorSeconds } }
        for _ in 0..<120 {
            let before: Double = used()
            usleep(250_000)
            if used() - before < 0.04 { return }
        }
    }

    private func load(_ line: Line, _ cluster: BenchCluster) throws -> Finding {
        var settings = try cluster.settings(line.operation, line.subject, line.connections)
        settings.clients *= line.clientsOfEach
        if !line.usesCertificate { settings.token = cluster.token }
        settings.seconds = isQuick ? 1 : 2
        let before = cluster.servers.processorSeconds
        let result = try cluster.network.load(settings, in: cluster.folder)
        if result.failures > 0 { tellProgress("  \(result.failures) failed") }
        // The warm-up counts like the rest.
        let share = settings.seconds / (settings.seconds + settings.warmUpSeconds)
        let used = (cluster.servers.processorSeconds - before) * share
        return Finding(
            rate: result.rate, median: result.median, slowest: result.percentile99,
            processor: used * 1e6 / Double(max(1, result.operations)))
    }
}

/// Servers that run, and the objects that are made before they are measured.
private struct BenchCluster {
    let servers: any RaftServers
    let network: BenchNetwork
    let folder: String
    /// What measured requests authenticate with; nil for the certificate.
    var token: String?

    mutating func requestToken() throws {
        var settings = try settings(.write, .pod, 1)
        settings.wantsToken = true
        token = try network.load(settings, in: folder).token
    }

    /// Of all processes.
    var residentBytes: Double {
        get throws { Double(try servers.processes.reduce(0) { try $0 + $1.settledBytes() }) }
    }

    func settings(
        _ operation: LoadSettings.Operation, _ subject: LoadSettings.Subject, _ connections: Int
    ) throws -> LoadSettings {
        var settings = try servers.settings(.kubernetes, operation)
        (settings.subject, settings.clients) = (subject, connections)
        settings.connections = connections
        settings.run = String(UInt32.random(in: 0 ... .max), radix: 16)
        return settings
    }

    /// Makes the 500 Pods that are listed, in a namespace of their own.
    func makeListed() throws {
        try create(1, .namespace)
        try create(500, .podList)
    }

    func makeCrowd() throws {
        tellProgress("7,000 Pods and 13,000 ConfigMaps…")
        try create(6_500, .pod)
        try create(13_000, .configMap)
    }

    func create(_ count: Int, _ subject: LoadSettings.Subject) throws {
        let connections = count.isMultiple(of: 10) ? 10 : 1
        var settings = try settings(.write, subject, connections)
        settings.countOfEach = count / connections
        _ = try network.load(settings, in: folder)
    }
}
