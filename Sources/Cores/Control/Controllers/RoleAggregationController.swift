import JSON
package import Objects

/// Makes the rules of a ClusterRole that has an `aggregationRule` from those of the ClusterRoles
/// that its selectors find. So a role that somebody adds with the label
/// `rbac.authorization.k8s.io/aggregate-to-view` becomes part of `view`.
package enum RoleAggregationController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard change.key.resource == .clusterRoles else { return [] }
        return [change.key]
            + [change.old, change.new].compactMap { $0?.labels }
            .flatMap { state.keys(.clusterRoles, selecting: $0) }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let role = state.record(key), !role.isBeingDeleted,
            role.parse()["aggregationRule"]?["clusterRoleSelectors"]?.array != nil
        else { return .nothing }
        let parts: [ObjectRecord] = role.selectors
            .flatMap { state.records(.clusterRoles, selectedBy: $0) }.sorted { $0.key < $1.key }
        var rules: [JSON] = []
        var seen: Set<[UInt8]> = []
        for part in parts where part.key != key {
            for rule in part.parse()["rules"]?.array ?? [] where seen.insert(rule.bytes).inserted {
                rules.append(rule)
            }
        }
        guard rules != role.parse()["rules"]?.array ?? [] else { return .nothing }
        var document = role.parse()
        document["rules"] = .array(rules)
        var result = Reconciliation()
        result.propose(
            .update(.clusterRoles, document), why: "the roles that it is made of have changed")
        return result
    }
}
