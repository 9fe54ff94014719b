import JSON
import Objects

/// The roles and bindings that every cluster has, under the names and with the permissions of
/// Kubernetes (`plugin/pkg/auth/authorizer/rbac/bootstrappolicy`).
enum DefaultRoles {
    private static let group = "rbac.authorization.k8s.io"
    static let read = ["get", "list", "watch"]
    static let write = ["create", "delete", "deletecollection", "patch", "update"]

    static let roles: [JSON] = [
        role("cluster-admin", rules: [
            rule(["*"], groups: ["*"], ["*"]), paths(["*"], ["*"]),
        ]),
        role("system:discovery", rules: [paths(["get"], discoveryPaths)]),
        role(
            "system:public-info-viewer",
            rules: [paths(["get"], ["/healthz", "/livez", "/readyz", "/version", "/version/"])]),
        role(
            "system:basic-user",
            rules: [
                rule(
                    ["create"], groups: ["authorization.k8s.io"],
                    ["selfsubjectaccessreviews", "selfsubjectrulesreviews"]),
                rule(["create"], groups: ["authentication.k8s.io"], ["selfsubjectreviews"]),
            ]),
        role(
            "system:monitoring",
            rules: [
                paths(
                    ["get"],
                    [
                        "/flagz", "/healthz", "/healthz/*", "/livez", "/livez/*", "/metrics",
                        "/metrics/slis", "/readyz", "/readyz/*", "/statusz",
                    ]),
                rule(["get"], groups: [""], ["nodes/metrics"]),
            ]),
        role(
            "system:service-account-issuer-discovery",
            rules: [
                paths(
                    ["get"],
                    [
                        "/.well-known/openid-configuration", "/.well-known/openid-configuration/",
                        "/openid/v1/jwks", "/openid/v1/jwks/",
                    ])
            ]),
        aggregate("admin"), aggregate("edit", isPartOf: "admin"),
        aggregate("view", isPartOf: "edit"),
        role("system:aggregate-to-admin", isPartOf: "admin", rules: adminRules),
        role("system:aggregate-to-edit", isPartOf: "edit", rules: editRules),
        role("system:aggregate-to-view", isPartOf: "view", rules: viewRules),
    ] + componentRoles

    private static let extensionReader = "extension-apiserver-authentication-reader"

    /// The roles of the namespace `kube-system`.
    static let systemRoles: [JSON] = [
        systemRole(
            extensionReader,
            rules: [
                rule(
                    read, groups: [""], ["configmaps"],
                    names: ["extension-apiserver-authentication"])
            ]),
        lockingRole("kube-controller-manager"), lockingRole("kube-scheduler"),
    ]

    static let systemBindings: [JSON] = [
        systemBinding(
            "system::\(extensionReader)", of: extensionReader,
            to: ["system:kube-controller-manager", "system:kube-scheduler"].map(subject(user:))),
        lockingBinding(
            "kube-controller-manager",
            accounts: ["kube-controller-manager", "leader-election-controller"]),
        lockingBinding("kube-scheduler", accounts: ["kube-scheduler"]),
    ]

    static let bindings: [JSON] = [
        binding("cluster-admin", groups: ["system:masters"]),
        binding("system:basic-user", groups: ["system:authenticated"]),
        binding("system:discovery", groups: ["system:authenticated"]),
        binding("system:monitoring", groups: ["system:monitoring"]),
        binding(
            "system:service-account-issuer-discovery", groups: ["system:serviceaccounts"]),
        binding(
            "system:public-info-viewer",
            groups: ["system:authenticated", "system:unauthenticated"]),
        binding("system:kube-controller-manager", user: "system:kube-controller-manager"),
        binding("system:kube-scheduler", user: "system:kube-scheduler"),
        binding("system:volume-scheduler", user: "system:kube-scheduler"),
        binding("system:node-proxier", user: "system:kube-proxy"),
        binding("system:kube-dns", to: [subject(account: "kube-dns")]),
        binding("system:node", to: []),
    ]

    private static let discoveryPaths = [
        "/api", "/api/*", "/apis", "/apis/*", "/healthz", "/livez", "/openapi", "/openapi/*",
        "/readyz", "/version", "/version/",
    ]

    static let reportEvents = rule(
        ["create", "patch", "update"], groups: ["", "events.k8s.io"], ["events"])

