import APIServer
import Base
import Daemon
import Gossip
import HTTP
import HostSystem
import JSON
import NIOCore
import NIOHTTP1
import NodeConfiguration
import Objects
import Raft
import Services

/// What the dashboard asks a node beyond the Kubernetes API. Both work without a quorum.
///
///     GET /podmesh/v1/gossip?watch=true                   members and their changes, as lines
///     GET /api/v1/nodes/NAME/proxy/stats/dns/TYPE/NAME    that node's DNS response
extension DaemonShell {
    static let gossipPath: String = ClusterRoutes.prefix + "gossip"

    private static let gossipWatchesMax: Int = 64
    private static let gossipCheckPeriod: TimeAmount = .milliseconds(100)
    /// Round-trip times and learners change without a change of status.
    private static let gossipRefreshPeriod: Span = .seconds(2)
    /// The client then reconnects, and is authorized again.
    private static let gossipWatchTimeout: Span = .minutes(5)

    /// What the client of a gossip watch was told last.
    private struct GossipWatch: Sendable {
        let exchange: HTTPExchange
        let end: Instant
        var refresh: Instant
        var sequence: Int64 = 0
        var leader: MachineName?
    }

    /// Takes over a request that the core has rejected with 404; false for any other path.
    ///
    /// The core authenticates and authorizes a request, and passes it on to the node that it
    /// names, before it finds that it does not know the path. So this client may read it.
    func serveDiagnostics(to client: ClientExchange) -> Bool {
        guard client.request.head.method == .GET else { return false }
        let (path, query): (String, String) = APIFront.split(client.request.head.uri)
        let dnsPrefix: String = "/api/v1/nodes/\(configuration.name)/proxy/stats/dns/"
        if path == Self.gossipPath, query == "watch=true" {
            beginGossipWatch(for: client)
        } else if path.hasPrefix(dnsPrefix) {
            let lookup: DNSLookup = DNSLookup(zone: core.services.zone)
            send(lookup.response(to: path.dropFirst(dnsPrefix.count)), to: client)
        } else {
            return false
        }
        return true
    }

    private func send(_ response: APIResponse, to client: ClientExchange) {
        auditor?.write(client.audit?.completed(response, at: .now))
        client.exchange.respond(response)
    }

    private func beginGossipWatch(for client: ClientExchange) {
        guard gossipWatchCount < Self.gossipWatchesMax else {
            let error: StatusError = StatusError(
                .tooManyRequests, "too many open gossip watches; close a dashboard",
                retryAfterSeconds: 1)
            return send(.status(error), to: client)
        }
        gossipWatchCount += 1
        if let audit = client.audit { auditor?.follow(audit, client.exchange) }
        client.exchange.beginStream(
            code: 200, headers: [("content-type", "application/json"), HTTPExchange.cacheControl])
        let now: Instant = .now
        let end: Instant = now + Self.gossipWatchTimeout
        advance(GossipWatch(exchange: client.exchange, end: end, refresh: now))
    }

    private func advance(_ previous: GossipWatch) {
        var watch: GossipWatch = previous
        let now: Instant = .now
        guard watch.exchange.channel.isActive, now < watch.end else {
            gossipWatchCount -= 1
            return watch.exchange.endStream()
        }
        let leader: MachineName? = core.raft.leader
        if watch.refresh <= now || watch.sequence != gossipHistory.sequence
            || watch.leader != leader
        {
            let sealer: DatagramSealer = sealer
            let view: JSON = [
                "time": .string(WallTime.now.rfc3339Micro),
                "epoch": .string(String(core.configuration.epoch)),
                "members": MembersReport(core: core, now: now, traffic: sealer.traffic).json,
                "changes": gossipHistory.json(after: watch.sequence),
            ]
            watch.exchange.write(view.bytes + [UInt8(ascii: "\n")])
            (watch.sequence, watch.leader) = (gossipHistory.sequence, leader)
            watch.refresh = now + Self.gossipRefreshPeriod
        }
        eventLoop.scheduleTask(in: Self.gossipCheckPeriod) { [watch] in
            self.assumeIsolated { $0.advance(watch) }
        }
    }
}
