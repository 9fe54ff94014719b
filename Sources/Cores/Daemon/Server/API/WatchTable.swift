import APIResources
import APIServer
import Base
import Objects
import Store

/// A type of the API as keys of the Store name it.
struct ResourceName: Hashable, Sendable {
    var group: String
    var plural: String
}

/// The open watches of this machine's clients.
///
/// Watches that hear the same of every change are one audience, as thousands of clients of one
/// object are: what a change costs here grows with the audiences, not with the watches.
struct WatchTable: Sendable {
    struct Entry: Sendable {
        let ends: Instant
        /// When the next bookmark is due; nil when the client takes none.
        var nextBookmark: Instant?
        fileprivate var audience: UInt64
        /// Nil for an administrator.
        fileprivate let user: String?
    }

    private struct Audience: Sendable {
        /// Makes the events of all its watches.
        var stream: WatchStream
        /// Set where a webhook converts the objects.
        var backlog: WatchBacklog?
        /// Rising.
        private(set) var tickets: [Ticket] = []

        init(_ stream: WatchStream, _ backlog: WatchBacklog?) {
            self.stream = stream
            self.backlog = backlog
        }

        /// Tickets rise, so nearly always the place is the end.
        mutating func insert(_ ticket: Ticket) {
            tickets.insert(ticket, at: position(of: ticket))
        }

        /// True when none is left.
        mutating func remove(_ ticket: Ticket) -> Bool {
            tickets.remove(at: position(of: ticket))
            return tickets.isEmpty
        }

        /// The index of a ticket, or of the first one behind it.
        private func position(of ticket: Ticket) -> Int {
            guard let last = tickets.last, last >= ticket else { return tickets.count }
            var low = 0
            var high = tickets.count
            while low < high {
                let middle = (low + high) / 2
                if tickets[middle] < ticket { low = middle + 1 } else { high = middle }
            }
            return low
        }
    }

    private(set) var entries: [Ticket: Entry] = [:]
    private var countsByUser: [String: Int] = [:]
    /// Audiences with a backlog.
    private var patient: Set<UInt64> = []
    /// Audiences of one watch whose replay is under way, with the changes that have come since.
    private var replaying: [UInt64: (changes: [Change], bytes: Int)] = [:]
    /// Those that wait for webhooks, by the numbers under which these were asked.
    private var asking: [Ticket: UInt64] = [:]
    private var deadlines = TicketDeadlines()
    /// By numbers that rise.
    private var audiences: [UInt64: Audience] = [:]
    private var lastAudience: UInt64 = 0
    private var numbers: [WatchAudience: UInt64] = [:]
    /// Audiences of one object by its key, and all others by their type, each in the order of their
    /// numbers, so that a change meets only those that may want it.
    private var byKey: [Key: [UInt64]] = [:]
    private var byResource: [ResourceName: [UInt64]] = [:]

    var count: Int { entries.count }
    var deadline: Instant? { deadlines.deadline }
    /// In order of their tickets.
    var tickets: [Ticket] { entries.keys.sorted() }

    func count(of user: String) -> Int { countsByUser[user] ?? 0 }

    /// Returns the watch's audience, which is its own.
    ///
    /// - Parameter isReplayed: whether changes are kept for it until ``finishReplay(of:_:)``.
    mutating func insert(
        _ ticket: Ticket, _ stream: WatchStream, _ backlog: WatchBacklog?, isReplayed: Bool,
        user: String?, ends: Instant, nextBookmark: Instant?
    ) -> UInt64 {
        let audience = addAudience(stream, backlog)
        if isReplayed { replaying[audience] = ([], 0) }
        audiences[audience]?.insert(ticket)
        let entry = Entry(ends: ends, nextBookmark: nextBookmark, audience: audience, user: user)
        entries[ticket] = entry
        if let user { countsByUser[user, default: 0] += 1 }
        schedule(ticket, entry)
        return audience
    }

    private mutating func addAudience(_ stream: WatchStream, _ backlog: WatchBacklog?) -> UInt64 {
        lastAudience += 1
        audiences[lastAudience] = Audience(stream, backlog)
        if backlog != nil { patient.insert(lastAudience) }
        if let key = stream.onlyKey {
            byKey[key, default: []].append(lastAudience)
        } else {
            byResource[Self.name(stream.resource), default: []].append(lastAudience)
        }
        return lastAudience
    }

    mutating func remove(_ ticket: Ticket) {
        guard let entry = entries.removeValue(forKey: ticket) else { return }
        deadlines.cancel(ticket)
        if let user = entry.user {
            let rest = count(of: user) - 1
            countsByUser[user] = rest == 0 ? nil : rest
        }
        if audiences[entry.audience]?.remove(ticket) == true { removeAudience(entry.audience) }
    }

    private mutating func removeAudience(_ number: UInt64) {
        guard let stream = audiences.removeValue(forKey: number)?.stream else { return }
        patient.remove(number)
        if replaying.removeValue(forKey: number) == nil, let form = stream.audience {
            numbers[form] = nil
        }
        if let key = stream.onlyKey {
            byKey[key]?.removeAll { $0 == number }
            if byKey[key]?.isEmpty == true { byKey[key] = nil }
        } else {
            let name = Self.name(stream.resource)
            byResource[name]?.removeAll { $0 == number }
            if byResource[name]?.isEmpty == true { byResource[name] = nil }
        }
    }

    /// Audiences that a change of the key may concern.
    func watching(_ key: Key) -> [UInt64] {
        guard !entries.isEmpty else { return [] }
        let name = ResourceName(group: key.group, plural: key.resource)
        return (byResource[name] ?? []) + (byKey[key] ?? [])
    }

