package import Base
package import Raft

/// What the shell counts itself, for metrics; everything else is counted by the cores.
package struct ShellMetrics: Sendable {
    /// From handing records to the disk to their being durable.
    package private(set) var syncDurations = Histogram()
    package private(set) var syncedRecords: UInt64 = 0
    /// Handed to the disk and not durable yet, oldest first.
    package private(set) var syncing: [(sequence: UInt64, records: Int, since: Instant)] = []
    /// The newest of ``syncDurations``.
    private var recentSyncs: [Span] = []

    private static let recentCount: Int = 32

    package init() {}

    /// What three quarters of the last writes took at least, so that the unpacking of an image is
    /// not held against the disk. Nil until there were enough.
    package var usualSyncDuration: Span? {
        recentSyncs.count < Self.recentCount ? nil : recentSyncs.sorted()[Self.recentCount / 4]
    }

    package mutating func willPersist(_ persist: RaftPersist, at now: Instant) {
        syncing.append((persist.persistence.sequence, persist.records.count, now))
    }

    package mutating func didPersist(_ persistence: RaftPersistence, at now: Instant) {
        let durable = syncing.prefix { $0.sequence <= persistence.sequence }
        for entry in durable {
            syncDurations.note(seconds: (now - entry.since).seconds)
            syncedRecords += UInt64(entry.records)
            if recentSyncs.count == Self.recentCount { recentSyncs.removeFirst() }
            recentSyncs.append(now - entry.since)
        }
        syncing.removeFirst(durable.count)
    }
}
