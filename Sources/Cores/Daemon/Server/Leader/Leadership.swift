import Objects
import Store

/// This node's time as leader: when its controllers start and stop, how much of the Store they have
/// loaded, and the custom resource types that they know.
///
///     role    following → elected → controlling
///     cache   empty → loading CRDs → loading objects → loaded
///
/// The cache starts loading with the controllers, or earlier on a standby: a voter of a large
/// cluster, which would otherwise take seconds to load after its election. Losing the leadership
/// leads from any state back to `following` and `empty`.
///
/// Invariants:
/// 1. The controllers run only on a leader that has applied an entry of its own term, and with it
///    everything that earlier leaders committed (Raft §8).
/// 2. CRDs are loaded before other objects, because a Store key does not name its object's type.
/// 3. Custom resource types are known only while there is a cache. Nothing else on the node reads
///    their objects.
struct Leadership: Sendable {
    enum Transition {
        case unchanged
        case elected
        case deposed
    }

    /// A part of the Store for new controllers.
    struct Page {
        let documents: [(key: Key, document: Document)]
        /// The page holds only CRDs. Later pages repeat them among the other objects.
        let isDefinitions: Bool
        /// The last page of the CRDs, or of the whole Store.
        let isLast: Bool
    }

    private enum Role: Equatable {
        case following
        case elected(firstIndex: UInt64)
        case controlling
    }

    private enum Cache {
        case empty
        case loadingDefinitions
        case loadingObjects
        case loaded
    }

    /// A page ends with the document that reaches this size, because one step parses all of it.
    private static let pageBytesMax: Int = 1_024 * 1_024

    private var role: Role = .following
    private var cache: Cache = .empty
    /// The last key of the previous page of the CRDs, or of the objects.
    private var cursor: Key?
    private var customResources: [ResourceName: Resource] = [:]

    var isFollowing: Bool { role == .following }
    /// The controllers run on this node.
    var isControlling: Bool { role == .controlling }
    /// The controllers' cache must hear of every commit.
    var hasCache: Bool { cache != .empty }
    /// The cache has not seen the whole Store yet.
    var isLoading: Bool { cache == .loadingDefinitions || cache == .loadingObjects }

    /// - Parameter lastIndex: on a new leader, the index of the empty entry that begins its term.
    mutating func onRoleChanged(isLeader: Bool, lastIndex: UInt64) -> Transition {
        guard isLeader == isFollowing else { return .unchanged }
        guard isLeader else {
            role = .following
            return .deposed
        }
        role = .elected(firstIndex: lastIndex)
        return .elected
    }

    /// Returns true once a term, when the controllers must start.
    mutating func beginControlling(appliedIndex: UInt64) -> Bool {
        guard case .elected(let firstIndex) = role, appliedIndex >= firstIndex else {
            return false
        }
        role = .controlling
        if !hasCache { beginLoading() }
        return true
    }

    mutating func beginLoading() { cache = .loadingDefinitions }

    mutating func dropCache() { (cache, cursor, customResources) = (.empty, nil, [:]) }

    /// Reads the next page, or returns nil when nothing is left to load. The controllers also see
    /// each commit as it comes, so pass the newest snapshot every time.
    mutating func nextPage(of snapshot: Snapshot, limit: Int) -> Page? {
        guard isLoading else { return nil }
        let isDefinitions: Bool = cache == .loadingDefinitions
        let range: KeyRange = isDefinitions ? .definitions : .everything
        var documents: [(key: Key, document: Document)] = []
        var (bytes, isLast): (Int, Bool) = (0, true)
        snapshot.forEach(in: range, after: cursor) { key, document in
            documents.append((key, document))
            bytes += document.bytes.count
            isLast = documents.count < limit && bytes < Self.pageBytesMax
            return isLast
        }
        cursor = isLast ? nil : documents.last?.key
        if isLast { cache = isDefinitions ? .loadingObjects : .loaded }
        return Page(documents: documents, isDefinitions: isDefinitions, isLast: isLast)
    }

    func customResource(_ name: ResourceName) -> Resource? { customResources[name] }

    /// Records the type that a CRD defines, or nil for a deleted CRD. Returns the previous type.
    @discardableResult
    mutating func define(_ name: ResourceName, as resource: Resource?) -> Resource? {
        guard hasCache else { return nil }
        defer { customResources[name] = resource }
        return customResources[name]
    }
}
