import APIResources
package import Store

/// What a watch is owed before it hears of changes as they come: its initial events, and the
/// changes that its client has missed. They are written piece by piece, on any thread.
package struct WatchReplay: Sendable {
    /// Set its time before each piece, for the ages in a Table.
    package var stream: WatchStream
    /// Nil once the missed changes are taken from it.
    private var history: History?
    /// Nil when no initial events are owed.
    private var snapshot: Snapshot?
    private var changes: ArraySlice<Change> = []
    /// Whether finding what is owed takes so little that the state loop may begin it.
    package let isShort: Bool

    /// Nil when the Store has forgotten changes that are owed.
    package init?(_ stream: WatchStream, _ timeline: StoreTimeline, limits: APILimits) {
        guard stream.start >= timeline.history.compacted else { return nil }
        self.stream = stream
        history = timeline.history
        snapshot = stream.sendsInitialEvents ? timeline.snapshot : nil
        let objectCount: Int = stream.onlyKey == nil ? snapshot?.count(stream.range) ?? 0 : 0
        let revision: Revision = timeline.snapshot.revision
        isShort =
            objectCount < limits.scanObjectsMin
            && revision.number - min(revision, stream.start).number < limits.scanObjectsMin
    }

    /// Goes on with the changes that came while the last ones were written.
    package mutating func add(_ late: [Change]) { changes += late }

    package var isDone: Bool { history == nil && snapshot == nil && changes.isEmpty }

    /// The next events, which may be none. It stops after `bytesMin` are parsed or written.
    package mutating func next(bytesMin: Int) -> [UInt8] {
        if let history = history.take() { changes = stream.missedChanges(in: history)[...] }
        var bytes: [UInt8] = []
        if let snapshot {
            bytes = stream.initialEvents(snapshot, bytesMin: bytesMin)
            guard stream.initialPosition == nil else { return bytes }
            self.snapshot = nil
        }
        var cost: Int = bytes.count
        while cost <= bytesMin, let change = changes.popFirst() {
            let event: [UInt8] = stream.event(for: change) ?? []
            cost += max(event.count, (change.document ?? change.previous)?.bytes.count ?? 0)
            bytes += event
        }
        return bytes
    }
}

extension WatchStream {
    /// Whether a webhook must convert an object that the watch is owed. Nothing is parsed to tell.
    package func beginsWithConversion(_ timeline: StoreTimeline) -> Bool {
        func isForeign(_ document: Document?) -> Bool {
            document.flatMap(filter.definition.converter) != nil
        }
        var isFound: Bool = missedChanges(in: timeline.history).contains {
            isForeign($0.previous) || isForeign($0.document)
        }
        guard sendsInitialEvents, !isFound else { return isFound }
        timeline.snapshot.forEach(in: range) { _, document in
            isFound = isForeign(document)
            return !isFound
        }
        return isFound
    }

    /// The changes since the revision that the client knows, which the history must still have.
    package func missedChanges(in history: History) -> [Change] {
        let missed: HistoryRead = history.changes(after: start, in: range, limit: .max)
        guard case .changes(let changes, _) = missed else { return [] }
        return brokenTransaction(in: history) + changes
    }

    /// The changes of the revision from which a watch goes on, when there are several: its
    /// connection may have broken between two of them, and the revision does not tell. A client
    /// takes a change that it knows for no news, while one that it never saw is lost for it.
    private func brokenTransaction(in history: History) -> [Change] {
        guard !sendsInitialEvents, start > .zero else { return [] }
        // One revision is never cut in two, so a limit of one gives all its changes.
        guard
            case .changes(let found, _) =
                history.changes(after: Revision(start.number - 1), in: range, limit: 1)
        else { return [] }
        let changes: ArraySlice<Change> = found.prefix { $0.revision == start }
        return changes.count > 1 ? Array(changes) : []
    }
}
