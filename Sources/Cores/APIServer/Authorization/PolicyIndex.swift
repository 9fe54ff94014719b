import JSON
import Objects
import Store

/// What decides over requests in general: the roles with their bindings, and the FlowSchemas with
/// their priority levels.
struct PolicyIndex: Sendable {
    private(set) var roles: SharedRoles = .empty
    private(set) var flows = FlowIndex()
    private var index: RoleIndex = RoleIndex()
    private var levels: KindCache<JSON> = KindCache(.priorityLevelConfigurations)
    private var schemas: KindCache<JSON> = KindCache(.flowSchemas)
    private var areLevelsNew = false

    /// Brings the index up to date with a state that it may know nothing of.
    mutating func refresh(from snapshot: Snapshot) {
        if index.refresh(from: snapshot) { roles = SharedRoles(index) }
        let count: Int =
            levels.refresh(from: snapshot) { $1 }.count
            + schemas.refresh(from: snapshot) { $1 }.count
        guard count > 0 else { return }
        flows = FlowIndex(levels: levels.values, schemas: schemas.values)
        areLevelsNew = true
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        index.follow(changes, from: from, to: to)
        levels.follow(changes, from: from, to: to)
        schemas.follow(changes, from: from, to: to)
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
