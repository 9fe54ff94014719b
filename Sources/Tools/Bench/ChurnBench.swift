import Foundation
import JSON
import Objects

/// Whether memory, file descriptors and disk use level off while Pods and Services come, change and
/// go on three real daemons. No name is used twice, so whatever is kept by name shows.
package struct ChurnBench: Sendable {
    private let changes: Int
    private let directory: String

    private static let nodes: Int = 3
    /// A round has a namespace with this many Pods for each of its Services.
    private static let services: Int = 24
    private static let podsPerService: Int = 4
    private static let patches: Int = 38
    /// Each object is also created and deleted. The kubelets' and controllers' writes are extra.
    private static let roundChanges: Int = services * (1 + podsPerService) * (patches + 2)
    private static let clients: Int = 8
    /// The peak of the last third over that of the middle third.
    private static let growthMax: Double = 1.1

    package init(changes: Int, directory: String) {
        self.changes = changes
        self.directory = directory
    }

    /// Measures and prints; false when a bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        let cluster: MockCluster = try MockCluster(nodesMax: Self.nodes, in: directory)
        try await cluster.grow(to: Self.nodes)
        let gauges: [(name: String, unit: Figure.Unit, read: (Int) throws -> Double)] = [
            ("memory", .bytes, { try cluster.metric("process_resident_memory_bytes", of: $0) }),
            ("file descriptors", .count, { try cluster.metric("process_open_fds", of: $0) }),
            ("disk", .bytes, cluster.diskBytes),
        ]
        let rounds: Int = max(3, (changes + Self.roundChanges - 1) / Self.roundChanges)
        // By gauge and by third of the run, over all nodes.
        var peaks: [[Double]] = gauges.map { _ in [0, 0, 0] }
        let watch: Stopwatch = Stopwatch()
        for round in 0..<rounds {
            try await churn(in: "round-\(round)", cluster)
            var texts: [String] = []
            for (number, gauge) in gauges.enumerated() {
                let values: [Double] = try (0..<Self.nodes).map(gauge.read)
                let third: Int = round * 3 / rounds
                peaks[number][third] = values.reduce(peaks[number][third], max)
                texts.append("\(gauge.name) " + values.map(gauge.unit.text).joined(separator: " "))
            }
            tellProgress("\((round + 1) * Self.roundChanges): \(texts.joined(separator: ", "))")
        }
        var table: FigureTable = FigureTable()
        table.append(Figure("changes", .count, Double(rounds * Self.roundChanges)))
        table.append(Figure("    took", .seconds, watch.elapsedSeconds))
        for (gauge, peaks) in zip(gauges, peaks) {
            table.append(Figure("\(gauge.name): peak of the first third", gauge.unit, peaks[0]))
            table.append(Figure("    of the second", gauge.unit, peaks[1]))
            table.append(
                Figure(
                    "    of the last", gauge.unit, peaks[2],
                    bound: .atMost(peaks[1] * Self.growthMax)))
        }
        try await cluster.remove()
        print(table.text)
        return table.isEveryBoundMet
    }

    private func churn(in namespace: String, _ cluster: MockCluster) async throws {
        let api: PlainConnection = try cluster.connect()
        try api.request(
            "POST", Resource.namespaces.path(), ["metadata": ["name": .string(namespace)]])
        try await cluster.wait(for: "the ServiceAccount") {
            try api.request("GET", Resource.serviceAccounts.path(in: namespace) + "/default") != []
        }
        let objects: [(path: String, object: JSON)] = (0..<Self.services).flatMap { service in
            [(Resource.services.path(in: namespace), Self.service(service))]
                + (0..<Self.podsPerService).map {
                    (Resource.pods.path(in: namespace), Self.pod($0, of: service))
                }
        }
        try await perform(objects.map { [("POST", $0.path, $0.object)] }, cluster)
        try await cluster.wait(for: "the Pods to be Ready") {
            try cluster.list(Pod.self).count(where: \.isReady) == Self.services
                * Self.podsPerService
        }
        try await perform(
            objects.map { path, object in
                let path: String = "\(path)/\(ObjectMeta(object["metadata"] ?? [:]).name)"
                return (0..<Self.patches).map { ("PATCH", path, Self.patch($0)) }
                    + [("DELETE", path, nil)]
            }, cluster)
        try await cluster.wait(for: "the Pods to end") { try cluster.list(Pod.self).isEmpty }
        // With it go the round's Events, which would stay for an hour.
        try api.request("DELETE", "\(Resource.namespaces.path())/\(namespace)")
    }

    private typealias Request = (method: String, path: String, body: JSON?)

    /// Spreads the sequences over the clients, and the clients over the nodes.
    private func perform(_ sequences: [[Request]], _ cluster: MockCluster) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for client in 0..<Self.clients {
                let socket: String = cluster.socket(of: client % Self.nodes)
                let requests: [Request] = stride(
                    from: client, to: sequences.count, by: Self.clients
                )
                .flatMap { sequences[$0] }
                group.addTask { try await Self.send(requests, to: socket) }
            }
            try await group.waitForAll()
        }
    }

    /// On a thread of its own, because the connection blocks.
    private static func send(_ requests: [Request], to socket: String) async throws {
        try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                continuation.resume(
                    with: Result {
                        let api: PlainConnection = try PlainConnection(socket: socket)
                        for (method, path, body) in requests { try api.request(method, path, body) }
                    })
            }
        }
    }

    /// Takes a Pod out of its Service for a third of the time.
    private static func patch(_ number: Int) -> JSON {
        let serves: Bool = number * 3 / patches != 1
        return [
            "metadata": [
                "labels": ["serves": .string("\(serves)")],
                "annotations": ["change": .string("\(number)")],
            ]
        ]
    }

    private static func labels(_ service: Int) -> JSON {
        ["app": .string("app-\(service)"), "serves": "true"]
    }

    private static func service(_ number: Int) -> JSON {
        [
            "metadata": ["name": .string("app-\(number)")],
            "spec": ["selector": labels(number), "ports": [["port": 80]]],
        ]
    }

    private static func pod(_ number: Int, of service: Int) -> JSON {
        [
            "metadata": ["name": .string("app-\(service)-\(number)"), "labels": labels(service)],
            "spec": ["containers": [["name": "main", "image": "busybox", "command": ["httpd"]]]],
        ]
    }
}
