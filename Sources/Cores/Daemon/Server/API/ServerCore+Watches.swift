import APIServer
import Base
import Objects
import Store

extension ServerCore {
    mutating func beginWatch(
        _ ticket: Ticket, _ stream: WatchStream, of client: Credential, at now: Instant,
        into out: inout Outbox<DaemonEffect>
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
        out.append(.beginWatch(ticket, contentType: stream.contentType))
        let timeline: StoreTimeline = node.store.timeline
        guard let replay = WatchReplay(stream, timeline, limits: configuration.api.limits) else {
            return expireWatch(ticket, stream, into: &out)
        }
        var backlog = node.api.backlog(of: stream, at: node.wallTime)
        // Most clients watch the stored version, and then the webhook has nothing to convert.
        let isReplayed: Bool = backlog == nil || !stream.beginsWithConversion(timeline)
        if !isReplayed {
            backlog?.begin(
                stream, timeline.snapshot, missed: stream.missedChanges(in: timeline.history))
        }
        let bookmark = now + limits.bookmarkInterval
        let audience = watches.insert(
            ticket, stream, backlog, isReplayed: isReplayed, user: user,
            ends: now + .seconds(stream.timeoutSeconds),
            nextBookmark: stream.allowsBookmarks ? bookmark : nil)
        guard isReplayed else { return advanceWatch(audience, into: &out) }
        advance(replay, of: ticket, mayBeginHere: replay.isShort, at: now, into: &out)
    }

    private mutating func expireWatch(
        _ ticket: Ticket, _ stream: WatchStream, into out: inout Outbox<DaemonEffect>
    ) {
        watches.remove(ticket)
        out.append(.watchBytes([ticket], stream.expired(oldest: node.store.revision)))
        out.append(.endWatch(ticket))
    }

    /// A piece of a replay has come from a scan thread.
    mutating func onReplayed(
        _ ticket: Ticket, _ bytes: [UInt8], _ rest: WatchReplay, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard watches.entries[ticket] != nil else { return }
        if !bytes.isEmpty { out.append(.watchBytes([ticket], bytes)) }
        var replay: WatchReplay = rest
        if rest.isDone { replay.add(watches.takeLateChanges(of: ticket)) }
        advance(replay, of: ticket, mayBeginHere: rest.isDone, at: now, into: &out)
    }

    /// The loop writes a little itself, because a watch is caught up only if no change comes in
    /// between. The scan threads write the rest, as fast as the client reads.
    private mutating func advance(
        _ replay: WatchReplay, of ticket: Ticket, mayBeginHere: Bool, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        var replay: WatchReplay = replay
        replay.stream.wall = node.wallTime
        if mayBeginHere, !replay.isDone, mayWork(at: now) {
            let bytes: [UInt8] = replay.next(bytesMin: HeavyWorkPolicy.bytesMin)
            if !bytes.isEmpty { out.append(.watchBytes([ticket], bytes)) }
        }
        guard !replay.isDone else {
            let patient: UInt64? = watches.finishReplay(of: ticket, replay.stream)
            if let patient { advanceWatch(patient, into: &out) }
            return
        }
        let scan: Scan = Scan { [replay] in
            var rest: WatchReplay = replay
            let bytes: [UInt8] = rest.next(bytesMin: ListPieces.bytesMin)
            return .result(ScanResult(.replayed(bytes, rest: rest)))
        }
        out.append(.scan(ticket, scan))
    }

    mutating func feedWatches(_ change: Change, into out: inout Outbox<DaemonEffect>) {
        var events = SharedEvents(change)
        for audience in watches.watching(change.key) {
            if watches.postpone(change, audience) {
                advanceWatch(audience, into: &out)
                if let (ticket, stream) = watches.overtaken(audience, configuration.api.limits) {
                    expireWatch(ticket, stream, into: &out)
                }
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
