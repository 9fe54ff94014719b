import Dispatch
package import HostSystem
import Synchronization

/// The thread that writes the log. Batches that wait while it syncs are made durable together by
/// the next single sync (group commit), and are answered together.
///
/// After the first failure everything is answered with that failure, until a batch replaces the
/// whole log.
package final class DiskWriter: Sendable {
    /// What one `persist` asks for.
    package struct Batch: Sendable {
        /// Names the batch in its answer.
        package var sequence: UInt64
        let byteCount: Int
        /// Called on the writer's thread.
        let records: @Sendable () -> [[UInt8]]
        /// The records are the whole log from now on, and everything before may be deleted.
        package var replacesLog: Bool

        init(
            sequence: UInt64, byteCount: Int, replacesLog: Bool,
            records: @escaping @Sendable () -> [[UInt8]]
        ) {
            self.sequence = sequence
            self.byteCount = byteCount
            self.records = records
            self.replacesLog = replacesLog
        }

        package init(sequence: UInt64, records: [[UInt8]], replacesLog: Bool = false) {
            let byteCount: Int = records.reduce(0) { $0 + $1.count }
            self.init(sequence: sequence, byteCount: byteCount, replacesLog: replacesLog) {
                records
            }
        }
    }

    /// Called on the writer's thread, in the order of submission: the result is that of everything
    /// up to and with that batch.
    package typealias Completion = @Sendable (UInt64, Result<Void, ShellError>) -> Void

    private struct Queue {
        var batches: [Batch] = []
        var bytes = 0
        var isDraining = false
        var failure: ShellError?
    }

    /// The default of `waitingBytesMax`.
    package static let waitingBytesMax = 268_435_456

    private let thread = DispatchQueue(label: "podmesh.disk")
    private let queue = Mutex(Queue())
    /// Locked only by the writer's thread, so nobody ever waits for it.
    private let log: Mutex<WriteAheadLog>
    private let waitingBytesMax: Int
    private let completed: Completion

    /// Batches over `waitingBytesMax` in all are a failure of the disk: it does not keep up, and
    /// what is refused leaves a hole that nothing may be written behind.
    package init(
        log: sending WriteAheadLog, waitingBytesMax: Int = DiskWriter.waitingBytesMax,
        completed: @escaping Completion
    ) {
        self.log = Mutex(log)
        self.waitingBytesMax = waitingBytesMax
        self.completed = completed
    }

    /// Hands a batch over and returns at once.
    package func submit(_ batch: Batch) {
        let mustStart = queue.withLock { queue in
            // What replaces the log is as long as the log is, which tells nothing of the device.
            if !batch.replacesLog {
                queue.bytes += batch.byteCount
            } else if queue.failure != nil {
                (queue.failure, queue.batches, queue.bytes) = (nil, [], 0)
            }
            if queue.bytes > waitingBytesMax, queue.failure == nil {
                queue.failure = ShellError(
                    .other, "write the WAL",
                    underlying: "more than \(waitingBytesMax) bytes are pending; the disk is too"
                        + " slow or stalled. Check the kernel log.")
            }
            if queue.failure != nil {
                // Nothing is written any more; only whom to answer is kept.
                queue.batches = [Batch(sequence: batch.sequence, records: [])]
            } else {
                queue.batches.append(batch)
            }
            defer { queue.isDraining = true }
            return !queue.isDraining
        }
        // A leader whose writes are late hands over.
        if mustStart { thread.async { ThreadPriority.liveness.during(self.drain) } }
    }

    /// Seals with the newest of these keys from now on, and writes the whole log anew with it. What
    /// comes meanwhile waits.
    func reseal(
        with keys: StorageKeys, completed: @escaping @Sendable (Result<Void, ShellError>) -> Void
    ) {
        thread.async { [self] in
            let result = log.withLock { log -> Result<Void, ShellError> in
                do throws(ShellError) {
                    return .success(try log.reseal(with: keys))
                } catch {
                    return .failure(error)
                }
            }
            if case .failure(let error) = result {
                queue.withLock { $0.failure = $0.failure ?? error }
            }
            completed(result)
        }
    }

    private func drain() {
        while let (batches, failure) = takeWaiting(), let last = batches.last {
            if let failure = failure ?? write(batches) {
                queue.withLock { $0.failure = failure }
                completed(last.sequence, .failure(failure))
            } else {
                completed(last.sequence, .success(()))
            }
        }
    }

    private func takeWaiting() -> ([Batch], ShellError?)? {
        queue.withLock { queue in
            guard !queue.batches.isEmpty else {
                queue.isDraining = false
                return nil
            }
            defer {
                queue.batches = []
                queue.bytes = 0
            }
            return (queue.batches, queue.failure)
        }
    }

    /// Everything at once, or nothing is acknowledged. What waits before a batch that replaces the
    /// log is made durable with it, or by being needless.
    private func write(_ batches: [Batch]) -> ShellError? {
        log.withLock { log in
            do throws(ShellError) {
                for batch in batches {
                    if batch.replacesLog {
                        try log.replace(with: batch.records())
                    } else {
                        log.append(batch.records())
                    }
                }
                try log.sync()
                return nil
            } catch {
                return error
            }
        }
    }
}
