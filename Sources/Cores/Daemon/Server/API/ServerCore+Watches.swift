import APIServer
import Base
import Objects
import Store

extension ServerCore {
    /// - Parameter initialEvents: nil when they are still to be made.
    mutating func beginWatch(
        _ ticket: Ticket, _ stream: WatchStream, of client: Credential, initialEvents: [UInt8]?,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let limits = configuration.limits
        let user = node.user(of: client, at: node.wallTime).flatMap { $0.isMaster ? nil : $0.name }
        guard watches.count < limits.watchesMax,
            user.map(watches.count(of:)) ?? 0 < limits.watchesPerUserMax
        else {
            let error = StatusError(
                .tooManyRequests, "too many open watches; please try again later",
                retryAfterSeconds: 1)
            out.append(.respond(ticket, .status(error)))
            return
        }
        var stream = stream
        out.append(.beginWatch(ticket, contentType: stream.contentType))
        guard let missed = missedChanges(of: stream) else {
            out.append(.watchBytes([ticket], stream.expired(oldest: node.store.revision)))
            out.append(.endWatch(ticket))
            return
        }
        var backlog = node.api.backlog(of: stream, at: node.wallTime)
        if backlog != nil {
            backlog?.begin(stream, node.store.snapshot, missed: missed)
        } else {
            var bytes = initialEvents ?? stream.initialEvents(node.store.snapshot)
            for change in missed { bytes += stream.event(for: change) ?? [] }
            if !bytes.isEmpty { out.append(.watchBytes([ticket], bytes)) }
        }
        let bookmark = now + limits.bookmarkInterval
        let audience = watches.insert(
            ticket, stream, backlog, user: user, ends: now + .seconds(stream.timeoutSeconds),
            nextBookmark: stream.allowsBookmarks ? bookmark : nil)
        if backlog != nil { advanceWatch(audience, into: &out) }
    }

    /// The changes since the revision that the client knows; nil when those are forgotten.
    private func missedChanges(of stream: WatchStream) -> [Change]? {
        let broken = brokenTransaction(of: stream)
        guard stream.start < node.store.revision else { return broken }
        let missed = node.store.changes(after: stream.start, in: stream.range, limit: .max)
        guard case .changes(let changes, _) = missed else { return nil }
        return broken.isEmpty ? changes : broken + changes
    }

    /// The changes of the revision from which a watch goes on, when there are several: its
    /// connection may have broken between two of them, and the revision does not tell. A client
    /// takes a change that it knows for no news, while one that it never saw is lost for it.
    private func brokenTransaction(of stream: WatchStream) -> [Change] {
        guard stream.goesOn, stream.start > .zero else { return [] }
        let before = Revision(stream.start.number - 1)
        // One revision is never cut in two, so a limit of one gives all its changes.
        guard case .changes(let found, _) =
            node.store.changes(after: before, in: stream.range, limit: 1)
        else { return [] }
        let changes = found.prefix { $0.revision == stream.start }
        return changes.count > 1 ? Array(changes) : []
    }

    mutating func feedWatches(_ change: Change, into out: inout Outbox<DaemonEffect>) {
        var events = SharedEvents(change)
        for audience in watches.watching(change.key) {
            if watches.postpone(change, audience) {
                advanceWatch(audience, into: &out)
                continue
            }
            if let told = watches.event(audience, for: &events, at: node.wallTime) {
                out.append(.watchBytes(told.tickets, told.bytes))
            }
        }
    }

    /// Tells watches whose objects a webhook converts what can be told by now.
    mutating func advanceWatch(_ audience: UInt64, into out: inout Outbox<DaemonEffect>) {
        guard let (told, bytes, progress) = watches.advance(
            audience, by: node.api, node.store.snapshot, at: node.wallTime)
        else { return }
        if !bytes.isEmpty { out.append(.watchBytes(told, bytes)) }
        switch progress {
        case .resting: break
        case .asks(let calls):
            let number = node.tickets.next()
            watches.expectAnswer(under: number, audience)
            for call in calls { out.append(.callWebhook(number, call)) }
        case .fails(let error):
            out.append(.watchBytes(told, watches.error(error, for: audience)))
            for ticket in told {
                watches.remove(ticket)
                out.append(.endWatch(ticket))
            }
        }
    }

    mutating func wakeWatches(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        while let ticket = watches.popDue(at: now) {
            guard let entry = watches.entries[ticket] else { continue }
            // A watch ends with a bookmark, too, so that its client goes on from a young revision.
            if entry.nextBookmark != nil, !watches.isBehind(ticket) {
                out.append(.watchBytes([ticket], watches.bookmark(ticket, node.store.revision)))
            }
            guard now < entry.ends else {
                watches.remove(ticket)
                out.append(.endWatch(ticket))
                continue
            }
            watches.reschedule(
                ticket, nextBookmark: now + configuration.limits.bookmarkInterval)
        }
    }

    /// Ends every watch; its client lists again.
    mutating func endWatches(into out: inout Outbox<DaemonEffect>) {
        for ticket in watches.tickets {
            watches.remove(ticket)
            out.append(.endWatch(ticket))
        }
    }
}
