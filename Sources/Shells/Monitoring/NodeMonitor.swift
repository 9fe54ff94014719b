import APIServer
import Base
import ContainerRuntime
import Diagnosis
import Foundation
package import HTTP
import HostSystem
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Objects
import PodLogs

/// What every node tells servers about its logs, its Pods' sockets and its disks.
package final class NodeMonitor: Sendable {
    enum Request: Codable {
        case logs(LogQuery)
        case listeners(podUID: String, containerID: String)
        case check

        /// In a header, which no log has.
        var headers: [(String, String)] { [(NodeMonitor.header, Base64.encodeForURL(jsonBytes))] }
    }

    package static let path: String = "/podmesh/v1/monitor"
    private static let header: String = "x-podmesh-monitor"
    /// Each has a thread.
    private static let searchesMax: Int = 128
    private static let outstandingBytesMax: Int = 256 << 10

    private let host: MonitorHost
    private let searchCount: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

    package init(_ host: MonitorHost) { self.host = host }

    /// Returns false unless a server asks in its own name, or root on this node.
    package func respond(to http: HTTPRequest, _ exchange: HTTPExchange) -> Bool {
        guard (http.isFromMachine && !http.isForwarded) || http.connection == .administrator,
            let bytes = http.header(Self.header).flatMap(Base64.decodeFromURL),
            let request = try? JSONDecoder().decode(Request.self, from: Data(bytes))
        else { return false }
        Task {
            do {
                switch request {
                case .logs(let query): try await search(query, exchange)
                case .listeners(let uid, let id):
                    exchange.respond(json: try await listeners(ofPod: uid, container: id))
                case .check: exchange.respond(json: await host.daemon.nodeCheck)
                }
            } catch {
                exchange.refuse(error as? StatusError ?? StatusError(.internalError, "\(error)"))
            }
        }
        return true
    }

    private func listeners(ofPod uid: String, container id: String) async throws -> Set<Listener> {
        let groups: [String] = await host.daemon.cgroups(ofPod: uid)
        return try await onThreadOfItsOwn {
            guard id.allSatisfy(\.isHexDigit),
                let tables = PodSockets.tables(ofContainer: id, in: groups)
            else { throw StatusError(.notFound, "the container does not run") }
            return Set(tables.flatMap { Listener.all(in: $0, transport: $1) })
        }
    }

    private func search(_ query: LogQuery, _ exchange: HTTPExchange) async throws {
        let selector: LabelExpression = try LabelExpression(parsing: query.selector)
        defer { searchCount.withLockedValue { $0 -= 1 } }
        let count: Int = searchCount.withLockedValue { count in
            count += 1
            return count
        }
        guard count <= Self.searchesMax, let logs = host.logs else {
            throw StatusError(.tooManyRequests, "too many searches are running")
        }
        exchange.beginStream(code: 200, headers: [("content-type", "text/plain")])
        do {
            try await onThreadOfItsOwn {
                var sentAt: Instant = .now
                var search: LogSearch = try LogSearch(query, in: logs) { labels in
                    selector.matches { labels[$0] }
                } send: { bytes in
                    guard !bytes.isEmpty || Instant.now - sentAt >= .seconds(1) else { return }
                    exchange.relay(bytes.isEmpty ? LogWire.pulse : bytes)
                    var pause: UInt32 = 250
                    while exchange.outstandingBytes > Self.outstandingBytesMax,
                        exchange.channel.isActive
                    {
                        usleep(pause)
                        pause = min(2 * pause, 100_000)
                    }
                    guard exchange.channel.isActive else { throw CancellationError() }
                    sentAt = .now
                }
                try search.run()
            }
            exchange.endStream()
        } catch {
            if !(error is CancellationError) { host.logger.warning("cannot search logs: \(error)") }
            exchange.channel.close(promise: nil)
        }
    }
}
