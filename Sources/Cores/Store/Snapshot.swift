/// All documents at one revision. It never changes, costs nothing to take or to hold, and may be
/// read on any thread while the Store goes on.
package struct Snapshot: Sendable {
    package var revision: Revision
    var tree: OrderedTree<Document>

    /// The empty Store.
    package init() {
        revision = .zero
        tree = OrderedTree()
    }

    /// All documents, of every resource.
    package var count: Int { tree.count }

    package subscript(key: Key) -> Document? { tree[key] }

    /// The first `limit` documents of a range, in key order, behind `after` when it is given (the
    /// last key of the page before; it need not exist any more).
    package func list(
        _ range: KeyRange, after: Key? = nil, limit: Int = .max
    ) -> [(key: Key, document: Document)] {
        var found: [(key: Key, document: Document)] = []
        guard limit > 0 else { return found }
        forEach(in: range, after: after) { key, document in
            found.append((key, document))
            return found.count < limit
        }
        return found
    }

    /// How many documents of a range stand behind `after`, in O(log n).
    package func count(_ range: KeyRange, after: Key? = nil) -> Int {
        tree.count(range, after: after)
    }

    /// Visits the documents of a range in key order until `body` returns false.
    package func forEach(
        in range: KeyRange, after: Key? = nil, _ body: (Key, Document) throws -> Bool
    ) rethrows {
        // Counting first is cheaper than asking each key whether it still belongs to the range.
        var remaining = count(range, after: after)
        guard remaining > 0 else { return }
        try tree.forEach(from: range.start(after: after)) { key, document in
            remaining -= 1
            return try body(key, document) && remaining > 0
        }
    }

    /// Visits the documents of a range that were written after a revision, in key order, at a cost
    /// that does not grow with the others.
    package func forEach(
        in range: KeyRange, writtenAfter revision: Revision, _ body: (Key, Document) -> Void
    ) {
        tree.forEach(from: range.start, newerThan: revision.number) { key, document in
            guard range.contains(key) else { return false }
            if document.modRevision > revision { body(key, document) }
            return true
        }
    }

    /// All keys, in order.
    package var keys: [Key] {
        var keys: [Key] = []
        keys.reserveCapacity(tree.count)
        tree.forEach { key, _ in
            keys.append(key)
            return true
        }
        return keys
    }
}
