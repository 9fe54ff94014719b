import Objects
import Store

/// Tells whether objects of some kinds have changed since they were read, for those who keep what
/// they make of them.
struct KindsRead: Sendable {
    /// What tells one state of the kinds from another: none of their objects can be added, changed
    /// or deleted without changing the number of them or the newest revision.
    private struct State: Sendable, Equatable {
        var counts: [Int] = []
        var newest = Revision(0)
    }

    private let kinds: [Resource]
    private let groups: Set<String>
    private var state = State()
    /// The state of the Store that was compared last.
    private var revision = Revision(0)

    init(_ kinds: [Resource]) {
        self.kinds = kinds
        groups = Set(kinds.map(\.group))
    }

    /// Whether the objects must be read anew from a state that may be any.
    mutating func isOutdated(by snapshot: Snapshot) -> Bool {
        guard snapshot.revision != revision else { return false }
        revision = snapshot.revision
        var found = State()
        for kind in kinds {
            var count = 0
            snapshot.forEach(in: .all(of: kind)) { _, document in
                count += 1
                found.newest = max(found.newest, document.modRevision)
                return true
            }
            found.counts.append(count)
        }
        guard found != state else { return false }
        state = found
        return true
    }

    /// Follows changes that led from one state to another. When none of them is about the kinds,
    /// nothing need be compared at the next ``isOutdated(by:)``.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        guard from == revision, !changes.contains(where: { groups.contains($0.key.group) }) else {
            return
        }
        revision = to
    }
}
