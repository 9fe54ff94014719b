import Base
import ClusterSetup
import HTTP
import HostSystem
import JSON
import NIOConcurrencyHelpers
import NIOCore
import Objects
import OutboundHTTP
import PodLogs
import Store
import StoreViews

/// Asks every node for a client's logs, and sends that client what ``LogMerge`` makes of them.
final class LogRelay: Sendable {
    private struct Source {
        let number: Int
        /// Nil while the node is not being asked.
        var task: Task<Void, Never>?
        var heardAt: Instant = .now
        /// The client knows that its lines are missing.
        var isReported: Bool = false
    }

    private struct State {
        var merge: LogMerge = LogMerge()
        var sources: [String: Source] = [:]
    }

    private static let silenceMax: Span = .seconds(10)
    /// How often a client that follows is authorized again, and absent nodes are asked again.
    private static let reviewPeriod: Span = .seconds(2)
    private static let outstandingBytesMax: Int = 1 << 20

    private let host: MonitorHost
    private let query: LogQuery
    private let exchange: HTTPExchange
    private let startedAt: Instant = .now
    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    init(_ host: MonitorHost, _ query: LogQuery, _ exchange: HTTPExchange) {
        (self.host, self.query, self.exchange) = (host, query, exchange)
    }

    /// - Parameter isAllowed: whether the client still has its rights.
    func run(_ first: MonitorHost.View, isAllowed: () async -> Bool) async {
        exchange.beginStream(code: 200, headers: [("content-type", "text/plain")])
        defer {
            state.withLockedValue { for source in $0.sources.values { source.task?.cancel() } }
        }
        connect(first)
        var (reviewAt, pause): (Instant, Duration) = (.now + Self.reviewPeriod, .milliseconds(1))
        while exchange.channel.isActive {
            let isOver: Bool = state.withLockedValue { state in
                exchange.relay(state.merge.take(at: .now))
                for source in state.sources.values where .now - source.heardAt > Self.silenceMax {
                    source.task?.cancel()
                }
                return !query.follows && state.sources.values.allSatisfy { $0.task == nil }
            }
            if isOver { break }
            if reviewAt <= .now {
                reviewAt = .now + Self.reviewPeriod
                exchange.relay(LogWire.pulse)
                guard await isAllowed() else {
                    exchange.relay(LogWire.problem("you may no longer read these logs"))
                    break
                }
                if query.follows { connect(await host.daemon.monitorView) }
            }
            try? await Task.sleep(for: pause)
            pause = min(pause * 5 / 4, .milliseconds(50))
        }
        exchange.endStream()
    }

    private func connect(_ view: MonitorHost.View) {
        let nodes: [String] = view.daemon.snapshot.list(KeyRange(.nodes)).map(\.key.name)
        state.withLockedValue { state in
            let isFirst: Bool = state.sources.isEmpty
            for node in nodes where state.sources[node]?.task == nil {
                let number: Int = state.sources[node]?.number ?? state.merge.add(node: node)
                var query: LogQuery = query
                if !isFirst {
                    query.from = state.merge.resumption(of: number) ?? 0
                    (query.tail, query.since) = (nil, query.from > 0 ? nil : .now - startedAt)
                }
                state.sources[node, default: Source(number: number)].heardAt = .now
                state.sources[node]?.task = Task { [query] in
                    finish(node, number, await ask(node, number, query, view))
                }
            }
        }
    }

    /// Returns why the node's lines are incomplete.
    private func ask(_ node: String, _ number: Int, _ query: LogQuery, _ view: MonitorHost.View)
        async
        -> String?
    {
        guard let client = host.client(of: node, in: view) else { return "is down" }
        do {
            let rejection: HTTPClient.Response? = try await client.stream(
                NodeMonitor.path, headers: NodeMonitor.Request.logs(query).headers
            ) { try await receive($0, from: node, number) }
            guard let rejection else {
                return state.withLockedValue { $0.merge.isCaughtUp(number) }
                    ? nil : "has stopped early"
            }
            let object: Node = Node(
                view.daemon.snapshot[ObjectKey(.nodes, name: node)]?.parseObject() ?? [:])
            return object.olderVersion.map { "runs podmesh \($0.prefix(20))" }
                ?? "says \(quotedText(AdministrationClient.message(in: rejection)).prefix(200))"
        } catch is CancellationError {
            return "does not respond"
        } catch {
            return "has not responded in full (\(HTTPClient.reason(of: error)))"
        }
    }

    private func receive(_ bytes: [UInt8], from node: String, _ number: Int) async throws {
        try state.withLockedValue { state in
            guard state.merge.receive(bytes, from: number, at: .now) else {
                throw ShellError(.corrupt, "read its lines")
            }
            exchange.relay(state.merge.take(at: .now))
            state.sources[node]?.isReported = false
        }
        var pause: Duration = .microseconds(500)
        while true {
            let isFull: Bool = state.withLockedValue { state in
                state.sources[node]?.heardAt = .now
                return state.merge.isFull(number)
            }
            guard isFull || exchange.outstandingBytes > Self.outstandingBytesMax else { return }
            try await Task.sleep(for: pause)
            pause = min(pause * 2, .milliseconds(100))
        }
    }

    private func finish(_ node: String, _ number: Int, _ problem: String?) {
        state.withLockedValue { state in
            state.merge.end(number)
            state.sources[node]?.task = nil
            guard let problem, state.sources[node]?.isReported == false else { return }
            state.sources[node]?.isReported = true
            exchange.relay(LogWire.problem("node \(node) \(problem), so its logs are missing"))
        }
    }
}
