import APIServer
import Base
import HostSystem
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// The threads for work that takes too long for the state loop or a connection's thread.
/// ``FairShareQueue`` decides whose job is next.
package enum ScanThreads {
    package typealias Job = @Sendable () -> Void

    private static let queue: NIOLockedValueBox<FairShareQueue<Job>> =
        NIOLockedValueBox(FairShareQueue())
    private static let threads: NIOThreadPool = {
        let threads = NIOThreadPool(numberOfThreads: max(2, min(16, System.coreCount)))
        threads.start()
        return threads
    }()

    /// - Parameter exchange: nil for the node's own work, which counts as one more user's.
    package static func run(for exchange: HTTPExchange?, _ job: @escaping Job) {
        let client: FairShareQueue<Job>.Client = FairShareQueue<Job>.Client(
            user: exchange.map { HeavyWorkPolicy.client(of: $0.credential) } ?? [0],
            connection: exchange?.connectionNumber ?? 0)
        queue.withLockedValue { $0.add(job, for: client) }
        // The pool runs this once for each job, but the queue chooses which.
        threads.submit { _ in
            guard let (job, client) = queue.withLockedValue({ $0.next() }) else { return }
            // The state loop may have started the pool, which then has inherited its priority.
            ThreadPriority.daemon.apply()
            let start: Instant = .now
            job()
            let time: Span = Instant.now - start
            queue.withLockedValue { $0.charge(time, to: client) }
        }
    }
}
