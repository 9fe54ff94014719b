import Base
import Gossip
import Identity
import Objects
import Raft
import Store

/// A worker's side of its feed (``WorkerMessage``): it chooses a server, leaves one that is
/// suspected or silent, and carries the worker's requests.
///
/// Each worker ranks the servers by a hash, and drifts back to its first. So a server's death
/// displaces only that server's share of the workers.
struct FeedClient: Sendable {
    enum Effect {
        case send(MachineName, WorkerMessage)
        /// One consistent change of the view.
        case apply([FeedBatch.Entry], FeedBatch.Position)
        case respond(Ticket, WorkerResult)
        /// The server pushes gossip from the hello on, even without a quorum. What the worker has
        /// missed must be fetched.
        case greeted(MachineName)
    }

    private struct Session: Sendable {
        let server: MachineName
        let number: UInt64
        var heardAt: Instant
        var nextPollAt: Instant = .distantFuture
        var batchCount: UInt64 = 0
        var polledCount: UInt64 = 0
        var requestCount: UInt64 = 0
        var entries: [FeedBatch.Entry] = []
        var tickets: [UInt64: Ticket] = [:]
        var isStreaming: Bool = false
    }

    private var session: Session?
    private let name: MachineName
    /// Those that gossip takes for alive, by rank.
    private var servers: [MachineName] = []
    /// The server of the last session, which is tried last.
    private var former: MachineName?
    private var nextAttemptAt: Instant = .zero
    /// Until then it stays, because the server that it prefers may be the one that was silent.
    private var nextMoveAt: Instant = .zero
    private var waiting: [(ticket: Ticket, request: WorkerRequest, until: Instant)] = []
    private var random: Random
    private let pollPeriod: Span
    private let requestTimeout: Span

    /// At each poll, so that a server that has returned gets its workers one by one.
    private static let moveChance: Double = 0.02
    private static let lost: StatusError = StatusError(
        .timeout, "no server has responded; the cluster may have no quorum")

    init(_ configuration: DaemonConfiguration, random: Random) {
        name = configuration.name
        self.random = random
        pollPeriod = configuration.raft.electionTimeoutMin
        requestTimeout = configuration.limits.writeTimeout
    }

    /// Nil while the view is not being kept up to date.
    var server: MachineName? { session?.isStreaming == true ? session?.server : nil }
    /// Whether a server has begun to send the view.
    var isReceiving: Bool { session?.batchCount ?? 0 > 0 }

    /// An election, during which no server responds, takes up to two periods.
    private var silenceMax: Span { pollPeriod * 4 }

    var deadline: Instant? {
        let own: Instant? =
            session.map { min($0.nextPollAt, $0.heardAt + silenceMax) }
            ?? (servers.isEmpty ? nil : nextAttemptAt)
        return waiting.first.map { min($0.until, own ?? .distantFuture) } ?? own
    }

    mutating func note(_ member: GossipMember, into out: inout [Effect]) {
        guard !member.isWorker || servers.contains(member.name) else { return }
        let first: MachineName? = servers.first
        servers.removeAll { $0 == member.name }
        if member.status == .alive, !member.isWorker {
            servers = (servers + [member.name]).sorted { (rank($0), $0) < (rank($1), $1) }
            // A worker that starts hears of its seed before the other servers.
            if first != servers.first, session?.isStreaming == false { end(into: &out) }
        } else if session?.server == member.name, !servers.isEmpty || !member.isLive {
            end(into: &out)
        }
    }

    private func rank(_ server: MachineName) -> UInt64 {
        var hash: StableHash = StableHash()
        hash.combine(server.text)
        hash.combine(name.text)
        return hash.value
    }

    mutating func request(
        _ request: WorkerRequest, _ ticket: Ticket, at now: Instant, into out: inout [Effect]
    ) {
        waiting.append((ticket, request, now + requestTimeout))
        sendRequests(into: &out)
    }

