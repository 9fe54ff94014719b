import Objects

/// A narrow right to act as somebody else (KEP-5284): it is for one kind of user, and for requests
/// with certain verbs. Who holds the older right `impersonate` may do all that the other may.
enum ImpersonationMode: String {
    /// The machine that the Pod of the service account who asks runs on.
    case associatedNode = "associated-node"
    case arbitraryNode = "arbitrary-node"
    case serviceAccount = "serviceaccount"
    case userInfo = "user-info"
}

extension Authorizer {
    /// Whom a user acts as in a request. The first mode that allows it counts; when none does, the
    /// first one's refusal is the answer.
    func impersonated(
        _ wanted: Impersonation, for action: Action, by user: UserInfo
    ) throws(StatusError) -> UserInfo {
        var refusal: StatusError?
        for mode in wanted.modes(for: user) {
            do throws(StatusError) {
                var purpose = action
                purpose.verb = "impersonate-on:\(mode.rawValue):\(action.verb)"
                try check(purpose, by: user)
                for right in wanted.rights(in: mode) { try check(right, by: user) }
                return wanted.userInfo(in: mode)
            } catch {
                refusal = refusal ?? error
            }
        }
        do throws(StatusError) {
            for right in wanted.rights(in: nil) { try check(right, by: user) }
        } catch {
            throw refusal ?? error
        }
        return wanted.userInfo(in: nil)
    }
}

extension Impersonation {
    private static let nodeKey = "authentication.kubernetes.io/node-name"

    /// The modes that fit, the narrowest first. Machines and service accounts are what their names
    /// say, so nothing else may be asked for; nobody gets among the administrators this way.
    fileprivate func modes(for user: UserInfo) -> [ImpersonationMode] {
        let isNameAlone = groups.isEmpty && uid.isEmpty && extra.isEmpty
        if let node {
            let isOwn =
                user.isServiceAccount
                && user.extra.contains(UserInfo.Extra(name: Self.nodeKey, values: [node]))
            guard isNameAlone else { return [] }
            return isOwn ? [.associatedNode, .arbitraryNode] : [.arbitraryNode]
        }
        if serviceAccount != nil { return isNameAlone ? [.serviceAccount] : [] }
        return groups.contains(UserInfo.masters) ? [] : [.userInfo]
    }

    /// What must be allowed: to take the name, the UID, each group and each extra value.
    fileprivate func rights(in mode: ImpersonationMode?) -> [Action] {
        let verb = mode.map { "impersonate:\($0.rawValue)" } ?? "impersonate"
        let group = "authentication.k8s.io"
        var rights = [identity(in: mode, verb, group: mode == nil ? "" : group)]
        if !uid.isEmpty {
            rights.append(Action(verb: verb, group: group, resource: "uids", name: uid))
        }
        rights += groups.map {
            Action(verb: verb, group: mode == nil ? "" : group, resource: "groups", name: $0)
        }
        for entry in extra {
            rights += entry.values.map {
                Action(
                    verb: verb, group: group, resource: "userextras", subresource: entry.name,
                    name: $0)
            }
        }
        return rights
    }

    /// A service account is a resource of its namespace, any other name a user; the narrow rights
    /// know machines, too.
    private func identity(
        in mode: ImpersonationMode?, _ verb: String, group: String
    ) -> Action {
        if let account = serviceAccount {
            return Action(
                verb: verb, group: group, resource: "serviceaccounts",
                namespace: account.namespace, name: account.name)
        }
        guard mode != nil, let node else {
            return Action(verb: verb, group: group, resource: "users", name: user)
        }
        // Whichever machine the Pod runs on, the right is the same.
        return Action(
            verb: verb, group: group, resource: "nodes",
            name: mode == .associatedNode ? "*" : node)
    }
}
