import APIResources
import JSON
import Objects
import Store
import Synchronization

/// Which objects of a resource have which value of one label or field, so that a selector costs as
/// much as its answer. See decision 45.
///
/// Writes do nothing for it: who asks brings it up to his snapshot first, by the documents that
/// were written since. Deletions leave no trace there, so an entry is only a candidate, and is
/// dropped when it is found to be outdated.
final class SelectorIndex: Sendable {
    enum Attribute: Equatable, Sendable {
        case label(String)
        case field(String)
    }

    /// Keys, each with the revision of the document that had the value.
    typealias Entries = OrderedTree<Revision>

    private struct State {
        /// Every document of this revision is among the entries of its value.
        var revision = Revision.zero
        var entries: [String: Entries] = [:]
        var count = 0
    }

    let definition: ResourceDefinition
    let attribute: Attribute
    private let state = Mutex(State())

    init(_ definition: ResourceDefinition, _ attribute: Attribute) {
        self.definition = definition
        self.attribute = attribute
    }

    /// The entries of each of these values, or of all when none are named. Nil for a snapshot that
    /// is older than the index, which may never have seen its documents.
    func entries(of values: [String]?, in snapshot: Snapshot) -> [(String, Entries)]? {
        state.withLock { state in
            guard snapshot.revision >= state.revision else { return nil }
            advance(&state, to: snapshot)
            return Set(values ?? Array(state.entries.keys)).sorted().compactMap { value in
                state.entries[value].map { (value, $0) }
            }
        }
    }

    /// Drops entries whose documents are gone, unless they were written again meanwhile.
    func forget(_ outdated: [(key: Key, revision: Revision)], of value: String) {
        state.withLock { state in
            for (key, revision) in outdated where state.entries[value]?[key] == revision {
                state.entries[value]?.removeValue(forKey: key)
                state.count -= 1
            }
            if state.entries[value]?.isEmpty ?? false { state.entries[value] = nil }
        }
    }

    private func advance(_ state: inout State, to snapshot: Snapshot) {
        let range = definition.range(namespace: "")
        // Outdated entries of values that nobody asks for would stay for ever.
        if state.count > 2 * snapshot.count(range) { state = State() }
        snapshot.forEach(in: range, writtenAfter: state.revision) { key, document in
            guard let value = value(of: key, definition.served(document)) else { return }
            let before = state.entries[value, default: Entries()]
                .updateValue(document.modRevision, forKey: key)
            if before == nil { state.count += 1 }
        }
        state.revision = snapshot.revision
    }

    private func value(of key: Key, _ document: Document) -> String? {
        switch attribute {
        case .label(let name): definition.labels(of: document)[name]?.string
        case .field(let name): definition.selectableValue(name, key, document.parse())
        }
    }
}

/// The indexes that selectors have lately asked for, of one Store.
final class SelectorIndexes: Sendable {
    /// The last one asked for stands last.
    private let indexes = Mutex<[SelectorIndex]>([])
    private static let countMax = 32

    subscript(definition: ResourceDefinition, attribute: SelectorIndex.Attribute) -> SelectorIndex {
        indexes.withLock { indexes in
            let place = indexes.firstIndex {
                $0.definition === definition && $0.attribute == attribute
            }
            let index = place.map { indexes.remove(at: $0) } ?? SelectorIndex(definition, attribute)
            if indexes.count == Self.countMax { indexes.removeFirst() }
            indexes.append(index)
            return index
        }
    }
}

extension ObjectFilter {
    /// Each index is kept up by who asks, so a long selector uses a few.
    private static let indexesMax = 3

    /// Visits documents in key order until `body` returns false: all that match, and maybe others.
    func forEachCandidate(
        in snapshot: Snapshot, after start: Key? = nil, _ body: (Key, Document) -> Bool
    ) {
        guard let (index, entries) = fewestCandidates(in: snapshot) else {
            return snapshot.forEach(in: range, after: start, body)
        }
        func visit(
            _ value: String, _ entries: SelectorIndex.Entries, _ body: (Key, Document) -> Bool
        ) {
            var outdated: [(key: Key, revision: Revision)] = []
            entries.forEach(from: range.start(after: start)) { key, revision in
                guard range.contains(key) else { return false }
                if let document = snapshot[key], document.modRevision == revision {
                    return body(key, document)
                }
                outdated.append((key, revision))
                return true
            }
            index.forget(outdated, of: value)
        }
        if entries.count == 1 { return visit(entries[0].0, entries[0].1, body) }
        var merged = OrderedTree<Document>()
        for (value, entries) in entries {
            visit(value, entries) { key, document in
                merged.updateValue(document, forKey: key)
                return true
            }
        }
        merged.forEach(from: nil, body)
    }

    /// Nil where a look at each document costs less, or no index can tell.
    private func fewestCandidates(
        in snapshot: Snapshot
    ) -> (SelectorIndex, [(String, SelectorIndex.Entries)])? {
        let wanted = wantedValues.prefix(Self.indexesMax)
        guard let indexes, !wanted.isEmpty, definition.conversion?.webhook == nil else {
            return nil
        }
        let count = snapshot.count(range)
        guard count >= indexedObjectsMin else { return nil }
        var best: (SelectorIndex, [(String, SelectorIndex.Entries)])?
        // To look a document up costs about twice as much as to pass it.
        var least = count / 2
        for (attribute, values) in wanted {
            let index = indexes[definition, attribute]
            guard let entries = index.entries(of: values, in: snapshot) else { continue }
            let count = entries.reduce(0) { $0 + $1.1.count(range) }
            if count < least { (best, least) = ((index, entries), count) }
        }
        return best
    }

    /// What matching documents must have: one of some values, or any. What they must lack selects
    /// nothing that could be looked up.
    private var wantedValues: [(SelectorIndex.Attribute, [String]?)] {
        let ofLabels = labels.requirements.compactMap {
            requirement -> (SelectorIndex.Attribute, [String]?)? in
            switch requirement.test {
            case .isIn(let values): (.label(requirement.name), values)
            case .exists, .isGreater, .isLess: (.label(requirement.name), nil)
            case .isNotIn, .isAbsent: nil
            }
        }
        let equal = fields.requirements.filter(\.isEqual)
        return ofLabels + equal.map { (.field($0.field), [$0.value]) }
    }
}
