package import Base

/// Makes a busy daemon loop read its sockets.
///
/// A NIO event loop polls for I/O only once its task queue is empty. Under load the disk and the
/// runtime queue a task during every turn, so probes and heartbeats would lie unread for as long
/// as the load lasts. A turn that is scheduled slightly in the future lets the queue run empty.
package struct TurnPacer: Sendable {
    private static let busyMax: Span = .milliseconds(10)
    private static let pause: Span = .microseconds(200)

    /// The time spent in turns since the last pause.
    private var busy: Span = .zero
    private var pauseEnd: Instant?

    package init() {}

    package mutating func noteTurn(from start: Instant, to end: Instant) {
        busy = busy + (end - start)
        guard busy >= Self.busyMax else { return }
        (busy, pauseEnd) = (.zero, end + Self.pause)
    }

    /// How long the next turn must wait; nil when it may begin at once.
    package mutating func takeDelay(at now: @autoclosure () -> Instant) -> Span? {
        guard let end = pauseEnd.take(), now() < end else { return nil }
        return Self.pause
    }
}
