import Base
import Objects
import Store

/// Who may do what. Administrators and podmesh's own parts may do all; machines what a kubelet
/// needs; everybody else what roles that are bound to him allow (`rbac.authorization.k8s.io`).
struct Authorizer: Sendable {
    private let shared: SharedRoles
    var roles: RoleIndex { shared.index }
    /// What Pods and volumes there are, which decides what a machine may see.
    private let snapshot: Snapshot

    /// - Parameter snapshot: the state that the request is judged on.
    init(roles: SharedRoles = .empty, snapshot: Snapshot = Snapshot()) {
        shared = roles
        self.snapshot = snapshot
    }

    func allows(_ action: Action, for user: UserInfo) -> Bool {
        if user.isMaster || roles.allows(action, for: user) || allowsAhead(action, user) {
            return true
        }
        return action.path == nil && user.isMachine
            && NodeAuthorizer(snapshot: snapshot).judge(action, by: user) == .allowed
    }

    /// What a request of a user needs leave for. The right to one page of a kubelet does in place
    /// of that to everything behind it (KEP-2862).
    func action(
        of request: APIRequest, _ target: RequestTarget, _ query: QueryParameters,
        by user: UserInfo
    ) -> Action {
        if let page = Action(ofKubeletPage: request, target), allows(page, for: user) {
            return page
        }
        return Action(request, target, query)
    }

    /// Whether something is allowed, and why.
    struct Decision: Sendable, Equatable {
        var isAllowed: Bool
        /// Which binding allows it, or why a machine may not; often there is nothing to say.
        var reason: String
    }

    /// As ``allows(_:for:)``, with the reason, which costs more.
    func decide(_ action: Action, for user: UserInfo) -> Decision {
        guard allows(action, for: user) else {
            return Decision(isAllowed: false, reason: reason(against: action, user))
        }
        guard !user.isMaster, let grant = roles.grant(of: action, to: user) else {
            return Decision(isAllowed: true, reason: "")
        }
        return Decision(isAllowed: true, reason: "RBAC: allowed by \(grant)")
    }

    /// A daemon answers before its Store has the default roles. Until the binding of one is there,
    /// what it will give is given here; from then on administrators decide.
    private func allowsAhead(_ action: Action, _ user: UserInfo) -> Bool {
        guard let role = Self.defaultRole(allowing: action, to: user) else { return false }
        return snapshot[Resource.clusterRoleBindings.key(name: role)] == nil
    }

    private static func defaultRole(allowing action: Action, to user: UserInfo) -> String? {
        guard let path = action.path else {
            let isOfSelf = selfReviews[action.resource] == action.group && action.verb == "create"
            return isOfSelf && !user.isAnonymous ? "system:basic-user" : nil
        }
        guard action.verb == "get" || action.verb == "head" else { return nil }
        if publicPaths.contains(path) { return "system:public-info-viewer" }
        guard !user.isAnonymous else { return nil }
        if path == "/metrics", user.groups.contains(monitoring) { return monitoring }
        let isDiscovery = discoveryRoots.contains { path == $0 || path.hasBytePrefix($0 + "/") }
        return isDiscovery ? "system:discovery" : nil
    }

    private static let publicPaths = ["/livez", "/readyz", "/healthz", "/version", "/version/"]
    private static let discoveryRoots = ["/api", "/apis", "/openapi"]
    /// The name of a group and of its role.
    private static let monitoring = "system:monitoring"
    /// With their groups.
    private static let selfReviews = [
        "selfsubjectreviews": "authentication.k8s.io",
        "selfsubjectaccessreviews": "authorization.k8s.io",
        "selfsubjectrulesreviews": "authorization.k8s.io",
    ]

    /// Throws 403 in Kubernetes' words.
    func check(_ action: Action, by user: UserInfo) throws(StatusError) {
        guard !allows(action, for: user) else { return }
        let reason = reason(against: action, user)
        let end = reason.isEmpty ? "" : ": " + reason
        if let path = action.path {
            throw StatusError(
                .forbidden,
                "forbidden: User \(quotedText(user.name)) cannot \(action.verb) path "
                    + quotedText(path) + end)
        }
        throw refusal(action, user, end)
    }

    private func refusal(_ action: Action, _ user: UserInfo, _ end: String) -> StatusError {
        let group = action.group.isEmpty ? "" : ".\(action.group)"
        var resource = action.resource
        if !action.subresource.isEmpty { resource += "/\(action.subresource)" }
        let subject =
            "\(action.resource)\(group)"
            + (action.name.isEmpty ? "" : " \(quotedText(action.name))")
        let place =
            action.namespace.isEmpty
            ? "at the cluster scope" : "in the namespace \(quotedText(action.namespace))"
        return StatusError(
            .forbidden,
            "\(subject) is forbidden: User \(quotedText(user.name)) cannot \(action.verb) "
                + "resource \(quotedText(resource)) in API group \(quotedText(action.group)) "
                + place + end,
            name: action.name, group: action.group, kind: action.resource)
    }

    /// Why nothing allows an action, as far as there is something to say.
    private func reason(against action: Action, _ user: UserInfo) -> String {
        let missing = roles.missingRoles(of: user, in: action.namespace)
        let list = missing.joined(separator: ", ")
        let ofRoles =
            missing.isEmpty ? "" : "RBAC: " + (missing.count == 1 ? list : "[\(list)]")
        return [nodeReason(action, user), ofRoles].filter { !$0.isEmpty }.joined(separator: "\n")
    }

    /// Why a machine's own rules do not allow it; empty for anybody else.
    private func nodeReason(_ action: Action, _ user: UserInfo) -> String {
        guard user.isMachine,
            case .noOpinion(let reason) = NodeAuthorizer(snapshot: snapshot)
                .judge(action, by: user)
        else { return "" }
        return reason
    }
}
