package import Objects
package import Store

/// An authorized request for `/podmesh/v1/logs`, `why` or `health`, which the shell serves.
package struct Inspection: Sendable {
    package enum Kind: String, Sendable {
        case logs, why, health
    }

    package let kind: Kind
    package let user: UserInfo
    let query: QueryParameters

    /// Nil for a parameter that is missing or empty.
    package subscript(parameter: String) -> String? {
        query.first(parameter).flatMap { $0.isEmpty ? nil : $0 }
    }
}

extension Action {
    /// An inspection takes the right to what it is about.
    init(_ kind: Inspection.Kind, _ query: QueryParameters) {
        let (resource, name): (String, String) =
            (query.first("resource") ?? "", query.first("name") ?? "")
        switch kind {
        case .logs:
            self.init(
                verb: "get", group: "", version: "v1", resource: "pods", subresource: "log",
                name: resource == "pods" ? name : "")
        case .why:
            self.init(
                verb: "get", group: query.first("group") ?? "", version: "v1", resource: resource,
                name: name)
        case .health: self.init(verb: "list", group: "", version: "v1", resource: "pods")
        }
        namespace = query.first("namespace") ?? ""
    }
}

/// What one user may read in one state of the Store.
package struct ReadRights: Sendable {
    let authorizer: Authorizer
    let user: UserInfo

    /// A key without a name stands for a list, or for the subresource of all objects.
    package func allows(_ key: ObjectKey, subresource: String = "") -> Bool {
        let action: Action = Action(
            verb: key.name.isEmpty && subresource.isEmpty ? "list" : "get",
            group: key.resource.group, version: key.resource.version,
            resource: key.resource.plural, subresource: subresource, namespace: key.namespace,
            name: key.name)
        return authorizer.allows(action, for: user)
    }
}

extension APICore {
    package func rights(of user: UserInfo, in snapshot: Snapshot) -> ReadRights {
        ReadRights(authorizer: Authorizer(roles: policies.roles, snapshot: snapshot), user: user)
    }
}
