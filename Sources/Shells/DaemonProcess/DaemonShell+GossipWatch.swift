import APIServer
import Base
import Daemon
import Gossip
import HTTP
import HostSystem
import JSON
import NIOCore
import Objects
import Raft

/// `GET /podmesh/v1/gossip`: the members and their changes, as lines. It needs no quorum.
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

    func beginGossipWatch(_ ticket: Ticket) {
        guard gossipWatchCount < Self.gossipWatchesMax else {
            let error: StatusError = StatusError(
                .tooManyRequests, "too many open gossip watches; close a dashboard",
                retryAfterSeconds: 1)
            return respond(ticket, .status(error))
        }
        guard let client = exchanges.removeValue(forKey: ticket) else { return }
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
        let leader: MachineName? = liveness.status.raft?.leader
        if watch.refresh <= now || watch.sequence != gossipHistory.sequence
            || watch.leader != leader
        {
            let view: JSON = [
                "time": .string(WallTime.now.rfc3339Micro),
                "epoch": .string(String(core.configuration.epoch)),
                "members": MembersReport(self, at: now).json,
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
