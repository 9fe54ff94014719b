extension StoreCore {
    /// Takes documents that another Store has selected, with their revisions; nil removes one. Such
    /// a partial Store has no history.
    ///
    /// - Returns: what has changed. A document that was created again makes two changes.
    package mutating func merge(
        _ documents: [(key: Key, document: Document?)], revision: Revision, index: UInt64
    ) -> [Change] {
        var snapshot: Snapshot = snapshot
        var changes: [Change] = []
        for (key, document) in documents {
            var previous: Document? = snapshot[key]
            guard previous != document else { continue }
            if previous != nil, previous?.createRevision != document?.createRevision {
                snapshot.tree.removeValue(forKey: key)
                changes.append(
                    Change(revision: revision, key: key, document: nil, previous: previous.take()))
            }
            guard let document else { continue }
            snapshot.tree.updateValue(document, forKey: key, stamp: revision.number)
            changes.append(
                Change(revision: revision, key: key, document: document, previous: previous))
        }
        snapshot.revision = revision
        timeline = StoreTimeline(snapshot: snapshot, history: History(after: revision))
        appliedIndex = index
        return changes
    }
}
