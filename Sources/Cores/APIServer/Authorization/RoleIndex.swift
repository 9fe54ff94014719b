import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// The roles and bindings of a Store.
struct RoleIndex: Sendable {
    /// Namespace (empty for a ClusterRole) and name of a role.
    struct RoleName: Hashable, Sendable {
        var namespace: String
        var name: String

        static func == (left: Self, right: Self) -> Bool {
            left.namespace == right.namespace && left.name.isExactly(right.name)
        }
    }

    private struct Binding: Sendable {
        /// Where it holds; empty for the whole cluster.
        var namespace: String
        var role: RoleName
        var name: String
        /// As messages describe the subject.
        var subject: String

        var description: String {
            let kind = namespace.isEmpty ? "ClusterRoleBinding" : "RoleBinding"
            let name = namespace.isEmpty ? name : "\(name)/\(namespace)"
            let role = "\(role.namespace.isEmpty ? "ClusterRole" : "Role") \"\(role.name)\""
            return "\(kind) \"\(name)\" of \(role) to \(subject)"
        }
    }

    /// A user or a group.
    private struct Subject: Sendable {
        var name: String
        var isGroup = false

        /// Where the trees keep what the subject has in a namespace, or in the whole cluster.
        func key(in namespace: String, binding: String = "") -> Key {
            Key(group: isGroup ? "g" : "u", resource: name, namespace: namespace, name: binding)
        }
    }

    /// A RoleBinding or a ClusterRoleBinding, once for each of its subjects.
    private typealias Bound = [(subject: Subject, binding: Binding)]