    private static let adminRules: [JSON] = [
        rule(["create"], groups: ["authorization.k8s.io"], ["localsubjectaccessreviews"]),
        rule(write + read, groups: [group], ["rolebindings", "roles"]),
    ]

    private static let editRules: [JSON] = [
        rule(
            read, groups: [""],
            [
                "pods/attach", "pods/exec", "pods/portforward", "pods/proxy", "secrets",
                "services/proxy",
            ]),
        rule(["impersonate"], groups: [""], ["serviceaccounts"]),
        rule(
            write, groups: [""],
            ["pods", "pods/attach", "pods/exec", "pods/portforward", "pods/proxy"]),
        rule(["create"], groups: [""], ["pods/eviction", "serviceaccounts/token"]),
        rule(
            write, groups: [""],
            [
                "configmaps", "persistentvolumeclaims", "replicationcontrollers",
                "replicationcontrollers/scale", "secrets", "serviceaccounts", "services",
                "services/proxy",
            ]),
        rule(write, groups: ["", "events.k8s.io"], ["events"]),
        rule(
            write, groups: ["apps"],
            [
                "daemonsets", "deployments", "deployments/rollback", "deployments/scale",
                "replicasets", "replicasets/scale", "statefulsets", "statefulsets/scale",
            ]),
        rule(write, groups: ["autoscaling"], ["horizontalpodautoscalers"]),
        rule(write, groups: ["batch"], ["cronjobs", "jobs"]),
        // Nobody serves this group any more, but charts still make roles that name it, and their
        // authors may give away only what they have.
        rule(
            write, groups: ["extensions"],
            [
                "daemonsets", "deployments", "deployments/rollback", "deployments/scale",
                "ingresses", "networkpolicies", "replicasets", "replicasets/scale",
                "replicationcontrollers/scale",
            ]),
        rule(write, groups: ["policy"], ["poddisruptionbudgets"]),
        rule(write, groups: ["networking.k8s.io"], ["ingresses", "networkpolicies"]),
        rule(write + read, groups: ["coordination.k8s.io"], ["leases"]),
        rule(write, groups: ["resource.k8s.io"], ["resourceclaims", "resourceclaimtemplates"]),
    ]

    private static let viewRules: [JSON] = [
        rule(
            read, groups: [""],
            [
                "bindings", "configmaps", "endpoints", "limitranges", "namespaces",
                "namespaces/status", "persistentvolumeclaims", "persistentvolumeclaims/status",
                "pods", "pods/log", "pods/status", "replicationcontrollers",
                "replicationcontrollers/scale", "replicationcontrollers/status",
                "resourcequotas", "resourcequotas/status", "serviceaccounts", "services",
                "services/status",
            ]),
        rule(read, groups: ["", "events.k8s.io"], ["events"]),
        rule(read, groups: ["discovery.k8s.io"], ["endpointslices"]),
        rule(
            read, groups: ["apps"],
            [
                "controllerrevisions", "daemonsets", "daemonsets/status", "deployments",
                "deployments/scale", "deployments/status", "replicasets", "replicasets/scale",
                "replicasets/status", "statefulsets", "statefulsets/scale",
                "statefulsets/status",
            ]),
        rule(
            read, groups: ["autoscaling"],
            ["horizontalpodautoscalers", "horizontalpodautoscalers/status"]),
        rule(read, groups: ["batch"], ["cronjobs", "cronjobs/status", "jobs", "jobs/status"]),
        rule(
            read, groups: ["extensions"],
            [
                "daemonsets", "daemonsets/status", "deployments", "deployments/scale",
                "deployments/status", "ingresses", "ingresses/status", "networkpolicies",
                "replicasets", "replicasets/scale", "replicasets/status",
                "replicationcontrollers/scale",
            ]),
        rule(
            read, groups: ["policy"],
            ["poddisruptionbudgets", "poddisruptionbudgets/status"]),
        rule(
            read, groups: ["networking.k8s.io"],
            ["ingresses", "ingresses/status", "networkpolicies"]),
        rule(
            read, groups: ["resource.k8s.io"],
            ["resourceclaims", "resourceclaims/status", "resourceclaimtemplates"]),
        // What a cluster's metrics server adds to the role.
        rule(read, groups: ["metrics.k8s.io"], ["nodes", "pods"]),
    ]

