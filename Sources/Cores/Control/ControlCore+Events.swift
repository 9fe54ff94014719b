import Base
import JSON
import Objects

/// The Events written of late, so that a repetition raises a count instead of making another.
struct EventMemory: Sendable {
    struct Identity: Hashable, Sendable {
        var uid: String
        var reason: String
        var message: String

        init(_ draft: EventDraft) {
            uid = draft.uid
            reason = draft.reason
            // Users' texts may be in it, and thousands are remembered.
            message = EventDraft.brief(draft.message)
        }
    }

    struct Entry: Sendable {
        var name: String
        var count: Int64
        var lastWritten: Instant
    }

    private(set) var entries: [Identity: Entry] = [:]
    private var order: [Identity] = []

    /// Stores an entry and forgets the oldest beyond the bound.
    mutating func store(_ identity: Identity, _ entry: Entry, countMax: Int) {
        if entries.updateValue(entry, forKey: identity) == nil { order.append(identity) }
        guard order.count > 2 * countMax else { return }
        for old in order.prefix(order.count - countMax) { entries[old] = nil }
        order.removeFirst(order.count - countMax)
    }
}

extension ControlCore {
    /// Whether there is something to write of an Event: it was not written just now.
    func isNews(_ draft: EventDraft, _ now: Instant) -> Bool {
        guard let entry = events.entries[EventMemory.Identity(draft)] else { return true }
        return now - entry.lastWritten >= configuration.eventRepeatIntervalMin
    }

    /// Records a warning about an object that exists.
    mutating func warn(_ key: ObjectKey, _ reason: String, _ message: String, _ now: Instant) {
        guard isLeading, let object = state.record(key), !object.isBeingDeleted else { return }
        let draft: EventDraft = EventDraft(
            about: key, uid: object.uid, isWarning: true, reason: reason,
            message: EventDraft.brief(message), component: "podmesh")
        record(draft, by: .account(.node), now)
    }

    /// Writes an Event, or raises the count of an earlier one. Its answer is not waited for.
    ///
    /// - Parameter isDone: whether it tells of a write that was done, which is always news.
    mutating func record(
        _ draft: EventDraft, by user: ControlUser, _ now: Instant, isDone: Bool = false
    ) {
        let identity = EventMemory.Identity(draft)
        guard isDone || isNews(draft, now) else { return }
        if draft.isWarning { warningCounts[draft.reason, default: 0] += 1 }
        // One that is gone, because it was old or somebody deleted it, is made anew.
        if var entry = events.entries[identity],
            case let key = ObjectKey(.events, namespace: draft.namespace, name: entry.name),
            state.record(key) != nil
        {
            entry.count += 1
            entry.lastWritten = now
            events.store(identity, entry, countMax: configuration.rememberedEventsMax)
            let patch: JSON = [
                "count": .integer(entry.count), "lastTimestamp": .string(wall.rfc3339),
            ]
            writeEvent(.patch(key, patch), by: user)
            return
        }
        let name = "\(draft.key.name.prefix(230)).\(eventNames.next(wall, &random))"
        events.store(
            identity, EventMemory.Entry(name: name, count: 1, lastWritten: now),
            countMax: configuration.rememberedEventsMax)
        let event: JSON = draft.json(name: name, wall: wall)
        writeEvent(.create(.events, event), by: user)
    }

    private mutating func writeEvent(_ request: ObjectWrite, by user: ControlUser) {
        writes.append(.init(ticket: tickets.next(), request: request, user: user), of: user)
    }
}
