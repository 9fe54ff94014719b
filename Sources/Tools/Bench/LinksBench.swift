import Base
import Foundation
import JSON
import Objects
import Simulator

/// Real daemons on throttled links: what a repair sends, beside the simulator's figures for the
/// same cluster, and whether a node can join with much state without harm to the others.
package struct LinksBench: Sendable {
    private let nodes: Int
    private let megabitsPerSecond: Int
    private let stateMegabytes: Int
    private let directory: String

    private static let podsPerNode: Int = 20
    /// Traffic is counted for so long at rest, and for as long after a death.
    private static let window: Span = .seconds(10)
    private static let deviationMax: Double = 0.25

    package init(nodes: Int, megabitsPerSecond: Int, stateMegabytes: Int, directory: String) {
        self.nodes = nodes
        self.megabitsPerSecond = megabitsPerSecond
        self.stateMegabytes = stateMegabytes
        self.directory = directory
    }

    /// Bytes on the wire in one window.
    private struct Traffic {
        let sentByLeader: Int
        let receivedByEachNode: Int
    }

    private struct Observation {
        let idle: Traffic
        let repair: Traffic
        let lostPods: Int

        func idleRate(_ part: (Traffic) -> Int) -> Double { Double(part(idle)) / window.seconds }

        func perPod(_ part: (Traffic) -> Int) -> Double {
            Double(part(repair) - part(idle)) / Double(lostPods)
        }
    }

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        var table: FigureTable = FigureTable(peer: "simulator")
        defer { print(table.text) }
        let (real, simulated): (Observation, Observation) = (try await observe(), try simulate())
        let parts: [(String, (Traffic) -> Int)] = [
            ("to each node", \.receivedByEachNode), ("from the leader", \.sentByLeader),
        ]
        var deviation: Double = 0
        for (name, part) in parts {
            let pairs: [(String, Double, Double)] = [
                ("each second at rest", real.idleRate(part), simulated.idleRate(part)),
                ("for a replaced Pod", real.perPod(part), simulated.perPod(part)),
            ]
            for (what, value, peer) in pairs {
                table.append(Figure("\(nodes) nodes: \(name), \(what)", .bytes, value, peer: peer))
                deviation = max(deviation, abs(peer - value) / value)
            }
        }
        table.append(
            Figure(
                "the simulator's largest deviation", .ratio, deviation,
                bound: .atMost(Self.deviationMax)))
        for figure in try await join() { table.append(figure) }
        return table.isEveryBoundMet
    }

    private var deployments: Int { nodes * Self.podsPerNode / ScaleTrial.replicas }

    private func simulate() throws -> Observation {
        tellProgress("simulating the same…")
        let trial: ScaleTrial = try ScaleTrial(
            seed: 1, nodes: nodes, deployments: deployments,
            bitsPerSecond: megabitsPerSecond * 1_000_000, cpuTime: ClusterBench.cpuTime)
        func traffic(_ load: ScaleTrial.Load) -> Traffic {
            Traffic(
                sentByLeader: load.leaderLink.bytesSent, receivedByEachNode: load.bytesToEachNode)
        }
        let idle: Traffic = traffic(try trial.idle(for: Self.window))
        let repair: ScaleTrial.Repair = try trial.kill(leader: false, observing: Self.window)
        return Observation(idle: idle, repair: traffic(repair.load), lostPods: repair.lostPods)
    }

    private func observe() async throws -> Observation {
        tellProgress("starting \(nodes) daemons…")
        let cluster: MockCluster = try MockCluster(nodesMax: nodes, in: directory)
        try cluster.network.throttle(megabitsPerSecond: megabitsPerSecond)
        try await cluster.grow(to: nodes)
        tellProgress("starting \(nodes * Self.podsPerNode) Pods…")
        for number in 0..<deployments {
            for (resource, object) in ScaleTrial.application(number) {
                let namespace: String? = ObjectMeta(object["metadata"] ?? [:]).namespace
                try cluster.connect().request(
                    "POST", resource.path(in: resource.isNamespaced ? namespace : nil), object)
            }
            try await cluster.wait(for: "the Pods to be Ready") {
                try cluster.list(Pod.self).count(where: \.isReady) > (number - 1)
                    * ScaleTrial.replicas
            }
        }
        try await Task.sleep(for: .seconds(20))
        let victim: Int = nodes - 1
        let lost: [Pod] = try cluster.list(Pod.self).filter { $0.nodeName == "node-\(victim)" }
        let idle: Traffic = try await traffic(of: cluster, without: victim)
        tellProgress("killing a learner…")
        try cluster.cutPower(of: victim)
        let repair: Traffic = try await traffic(of: cluster, without: victim)
        let replaced: [String] = try cluster.list(Pod.self).filter(\.isReady).compactMap(\.replaces)
        guard replaced.sorted() == lost.map(\.name).sorted() else {
            throw BenchError(
                "\(replaced.count) Pods were replaced, not the \(lost.count) that were lost; "
                    + "is the host overloaded?")
        }
        try await cluster.remove()
        return Observation(idle: idle, repair: repair, lostPods: lost.count)
    }

    /// Waits for one window. The leader is the node that sends most.
    private func traffic(of cluster: MockCluster, without victim: Int) async throws -> Traffic {
        let before: [(sent: Int, received: Int)] = try cluster.network.traffic()
        try await Task.sleep(for: .nanoseconds(Self.window.nanoseconds))
        var links: [(sent: Int, received: Int)] = zip(before, try cluster.network.traffic())
            .map { ($1.sent - $0.sent, $1.received - $0.received) }
        links.remove(at: victim)
        links.sort { $0.sent < $1.sent }
        let leader: Int = links.removeLast().sent
        return Traffic(
            sentByLeader: leader,
            receivedByEachNode: links.reduce(0) { $0 + $1.received } / links.count)
    }

    // MARK: A join

    /// A fourth node joins three that run a StatefulSet.
    private func join() async throws -> [Figure] {
        tellProgress("storing \(stateMegabytes) MB…")
        let cluster: MockCluster = try MockCluster(nodesMax: 4, in: directory)
        try await cluster.grow(to: 3)
        let api: PlainConnection = try cluster.connect()
        var random: Random = Random(seed: 1)
        for number in 0..<stateMegabytes * 2 {
            let bytes: [UInt8] = (0..<500_000).map { _ in
                UInt8(ascii: "a") + UInt8(random.below(26))
            }
            try api.request(
                "POST", Resource.configMaps.path(in: "default"),
                [
                    "metadata": ["name": .string("state-\(number)")],
                    "data": ["value": .string(String(decoding: bytes, as: UTF8.self))],
                ])
        }
        try api.request("POST", Resource.statefulSets.path(in: "default"), Self.statefulSet)
        try await cluster.wait(for: "the StatefulSet") {
            try cluster.list(Pod.self).count(where: \.isReady) == 3
        }
        try cluster.network.throttle(megabitsPerSecond: megabitsPerSecond)
        let harms: [(name: String, text: String)] = [
            ("suspicions", " is suspect"), ("false verdicts", " is failed"),
            ("Pods fenced", " was fenced"),
        ]
        let before: [Int] = harms.map { cluster.countInLogs($0.text) }
        let term: Double = try cluster.metric("podmesh_raft_term", of: 0)
        tellProgress("joining…")
        let watch: Stopwatch = Stopwatch()
        try await cluster.grow(to: 4)
        let seconds: Double = watch.elapsedSeconds
        let figures: [Figure] =
            [
                Figure("a node joins with \(stateMegabytes) MB: Ready after", .seconds, seconds),
                Figure(
                    "    bytes to it", .bytes, Double(try cluster.network.traffic()[3].received)),
                Figure(
                    "    elections", .count, try cluster.metric("podmesh_raft_term", of: 0) - term,
                    bound: .atMost(0)),
            ]
            + zip(harms, before).map { harm, count in
                Figure(
                    "    \(harm.name)", .count, Double(cluster.countInLogs(harm.text) - count),
                    bound: .atMost(0))
            }
        try await cluster.remove()
        return figures
    }

    private static let statefulSet: JSON = [
        "metadata": ["name": "db"],
        "spec": [
            "replicas": 3, "selector": ["matchLabels": ["app": "db"]],
            "template": [
                "metadata": ["labels": ["app": "db"]],
                "spec": ["containers": [["name": "main", "image": "busybox", "command": ["db"]]]],
            ],
        ],
    ]
}
