package import Base

/// Decides which job the scan threads take next: one of the user who has lately had least of their
/// time, and of that user's connections, again the one that has had least. So a quiet client waits
/// for the jobs that are running, not for all that greedy ones have queued, even under one name.
///
/// It has no limit of its own. A job belongs to a request or watch, which has one at a time.
package struct FairShareQueue<Job: Sendable>: Sendable {
    package struct Client: Hashable, Sendable {
        let user: [UInt8]
        let connection: Int

        package init(user: [UInt8], connection: Int) {
            (self.user, self.connection) = (user, connection)
        }
    }

    private typealias Lane = [(arrival: UInt64, job: Job)]

    /// After so much work all past use is halved. So a client that was busy gets its turn although
    /// new connections keep coming, and those that have left are forgotten.
    private static var halfLife: Span { .seconds(4) }

    private var waiting: [[UInt8]: [Int: Lane]] = [:]
    private var usedByUser: [[UInt8]: Int64] = [:]
    private var usedByConnection: [Int: Int64] = [:]
    private var usedSinceHalving: Span = .zero
    private var arrivals: UInt64 = 0

    package init() {}

    package mutating func add(_ job: Job, for client: Client) {
        arrivals += 1
        waiting[client.user, default: [:]][client.connection, default: []].append((arrivals, job))
    }

    /// The caller runs the job and then calls ``charge(_:to:)``.
    package mutating func next() -> (job: Job, client: Client)? {
        var best: (rank: (Int64, Int64, UInt64), client: Client)?
        for (user, lanes) in waiting {
            let used: Int64 = usedByUser[user] ?? 0
            guard used <= best?.rank.0 ?? .max else { continue }
            for (connection, lane) in lanes {
                let rank: (Int64, Int64, UInt64) =
                    (used, usedByConnection[connection] ?? 0, lane.first?.arrival ?? 0)
                if let best, best.rank < rank { continue }
                best = (rank, Client(user: user, connection: connection))
            }
        }
        guard let client = best?.client,
            let job = waiting[client.user]?[client.connection]?.removeFirst().job
        else { return nil }
        if waiting[client.user]?[client.connection]?.isEmpty == true {
            waiting[client.user]?[client.connection] = nil
        }
        if waiting[client.user]?.isEmpty == true { waiting[client.user] = nil }
        return (job, client)
    }

    package mutating func charge(_ time: Span, to client: Client) {
        let microseconds: Int64 = time.nanoseconds / 1_000
        usedByUser[client.user, default: 0] += microseconds
        usedByConnection[client.connection, default: 0] += microseconds
        usedSinceHalving = usedSinceHalving + time
        guard usedSinceHalving >= Self.halfLife else { return }
        usedSinceHalving = .zero
        usedByUser = usedByUser.compactMapValues { $0 < 1_000 ? nil : $0 / 2 }
        usedByConnection = usedByConnection.compactMapValues { $0 < 1_000 ? nil : $0 / 2 }
    }
}
