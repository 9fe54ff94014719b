/// The name of a document. Keys are ordered by group, resource, namespace and name, each byte by
/// byte, so that all documents of one resource, and of one namespace in it, stand together.
///
/// Equality is by bytes too. Swift's own compares Unicode text by meaning: two names that differ in
/// their bytes could be one key there, and the order of keys would not be that of etcd's clients.
package struct Key: Sendable {
    /// The API group; empty for the core group.
    package var group: String
    /// The plural, as in the URL: `pods`.
    package var resource: String
    /// Empty for cluster-scoped resources.
    package var namespace: String
    package var name: String

    package init(group: String, resource: String, namespace: String = "", name: String) {
        self.group = group
        self.resource = resource
        self.namespace = namespace
        self.name = name
    }
}

extension Key: Hashable, Comparable, CustomStringConvertible {
    package static func == (left: Key, right: Key) -> Bool { KeyOrder.of(left, right) == .same }

    package static func < (left: Key, right: Key) -> Bool { KeyOrder.of(left, right) == .before }

    package func hash(into hasher: inout Hasher) {
        for part in [group, resource, namespace, name] {
            part.utf8.span.withUnsafeBytes { hasher.combine(bytes: $0) }
            hasher.combine(UInt8(0xFF))
        }
    }

    package var description: String {
        let resourceName = group.isEmpty ? resource : "\(resource).\(group)"
        let path = namespace.isEmpty ? name : "\(namespace)/\(name)"
        return "\(resourceName)/\(path)"
    }

    /// The smallest key behind this one.
    var next: Key { Key(group: group, resource: resource, namespace: namespace, name: name + "\0") }
}

/// Where one key stands relative to another.
enum KeyOrder {
    case before, same, after

    /// Inlined, and the left key is named anew for each part, so a search reads the parts that it
    /// needs where they are and copies no key.
    @inline(__always)
    static func of(_ left: @autoclosure () -> Key, _ right: Key) -> KeyOrder {
        var order = of(left().group, right.group)
        if order == .same { order = of(left().resource, right.resource) }
        if order == .same { order = of(left().namespace, right.namespace) }
        return order == .same ? of(left().name, right.name) : order
    }

    /// Inlined, so that nothing counts a reference to a text that other threads compare, too.
    @inline(__always)
    fileprivate static func of(_ left: String, _ right: String) -> KeyOrder {
        // Keys that stand together share most parts, and two words tell that.
        guard !left._isIdentical(to: right) else { return .same }
        let order = left.utf8.withContiguousStorageIfAvailable { left in
            right.utf8.withContiguousStorageIfAvailable { right in
                ofBytes(UnsafeRawBufferPointer(left), UnsafeRawBufferPointer(right))
            }
        }
        guard let order = order ?? nil else { preconditionFailure("a text that is not Swift's") }
        return order
    }

    /// Compares UTF-8 bytes, and the shorter text first when one begins with the other.
    private static func ofBytes(
        _ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer
    ) -> KeyOrder {
        let count = min(left.count, right.count)
        // Neighbours begin alike, often with many letters, of which eight are compared at once.
        var start = 0
        while start + 8 <= count,
            left.loadUnaligned(fromByteOffset: start, as: UInt64.self)
                == right.loadUnaligned(fromByteOffset: start, as: UInt64.self)
        { start += 8 }
        for index in start..<count where left[index] != right[index] {
            return left[index] < right[index] ? .before : .after
        }
        return left.count == right.count ? .same : left.count < right.count ? .before : .after
    }
}

/// A run of neighbouring keys: everything, one resource, or one namespace of a resource.
package struct KeyRange: Hashable, Sendable {
    private enum Scope: Hashable {
        case everything
        case resource(group: String, resource: String)
        case namespace(group: String, resource: String, namespace: String)
    }

    private let scope: Scope

    package static let everything = KeyRange(scope: .everything)

    /// All documents of a resource, in every namespace.
    package static func resource(group: String, resource: String) -> KeyRange {
        KeyRange(scope: .resource(group: group, resource: resource))
    }

    /// The documents of a resource in one namespace.
    package static func namespace(group: String, resource: String, namespace: String) -> KeyRange {
        KeyRange(scope: .namespace(group: group, resource: resource, namespace: namespace))
    }

    package func contains(_ key: Key) -> Bool {
        switch scope {
        case .everything:
            true
        case .resource(let group, let resource):
            KeyOrder.of(key.group, group) == .same && KeyOrder.of(key.resource, resource) == .same
        case .namespace(let group, let resource, let namespace):
            KeyOrder.of(key.group, group) == .same && KeyOrder.of(key.resource, resource) == .same
                && KeyOrder.of(key.namespace, namespace) == .same
        }
    }

    /// The smallest key that the range can hold.
    var start: Key {
        switch scope {
        case .everything: Key(group: "", resource: "", name: "")
        case .resource(let group, let resource): Key(group: group, resource: resource, name: "")
        case .namespace(let group, let resource, let namespace):
            Key(group: group, resource: resource, namespace: namespace, name: "")
        }
    }

    /// The smallest key of the range behind another one, if that is given.
    package func start(after key: Key?) -> Key { key.map { max($0.next, start) } ?? start }

    /// The smallest key that can stand behind the range; nil when none can.
    var end: Key? {
        switch scope {
        case .everything: nil
        case .resource(let group, let resource):
            Key(group: group, resource: resource + "\0", name: "")
        case .namespace(let group, let resource, let namespace):
            Key(group: group, resource: resource, namespace: namespace + "\0", name: "")
        }
    }
}
