package import Base
package import Gossip
import Objects
import Raft
package import Store
import StoreViews

/// A node that reaches no quorum after its start goes by what its disk says, until it does.
///
/// That may be outdated, and on a server it may hold writes that were never committed. So its rows
/// go only into this node's DNS zone and Service rules, never into gossip.
package struct Recall: Sendable {
    /// What the kubelet and the network rules read in place of the Store.
    private(set) var snapshot: Snapshot?
    private var dueAt: Instant?
    private var unread: AssignmentRecovery?
    /// The keys at which the zone and the rules differ from the assignment table.
    private var overridden: Set<AssignmentKey> = []
    private var restoreAt: Instant?

    /// The leader publishes its rows, and a worker fetches them, within this time.
    private static let gossipTime: Span = .seconds(10)

    package init() {}

    var deadline: Instant? { unread != nil ? .zero : dueAt ?? restoreAt }

    package mutating func schedule(at instant: Instant) { dueAt = instant }

    var isScheduled: Bool { dueAt != nil }

    /// Pods are running, and need DNS and restarts sooner than a quorum forms after a power cut.
    mutating func hurry(at now: Instant) { dueAt = dueAt.map { min($0, now + .seconds(2)) } }

    /// - Parameter isCatchingUp: then the wait is about to end anyway.
    package mutating func isDue(isCatchingUp: Bool, at now: Instant) -> Bool {
        guard let due = dueAt, due <= now else { return false }
        dueAt = isCatchingUp ? now + .seconds(1) : nil
        return !isCatchingUp
    }

    /// A server's rows follow from its snapshot. Returns tombstones for the table's older rows that
    /// do not.
    mutating func begin(_ snapshot: Snapshot, deriving table: AssignmentTable) -> [AssignmentEntry]
    {
        self.snapshot = snapshot
        unread = AssignmentRecovery(snapshot)
        let gone: [AssignmentKey] = table.liveKeys.filter { !snapshot.hasRow($0) }.sorted()
        let revision: UInt64 = snapshot.revision.number
        return newer(
            gone.map { AssignmentEntry(key: $0, revision: revision, value: .tombstone) },
            than: table)
    }

    /// A worker has saved its rows. Returns those to serve.
    package mutating func begin(
        _ snapshot: Snapshot, rows: [AssignmentEntry], _ table: AssignmentTable
    ) -> [AssignmentEntry] {
        self.snapshot = snapshot
        return newer(rows, than: table)
    }

    /// The next rows to serve: recalled ones, and in the end the table's again.
    package mutating func nextRows(_ table: AssignmentTable, limit: Int, at now: Instant)
        -> [AssignmentEntry]
    {
        if let rows = unread?.nextRows(missingFrom: AssignmentTable(), limit: limit) {
            if unread?.isDone == true { unread = nil }
            return newer(rows, than: table)
        }
        guard let due = restoreAt, due <= now else { return [] }
        defer { self = Recall() }
        return overridden.sorted().map {
            table[$0] ?? AssignmentEntry(key: $0, revision: 0, value: .tombstone)
        }
    }

    /// The Store is current.
    package mutating func end(at now: Instant) {
        if snapshot != nil { restoreAt = now + Self.gossipTime }
        (snapshot, dueAt, unread) = (nil, nil, nil)
    }

    private mutating func newer(
        _ rows: [AssignmentEntry], than table: AssignmentTable
    ) -> [AssignmentEntry] {
        let newer: [AssignmentEntry] = rows.filter { table[$0.key]?.revision ?? 0 <= $0.revision }
        overridden.formUnion(newer.map(\.key))
        return newer
    }
}

extension Snapshot {
    /// Whether the assignment table should have a row of this key.
    func hasRow(_ key: AssignmentKey) -> Bool {
        let object: ObjectKey = ObjectKey(
            key.kind == .pod ? .pods : .services, namespace: key.namespace, name: key.name)
        guard let document = self[Key(object)] else { return false }
        var publisher: AssignmentPublisher = AssignmentPublisher()
        _ = publisher.update(object, document.parseObject(), revision: 0)
        return !publisher.entry(of: key, revision: 0).isTombstone
    }
}

extension StoreCore {
    /// With the entries of the WAL that it lacks, committed or not.
    func applying(_ entries: [RaftEntry]) -> StoreCore {
        var store: StoreCore = self
        for entry in entries where entry.index > store.appliedIndex {
            if case .command(let bytes) = entry.payload {
                _ = store.apply(bytes, index: entry.index)
            } else {
                store.skip(index: entry.index)
            }
        }
        return store
    }
}
