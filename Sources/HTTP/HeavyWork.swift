import NIOConcurrencyHelpers
import NIOCore
package import NIOPosix

/// Does what takes long of a request away from the event loops, which connections share. Clients
/// take turns: of each, one job is with the threads at a time.
package final class HeavyWork<Client: Hashable & Sendable>: Sendable {
    private typealias Job = (bytes: Int, work: @Sendable () -> Void)

    private struct Queue {
        /// Behind the one that is with the threads.
        var jobs = CircularBuffer<Job>()
        var bytes = 0
    }

    private struct State {
        var queues: [Client: Queue] = [:]
        var bytes = 0
    }

    private let threads: NIOThreadPool
    private let bytesMax: Int
    private let state = NIOLockedValueBox(State())

    /// - Parameter bytesMax: what the jobs of all clients may hold; one client has a quarter.
    package init(on threads: NIOThreadPool, bytesMax: Int) {
        self.threads = threads
        self.bytesMax = bytesMax
    }

    /// False, and the work is not done, when too much waits.
    package func submit(
        holding bytes: Int, for client: Client, _ work: @escaping @Sendable () -> Void
    ) -> Bool {
        let (isTaken, isFirst) = state.withLockedValue { state in
            let held = state.queues[client]?.bytes
            guard state.bytes < bytesMax, held ?? 0 < bytesMax / 4 else { return (false, false) }
            state.bytes += bytes
            state.queues[client, default: Queue()].bytes += bytes
            if held != nil { state.queues[client]?.jobs.append((bytes, work)) }
            return (true, held == nil)
        }
        if isFirst { run((bytes, work), of: client) }
        return isTaken
    }

    private func run(_ job: Job, of client: Client) {
        threads.submit { [self] _ in
            job.work()
            let next = state.withLockedValue { state in
                state.bytes -= job.bytes
                state.queues[client]?.bytes -= job.bytes
                let next = state.queues[client]?.jobs.popFirst()
                if next == nil { state.queues[client] = nil }
                return next
            }
            if let next { run(next, of: client) }
        }
    }
}
