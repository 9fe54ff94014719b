import Base
import Objects

/// What one receiver has been told, and is still owed.
package struct Mailbox: Sendable, Equatable, Codable {
    private struct Firing: Equatable, Codable {
        let id: String
        var absentSince: WallTime?
    }

    private static let queueMax: Int = 50
    private static let patience: Span = .minutes(24 * 60)

    /// By ``Alert/key``.
    private var firing: [String: Firing] = [:]
    package internal(set) var queue: [Notice] = []
    /// Why the last delivery failed; nil after one has succeeded.
    package internal(set) var failure: String?

    package var isEmpty: Bool { firing.isEmpty && queue.isEmpty }

    /// Queues what has lasted for the delay, and returns how long it is until more may have.
    mutating func follow(_ alerts: [Alert], delay: Span, at now: WallTime) -> Span? {
        var waits: [Span] = []
        for alert in alerts {
            firing[alert.key]?.absentSince = nil
            guard firing[alert.key] == nil else { continue }
            guard now - alert.since >= delay else {
                waits.append(delay - (now - alert.since))
                continue
            }
            let id: String = SHA2.digest256(Array("\(alert.key) \(alert.since.rfc3339Nano)".utf8))
                .prefix(8).hexadecimal
            firing[alert.key] = Firing(id: id)
            queue.append(
                Notice(
                    id: id, .firing, kind: alert.kind.rawValue, object: alert.object,
                    message:
                        "\(alert.message) (since \(alert.since.rfc3339)). To fix: \(alert.fix).",
                    at: now))
        }
        let present: Set<String> = Set(alerts.map(\.key))
        for (key, entry) in firing.sorted(by: { $0.key < $1.key }) where !present.contains(key) {
            let end: WallTime = min(entry.absentSince ?? now, now)
            firing[key]?.absentSince = end
            guard now - end >= delay else {
                waits.append(delay - (now - end))
                continue
            }
            firing[key] = nil
            let kind: String = String(key.prefix(beforeByte: " "))
            let object: String = String(key.suffix(fromByte: " ").dropFirstBytes())
            queue.append(
                Notice(
                    id: entry.id, .resolved, kind: kind, object: object,
                    message: "\(kind) of \(object) has been over since \(end.rfc3339).", at: now))
        }
        return waits.min()
    }

    /// Gives up what has failed for a day, and shortens a long queue.
    ///
    /// - Parameter failingFor: by the monotonic clock, so that a wrong time drops nothing.
    mutating func tidy(failingFor: Span, at now: WallTime) {
        if failingFor >= Self.patience { queue.removeAll { now - $0.createdAt >= Self.patience } }
        if queue.count > Self.queueMax { summarize(at: now) }
    }

    /// Replaces all that waits with one message.
    mutating func summarize(at now: WallTime) {
        guard queue.count > 1 else { return }
        // Of each alert, only its last state is news. An earlier summary stays as it is.
        let last: [Notice] = Dictionary(queue.map { ("\($0.kind) \($0.object)", $0) }) { $1 }.values
            .sorted { (Self.rank(of: $0), $0.object) < (Self.rank(of: $1), $1.object) }
        let parts: [String] = last.map {
            $0.kind == Self.summary
                ? $0.message : "\($0.status == .firing ? "" : "resolved: ")\($0.kind) \($0.object)"
        }
        let id: String = SHA2.digest256(Array(queue.map(\.id).joined().utf8)).prefix(8).hexadecimal
        queue = [
            Notice(
                id: id, last.contains { $0.status == .firing } ? .firing : .resolved,
                kind: Self.summary, object: "cluster",
                message: "\(queue.count) notifications; \"podmesh doctor\" shows what still holds: "
                    + parts.joined(separator: "; "), at: now)
        ]
    }

    private static let summary: String = "Summary"

    private static func rank(of notice: Notice) -> Int {
        (Alert.Kind(rawValue: notice.kind)?.rank ?? 20) + (notice.status == .firing ? 0 : 10)
    }

    /// Forgets an alert that is over before the receiver has heard of it.
    mutating func withdrawUnsent() {
        for notice in queue where notice.status == .firing {
            firing = firing.filter { $0.value.id != notice.id }
            queue.removeAll { $0.id == notice.id }
        }
    }
}