    static func rule(
        _ verbs: [String], groups: [String], _ resources: [String], names: [String] = []
    ) -> JSON {
        var rule: JSON = [
            "verbs": list(verbs), "apiGroups": list(groups), "resources": list(resources),
        ]
        if !names.isEmpty { rule["resourceNames"] = list(names) }
        return rule
    }

    private static func paths(_ verbs: [String], _ paths: [String]) -> JSON {
        ["verbs": list(verbs), "nonResourceURLs": list(paths)]
    }

    private static func list(_ texts: [String]) -> JSON { .array(texts.map(JSON.string)) }

    static func role(
        _ name: String, isPartOf whole: String? = nil, rules: [JSON]
    ) -> JSON {
        [
            "apiVersion": .string("\(group)/v1"), "kind": "ClusterRole",
            "metadata": metadata(name, isPartOf: whole), "rules": .array(rules),
        ]
    }

    /// A role whose rules are those of the roles with its label.
    private static func aggregate(_ name: String, isPartOf whole: String? = nil) -> JSON {
        var role = role(name, isPartOf: whole, rules: [])
        role["aggregationRule"] = [
            "clusterRoleSelectors": [["matchLabels": [aggregationLabel(name): "true"]]]
        ]
        return role
    }

    private static func aggregationLabel(_ role: String) -> String {
        "\(group)/aggregate-to-\(role)"
    }

    private static func binding(_ name: String, groups: [String]) -> JSON {
        binding(
            name,
            to: groups.map { ["apiGroup": .string(group), "kind": "Group", "name": .string($0)] })
    }

    private static func binding(_ name: String, user: String) -> JSON {
        binding(name, to: [subject(user: user)])
    }

    private static func subject(user: String) -> JSON {
        ["apiGroup": .string(group), "kind": "User", "name": .string(user)]
    }

    static func subject(account: String) -> JSON {
        ["kind": "ServiceAccount", "name": .string(account), "namespace": "kube-system"]
    }

    static func binding(_ name: String, to subjects: [JSON]) -> JSON {
        [
            "apiVersion": .string("\(group)/v1"), "kind": "ClusterRoleBinding",
            "metadata": metadata(name),
            "roleRef": ["apiGroup": .string(group), "kind": "ClusterRole", "name": .string(name)],
            "subjects": .array(subjects),
        ]
    }

    private static func systemRole(_ name: String, rules: [JSON]) -> JSON {
        [
            "apiVersion": .string("\(group)/v1"), "kind": "Role",
            "metadata": metadata(name, namespace: "kube-system"), "rules": .array(rules),
        ]
    }

    private static func systemBinding(
        _ name: String, of role: String, to subjects: [JSON]
    ) -> JSON {
        [
            "apiVersion": .string("\(group)/v1"), "kind": "RoleBinding",
            "metadata": metadata(name, namespace: "kube-system"),
            "roleRef": ["apiGroup": .string(group), "kind": "Role", "name": .string(role)],
            "subjects": .array(subjects),
        ]
    }

    /// What the copies of a program need to elect a leader.
    private static func lockingRole(_ program: String) -> JSON {
        systemRole(
            "system::leader-locking-\(program)",
            rules: [
                rule(["watch"], groups: [""], ["configmaps"]),
                rule(["get", "update"], groups: [""], ["configmaps"], names: [program]),
                rule(
                    ["create", "update"] + read, groups: ["coordination.k8s.io"],
                    ["leasecandidates", "leases"]),
            ])
    }

    private static func lockingBinding(_ program: String, accounts: [String]) -> JSON {
        let name = "system::leader-locking-\(program)"
        let user = subject(user: "system:\(program)")
        return systemBinding(name, of: name, to: [user] + accounts.map(subject(account:)))
    }

    private static func metadata(
        _ name: String, namespace: String? = nil, isPartOf whole: String? = nil
    ) -> JSON {
        var labels: JSON = ["kubernetes.io/bootstrapping": "rbac-defaults"]
        if let whole { labels[aggregationLabel(whole)] = "true" }
        var metadata: JSON = [
            "name": .string(name), "labels": labels,
            "annotations": ["rbac.authorization.kubernetes.io/autoupdate": "true"],
        ]
        if let namespace { metadata["namespace"] = .string(namespace) }
        return metadata
    }
}
