import JSON
import NIOCore
import NIOHTTP1
import NIOPosix
import Objects
import Synchronization

/// The client of ``SchedulerBench``, which runs in a process of its own. It creates Pods as fast as
/// the API takes them, and watches for their bindings.
package struct SchedulingLoad: Codable, Sendable {
    package struct Result: Codable, Sendable {
        let bound: Int
        /// How many Nodes got a Pod.
        let nodes: Int
        /// From the first request to the last binding.
        let seconds: Double
    }

    var host: String
    var port: Int
    var identity: ClientIdentity
    /// Creates the Nodes first, and shows that the scheduler has started.
    var isWarmUp: Bool
    var pods: Int
    /// Bindings after this time do not count.
    var secondsMax: Double

    static let nodes: Int = 500
    private static let connections: Int = 32

    private var server: PodConnection.Settings {
        PodConnection.Settings(host: host, port: port, identity: identity)
    }

    private var namespace: String { isWarmUp ? "warm-up" : "measured" }
    private var path: String { "/api/v1/namespaces/\(namespace)/pods" }

    package func run() async throws -> Result {
        if isWarmUp { try await createNodes() }
        let home: JSON = Self.object("Namespace", namespace)
        try await send([.post("/api/v1/namespaces", home)])
        // Where a controller runs, it may be first.
        let account: JSON = Self.object("ServiceAccount", "default")
        try await send([.post("/api/v1/namespaces/\(namespace)/serviceaccounts", account)], or: 409)
        let requests: [ExchangeHandler.Request] = (0..<pods).map { .post(path, Self.pod($0)) }
        let bindings: Bindings = Bindings()
        let watch: Task<Void, Never> = Task { await follow(bindings) }
        defer { watch.cancel() }
        bindings.begin(countingFor: secondsMax)
        let clock: Stopwatch = Stopwatch()
        try await send(requests)
        while bindings.result.bound < pods, clock.elapsedSeconds < secondsMax {
            try await Task.sleep(for: .milliseconds(20))
        }
        if let error = bindings.error { throw BenchError("the watch of Pods failed: \(error)") }
        guard bindings.result.bound > 0 else { throw BenchError("no Pod was bound") }
        return bindings.result
    }

    /// A busy server ends a watch that lags, so it is resumed as an informer would.
    private func follow(_ bindings: Bindings) async {
        while !Task.isCancelled {
            let request: ExchangeHandler.Request = .get(
                "\(path)?watch=true&fieldSelector=spec.nodeName%21%3D"
                    + "&resourceVersion=\(bindings.resume())")
            let end: EventLoopPromise<[ExchangeHandler.Answer]> = NIOSingletons.posixEventLoopGroup
                .any().makePromise()
            do {
                let channel: any Channel = try await PodConnection.connect(
                    server, ExchangeHandler([request], onBytes: bindings.take, promise: end))
                defer { channel.close(promise: nil) }
                _ = try await end.futureResult.get()
            } catch {
                end.fail(error)
                return bindings.fail(error)
            }
        }
    }

    /// Registers Ready Nodes, and takes off the taint that admission puts on each new one, as a
    /// node controller would.
    private func createNodes() async throws {
        let nodes: [JSON] = (0..<Self.nodes).map(Self.node)
        try await send(nodes.map { .post("/api/v1/nodes", $0) })
        try await send(
            nodes.indices.map {
                ExchangeHandler.Request(
                    method: .PUT, path: "/api/v1/nodes/node-\($0)", body: nodes[$0].bytes)
            })
    }

    /// - Parameter code: what is no error besides success.
    private func send(_ requests: [ExchangeHandler.Request], or code: Int? = nil) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for part in 0..<min(Self.connections, requests.count) {
                let own: [ExchangeHandler.Request] = stride(
                    from: part, to: requests.count, by: Self.connections
                ).map { requests[$0] }
                group.addTask {
                    for response in try await PodConnection.perform(own, server)
                    where response.code >= 300 && response.code != code {
                        let text: String = String(decoding: response.body, as: UTF8.self)
                        throw BenchError("a request was rejected: \(text)")
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    private static func object(_ kind: String, _ name: String) -> JSON {
        ["apiVersion": "v1", "kind": .string(kind), "metadata": ["name": .string(name)]]
    }

    private static func node(_ number: Int) -> JSON {
        var node: JSON = object("Node", "node-\(number)")
        node[path: ["metadata", "labels"]] = [
            "kubernetes.io/hostname": .string("node-\(number)"),
            "topology.kubernetes.io/zone": .string("zone-\(number % 3)"),
        ]
        node["spec"] = ["podCIDR": .string("10.\(128 + number / 256).\(number % 256).0/24")]
        let resources: JSON = ["cpu": "16", "memory": "64Gi", "pods": "110"]
        node["status"] = [
            "capacity": resources, "allocatable": resources,
            "conditions": [["type": "Ready", "status": "True"]],
        ]
        return node
    }

    private static func pod(_ number: Int) -> JSON {
        var pod: JSON = object("Pod", "pod-\(number)")
        let resources: JSON = ["requests": ["cpu": "100m", "memory": "128Mi"]]
        pod["spec"] = ["containers": [["name": "c", "image": "busybox", "resources": resources]]]
        return pod
    }
}

/// Counts the Pods that a watch of bound Pods shows.
private final class Bindings: Sendable {
    private struct State {
        var line: [UInt8] = []
        var clock: Stopwatch = Stopwatch()
        var secondsMax: Double = 0
        var pods: Set<String> = []
        var version: String = ""
        var error: (any Error)?
        var nodes: Set<String> = []
        var seconds: Double = 0
    }

    private let state: Mutex<State> = Mutex(State())

    var result: SchedulingLoad.Result {
        state.withLock { .init(bound: $0.pods.count, nodes: $0.nodes.count, seconds: $0.seconds) }
    }

    var error: (any Error)? { state.withLock { $0.error } }

    func fail(_ error: any Error) { state.withLock { $0.error = error } }

    /// The resourceVersion at which the next watch begins.
    func resume() -> String {
        state.withLock { state in
            state.line = []
            return state.version
        }
    }

    func begin(countingFor seconds: Double) {
        state.withLock { ($0.clock, $0.secondsMax) = (Stopwatch(), seconds) }
    }

    func take(_ bytes: [UInt8]) {
        state.withLock { state in
            var rest: ArraySlice<UInt8> = bytes[...]
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                state.line += rest[..<end]
                rest = rest[(end + 1)...]
                Self.count(try? JSON(parsing: state.line), &state)
                state.line.removeAll(keepingCapacity: true)
            }
            state.line += rest
        }
    }

    private static func count(_ event: JSON?, _ state: inout State) {
        let seconds: Double = state.clock.elapsedSeconds
        let pod: Pod = Pod(event?["object"] ?? [:])
        // An error has no version, so the next watch begins with all bound Pods.
        state.version = pod.metadata.resourceVersion
        guard seconds <= state.secondsMax, let node = pod.nodeName,
            state.pods.insert(pod.name).inserted
        else { return }
        state.nodes.insert(node)
        state.seconds = seconds
    }
}
