package import Base
import NIOConcurrencyHelpers

/// Runs a task's work after each signal and at a deadline. Signals that come meanwhile are merged.
package final class Wakeup: Sendable {
    private let signals: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
        AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    private let armedAt: NIOLockedValueBox<Instant?> = NIOLockedValueBox(nil)

    package init() {}

    package func signal() { signals.continuation.yield() }

    /// The work must ask again each time: a deadline after one that is pending is dropped.
    package func signal(at deadline: Instant?) {
        guard let deadline, deadline < .distantFuture else { return }
        armedAt.withLockedValue { armed in
            guard deadline < armed ?? .distantFuture else { return }
            armed = deadline
            Task {
                try? await Task.sleep(for: .nanoseconds((deadline - .now).nanoseconds))
                armedAt.withLockedValue { if $0 == deadline { $0 = nil } }
                signal()
            }
        }
    }

    /// Until the task is cancelled. In a flood of signals, work that is slow gets pauses.
    package func run(_ work: @Sendable () async -> Void) async {
        signal()
        for await _ in signals.stream {
            let start: Instant = .now
            await work()
            let pause: Span = min((.now - start) * 4, .seconds(1))
            if pause > .milliseconds(20) {
                try? await Task.sleep(for: .nanoseconds(pause.nanoseconds))
            }
        }
    }
}
