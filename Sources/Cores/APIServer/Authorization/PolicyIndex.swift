import Objects
import Store

/// What decides over requests in general: the roles with their bindings, and the FlowSchemas with
/// their priority levels. Read once from a Store and kept until one of them changes.
struct PolicyIndex: Sendable {
    private(set) var roles = RoleIndex()
    private(set) var flows = FlowIndex()
    private var rolesRead = KindsRead(RoleIndex.kinds)
    private var flowsRead = KindsRead(FlowIndex.kinds)
    private var areLevelsNew = false

    /// Brings the index up to date with a state that it may know nothing of.
    mutating func refresh(from snapshot: Snapshot) {
        if rolesRead.isOutdated(by: snapshot) { roles = RoleIndex(snapshot) }
        if flowsRead.isOutdated(by: snapshot) {
            flows = FlowIndex(snapshot)
            areLevelsNew = true
        }
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        rolesRead.follow(changes, from: from, to: to)
        flowsRead.follow(changes, from: from, to: to)
    }

    /// The priority levels, when they are others than at the last call.
    mutating func takeNewLevels() -> [PriorityLevel]? {
        defer { areLevelsNew = false }
        return areLevelsNew ? flows.levels : nil
    }
}

extension KeyRange {
    static func all(of resource: Resource) -> KeyRange {
        .resource(group: resource.group, resource: resource.plural)
    }
}
