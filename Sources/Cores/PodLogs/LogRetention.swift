package import Base

/// Decides which of a node's kept logs go.
package struct LogRetention: Sendable {
    package struct File: Sendable, Equatable {
        package let path: String
        package let namespace: String
        package let cost: Int64
        package let keptAt: WallTime

        package init(path: String, namespace: String, bytes: Int64, keptAt: WallTime) {
            (self.path, self.namespace, self.keptAt) = (path, namespace, keptAt)
            cost = LogRetention.cost(ofBytes: bytes)
        }
    }

    /// How often ``expired(_:at:_:)`` is to be asked.
    package static let period: Span = .minutes(60)
    private static let grace: Span = .minutes(24 * 60)

    package let bytesMax: Int64
    private let duration: Span
    /// Since when there have been files that should long have gone.
    private var overdueSince: Instant?

    package init(days: Int, megabytes: Int) {
        duration = .minutes(24 * 60 * Int64(days))
        bytesMax = days == 0 ? 0 : Int64(megabytes) << 20
    }

    /// A small file also takes a directory, a record and the time of each search.
    package static func cost(ofBytes bytes: Int64) -> Int64 { max(bytes, 32 << 10) }

    /// A file that seems to have been due for hours may only be seen by a wrong clock, or have been
    /// kept under one. It gets a day's grace.
    package mutating func expired(_ files: [File], at wall: WallTime, _ now: Instant) -> [File] {
        let due: [File] = files.filter { wall - $0.keptAt > duration }
        let timely: [File] = due.filter { wall - $0.keptAt <= duration + Self.period * 2 }
        overdueSince = timely.count == due.count ? nil : overdueSince ?? now
        guard let since = overdueSince, now - since >= Self.grace else { return timely }
        overdueSince = nil
        return due
    }

    /// The files that must go for the others to fit. The largest namespace loses its oldest first.
    package static func excess(_ files: [File], over budget: Int64) -> [File] {
        var shares: [(cost: Int64, files: [File])] = Dictionary(grouping: files, by: \.namespace)
            .sorted { $0.key < $1.key }.map { _, files in
                (
                    files.reduce(0) { $0 + $1.cost },
                    files.sorted { ($0.keptAt, $0.path) > ($1.keptAt, $1.path) }
                )
            }
        var total: Int64 = shares.reduce(0) { $0 + $1.cost }
        var excess: [File] = []
        while total > budget,
            let largest = shares.indices.max(by: { shares[$0].cost < shares[$1].cost }),
            let oldest = shares[largest].files.popLast()
        {
            shares[largest].cost -= oldest.cost
            total -= oldest.cost
            excess.append(oldest)
        }
        return excess
    }
}
