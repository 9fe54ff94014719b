package import APIServer
import Base

/// Work that takes too long for the state loop, and so runs on a scan thread: a list of a large
/// collection, an evaluation that was abandoned as costly, or a piece of a watch's replay.
package struct Scan: Sendable {
    package enum Outcome: Sendable {
        /// For the client. ``DaemonInput/scanned(_:_:)`` follows without a result.
        case response(APIResponse)
        /// For ``DaemonInput/scanned(_:_:)``.
        case result(ScanResult)
    }

    /// Whether the scan's ticket is that of a client. A controller's or kubelet's write has none.
    package let isOfClient: Bool
    private let work: @Sendable () -> Outcome

    init(isOfClient: Bool = true, _ work: @escaping @Sendable () -> Outcome) {
        (self.isOfClient, self.work) = (isOfClient, work)
    }

    /// A pure function, which any thread may call.
    package func evaluate() -> Outcome { work() }
}

/// What the core goes on with after a scan.
package struct ScanResult: Sendable {
    enum Content: Sendable {
        /// Of the pending entry with that number.
        case request(Ticket, APIOutcome)
        case write(Ticket, WriteOutcome)
        case replayed([UInt8], rest: WatchReplay)
    }

    let content: Content

    init(_ content: Content) { self.content = content }
}

/// Whose list is next. The few that run at a time are shared out by priority levels and flows as
/// the seats of requests are, so a client that lists without pause keeps others waiting for a few
/// lists, not for all of its own.
struct ScanQueue: Sendable {
    private(set) var seats: FairnessCore
    private var waiting: [Ticket: APIRequest] = [:]
    /// Of the bodies of those that wait.
    private(set) var waitingBytes = 0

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
        if arrival == .queued {
            waiting[ticket] = request
            waitingBytes += request.body.count
        }
        return arrival
    }

    /// Returns those that may run in place of a scan that is done.
    mutating func finish(_ ticket: Ticket) -> [Turn] { start(seats.finish(ticket)) }

    /// A scan that runs keeps its seat until it is done.
    mutating func cancel(_ ticket: Ticket) -> [Turn] {
        take(ticket) == nil ? [] : start(seats.finish(ticket))
    }

    /// Those that have waited too long.
    mutating func expired(at now: Instant) -> [Ticket] {
        seats.expired(at: now).filter { take($0) != nil }
    }

    private mutating func start(_ tickets: [Ticket]) -> [Turn] {
        tickets.compactMap { ticket in take(ticket).map { (ticket, $0) } }
    }

    private mutating func take(_ ticket: Ticket) -> APIRequest? {
        guard let request = waiting.removeValue(forKey: ticket) else { return nil }
        waitingBytes -= request.body.count
        return request
    }
}
