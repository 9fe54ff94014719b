import Base
import JSON
package import Objects
import ReplicatedStorage

/// Which of a ``NamespaceRestorePlan``'s missing objects a restore creates.
///
/// Access is revoked by deleting an object. So in a namespace that has lived on, a missing grant
/// may be missing on purpose, and comes back only if the user names it.
package struct NamespaceSelection: Sendable {
    package typealias Item = NamespaceRestorePlan.Item

    /// The namespace as it is now.
    package enum State: Sendable, Equatable {
        case deleted
        /// With its Pods, both those of now and those of the backup.
        case present(policies: [PolicyScope], pods: [Pod])
    }

    package private(set) var created: [Item] = []
    package private(set) var withheld: [Item] = []

    /// - Parameter named: nil for all objects.
    package init(missing: [Item], named: [Item]?, _ state: State) {
        for item in missing {
            if let named {
                if item.key.resource == .namespaces || named.contains(where: { $0.needs(item) }) {
                    created.append(item)
                }
            } else if case .present(let policies, let pods) = state, item.isGrant(policies, pods) {
                withheld.append(item)
            } else {
                created.append(item)
            }
        }
    }

    /// Lists both, and says how to get those that are left out.
    package func text(namespace: String, options: String) -> String {
        func list(_ items: [Item]) -> String {
            items.map { "\n    \(shellWord($0.reference))" }.joined()
        }
        let text: String =
            "This creates the \(created.count) that are missing, and overwrites nothing"
            + (created.isEmpty ? "." : ":\(list(created))")
        guard !withheld.isEmpty else { return text }
        return text + "\nLEFT OUT, because they grant access that may have been revoked on purpose:"
            + list(withheld) + "\nName those that you want back: podmesh backup restore "
            + "--namespace \(namespace)\(options) --only KIND/NAME"
    }
}

extension NamespaceRestorePlan {
    /// The objects that the user names as `KIND/NAME`; nil unless it has all of them.
    package func items(named references: [String]) throws(BackupError) -> [Item]? {
        var named: [Item] = []
        for text in references {
            let found: [Item] = items.filter { $0.isNamed(text) }
            // Kubernetes' own resource is meant before a CRD's of the same kind.
            let own: [Item] = found.filter(\.isBuiltIn)
            guard let item = own.first ?? found.first else { return nil }
            guard !own.isEmpty || found.count == 1 else {
                let all: [String] = found.map { shellWord($0.reference) }
                throw .failed("\(text) is ambiguous; give \(all.joined(separator: " or "))")
            }
            named.append(item)
        }
        return named
    }
}

extension NamespaceRestorePlan.Item {
    private static let shortNames: [String: String] = [
        "cm": "configmaps", "pvc": "persistentvolumeclaims", "sa": "serviceaccounts",
        "svc": "services", "deploy": "deployments", "sts": "statefulsets", "ds": "daemonsets",
        "netpol": "networkpolicies", "ing": "ingresses",
    ]
    /// Only its operator knows what a custom resource does, so its kind has to tell.
    private static let grantWords: [String] = [
        "Access", "Account", "ACL", "Acl", "Auth", "Binding", "Gateway", "Grant", "Group",
        "Ingress", "Member", "Permission", "Policy", "Role", "Route", "Token", "User",
    ]

    /// A CRD's group has a dot.
    fileprivate var isBuiltIn: Bool {
        !key.resource.group.containsBytes(".")
            || ["rbac.authorization.k8s.io", "networking.k8s.io", "discovery.k8s.io"]
                .contains(key.resource.group)
    }

    /// As the user names it.
    package var reference: String {
        "\(key.resource.kind)\(isBuiltIn ? "" : ".\(key.resource.group)")/\(key.name)"
    }

    fileprivate func isNamed(_ text: String) -> Bool {
        let type: String = text.prefix(beforeByte: "/").lowercased()
        let names: [String] = [key.resource.kind.lowercased(), key.resource.plural]
        return key.name.isExactly(String(text.suffix(fromByte: "/").dropFirstBytes()))
            && (names + names.map { "\($0).\(key.resource.group)" })
                .contains(Self.shortNames[type] ?? type)
    }

    /// A StatefulSet would create its missing PVCs empty.
    fileprivate func needs(_ other: Self) -> Bool {
        guard key.resource == .statefulSets, other.key.resource == .persistentVolumeClaims
        else { return key == other.key }
        return (json["spec"]?["volumeClaimTemplates"]?.array ?? []).contains { template in
            let prefix: String = "\(VolumeClaim(template).name)-\(key.name)-"
            return other.key.name.hasBytePrefix(prefix)
                && UInt(other.key.name.dropFirstBytes(prefix.utf8.count)) != nil
        }
    }

    /// Whether it lets somebody use the API, or reach the namespace's Pods.
    fileprivate func isGrant(_ policies: [PolicyScope], _ pods: [Pod]) -> Bool {
        let spec: JSON = json["spec"] ?? [:]
        switch resource {
        // A binding that has stayed gives its rights back with its Role or ServiceAccount.
        case "rbac.authorization.k8s.io/rolebindings", "rbac.authorization.k8s.io/roles",
            "/serviceaccounts", "networking.k8s.io/ingresses":
            return true
        case "/secrets":
            return ["kubernetes.io/service-account-token", "bootstrap.kubernetes.io/token"]
                .contains(json["type"]?.string)
        case "/services":
            return ["NodePort", "LoadBalancer"].contains(spec["type"]?.string)
                || spec["externalIPs"]?.array?.isEmpty == false
        case "networking.k8s.io/networkpolicies":
            return PolicyScope(json).widens(policies, among: pods)
        default:
            return !isBuiltIn && Self.grantWords.contains { key.resource.kind.containsBytes($0) }
        }
    }
}
