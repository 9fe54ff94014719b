import JSON

/// The permissions of Kubernetes' controllers. They do not restrict podmesh's, but decide what a
/// policy's `authorizer` and a webhook's SubjectAccessReview say of them.
extension DefaultRoles {
    static let controllerBindings: [JSON] = ControllerAccount.allCases.map {
        binding(roleName(of: $0), to: [subject(account: $0.rawValue)])
    }

    static let controllerRoles: [JSON] = [
        role(
            of: .attachDetach,
            rule(
                ["list", "watch"], groups: [""],
                ["persistentvolumeclaims", "persistentvolumes", "pods"]),
            rule(read, groups: [""], ["nodes"]),
            rule(["patch", "update"], groups: [""], ["nodes/status"]),
            rule(
                reading(and: "create", "delete"), groups: ["storage.k8s.io"],
                ["volumeattachments"]),
            rule(read, groups: ["storage.k8s.io"], ["csidrivers", "csinodes"]),
            reportEvents),
        role(
            of: .autoscaler,
            rule(read, groups: ["autoscaling"], ["horizontalpodautoscalers"]),
            rule(["update"], groups: ["autoscaling"], ["horizontalpodautoscalers/status"]),
            rule(["get", "update"], groups: ["*"], ["*/scale"]),
            rule(["list", "watch"], groups: [""], ["pods"]),
            rule(["list", "watch"], groups: ["metrics.k8s.io"], ["pods"]),
            rule(read, groups: ["custom.metrics.k8s.io"], ["*"]),
            rule(read, groups: ["external.metrics.k8s.io"], ["*"]),
            reportEvents),
        role(
            of: .certificate,
            rule(
                reading(and: "delete"), groups: ["certificates.k8s.io"],
                ["certificatesigningrequests"]),
            rule(
                ["update"], groups: ["certificates.k8s.io"],
                ["certificatesigningrequests/approval", "certificatesigningrequests/status"]),
            rule(
                ["approve"], groups: ["certificates.k8s.io"], ["signers"],
                names: ["kubernetes.io/kube-apiserver-client-kubelet"]),
            rule(
                ["sign"], groups: ["certificates.k8s.io"], ["signers"],
                names: [
                    "kubernetes.io/kube-apiserver-client",
                    "kubernetes.io/kube-apiserver-client-kubelet", "kubernetes.io/kubelet-serving",
                    "kubernetes.io/legacy-unknown",
                ]),
            rule(["create"], groups: ["authorization.k8s.io"], ["subjectaccessreviews"]),
            reportEvents),
        role(
            of: .cronJob,
            rule(reading(and: "update"), groups: ["batch"], ["cronjobs"]),
            rule(reading(and: "create", "delete", "patch", "update"), groups: ["batch"], ["jobs"]),
            rule(["update"], groups: ["batch"], ["cronjobs/finalizers", "cronjobs/status"]),
            rule(["delete", "list", "watch"], groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .daemonSet,
            rule(read, groups: ["apps", "extensions"], ["daemonsets"]),
            rule(
                ["update"], groups: ["apps", "extensions"],
                ["daemonsets/finalizers", "daemonsets/status"]),
            rule(["list", "watch"], groups: [""], ["nodes"]),
            rule(["create", "delete", "list", "patch", "watch"], groups: [""], ["pods"]),
            rule(["create"], groups: [""], ["pods/binding"]),
            rule(
                reading(and: "create", "delete", "patch", "update"), groups: ["apps"],
                ["controllerrevisions"]),
            reportEvents),
        role(
            of: .deployment,
            rule(reading(and: "update"), groups: ["apps", "extensions"], ["deployments"]),
            rule(
                ["update"], groups: ["apps", "extensions"],
                ["deployments/finalizers", "deployments/status"]),
            rule(
                reading(and: "create", "delete", "patch", "update"),
                groups: ["apps", "extensions"], ["replicasets"]),
            rule(reading(and: "update"), groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .disruption,
            rule(read, groups: ["apps", "extensions"], ["deployments", "replicasets"]),
            rule(read, groups: [""], ["replicationcontrollers"]),
            rule(read, groups: ["policy"], ["poddisruptionbudgets"]),
            rule(read, groups: ["apps"], ["statefulsets"]),
            rule(["update"], groups: ["policy"], ["poddisruptionbudgets/status"]),
            rule(["patch", "update"], groups: [""], ["pods/status"]),
            rule(["get"], groups: ["*"], ["*/scale"]),
            reportEvents),
        role(
            of: .endpoints,
            rule(read, groups: [""], ["pods", "services"]),
            rule(reading(and: "create", "delete", "update"), groups: [""], ["endpoints"]),
            reportEvents),
        role(
            of: .endpointSlice,
            rule(read, groups: [""], ["nodes", "pods", "services"]),
            rule(["update"], groups: [""], ["services/finalizers"]),
            rule(
                reading(and: "create", "delete", "update"), groups: ["discovery.k8s.io"],
                ["endpointslices"]),
            reportEvents),
        role(
            of: .endpointSliceMirroring,
            rule(read, groups: [""], ["endpoints", "services"]),
            rule(["update"], groups: [""], ["endpoints/finalizers", "services/finalizers"]),
            rule(
                reading(and: "create", "delete", "update"), groups: ["discovery.k8s.io"],
                ["endpointslices"]),
            reportEvents),
        role(
            of: .ephemeralVolume,
            rule(read, groups: [""], ["pods"]),
            rule(["update"], groups: [""], ["pods/finalizers"]),
            rule(reading(and: "create"), groups: [""], ["persistentvolumeclaims"]),
            reportEvents),
        role(
            of: .garbageCollector,
            rule(reading(and: "delete", "patch", "update"), groups: ["*"], ["*"]),
            reportEvents),
        role(
            of: .job,
            rule(reading(and: "patch", "update"), groups: ["batch"], ["jobs"]),
            rule(["update"], groups: ["batch"], ["jobs/finalizers", "jobs/status"]),
            rule(["create", "delete", "list", "patch", "watch"], groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .namespace,
            rule(reading(and: "delete"), groups: [""], ["namespaces"]),
            rule(["update"], groups: [""], ["namespaces/finalize", "namespaces/status"]),
            rule(reading(and: "delete", "deletecollection"), groups: ["*"], ["*"])),
        role(
            of: .node,
            rule(reading(and: "delete", "patch", "update"), groups: [""], ["nodes"]),
            rule(["patch", "update"], groups: [""], ["nodes/status", "pods/status"]),
            rule(reading(and: "delete"), groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .podGarbageCollector,
            rule(["delete", "list", "watch"], groups: [""], ["pods"]),
            rule(read, groups: [""], ["nodes"]),
            rule(["patch"], groups: [""], ["pods/status"])),
        role(
            of: .pvBinder,
            rule(reading(and: "create", "delete", "update"), groups: [""], ["persistentvolumes"]),
            rule(
                ["update"], groups: [""],
                ["persistentvolumeclaims/status", "persistentvolumes/status"]),
            rule(reading(and: "update"), groups: [""], ["persistentvolumeclaims"]),
            rule(reading(and: "create", "delete"), groups: [""], ["pods"]),
            rule(read, groups: ["storage.k8s.io"], ["storageclasses"]),
            rule(["list", "watch"], groups: [""], ["nodes"]),
            rule(["watch"], groups: [""], ["events"]),
            reportEvents),
        role(
            of: .pvProtection,
            rule(reading(and: "update"), groups: [""], ["persistentvolumes"]),
            reportEvents),
        role(
            of: .pvcProtection,
            rule(reading(and: "update"), groups: [""], ["persistentvolumeclaims"]),
            rule(["update"], groups: [""], ["persistentvolumeclaims/status"]),
            rule(read, groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .replicaSet,
            rule(reading(and: "update"), groups: ["apps", "extensions"], ["replicasets"]),
            rule(
                ["update"], groups: ["apps", "extensions"],
                ["replicasets/finalizers", "replicasets/status"]),
            rule(["create", "delete", "list", "patch", "watch"], groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .replication,
            rule(reading(and: "update"), groups: [""], ["replicationcontrollers"]),
            rule(
                ["update"], groups: [""],
                ["replicationcontrollers/finalizers", "replicationcontrollers/status"]),
            rule(["create", "delete", "list", "patch", "watch"], groups: [""], ["pods"]),
            reportEvents),
        role(
            of: .resourceQuota,
            rule(["list", "watch"], groups: ["*"], ["*"]),
            rule(["update"], groups: [""], ["resourcequotas/status"]),
            reportEvents),
        role(
            of: .roleAggregation,
            rule(
                reading(and: "escalate", "patch", "update"), groups: ["rbac.authorization.k8s.io"],
                ["clusterroles"])),
        role(
            of: .rootCAPublisher,
            rule(["create", "update"], groups: [""], ["configmaps"]),
            reportEvents),
        role(
            of: .service,
            rule(read, groups: [""], ["services"]),
            rule(["patch", "update"], groups: [""], ["services/status"]),
            rule(["list", "watch"], groups: [""], ["nodes"]),
            reportEvents),
        role(
            of: .serviceAccount,
            rule(["create"], groups: [""], ["serviceaccounts"]),
            reportEvents),
        role(
            of: .serviceCIDRs,
            rule(reading(and: "patch", "update"), groups: ["networking.k8s.io"], ["servicecidrs"]),
            rule(
                ["patch", "update"], groups: ["networking.k8s.io"],
                ["servicecidrs/finalizers", "servicecidrs/status"]),
            rule(read, groups: ["networking.k8s.io"], ["ipaddresses"]),
            reportEvents),
        role(
            of: .statefulSet,
            rule(["list", "watch"], groups: [""], ["pods"]),
            rule(read, groups: ["apps"], ["statefulsets"]),
            rule(["update"], groups: ["apps"], ["statefulsets/finalizers", "statefulsets/status"]),
            rule(["create", "delete", "get", "patch", "update"], groups: [""], ["pods"]),
            rule(
                reading(and: "create", "delete", "patch", "update"), groups: ["apps"],
                ["controllerrevisions"]),
            rule(reading(and: "create"), groups: [""], ["persistentvolumeclaims"]),
            rule(["delete", "update"], groups: [""], ["persistentvolumeclaims"]),
            rule(["update"], groups: [""], ["pods/finalizers"]),
            reportEvents),
        role(
            of: .ttlAfterFinished,
            rule(reading(and: "delete"), groups: ["batch"], ["jobs"]),
            reportEvents),
    ]

    private static func role(of account: ControllerAccount, _ rules: JSON...) -> JSON {
        role(roleName(of: account), rules: rules)
    }

    private static func roleName(of account: ControllerAccount) -> String {
        "system:controller:\(account.rawValue)"
    }

    private static func reading(and verbs: String...) -> [String] { read + verbs }
}
