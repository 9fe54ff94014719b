import APIServer
import Base

/// The seats of API Priority and Fairness (KEP-1040), and the requests parked until one is free.
///
/// Invariants:
/// 1. A parked request waits in a fairness queue. It leaves once: by ``unpark(_:)`` when it gets a
///    seat or its client has gone, or by ``expire(at:)``.
/// 2. `parkedBytes` is the size of the parked bodies. A request that would take it over the limit
///    is rejected and holds no place in a queue.
struct SeatQueue: Sendable {
    enum Verdict {
        case admitted
        case parked
        case rejected
    }

    private var fairness: FairnessCore = FairnessCore()
    private var parked: [Ticket: APIRequest] = [:]
    private var parkedBytes: Int = 0

    var deadline: Instant? { fairness.deadline }

    /// - Parameter bytesMax: what all parked bodies together may hold at this moment.
    mutating func arrive(
        _ ticket: Ticket, _ request: APIRequest, _ flow: FlowIdentity?, bytesMax: Int,
        at now: Instant
    ) -> Verdict {
        switch fairness.arrive(ticket, flow, at: now) {
        case .admitted: return .admitted
        case .refused: return .rejected
        case .queued:
            guard parkedBytes + request.body.count <= bytesMax else {
                _ = fairness.finish(ticket)
                return .rejected
            }
            parked[ticket] = request
            parkedBytes += request.body.count
            return .parked
        }
    }

    /// Changes the priority levels. Returns the requests that now have a seat, to be unparked.
    mutating func configure(_ levels: [PriorityLevel]) -> [Ticket] { fairness.configure(levels) }

    /// Frees a seat or a place in a queue. Returns the requests that now have a seat, to be
    /// unparked.
    mutating func finish(_ ticket: Ticket) -> [Ticket] { fairness.finish(ticket) }

    /// Removes and returns the requests that have waited too long.
    mutating func expire(at now: Instant) -> [Ticket] {
        guard let deadline, deadline <= now else { return [] }
        var expired: [Ticket] = fairness.expired(at: now)
        expired.removeAll { unpark($0) == nil }
        return expired
    }

    /// Hands a request back; nil when it is not parked. Call ``finish(_:)`` when it is done.
    mutating func unpark(_ ticket: Ticket) -> APIRequest? {
        guard let request = parked.removeValue(forKey: ticket) else { return nil }
        parkedBytes -= request.body.count
        return request
    }
}
