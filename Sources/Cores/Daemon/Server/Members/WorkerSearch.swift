import Base

/// When the leader looks for workers: for one that gossips a new address at that address, and for
/// one that gossip has lost at its recorded address, because it may know no server's any more.
struct WorkerSearch: Sendable {
    /// The live workers that gossip another address than their recorded one.
    var displaced: Set<MachineName> = []
    private(set) var deadline: Instant?
    /// A worker that keeps changing its address must not set the pace.
    private var earliest: Instant = .zero

    static let period: Span = .seconds(5)

    mutating func lookAgain(at instant: Instant) {
        deadline = min(deadline ?? .distantFuture, max(instant, earliest))
    }

    mutating func didLook(isDone: Bool, at now: Instant) {
        deadline = isDone ? nil : now + Self.period
        if !isDone { earliest = now + .seconds(1) }
    }
}