    /// A lease that has ended begins again only when the feed has reached the leader's log.
    mutating func hurry(at now: Instant) {
        guard let session, session.isStreaming else { return }
        self.session?.nextPollAt = min(session.nextPollAt, now + pollPeriod / 8)
    }

    mutating func wake(at now: Instant, into out: inout [Effect]) {
        for expired in waiting.prefix(while: { $0.until <= now }) {
            out.append(.respond(expired.ticket, .failure(Self.lost)))
        }
        waiting.removeAll { $0.until <= now }
        if let session, now - session.heardAt >= silenceMax {
            nextMoveAt = now + .minutes(1)
            end(into: &out)
        }
        if let session, session.nextPollAt <= now {
            if let first = servers.first, first != session.server, session.isStreaming,
                session.tickets.isEmpty, nextMoveAt <= now, random.chance(Self.moveChance)
            {
                end(into: &out)
            }
            poll(at: now, into: &out)
        }
        guard session == nil, nextAttemptAt <= now,
            let server = servers.first(where: { $0 != former }) ?? servers.first
        else { return }
        let fresh: Session = Session(server: server, number: random.next(), heardAt: now)
        session = fresh
        nextAttemptAt = now + pollPeriod
        out += [.send(server, .hello(session: fresh.number)), .greeted(server)]
    }

    mutating func receive(
        _ message: ServerMessage, from server: MachineName, _ snapshot: Snapshot, at now: Instant,
        into out: inout [Effect]
    ) {
        guard let current = session, current.server == server else { return }
        switch message {
        case .ready(current.number) where current.nextPollAt == .distantFuture:
            let held: [HeldDocument] = snapshot.list(.everything).map {
                HeldDocument(key: $0.key, digest: $0.document.digest)
            }
            session?.heardAt = now
            session?.nextPollAt = now + pollPeriod
            out.append(.send(server, .held(session: current.number, held)))
        case .batch(current.number, current.batchCount + 1, let batch):
            take(batch, at: now, into: &out)
        case .batch(current.number, (current.batchCount + 1)..., _), .reset(current.number):
            end(into: &out)
        case .ready, .batch, .reset: break
        }
    }

    private mutating func take(_ batch: FeedBatch, at now: Instant, into out: inout [Effect]) {
        guard var current = session.take() else { return }
        current.heardAt = now
        current.batchCount += 1
        current.entries += batch.entries
        if let position = batch.position {
            out.append(.apply(current.entries, position))
            (current.entries, current.isStreaming) = ([], true)
        }
        for response in batch.responses {
            guard let ticket = current.tickets.removeValue(forKey: response.number) else {
                continue
            }
            out.append(.respond(ticket, response.result))
        }
        session = current
        // The server sends only so many batches ahead.
        if current.batchCount >= current.polledCount + 4 { poll(at: now, into: &out) }
        sendRequests(into: &out)
    }

    private mutating func poll(at now: Instant, into out: inout [Effect]) {
        guard let current = session else { return }
        session?.nextPollAt = now + pollPeriod
        session?.polledCount = current.batchCount
        let message: WorkerMessage = .poll(
            session: current.number, batches: current.batchCount, requests: current.requestCount)
        out.append(.send(current.server, message))
    }

    private mutating func sendRequests(into out: inout [Effect]) {
        guard session?.isStreaming == true, var current = session.take() else { return }
        for (ticket, request, _) in waiting {
            current.requestCount += 1
            current.tickets[current.requestCount] = ticket
            let message: WorkerMessage = .request(
                session: current.number, number: current.requestCount, request)
            out.append(.send(current.server, message))
        }
        (waiting, session) = ([], current)
    }

    private mutating func end(into out: inout [Effect]) {
        guard let ended = session.take() else { return }
        former = ended.server
        for (_, ticket) in ended.tickets.sorted(by: { $0.key < $1.key }) {
            out.append(.respond(ticket, .failure(Self.lost)))
        }
    }
}
