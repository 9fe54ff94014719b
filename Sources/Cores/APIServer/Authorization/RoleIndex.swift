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
    private struct Subject: Hashable, Sendable {
        var name: String
        var isGroup = false

        static func == (left: Self, right: Self) -> Bool {
            left.isGroup == right.isGroup && left.name.isExactly(right.name)
        }
    }

    private var rules: [RoleName: [PolicyRule]] = [:]
    private var bindings: [Subject: [Binding]] = [:]
    /// The rules that bindings give to each subject, once for each namespace and role.
    private var grants: [Subject: [(namespace: String, rules: [PolicyRule])]] = [:]

    static let kinds: [Resource] = [
        .clusterRoles, .roles, .clusterRoleBindings, .roleBindings,
    ]

    init() {}

    init(_ snapshot: Snapshot) {
        for kind in [Resource.clusterRoles, .roles] {
            for (key, document) in snapshot.list(.all(of: kind)) {
                rules[RoleName(namespace: key.namespace, name: key.name)] =
                    document.json.list("rules").map(PolicyRule.init)
            }
        }
        for kind in [Resource.clusterRoleBindings, .roleBindings] {
            for (key, document) in snapshot.list(.all(of: kind)) {
                add(document.json, named: key.name, in: key.namespace)
            }
        }
        grants = bindings.mapValues { bindings in
            var seen: [String: Set<RoleName>] = [:]
            return bindings.filter { seen[$0.namespace, default: []].insert($0.role).inserted }
                .map { ($0.namespace, rules[$0.role] ?? []) }
        }
    }

    private mutating func add(_ json: JSON, named name: String, in namespace: String) {
        var seen: Set<Subject> = []
        for var subject in json.list("subjects") {
            // An account without a namespace is of the binding's.
            if subject.text("namespace").isEmpty { subject["namespace"] = .string(namespace) }
            let identity = Self.identity(of: subject)
            guard seen.insert(identity).inserted else { continue }
            let binding = Binding(
                namespace: namespace, role: Self.role(of: json, in: namespace), name: name,
                subject: Self.description(of: subject))
            bindings[identity, default: []].append(binding)
        }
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
        func allows(_ subject: Subject) -> Bool {
            grants[subject]?.contains { grant in
                (grant.namespace.isEmpty || grant.namespace == action.namespace)
                    && grant.rules.contains { $0.allows(action) }
            } ?? false
        }
        return allows(Subject(name: user.name))
            || user.groups.contains { allows(Subject(name: $0, isGroup: true)) }
    }

    /// The rules of a role; none when there is no such role.
    func rules(of role: RoleName) -> [PolicyRule] { rules[role] ?? [] }

    /// Whether there is such a role.
    func has(_ role: RoleName) -> Bool { rules[role] != nil }

    private func bindings(of user: UserInfo, in namespace: String) -> [Binding] {
        let groups = user.groups.map { Subject(name: $0, isGroup: true) }
        return ([Subject(name: user.name)] + groups).flatMap { bindings[$0] ?? [] }
            .filter { $0.namespace.isEmpty || $0.namespace == namespace }
    }

    /// What a user may do in a namespace, or at the cluster scope when it is empty.
    func rules(for user: UserInfo, in namespace: String) -> [PolicyRule] {
        // Many bindings may give the same role.
        var seen: Set<RoleName> = []
        return bindings(of: user, in: namespace).filter { seen.insert($0.role).inserted }
            .flatMap { rules[$0.role] ?? [] }
    }

    /// The roles that are bound to a user and are not there, in Kubernetes' words.
    func missingRoles(of user: UserInfo, in namespace: String) -> [String] {
        var missing: [String] = []
        var seen: Set<RoleName> = []
        for binding in bindings(of: user, in: namespace)
        where rules[binding.role] == nil && seen.insert(binding.role).inserted {
            let kind = binding.role.namespace.isEmpty ? "clusterrole" : "role"
            missing.append("\(kind).rbac.authorization.k8s.io \"\(binding.role.name)\" not found")
        }
        return missing
    }

    /// The binding that allows an action, in Kubernetes' words; those of the whole cluster first.
    func grant(of action: Action, to user: UserInfo) -> String? {
        let granting = bindings(of: user, in: action.namespace).filter { binding in
            (rules[binding.role] ?? []).contains { $0.allows(action) }
        }
        return (granting.first { $0.namespace.isEmpty } ?? granting.first)?.description
    }
}
