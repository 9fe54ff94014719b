import APIResources
import JSON
import Objects
import Store

/// What is made of each object of one kind, such as a compiled policy. A write costs one parse,
/// however many objects there are. Every request view holds a copy, so the values are in a tree,
/// which a change does not copy.
struct KindCache<Value: Sendable>: Sendable {
    struct Update {
        let key: Key
        let old: Value?
        let new: Value?
    }

    private let range: KeyRange
    private var tree: OrderedTree<Value> = OrderedTree()
    /// The state of the Store that the values are of.
    private var revision: Revision = .zero
    /// Keys of the tree that were deleted since. A snapshot has no trace of them.
    private var deleted: Set<Key> = []

    init(_ kind: Resource) { range = .all(of: kind) }

    init(range: KeyRange) { self.range = range }

    subscript(key: Key) -> Value? { tree[key] }

    /// In the order of their keys.
    var values: [Value] { tree.values }

    /// Follows changes that led from one state to another, which spares the next refresh a search.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        var isOutdated: Bool = from != revision
        for change in changes where range.contains(change.key) {
            isOutdated = true
            if change.document == nil, tree[change.key] != nil { deleted.insert(change.key) }
        }
        if !isOutdated { revision = to }
    }

    /// Reads what has changed. An older state changes nothing, so the later pages of a list are
    /// authorized by the present roles.
    mutating func refresh(from snapshot: Snapshot, _ read: (Key, JSON) -> Value) -> [Update] {
        refresh(from: snapshot, documents: { read($0, $1.parse()) })
    }

    mutating func refresh(from snapshot: Snapshot, documents read: (Key, Document) -> Value)
        -> [Update]
    {
        guard snapshot.revision > revision else { return [] }
        var updates: [Update] = []
        snapshot.forEach(in: range, writtenAfter: revision) { key, document in
            let value: Value = read(key, document)
            updates.append(Update(key: key, old: tree.updateValue(value, forKey: key), new: value))
        }
        revision = snapshot.revision
        for key in exchange(&deleted, with: []).sorted() where snapshot[key] == nil {
            updates.append(Update(key: key, old: tree.removeValue(forKey: key), new: nil))
        }
        guard tree.count != snapshot.count(range) else { return updates }
        // The changes were not followed, as when the leader's snapshot replaces the Store.
        let known: OrderedTree<Value> = tree
        known.forEach(from: nil) { key, _ in
            if snapshot[key] == nil {
                updates.append(Update(key: key, old: tree.removeValue(forKey: key), new: nil))
            }
            return true
        }
        return updates
    }
}
