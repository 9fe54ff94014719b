import JSON

/// The roles of Kubernetes' own parts, and those that charts and manifests bind.
extension DefaultRoles {
    /// What programs need that come as charts and bind these roles to themselves.
    static let componentRoles: [JSON] = [
        role(
            "system:auth-delegator",
            rules: [
                rule(["create"], groups: ["authentication.k8s.io"], ["tokenreviews"]),
                rule(["create"], groups: ["authorization.k8s.io"], ["subjectaccessreviews"]),
            ]),
        role(
            "system:kube-dns",
            rules: [rule(["list", "watch"], groups: [""], ["endpoints", "services"])]),
        role("system:kube-scheduler", rules: schedulerRules),
        role(
            "system:kubelet-api-admin",
            rules: [
                rule(read + ["proxy"], groups: [""], ["nodes"]),
                rule(
                    ["*"], groups: [""],
                    [
                        "nodes/configz", "nodes/healthz", "nodes/log", "nodes/metrics",
                        "nodes/pods", "nodes/proxy", "nodes/stats",
                    ]),
            ]),
        role(
            "system:node-bootstrapper",
            rules: [
                rule(
                    ["create"] + read, groups: ["certificates.k8s.io"],
                    ["certificatesigningrequests"])
            ]),
        role(
            "system:node-problem-detector",
            rules: [
                rule(["get"], groups: [""], ["nodes"]),
                rule(["patch"], groups: [""], ["nodes/status"]), reportEvents,
            ]),
        role(
            "system:node-proxier",
            rules: [
                rule(["list", "watch"], groups: [""], ["endpoints", "services"]),
                rule(read, groups: [""], ["nodes"]), reportEvents,
                rule(["list", "watch"], groups: ["networking.k8s.io"], ["servicecidrs"]),
                rule(["list", "watch"], groups: ["discovery.k8s.io"], ["endpointslices"]),
            ]),
        role(
            "system:persistent-volume-provisioner",
            rules: [
                rule(["create", "delete"] + read, groups: [""], ["persistentvolumes"]),
                rule(["update"] + read, groups: [""], ["persistentvolumeclaims"]),
                rule(read, groups: ["storage.k8s.io"], ["storageclasses"]),
                rule(["watch"], groups: [""], ["events"]), reportEvents,
            ]),
        role(
            "system:volume-scheduler",
            rules: [
                rule(
                    ["patch", "update"] + read, groups: [""],
                    ["persistentvolumeclaims", "persistentvolumes"]),
                rule(read, groups: ["storage.k8s.io"], ["storageclasses"]),
            ]),
        role(
            "system:heapster",
            rules: [
                rule(read, groups: [""], ["events", "namespaces", "nodes", "pods"]),
                rule(read, groups: ["extensions"], ["deployments"]),
            ]),
        role(
            "system:kube-aggregator",
            rules: [rule(read, groups: [""], ["endpoints", "services"])]),
        role("system:kube-controller-manager", rules: managerRules),
        role("system:node", rules: nodeRules),
    ] + certificateRoles

    /// Who may approve which requests for certificates, and whose are approved by themselves.
    private static let certificateRoles: [JSON] = [
        certificateRole(
            "certificatesigningrequests:nodeclient", "create",
            "certificatesigningrequests/nodeclient"),
        certificateRole(
            "certificatesigningrequests:selfnodeclient", "create",
            "certificatesigningrequests/selfnodeclient"),
        approver("kube-apiserver-client"), approver("kube-apiserver-client-kubelet"),
        approver("kubelet-serving"), approver("legacy-unknown"),
    ]

    private static func approver(_ signer: String) -> JSON {
        certificateRole(
            "\(signer)-approver", "approve", "signers", names: ["kubernetes.io/\(signer)"])
    }

    private static func certificateRole(
        _ name: String, _ verb: String, _ resource: String, names: [String] = []
    ) -> JSON {
        role(
            "system:certificates.k8s.io:\(name)",
            rules: [rule([verb], groups: ["certificates.k8s.io"], [resource], names: names)])
    }

