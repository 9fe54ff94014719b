import APIServer
import NIOConcurrencyHelpers
package import NIOPosix

/// Does what takes long of a request away from the event loops, which connections share. Clients
/// take turns: of each, one job is with the threads at a time.
package final class HeavyWork<Client: Hashable & Sendable>: Sendable {
    private typealias Job = @Sendable () -> Void

    private let threads: NIOThreadPool
    private let queue: NIOLockedValueBox<HeavyWorkQueue<Client, Job>>

    /// - Parameter bytesMax: what the jobs of all clients may hold; one client has a quarter.
    package init(on threads: NIOThreadPool, bytesMax: Int) {
        self.threads = threads
        queue = NIOLockedValueBox(HeavyWorkQueue(bytesMax: bytesMax))
    }

    /// False, and the work is not done, when too much waits.
    package func submit(
        holding bytes: Int, for client: Client, _ work: @escaping @Sendable () -> Void
    ) -> Bool {
        let verdict = queue.withLockedValue { $0.submit(work, holding: bytes, for: client) }
        if verdict == .run { run(work, of: client) }
        return verdict != .rejected
    }

    private func run(_ job: @escaping Job, of client: Client) {
        threads.submit { [self] _ in
            job()
            if let next = queue.withLockedValue({ $0.finish(for: client) }) {
                run(next, of: client)
            }
        }
    }
}
