import Base
import HTTP
import HostSystem
import JSON
import UserClient

/// One response to the page that carries several sources, because a browser opens only six
/// connections to a server. Each line is a frame with the name of its `source`, and the time `at`
/// which it arrived here in milliseconds since 1970.
struct Feed: Sendable {
    /// While the page is so far behind, nothing more is read from the API.
    private static let outstandingBytesMax: Int = 1 << 20

    let exchange: HTTPExchange

    /// Returns when its task is cancelled.
    func run(_ sources: [String: any Source], from client: APIClient) async {
        exchange.beginStream(code: 200, headers: [("content-type", "application/x-ndjson")])
        await withDiscardingTaskGroup { group in
            for (name, source) in sources {
                group.addTask { await source.run(client) { try await send($0, as: name) } }
            }
        }
    }

    private func send(_ frames: [JSON], as source: String) async throws {
        let now: WallTime = .now
        var bytes: [UInt8] = []
        for var frame in frames {
            frame["source"] = .string(source)
            frame["at"] = .integer(now.seconds * 1_000 + Int64(now.nanoseconds / 1_000_000))
            frame.write(into: &bytes)
            bytes.append(UInt8(ascii: "\n"))
        }
        exchange.write(bytes)
        while exchange.outstandingBytes > Self.outstandingBytesMax {
            try await Task.sleep(for: .milliseconds(10))
        }
    }
}

/// Tells `VIEW` with the server in use and its health, so often that the page notices silence.
struct LinkSource: Source {
    let failover: Failover
    let pause: Duration = .milliseconds(500)

    func read(from client: APIClient, into sink: Sink) async throws {
        let link: JSON = [
            "context": .string(client.configuration.context),
            "server": .string("\(client.server)"), "health": .string("\(failover.health)"),
        ]
        try await sink([["type": "VIEW", "object": link]])
    }
}
