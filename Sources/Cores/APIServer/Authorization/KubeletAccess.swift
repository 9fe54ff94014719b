package import Base
package import Objects
package import Store

/// A worker's question to a server: whether a client may read a page of that worker's kubelet.
///
/// It takes the place of a TokenReview and a SubjectAccessReview, which would tell a compromised
/// worker whose token it holds, and what any user may do anywhere.
package struct KubeletAccess: Sendable, Equatable {
    /// What a client has shown to a worker, which has neither token keys nor roles.
    package enum Client: Sendable, Equatable {
        case token(String)
        /// The subject of a certificate that the worker has verified.
        case certificate(user: String, groups: [String])
    }

    package let client: Client
    /// The subresource of `nodes` that grants the page, such as `metrics`.
    package let subresource: String

    package static let unauthorized: StatusError = StatusError(.unauthorized, "Unauthorized")

    package init(_ client: Client, subresource: String) {
        (self.client, self.subresource) = (client, subresource)
    }
}

extension APICore {
    /// Nil unless a client with credentials reads a page of this node's kubelet, as itself.
    package func kubeletAccess(of request: APIRequest, on node: String) -> KubeletAccess? {
        guard let client = request.unreviewedClient, request.impersonation == nil,
            request.body.isEmpty,
            let page = Action(
                ofKubeletPage: request, RequestTarget(path: request.path, registry: registry)),
            page.name == node
        else { return nil }
        return KubeletAccess(client, subresource: page.subresource)
    }

    /// Nil if the access is allowed.
    ///
    /// - Parameter claims: those of the client's token, if this cluster has signed it.
    package func denial(
        of access: KubeletAccess, claims: TokenClaims?, on node: String, snapshot: Snapshot,
        at wall: WallTime
    ) -> StatusError? {
        let credential: Credential =
            switch access.client {
            case .token: claims.map { .token($0) } ?? .invalid
            case .certificate(let name, let groups): .user(UserInfo(name: name, groups: groups))
            }
        guard let user = user(of: credential, snapshot: snapshot, at: wall) else {
            return KubeletAccess.unauthorized
        }
        let authorizer: Authorizer = Authorizer(roles: policies.roles, snapshot: snapshot)
        let isAllowed: Bool = [access.subresource, "proxy"].contains {
            let action: Action = Action(
                verb: "get", group: "", version: "v1", resource: "nodes", subresource: $0,
                name: node)
            return authorizer.allows(action, for: user)
        }
        let message: String = "the user cannot get resource \"nodes/\(access.subresource)\""
        return isAllowed ? nil : .forbidden(.nodes, node, message)
    }
}