    private static let schedulerRules: [JSON] = [
        reportEvents,
        rule(["create"], groups: ["coordination.k8s.io"], ["leases"]),
        rule(
            ["update"] + read, groups: ["coordination.k8s.io"], ["leases"],
            names: ["kube-scheduler"]),
        rule(write + read, groups: ["coordination.k8s.io"], ["leasecandidates"]),
        rule(["delete"] + read, groups: [""], ["pods"]),
        rule(["update"], groups: [""], ["pods/finalizers"]),
        rule(["create"], groups: [""], ["bindings", "pods/binding"]),
        rule(["patch", "update"], groups: [""], ["pods/status"]),
        rule(
            read, groups: [""],
            [
                "namespaces", "nodes", "persistentvolumeclaims", "persistentvolumes",
                "replicationcontrollers", "services",
            ]),
        rule(read, groups: ["apps"], ["replicasets", "statefulsets"]),
        rule(read, groups: ["extensions"], ["replicasets"]),
        rule(read, groups: ["policy"], ["poddisruptionbudgets"]),
        rule(["create"], groups: ["authentication.k8s.io"], ["tokenreviews"]),
        rule(["create"], groups: ["authorization.k8s.io"], ["subjectaccessreviews"]),
        rule(
            read, groups: ["storage.k8s.io"],
            ["csidrivers", "csinodes", "csistoragecapacities", "volumeattachments"]),
        rule(read, groups: ["resource.k8s.io"], ["deviceclasses", "resourceslices"]),
        rule(
            ["patch", "update"] + read, groups: ["resource.k8s.io"],
            ["resourceclaims", "resourceclaims/status"]),
        rule(["create", "delete"], groups: ["resource.k8s.io"], ["resourceclaims"]),
        rule(["patch", "update"], groups: ["resource.k8s.io"], ["resourceclaims/binding"]),
    ]

    private static let managerRules: [JSON] = [
        reportEvents,
        rule(["create"], groups: ["coordination.k8s.io"], ["leases"]),
        rule(
            ["get", "update"], groups: ["coordination.k8s.io"], ["leases"],
            names: ["kube-controller-manager"]),
        rule(["create"], groups: [""], ["secrets", "serviceaccounts", "serviceaccounts/token"]),
        rule(["delete"], groups: [""], ["secrets"]),
        rule(["get"], groups: [""], ["configmaps", "namespaces", "secrets", "serviceaccounts"]),
        rule(["update"], groups: [""], ["secrets", "serviceaccounts"]),
        rule(["create"], groups: ["authentication.k8s.io"], ["tokenreviews"]),
        rule(["create"], groups: ["authorization.k8s.io"], ["subjectaccessreviews"]),
        rule(["list", "watch"], groups: ["*"], ["*"]),
    ]

    /// Bound to nobody: what machines may do depends on their Pods, which no role can say.
    private static let nodeRules: [JSON] = [
        rule(["create"], groups: ["authentication.k8s.io"], ["tokenreviews"]),
        rule(
            ["create"], groups: ["authorization.k8s.io"],
            ["localsubjectaccessreviews", "subjectaccessreviews"]),
        rule(read, groups: [""], ["configmaps", "secrets", "services"]),
        rule(["create", "patch", "update"] + read, groups: [""], ["nodes"]),
        rule(["patch", "update"], groups: [""], ["nodes/status", "pods/status"]),
        reportEvents,
        rule(["create", "delete"] + read, groups: [""], ["pods"]),
        rule(["create"], groups: [""], ["pods/eviction", "serviceaccounts/token"]),
        rule(
            ["get"], groups: [""],
            ["endpoints", "persistentvolumeclaims", "persistentvolumes", "serviceaccounts"]),
        rule(["get", "patch", "update"], groups: [""], ["persistentvolumeclaims/status"]),
        rule(
            ["create"] + read, groups: ["certificates.k8s.io"], ["certificatesigningrequests"]),
        rule(
            ["create", "delete", "get", "patch", "update"], groups: ["coordination.k8s.io"],
            ["leases"]),
        rule(["get"], groups: ["storage.k8s.io"], ["volumeattachments"]),
        rule(read, groups: ["storage.k8s.io"], ["csidrivers"]),
        rule(
            ["create", "delete", "get", "patch", "update"], groups: ["storage.k8s.io"],
            ["csinodes"]),
        rule(read, groups: ["node.k8s.io"], ["runtimeclasses"]),
        rule(["get"], groups: ["resource.k8s.io"], ["resourceclaims"]),
        rule(["deletecollection"], groups: ["resource.k8s.io"], ["resourceslices"]),
    ]
}