    private var clusterRoles: KindCache<[PolicyRule]> = KindCache(.clusterRoles)
    private var roles: KindCache<[PolicyRule]> = KindCache(.roles)
    private var clusterRoleBindings: KindCache<Bound> = KindCache(.clusterRoleBindings)
    private var roleBindings: KindCache<Bound> = KindCache(.roleBindings)
    /// By subject, namespace and name.
    private var bindings: OrderedTree<Binding> = OrderedTree()
    /// By subject and namespace: each role once, with the number of bindings that give it.
    private var grants: OrderedTree<[(role: RoleName, count: Int)]> = OrderedTree()

    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        clusterRoles.follow(changes, from: from, to: to)
        roles.follow(changes, from: from, to: to)
        clusterRoleBindings.follow(changes, from: from, to: to)
        roleBindings.follow(changes, from: from, to: to)
    }

    /// Returns whether anything has changed.
    mutating func refresh(from snapshot: Snapshot) -> Bool {
        let roleCount: Int =
            clusterRoles.refresh(from: snapshot) { $1.list("rules").map(PolicyRule.init) }.count
            + roles.refresh(from: snapshot) { $1.list("rules").map(PolicyRule.init) }.count
        let updates: [KindCache<Bound>.Update] =
            clusterRoleBindings.refresh(from: snapshot, Self.bound)
            + roleBindings.refresh(from: snapshot, Self.bound)
        for update in updates {
            for (subject, binding) in update.old ?? [] {
                bindings.removeValue(
                    forKey: subject.key(in: binding.namespace, binding: binding.name))
                count(binding, of: subject, -1)
            }
            for (subject, binding) in update.new ?? [] {
                bindings.updateValue(
                    binding, forKey: subject.key(in: binding.namespace, binding: binding.name))
                count(binding, of: subject, 1)
            }
        }
        return roleCount + updates.count > 0
    }

    private mutating func count(_ binding: Binding, of subject: Subject, _ difference: Int) {
        let key: Key = subject.key(in: binding.namespace)
        var granted: [(role: RoleName, count: Int)] = grants[key] ?? []
        let place: Int? = granted.firstIndex { $0.role == binding.role }
        let count: Int = (place.map { granted.remove(at: $0).count } ?? 0) + difference
        if count > 0 { granted.append((binding.role, count)) }
        if granted.isEmpty {
            grants.removeValue(forKey: key)
        } else {
            grants.updateValue(granted, forKey: key)
        }
    }

    private static func bound(_ key: Key, _ json: JSON) -> Bound {
        var seen: Set<Key> = []
        var bound: Bound = []
        for var subject in json.list("subjects") {
            // An account without a namespace is of the binding's.
            if subject.text("namespace").isEmpty { subject["namespace"] = .string(key.namespace) }
            let identity = identity(of: subject)
            guard seen.insert(identity.key(in: "")).inserted else { continue }
            let binding = Binding(
                namespace: key.namespace, role: role(of: json, in: key.namespace), name: key.name,
                subject: description(of: subject))
            bound.append((identity, binding))
        }
        return bound
    }

    private static func description(of subject: JSON) -> String {
        let kind = subject.text("kind")
        var name = subject.text("name")
        if kind == "ServiceAccount" { name += "/" + subject.text("namespace") }
        return "\(kind) \"\(name)\""
    }

    /// The role that a binding in a namespace names.
    static func role(of binding: JSON, in namespace: String) -> RoleName {
        let reference = binding["roleRef"] ?? [:]
        let isLocal = reference.text("kind") == "Role"
        return RoleName(namespace: isLocal ? namespace : "", name: reference.text("name"))
    }

    private static func identity(of subject: JSON) -> Subject {
        let name = subject.text("name")
        return switch subject.text("kind") {
        case "Group": Subject(name: name, isGroup: true)
        case "ServiceAccount":
            Subject(name: "system:serviceaccount:\(subject.text("namespace")):\(name)")
        default: Subject(name: name)
        }
    }

    /// Runs for every request, so it allocates nothing.
    func allows(_ action: Action, for user: UserInfo) -> Bool {
        func allows(_ subject: Subject, in namespace: String) -> Bool {
            grants[subject.key(in: namespace)]?.contains { grant in
                self[grant.role]?.contains { $0.allows(action) } ?? false
            } ?? false
        }
        func allows(_ subject: Subject) -> Bool {
            allows(subject, in: "")
                || !action.namespace.isEmpty && allows(subject, in: action.namespace)
        }
        return allows(Subject(name: user.name))
            || user.groups.contains { allows(Subject(name: $0, isGroup: true)) }
    }

    private subscript(role: RoleName) -> [PolicyRule]? {
        role.namespace.isEmpty
            ? clusterRoles[Resource.clusterRoles.key(name: role.name)]
            : roles[Resource.roles.key(namespace: role.namespace, name: role.name)]
    }

    /// The rules of a role; none when there is no such role.
    func rules(of role: RoleName) -> [PolicyRule] { self[role] ?? [] }

    /// Whether there is such a role.
    func has(_ role: RoleName) -> Bool { self[role] != nil }

    private func bindings(of user: UserInfo, in namespace: String) -> [Binding] {
        let groups = user.groups.map { Subject(name: $0, isGroup: true) }
        var found: [Binding] = []
        for subject in [Subject(name: user.name)] + groups {
            for scope in namespace.isEmpty ? [""] : ["", namespace] {
                let start: Key = subject.key(in: scope)
                let range: KeyRange =
                    .namespace(group: start.group, resource: start.resource, namespace: scope)
                bindings.forEach(from: start) { key, binding in
                    guard range.contains(key) else { return false }
                    found.append(binding)
                    return true
                }
            }
        }
        return found
    }

    /// What a user may do in a namespace, or at the cluster scope when it is empty.
    func rules(for user: UserInfo, in namespace: String) -> [PolicyRule] {
        // Many bindings may give the same role.
        var seen: Set<RoleName> = []
        return bindings(of: user, in: namespace).filter { seen.insert($0.role).inserted }
            .flatMap { rules(of: $0.role) }
    }

    /// The roles that are bound to a user and are not there, in Kubernetes' words.
    func missingRoles(of user: UserInfo, in namespace: String) -> [String] {
        var missing: [String] = []
        var seen: Set<RoleName> = []
        for binding in bindings(of: user, in: namespace)
        where !has(binding.role) && seen.insert(binding.role).inserted {
            let kind = binding.role.namespace.isEmpty ? "clusterrole" : "role"
            missing.append("\(kind).rbac.authorization.k8s.io \"\(binding.role.name)\" not found")
        }
        return missing
    }

    /// The binding that allows an action, in Kubernetes' words; those of the whole cluster first.
    func grant(of action: Action, to user: UserInfo) -> String? {
        let granting = bindings(of: user, in: action.namespace).filter { binding in
            rules(of: binding.role).contains { $0.allows(action) }
        }
        return (granting.first { $0.namespace.isEmpty } ?? granting.first)?.description
    }
}

/// One state of the roles behind one reference, because every request is handed it.
final class SharedRoles: Sendable {
    static let empty: SharedRoles = SharedRoles(RoleIndex())

    let index: RoleIndex

    init(_ index: RoleIndex) { self.index = index }
}