    /// Those about objects of a type, in their order.
    func tickets(of name: ResourceName) -> [Ticket] {
        let concerned = audiences.filter { Self.name($0.value.stream.resource) == name }
        return concerned.values.flatMap(\.tickets).sorted()
    }

    mutating func popDue(at now: Instant) -> Ticket? { deadlines.popDue(at: now) }

    /// What an audience is told of a change, and who that is; nil when it does not hear of it.
    mutating func event(
        _ audience: UInt64, for events: inout SharedEvents, at wallTime: WallTime
    ) -> (tickets: [Ticket], bytes: [UInt8])? {
        audiences[audience]?.stream.wall = wallTime
        guard let bytes = audiences[audience]?.stream.event(&events),
            let tickets = audiences[audience]?.tickets
        else { return nil }
        return (tickets, bytes)
    }

    // MARK: Replay

    /// The changes that have come since the watch's replay began, or since the last call. None if
    /// a webhook may have to convert them: those go to its backlog.
    mutating func takeLateChanges(of ticket: Ticket) -> [Change] {
        guard let number = entries[ticket]?.audience, !patient.contains(number),
            let late = replaying[number]
        else { return [] }
        replaying[number] = ([], 0)
        return late.changes
    }

    /// From now on the watch hears what others of its kind do. Returns its audience if that has a
    /// backlog, which must be advanced.
    mutating func finishReplay(of ticket: Ticket, _ stream: WatchStream) -> UInt64? {
        guard let own = entries[ticket]?.audience else { return nil }
        if let shared = stream.audience.flatMap({ numbers[$0] }) {
            removeAudience(own)
            audiences[shared]?.insert(ticket)
            entries[ticket]?.audience = shared
            return nil
        }
        audiences[own]?.stream = stream
        if let form = stream.audience { numbers[form] = own }
        for change in replaying.removeValue(forKey: own)?.changes ?? [] {
            audiences[own]?.backlog?.add(change)
        }
        return patient.contains(own) ? own : nil
    }

    /// The watch of an audience whose replay has fallen too far behind.
    func overtaken(_ number: UInt64, _ limits: APILimits) -> (Ticket, WatchStream)? {
        guard let late = replaying[number],
            late.changes.count > limits.watchBacklogMax || late.bytes > limits.watchBacklogBytesMax,
            let audience = audiences[number], let ticket = audience.tickets.first
        else { return nil }
        return (ticket, audience.stream)
    }

    // MARK: Webhooks

    /// Keeps a change for an audience that is in its replay, or whose objects a webhook converts;
    /// false for all others.
    mutating func postpone(_ change: Change, _ audience: UInt64) -> Bool {
        if !replaying.isEmpty, replaying[audience] != nil {
            guard audiences[audience]?.stream.range.contains(change.key) == true else {
                return true
            }
            replaying[audience]?.changes.append(change)
            replaying[audience]?.bytes += (change.document ?? change.previous)?.bytes.count ?? 0
            return true
        }
        guard !patient.isEmpty, patient.contains(audience) else { return false }
        audiences[audience]?.backlog?.add(change)
        return true
    }

    /// Lets an audience hear what can be told by now.
    mutating func advance(
        _ number: UInt64, by api: APICore, _ snapshot: Snapshot, at wallTime: WallTime
    ) -> (tickets: [Ticket], bytes: [UInt8], progress: WatchBacklog.Progress)? {
        // Taken out, so that the backlog is held once and changed in place.
        guard var audience = audiences.removeValue(forKey: number) else { return nil }
        defer { audiences[number] = audience }
        guard var backlog = audience.backlog else { return nil }
        audience.backlog = nil
        defer { audience.backlog = backlog }
        let told = api.advance(&audience.stream, &backlog, snapshot: snapshot, at: wallTime)
        return (audience.tickets, told.bytes, told.progress)
    }

    mutating func expectAnswer(under number: Ticket, _ audience: UInt64) {
        asking[number] = audience
    }

    /// The audience that has waited for a webhook's answer; nil when none did.
    mutating func hear(_ answer: WebhookAnswer, to uid: String, _ number: Ticket) -> UInt64? {
        guard !asking.isEmpty, let audience = asking[number] else { return nil }
        audiences[audience]?.backlog?.hear(answer, to: uid)
        if audiences[audience]?.backlog?.isAsking != true { asking[number] = nil }
        return audience
    }

    /// Whether a client has yet to hear of something that has happened.
    func isBehind(_ ticket: Ticket) -> Bool {
        guard let entry = entries[ticket] else { return false }
        return replaying[entry.audience] != nil
            || audiences[entry.audience]?.backlog?.isBehind ?? false
    }

    /// What tells a client that it has seen everything up to the revision.
    func bookmark(_ ticket: Ticket, _ revision: Revision) -> [UInt8] {
        guard let entry = entries[ticket] else { return [] }
        return audiences[entry.audience]?.stream.bookmark(revision) ?? []
    }

    /// The ERROR event in the format of an audience.
    func error(_ error: StatusError, for audience: UInt64) -> [UInt8] {
        audiences[audience]?.stream.error(error) ?? []
    }

    mutating func reschedule(_ ticket: Ticket, nextBookmark: Instant?) {
        entries[ticket]?.nextBookmark = nextBookmark
        if let entry = entries[ticket] { schedule(ticket, entry) }
    }

    private mutating func schedule(_ ticket: Ticket, _ entry: Entry) {
        deadlines.schedule(ticket, at: min(entry.ends, entry.nextBookmark ?? .distantFuture))
    }

    private static func name(_ resource: Resource) -> ResourceName {
        ResourceName(group: resource.group, plural: resource.plural)
    }
}
