import Raft

/// What a server's state core keeps of the Raft log, besides the Store.
struct AppliedLog: Sendable {
    /// The term of the last entry that it has applied.
    private(set) var term: UInt64
    /// Up to here, the WAL has what it has applied.
    var durableIndex: UInt64
    /// The leader's snapshot that the shell is installing.
    var installing: RaftSnapshotMetadata?
    /// The sequence number of the last command that it has proposed.
    var lastProposed: UInt64 = 0
    /// It has asked for a change of the membership, and has not heard the outcome.
    var isChangingMembership: Bool = false
    /// The WAL's entries at the start, until they are applied or overtaken.
    private var restored: [RaftEntry]

    init(_ state: RaftRestoredState) {
        (term, durableIndex, restored) = (state.snapshot.term, state.snapshot.index, state.entries)
    }

    mutating func noteApplied(index: UInt64, term: UInt64) {
        self.term = term
        if let last = restored.last, index >= last.index || term > last.term { restored = [] }
    }

    /// What the WAL held at the start beyond that index, for ``Recall``.
    func unapplied(after index: UInt64) -> [RaftEntry] {
        restored.filter { $0.index > index && $0.term >= term }
    }
}
