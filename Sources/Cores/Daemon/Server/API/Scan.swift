package import APIServer
import Base
import Objects
import Store

/// A request that reads a large collection: a list, or a watch that begins with all objects. It
/// takes as long as the collection is large, so it is evaluated on a thread on which nothing else
/// waits, when ``ScanQueue`` gives it its turn.
package struct Scan: Sendable {
    package enum Outcome: Sendable {
        /// For the client. ``DaemonInput/scanned(_:_:)`` follows without a watch.
        case response(APIResponse)
        /// For ``DaemonInput/scanned(_:_:)``.
        case watch(ScannedWatch)
    }

    let request: APIRequest
    let api: APICore
    let snapshot: Snapshot
    let wall: WallTime
    let random: Random

    /// A pure function, which any thread may call.
    package func evaluate() -> Outcome {
        var random = random
        switch api.evaluate(request, snapshot: snapshot, at: wall, with: &random) {
        case .respond(let response): return .response(response)
        case .watch(var stream):
            let events = stream.initialEvents(snapshot)
            return .watch(ScannedWatch(stream: stream, initialEvents: events))
        default:
            return .response(.status(StatusError(.internalError, "a scan came to no objects")))
        }
    }
}

/// A watch that is to begin, and the objects that it begins with.
package struct ScannedWatch: Sendable {
    let stream: WatchStream
    let initialEvents: [UInt8]
}

/// Whose scan is next. The few that run at a time are shared out by priority levels and flows as
/// the seats of requests are, so a client that lists without pause keeps others waiting for a few
/// lists, not for all of its own.
struct ScanQueue: Sendable {
    private(set) var seats: FairnessCore
    private var waiting: [Ticket: APIRequest] = [:]
    /// Of the bodies of those that wait.
    private(set) var waitingBytes = 0
    /// Who asked for those that run, as long as the client is there.
    private var running: [Ticket: Credential] = [:]

    typealias Turn = (ticket: Ticket, request: APIRequest)

    init(seats: Int) {
        var limits = FairnessLimits()
        limits.seats = seats
        self.seats = FairnessCore(limits: limits)
    }

    mutating func configure(_ levels: [PriorityLevel]) -> [Turn] { start(seats.configure(levels)) }

    mutating func arrive(
        _ ticket: Ticket, _ request: APIRequest, _ flow: FlowIdentity?, at now: Instant
    ) -> FairnessCore.Arrival {
        let arrival = seats.arrive(ticket, flow, at: now)
        switch arrival {
        case .admitted: running[ticket] = request.credential
        case .queued:
            waiting[ticket] = request
            waitingBytes += request.body.count
        case .refused: break
        }
        return arrival
    }

    /// The client of a scan that is done, unless it is gone, and those that may run in its place.
    mutating func finish(_ ticket: Ticket) -> (client: Credential?, next: [Turn]) {
        (running.removeValue(forKey: ticket), start(seats.finish(ticket)))
    }

    /// A scan that runs keeps its seat until it is done.
    mutating func cancel(_ ticket: Ticket) -> [Turn] {
        running[ticket] = nil
        return take(ticket) == nil ? [] : start(seats.finish(ticket))
    }

    /// Those that have waited too long.
    mutating func expired(at now: Instant) -> [Ticket] {
        seats.expired(at: now).filter { take($0) != nil }
    }

    private mutating func start(_ tickets: [Ticket]) -> [Turn] {
        tickets.compactMap { ticket in
            guard let request = take(ticket) else { return nil }
            running[ticket] = request.credential
            return (ticket, request)
        }
    }

    private mutating func take(_ ticket: Ticket) -> APIRequest? {
        guard let request = waiting.removeValue(forKey: ticket) else { return nil }
        waitingBytes -= request.body.count
        return request
    }
}
