/// A dictionary whose copies share what they have in common (Bagwell, "Ideal Hash Trees").
///
/// Changing a copy costs a path of the tree instead of all entries, and so does finding the
/// difference between two copies. Keys come in no defined order.
package struct HashTrie<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct Entry {
        var hash: Int
        var key: Key
        var value: Value
    }

    /// A leaf with entries, or a branch with a child for each value of the hash's next bits.
    private struct Node {
        var entries: [Entry] = []
        var children: [Node] = []

        static var bits: Int { 4 }
        static var width: Int { 1 << bits }
        static var entriesMax: Int { 24 }

        func value(of key: Key, hash: Int, shift: Int) -> Value? {
            guard children.isEmpty else {
                return children[hash >> shift & (Self.width - 1)]
                    .value(of: key, hash: hash, shift: shift + Self.bits)
            }
            return entries.firstIndex { $0.hash == hash && $0.key == key }.map { entries[$0].value }
        }

        /// Returns the change in the number of entries.
        mutating func set(_ value: Value?, for key: Key, hash: Int, shift: Int) -> Int {
            guard children.isEmpty else {
                return children[hash >> shift & (Self.width - 1)]
                    .set(value, for: key, hash: hash, shift: shift + Self.bits)
            }
            let before: Int = entries.count
            entries.removeAll { $0.hash == hash && $0.key == key }
            if let value { entries.append(Entry(hash: hash, key: key, value: value)) }
            let change: Int = entries.count - before
            if entries.count > Self.entriesMax, shift < Int.bitWidth {
                children = Array(repeating: Node(), count: Self.width)
                for entry in entries {
                    children[entry.hash >> shift & (Self.width - 1)].entries.append(entry)
                }
                entries = []
            }
            return change
        }

        func visit(_ body: (Key, Value) -> Void) {
            for entry in entries { body(entry.key, entry.value) }
            for child in children { child.visit(body) }
        }

        /// Visits the keys of both nodes, except for those in storage that they share.
        func visitUnshared(with other: Node, _ body: (Key) -> Void) {
            guard
                !(entries.isShared(with: other.entries) && children.isShared(with: other.children))
            else { return }
            guard children.isEmpty || other.children.isEmpty else {
                for (own, others) in zip(children, other.children) {
                    own.visitUnshared(with: others, body)
                }
                return
            }
            for node in [self, other] { node.visit { key, _ in body(key) } }
        }
    }

    private var root: Node = Node()
    package private(set) var count: Int = 0

    package init() {}

    package var isEmpty: Bool { count == 0 }

    package subscript(key: Key) -> Value? {
        get { root.value(of: key, hash: key.hashValue, shift: 0) }
        set { count += root.set(newValue, for: key, hash: key.hashValue, shift: 0) }
    }

    package func visit(_ body: (Key, Value) -> Void) { root.visit(body) }
}

extension HashTrie: Equatable where Value: Equatable {
    /// The keys that have another value there, or none.
    package func keys(differingFrom other: Self) -> Set<Key> {
        var keys: Set<Key> = []
        root.visitUnshared(with: other.root) { if self[$0] != other[$0] { keys.insert($0) } }
        return keys
    }

    package static func == (left: Self, right: Self) -> Bool {
        left.count == right.count && left.keys(differingFrom: right).isEmpty
    }
}

extension HashTrie where Value == [String] {
    /// Adds a name to the sorted list of a key, or removes it. Empty lists are not kept.
    mutating func set(_ name: String, isListed: Bool, under key: Key) {
        var names: [String] = self[key] ?? []
        self[key] = nil
        let position: Int = names.firstIndex { $0 >= name } ?? names.count
        let wasListed: Bool = position < names.count && names[position] == name
        if isListed, !wasListed { names.insert(name, at: position) }
        if !isListed, wasListed { names.remove(at: position) }
        if !names.isEmpty { self[key] = names }
    }
}

extension Array {
    fileprivate func isShared(with other: Self) -> Bool {
        isEmpty && other.isEmpty
            || withUnsafeBufferPointer { own in
                other.withUnsafeBufferPointer { own.baseAddress == $0.baseAddress }
            }
    }
}
