import JSON
import NIOCore
import OutboundHTTP
import UserClient

/// Something that is read from the API for as long as its task runs, and told as frames: JSON
/// objects with a `type`. A source that fails tells `ERROR`, with a `code` (0 without a response)
/// and a `message`, and tries again.
protocol Source: Sendable {
    typealias Sink = @Sendable ([JSON]) async throws -> Void

    /// How long to wait after ``read(from:into:)`` has returned.
    var pause: Duration { get }

    mutating func read(from client: APIClient, into sink: Sink) async throws
}

extension Source {
    /// Objects have at most 3 MiB.
    static var objectBytesMax: Int { 8 << 20 }

    func run(_ client: APIClient, into sink: Sink) async {
        var source: Self = self
        var delay: Duration
        repeat {
            let server: ServerAddress = client.server
            do {
                try await source.read(from: client, into: sink)
                delay = pause
            } catch is CancellationError {
                return
            } catch {
                let rejection: Rejection? = error as? Rejection
                let code: Int = rejection?.code ?? 0
                let message: String = rejection?.message ?? HTTPClient.reason(of: error)
                try? await sink([
                    ["type": "ERROR", "code": .integer(Int64(code)), "message": .string(message)]
                ])
                switch code {
                case _ where client.server != server: delay = .zero
                case 0: delay = .milliseconds(200)
                case 401, 403, 404: delay = .seconds(10)
                default: delay = .seconds(1)
                }
            }
        } while (try? await Task.sleep(for: delay)) != nil
    }
}

/// Tells `VIEW` whenever the server's view of gossip and Raft changes.
struct GossipSource: Source {
    let pause: Duration = .milliseconds(100)

    func read(from client: APIClient, into sink: Sink) async throws {
        let path: String = "/podmesh/v1/gossip"
        try await client.stream(path, lineBytesMax: Self.objectBytesMax) { lines in
            try await sink(lines.map { ["type": "VIEW", "object": try JSON(parsing: $0)] })
        }
    }
}

/// Tells `VIEW` with the nodes' CPU and memory usage. `metrics.k8s.io` has no watch.
struct UsageSource: Source {
    let pause: Duration = .seconds(10)

    func read(from client: APIClient, into sink: Sink) async throws {
        let response: HTTPClient.Response =
            try await client.get("/apis/metrics.k8s.io/v1beta1/nodes")
        guard response.code == 200 else {
            throw Rejection(code: response.code, body: response.body)
        }
        try await sink([["type": "VIEW", "object": try JSON(parsing: response.body)]])
    }
}

/// Tells `VIEW` with the alerts, the last week's outages and the unhealthy workloads.
struct HealthSource: Source {
    let pause: Duration = .seconds(2)
    /// Nil for all; the context's own takes over if the user may not see all.
    var namespace: String?

    mutating func read(from client: APIClient, into sink: Sink) async throws {
        let response: HTTPClient.Response = try await client.get(
            "/podmesh/v1/health?logs=true&namespace=\(namespace ?? "")", timeout: .seconds(10))
        if response.code == 403, namespace == nil {
            namespace = client.configuration.namespace
            return try await read(from: client, into: sink)
        }
        guard response.code == 200 else {
            throw Rejection(code: response.code, body: response.body)
        }
        try await sink([["type": "VIEW", "object": try JSON(parsing: response.body)]])
    }
}

/// Tells `BEGIN`, and then `LINES` with the end of a container's log and what is added to it.
struct LogSource: Source {
    let namespace: String
    let pod: String
    let container: String
    let pause: Duration = .seconds(5)

    func read(from client: APIClient, into sink: Sink) async throws {
        let path: String =
            "/api/v1/namespaces/\(namespace)/pods/\(pod)/log"
            + "?container=\(container)&tailLines=100&follow=true"
        try await client.stream(path, lineBytesMax: 4_096) { lines in
            let texts: [JSON] = lines.map { .string(String(decoding: $0, as: UTF8.self)) }
            try await sink([["type": lines.isEmpty ? "BEGIN" : "LINES", "lines": .array(texts)]])
        }
    }
}
