package import Base

/// Decides what to send to whom, and when. Each receiver has one request under way, so one that
/// hangs delays no other.
///
/// The shell saves ``ledger`` before it sends. Whoever goes on from there repeats at most the
/// request that was under way, with the same ID.
package struct Notifier: Sendable {
    package struct Delivery: Sendable, Equatable {
        package let name: String
        package let receiver: Receiver
        /// Nil for a heartbeat.
        package let notice: Notice?
    }

    private struct Line {
        var receiver: Receiver?
        var isBusy: Bool = false
        var dueAt: Instant = .zero
        var failingSince: Instant?
        /// Of the last minute's messages.
        var sentAt: [Instant] = []
    }

    private static let messagesPerMinuteMax: Int = 10

    package var ledger: AlertLedger
    /// When ``step(_:at:_:)`` has more to do, although nothing has changed.
    package private(set) var deadline: Instant?
    private var lines: [String: Line] = [:]

    package init(_ ledger: AlertLedger) { self.ledger = ledger }

    /// Follows the ledger's alerts, and returns the requests to send now.
    package mutating func step(_ receivers: [String: Receiver], at wall: WallTime, _ now: Instant)
        -> [Delivery]
    {
        ledger.mailboxes = ledger.mailboxes.filter { receivers[$0.key] != nil }
        lines = lines.filter { receivers[$0.key] != nil || $0.value.isBusy }
        var (deliveries, deadlines): ([Delivery], [Instant]) = ([], [])
        for (name, receiver) in receivers.sorted(by: { $0.key < $1.key }) {
            var (mailbox, line): (Mailbox, Line) =
                (ledger.mailboxes[name] ?? Mailbox(), lines[name] ?? Line())
            defer { (ledger.mailboxes[name], lines[name]) = (mailbox, line) }
            // One that has been corrected is tried at once.
            if exchange(&line.receiver, with: receiver) != receiver { line.dueAt = now }
            let isHeartbeat: Bool = receiver.format == .heartbeat
            if !isHeartbeat,
                let wait = mailbox.follow(ledger.alerts, delay: receiver.period, at: wall)
            {
                deadlines.append(now + wait)
            }
            guard !line.isBusy else { continue }
            mailbox.tidy(failingFor: now - (line.failingSince ?? now), at: wall)
            guard isHeartbeat || !mailbox.queue.isEmpty else { continue }
            line.sentAt.removeAll { now - $0 >= .minutes(1) }
            // The summary is the last message of its minute.
            let isSpent: Bool = line.sentAt.count > Self.messagesPerMinuteMax
            let dueAt: Instant = max(line.dueAt, isSpent ? line.sentAt[0] + .minutes(1) : .zero)
            guard dueAt <= now else {
                deadlines.append(dueAt)
                continue
            }
            if line.sentAt.count == Self.messagesPerMinuteMax { mailbox.summarize(at: wall) }
            (line.isBusy, line.dueAt) = (true, isHeartbeat ? now + receiver.period : now)
            let notice: Notice? = isHeartbeat ? nil : mailbox.queue.first
            deliveries.append(Delivery(name: name, receiver: receiver, notice: notice))
        }
        deadline = deadlines.min()
        return deliveries
    }

    /// - Parameter failure: nil if the receiver has accepted the request.
    package mutating func finish(_ delivery: Delivery, failure: String?, at now: Instant) {
        guard var line = lines[delivery.name], line.isBusy else { return }
        defer { lines[delivery.name] = line }
        line.isBusy = false
        line.failingSince = failure == nil ? nil : line.failingSince ?? now
        ledger.mailboxes[delivery.name]?.failure = failure
        if let since = line.failingSince {
            let retryAt: Instant = now + min(max(now - since, .seconds(1)), .minutes(1))
            line.dueAt = delivery.notice == nil ? min(line.dueAt, retryAt) : retryAt
        } else if let notice = delivery.notice {
            line.sentAt.append(now)
            ledger.mailboxes[delivery.name]?.queue.removeAll { $0 == notice }
        }
    }

    /// For a server that was only cut off: the others have told of it, and it could not.
    package mutating func withdrawUnsent() {
        for name in ledger.mailboxes.keys where lines[name]?.isBusy != true {
            ledger.mailboxes[name]?.withdrawUnsent()
        }
    }
}
