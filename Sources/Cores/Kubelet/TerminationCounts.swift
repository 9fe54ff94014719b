import JSON

/// How many containers ended in which way while the daemon ran, as their statuses tell it.
package struct TerminationCounts: Sendable, Equatable {
    package struct End: Sendable, Hashable {
        /// Such as `init_container`.
        package var containerType: String
        package var exitCode: Int64
        package var reason: String

        package init(containerType: String, exitCode: Int64, reason: String) {
            self.containerType = containerType
            self.exitCode = exitCode
            self.reason = reason
        }
    }

    private var counts: [End: UInt64]

    package init(_ counts: [End: UInt64] = [:]) { self.counts = counts }

    /// Always in the same order.
    package var sorted: [(end: End, count: UInt64)] {
        counts.map { (end: $0.key, count: $0.value) }.sorted {
            ($0.end.containerType, $0.end.exitCode, $0.end.reason)
                < ($1.end.containerType, $1.end.exitCode, $1.end.reason)
        }
    }

    private static let lists = [
        ("initContainerStatuses", "init_container"), ("containerStatuses", "container"),
        ("ephemeralContainerStatuses", "ephemeral_container"),
    ]

    /// Counts the containers of a Pod that have ended since the status before this one
    /// (`checkAndRecordTerminations`).
    mutating func note(_ status: JSON, after previous: JSON) {
        for (list, type) in Self.lists {
            for container in status[list]?.array ?? [] {
                guard let end = container["state"]?["terminated"] else { continue }
                let known = previous[list]?.array?.first { $0["name"] == container["name"] }
                guard known?["state"]?["terminated"] == nil else { continue }
                let kind = End(
                    containerType: type, exitCode: end["exitCode"]?.integer ?? 0,
                    reason: end["reason"]?.string ?? "")
                counts[kind, default: 0] += 1
            }
        }
    }
}
