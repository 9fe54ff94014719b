import Base
package import JSON
package import Objects
package import ReplicatedStorage

/// Which objects of a namespace in a cluster's snapshot are created again, how, and in what order.
///
/// They get new UIDs. So each is created without its owners, and linked to them once all exist.
/// What an operator has made comes before the operator's own objects, or it would generate new
/// passwords for the old data.
package struct NamespaceRestorePlan: Sendable {
    package struct Item: Sendable {
        package let key: ObjectKey
        /// As it was backed up.
        package let json: JSON

        package init(key: ObjectKey, json: JSON) { (self.key, self.json) = (key, json) }

        package var metadata: ObjectMeta { ObjectMeta(json["metadata"] ?? [:]) }
        package var title: String { "\(key.resource.kind) \(key.name)" }

        /// With the API group, which tells a built-in resource from a CRD's.
        var resource: String { "\(key.resource.group)/\(key.resource.plural)" }
    }

    private static let first: [String] = [
        "/namespaces", "/persistentvolumeclaims", "/serviceaccounts", "/secrets", "/configmaps",
        "rbac.authorization.k8s.io/roles", "rbac.authorization.k8s.io/rolebindings",
        "networking.k8s.io/networkpolicies", "/services", "/limitranges",
    ]
    /// Everything else comes between these and the first.
    private static let last: [String] = ["/pods", "/resourcequotas"]
    /// Their controllers create these again.
    private static let derived: Set<String> = [
        "/pods", "apps/replicasets", "apps/controllerrevisions", "batch/jobs",
        "discovery.k8s.io/endpointslices",
    ]

    package let items: [Item]

    /// - Parameter all: the Namespace, and all objects in it.
    package init(_ all: [Item]) {
        let selecting: Set<String> = Set(
            all.filter { $0.resource == "/services" && $0.json["spec"]?["selector"] != nil }
                .map(\.key.name))
        func rank(_ item: Item) -> Int {
            Self.first.firstIndex(of: item.resource)
                ?? Self.last.firstIndex(of: item.resource).map { $0 + Self.first.count + 2 }
                ?? Self.first.count + (item.metadata.controller == nil ? 1 : 0)
        }
        items = all.filter { Self.isRestored($0, selecting: selecting) }
            .sorted { (rank($0), $0.key) < (rank($1), $1.key) }
    }

    private static func isRestored(_ item: Item, selecting: Set<String>) -> Bool {
        guard item.metadata.deletionTimestamp == nil,
            item.metadata.controller == nil || !derived.contains(item.resource)
        else { return false }
        switch item.resource {
        case "/events", "events.k8s.io/events", "coordination.k8s.io/leases": return false
        case "/endpoints": return !selecting.contains(item.key.name)
        case "/configmaps": return item.key.name != "kube-root-ca.crt"
        case "/persistentvolumeclaims": return !BackupClaim(VolumeClaim(item.json), nil).isEphemeral
        // What has finished must not run a second time.
        case "/pods": return !Pod(item.json).isFinished
        case "batch/jobs":
            return !(item.json["status"]?["conditions"]?.array ?? []).contains {
                ["Complete", "Failed"].contains($0["type"]?.string) && $0["status"] == "True"
            }
        default: return true
        }
    }
}

extension NamespaceRestorePlan.Item {
    /// The objects to create, of which the first that the API accepts counts. A Service keeps its
    /// address and ports unless others have taken them.
    package var candidates: [JSON] {
        var object: JSON = json.recreated
        switch resource {
        case "/pods":
            for name in ["nodeName", "ephemeralContainers"] { object["spec"]?[name] = .none }
        case "batch/jobs" where object["spec"]?["manualSelector"] != true:
            object["spec"]?["selector"] = .none
            for label in ["controller-uid", "batch.kubernetes.io/controller-uid"] {
                object["metadata"]?["labels"]?[label] = .none
                object["spec"]?["template"]?["metadata"]?["labels"]?[label] = .none
            }
        case "/secrets" where object["type"] == "kubernetes.io/service-account-token":
            object["data"] = .none
            object["metadata"]?["annotations"]?["kubernetes.io/service-account.uid"] = .none
        case "/services" where object["spec"]?["clusterIP"] != "None":
            let moved: JSON = object.merged(with: [
                "spec": ["clusterIP": .null, "clusterIPs": .null]
            ])
            let ports: [JSON] = (object["spec"]?["ports"]?.array ?? []).map {
                $0.merged(with: ["nodePort": .null])
            }
            let change: JSON = ["spec": ["ports": .array(ports), "healthCheckNodePort": .null]]
            return [object, moved, moved.merged(with: change)]
        default: break
        }
        return [object]
    }

    /// Gives it back its owners, and its field managers, without which a server-side apply by Helm
    /// or Argo CD would conflict.
    ///
    /// - Parameter uids: the present UIDs of the namespace's objects, by their former ones.
    package func link(_ uids: [String: String]) -> ObjectWrite {
        let owners: [JSON] = metadata.ownerReferences.compactMap { owner in
            uids[owner.uid].map { owner.json.merged(with: ["uid": .string($0)]) }
        }
        var changes: JSON = ["managedFields": metadata.json["managedFields"] ?? [[:]]]
        if !owners.isEmpty { changes["ownerReferences"] = .array(owners) }
        return .patch(key, ["metadata": changes])
    }
}

extension JSON {
    /// An object without what the API server and controllers have added to it.
    package var recreated: JSON {
        var object: JSON = self
        object["status"] = .none
        object["metadata"] = [:]
        for name in ["name", "namespace", "labels", "annotations"] {
            object["metadata"]?[name] = self["metadata"]?[name]
        }
        return object
    }
}

extension VolumeClaim {
    /// The PVC as it was before it got its volume.
    package var unbound: VolumeClaim {
        var json: JSON = json
        json["spec"]?["volumeName"] = .none
        json["status"] = ["phase": "Pending"]
        let names: [String] = [
            "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
            "volume.kubernetes.io/selected-node", BackupClaim.restoredAnnotation,
        ]
        for name in names { json["metadata"]?["annotations"]?[name] = .none }
        return VolumeClaim(json)
    }
}
