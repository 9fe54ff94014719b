package import Objects

/// Which work of a request leaves the event loops, and whose share it counts against.
package enum HeavyWorkPolicy {
    /// Bodies and responses from this size on take milliseconds to parse or encode.
    package static let bytesMin: Int = 64 * 1024

    /// The response to a request that ``HeavyWorkQueue`` rejects.
    package static let rejection: StatusError = StatusError(
        .tooManyRequests, "Too many requests, please try again later.", retryAfterSeconds: 1)

    /// Clients without a verified identity share one queue.
    package static func client(of credential: Credential) -> [UInt8] {
        switch credential {
        case .user(let user): Array(user.name.utf8)
        case .token(let claims): claims.text
        case .none, .bootstrapToken, .invalid: []
        }
    }

    /// Administrators often share one certificate, so each of their connections takes its own
    /// turns. Another user would gain a share of the memory with each connection.
    package static func client(of credential: Credential, on connection: Int) -> [UInt8] {
        guard case .user(let user) = credential, user.isMaster else {
            return client(of: credential)
        }
        return [0] + String(connection).utf8
    }
}

/// Decides which slow jobs run, wait or are shed. Clients take turns.
///
/// Invariants:
/// 1. A client with jobs has exactly one running. Every accepted job is handed out once, in the
///    order of its client's submissions.
/// 2. `bytes` is what the running and waiting jobs hold. A job is rejected once that has reached
///    `bytesMax`, or its client's part a quarter of it. So a job of any size can get through.
package struct HeavyWorkQueue<Client: Hashable & Sendable, Job: Sendable>: Sendable {
    package enum Verdict: Sendable {
        /// Run the job now, then call ``HeavyWorkQueue/finish(for:)``.
        case run
        case queued
        case rejected
    }

    private struct Lane {
        var runningBytes: Int
        /// Of the running job and the waiting ones.
        var bytes: Int
        /// A queue of two stacks: `due` has the oldest job last.
        var due: [(job: Job, bytes: Int)] = []
        var arrived: [(job: Job, bytes: Int)] = []

        mutating func add(_ job: Job, holding count: Int) {
            bytes += count
            arrived.append((job, count))
        }

        mutating func startNext() -> Job? {
            bytes -= runningBytes
            if due.isEmpty {
                swap(&due, &arrived)
                due.reverse()
            }
            let next: (job: Job, bytes: Int)? = due.popLast()
            runningBytes = next?.bytes ?? 0
            return next?.job
        }
    }

    private let bytesMax: Int
    private var lanes: [Client: Lane] = [:]
    package private(set) var bytes: Int = 0

    package init(bytesMax: Int) { self.bytesMax = bytesMax }

    package mutating func submit(_ job: Job, holding count: Int, for client: Client) -> Verdict {
        let held: Int? = lanes[client]?.bytes
        guard bytes < bytesMax, held ?? 0 < bytesMax / 4 else { return .rejected }
        bytes += count
        guard held != nil else {
            lanes[client] = Lane(runningBytes: count, bytes: count)
            return .run
        }
        lanes[client]?.add(job, holding: count)
        return .queued
    }

    /// The client's running job is done. Returns its next job, which must now run.
    package mutating func finish(for client: Client) -> Job? {
        bytes -= lanes[client]?.runningBytes ?? 0
        let next: Job? = lanes[client]?.startNext()
        if next == nil { lanes[client] = nil }
        return next
    }
}
