import Base

/// One of the two threads that run a daemon's cores.
package enum DaemonThread: Sendable, Hashable {
    case state
    case liveness
}

/// When such a thread can work, and what waits for it.
final class VirtualThread {
    let kind: DaemonThread
    /// It is in a step that does not end, while the other goes on.
    var isStalled: Bool = false
    var busyUntil: Instant = .zero
    /// What arrived while it was paused, stalled or busy, in order.
    var backlog: [Delivery] = []
    /// When the armed wake-up comes, in the world's time.
    var armedAt: Instant?
    /// The other thread has woken it.
    var isWoken: Bool = false

    init(_ kind: DaemonThread) { self.kind = kind }

    /// The daemon's process has ended or begun.
    func reset() { (isStalled, backlog, armedAt, isWoken) = (false, [], nil, false) }
}
