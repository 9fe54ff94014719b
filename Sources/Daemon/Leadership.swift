import Objects
import Store

/// This node's time as leader: when its controllers start and stop, how much of the Store they have
/// loaded, and the custom resource types that they know.
///
///     following → elected → loading CRDs → loading objects → synced
///
/// Losing the leadership leads from any phase back to `following`.
///
/// Invariants:
/// 1. The controllers run only on a leader that has applied an entry of its own term, and with it
///    everything that earlier leaders committed (Raft §8).
/// 2. CRDs are loaded before other objects, because a Store key does not name its object's type.
/// 3. Custom resource types are known only while the controllers run. Nothing else on the node
///    reads their objects.
struct Leadership: Sendable {
    enum Transition {
        case unchanged
        case elected
        case deposed(wasControlling: Bool)
    }

    /// A part of the Store for new controllers.
    struct Page {
        let documents: [(key: Key, document: Document)]
        /// The page holds only CRDs. Later pages repeat them among the other objects.
        let isDefinitions: Bool
        /// The last page of the CRDs, or of the whole Store.
        let isLast: Bool
    }

    private enum Phase {
        case following
        case elected(firstIndex: UInt64)
        case loadingDefinitions
        case loadingObjects
        case synced
    }

    private var phase: Phase = .following
    /// The last key of the previous page of this phase.
    private var cursor: Key?
    private var customResources: [ResourceName: Resource] = [:]

    /// The controllers run on this node.
    var isControlling: Bool {
        switch phase {
        case .following, .elected: false
        case .loadingDefinitions, .loadingObjects, .synced: true
        }
    }

    /// The controllers run, but have not seen the whole Store yet.
    var isLoading: Bool {
        switch phase {
        case .loadingDefinitions, .loadingObjects: true
        case .following, .elected, .synced: false
        }
    }

    /// - Parameter lastIndex: on a new leader, the index of the empty entry that begins its term.
    mutating func onRoleChanged(isLeader: Bool, lastIndex: UInt64) -> Transition {
        if case .following = phase {
            guard isLeader else { return .unchanged }
            phase = .elected(firstIndex: lastIndex)
            return .elected
        }
        guard !isLeader else { return .unchanged }
        defer { self = Leadership() }
        return .deposed(wasControlling: isControlling)
    }

    /// Returns true once a term, when the controllers must start.
    mutating func beginControlling(appliedIndex: UInt64) -> Bool {
        guard case .elected(let firstIndex) = phase, appliedIndex >= firstIndex else {
            return false
        }
        phase = .loadingDefinitions
        return true
    }

    /// Reads the next page, or returns nil when nothing is left to load. The controllers also see
    /// each commit as it comes, so pass the newest snapshot every time.
    mutating func nextPage(of snapshot: Snapshot, limit: Int) -> Page? {
        guard isLoading else { return nil }
        let isDefinitions: Bool = if case .loadingDefinitions = phase { true } else { false }
        let range: KeyRange = isDefinitions ? .definitions : .everything
        let documents = snapshot.list(range, after: cursor, limit: limit)
        let isLast: Bool = documents.count < limit
        cursor = isLast ? nil : documents.last?.key
        if isLast { phase = isDefinitions ? .loadingObjects : .synced }
        return Page(documents: documents, isDefinitions: isDefinitions, isLast: isLast)
    }

    func customResource(_ name: ResourceName) -> Resource? { customResources[name] }

    /// Records the type that a CRD defines, or nil for a deleted CRD. Returns the previous type.
    @discardableResult
    mutating func define(_ name: ResourceName, as resource: Resource?) -> Resource? {
        guard isControlling else { return nil }
        defer { customResources[name] = resource }
        return customResources[name]
    }
}
