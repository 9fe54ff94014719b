import JSON

/// The order in which Kubernetes' validation functions come to the fields of a type. Faults are
/// answered in it, however a client has ordered its document.
package enum FieldOrder {
    private static let container = [
        "name", "image", "terminationMessagePolicy", "ports", "env", "envFrom", "volumeMounts",
        "volumeDevices", "imagePullPolicy", "resources", "resizePolicy", "securityContext",
        "lifecycle", "livenessProbe", "readinessProbe", "startupProbe", "restartPolicy",
        "restartPolicyRules",
    ]

    private static let webhook = [
        "name", "rules", "failurePolicy", "matchPolicy", "sideEffects", "timeoutSeconds",
        "namespaceSelector", "objectSelector", "reinvocationPolicy", "clientConfig",
        "matchConditions", "admissionReviewVersions",
    ]

    /// By the names of types; fields of others come in the order in which they are judged.
    private static let orders: [String: [String]] = [
        "Container": container, "EphemeralContainer": container,
        "CertificateSigningRequestSpec": [
            "request", "usages", "signerName", "expirationSeconds",
        ],
        "ContainerPort": ["name", "containerPort", "hostPort", "protocol"],
        "CronJobSpec": [
            "schedule", "startingDeadlineSeconds", "timeZone", "concurrencyPolicy", "jobTemplate",
        ],
        "DaemonSetSpec": ["selector", "template", "minReadySeconds", "updateStrategy"],
        "DeploymentSpec": [
            "replicas", "selector", "template", "strategy", "minReadySeconds",
            "revisionHistoryLimit", "progressDeadlineSeconds",
        ],
        "HorizontalPodAutoscalerSpec": [
            "minReplicas", "maxReplicas", "scaleTargetRef", "metrics", "behavior",
        ],
        "JobSpec": [
            "parallelism", "completions", "activeDeadlineSeconds", "backoffLimit",
            "ttlSecondsAfterFinished", "backoffLimitPerIndex", "maxFailedIndexes", "managedBy",
            "completionMode", "podFailurePolicy", "successPolicy", "podReplacementPolicy",
            "template", "selector",
        ],
        "MutatingWebhook": webhook, "ValidatingWebhook": webhook,
        "PersistentVolumeClaimSpec": [
            "accessModes", "selector", "resources", "storageClassName", "volumeMode", "dataSource",
        ],
        "PodSpec": [
            "terminationGracePeriodSeconds", "volumes", "resourceClaims", "containers",
            "initContainers", "ephemeralContainers", "resources", "restartPolicy", "dnsPolicy",
            "nodeSelector", "securityContext", "imagePullSecrets", "affinity", "dnsConfig",
            "readinessGates", "schedulingGates", "topologySpreadConstraints", "hostNetwork",
            "HostPID", "HostIPC", "hostnameOverride", "serviceAccountName", "nodeName",
            "activeDeadlineSeconds", "hostname", "subdomain", "tolerations", "hostAliases",
            "priorityClassName", "runtimeClassName", "preemptionPolicy", "overhead", "os",
        ],
        "PodTemplateSpec": ["metadata", "labels", "annotations", "spec"],
        "Probe": [
            "exec", "httpGet", "tcpSocket", "grpc", "initialDelaySeconds", "timeoutSeconds",
            "periodSeconds", "successThreshold", "failureThreshold",
            "terminationGracePeriodSeconds",
        ],
        "ReplicaSetSpec": ["replicas", "minReadySeconds", "selector", "template"],
        "RuleWithOperations": ["operations", "apiGroups", "apiVersions", "resources", "scope"],
        "ServicePort": ["name", "port", "protocol", "targetPort", "appProtocol", "nodePort"],
        "ServiceSpec": [
            "externalName", "ports", "selector", "sessionAffinity", "sessionAffinityConfig",
            "clusterIPs", "ipFamilies", "ipFamilyPolicy", "externalIPs", "type",
        ],
        "StatefulSetSpec": [
            "podManagementPolicy", "updateStrategy", "persistentVolumeClaimRetentionPolicy",
            "replicas", "minReadySeconds", "ordinals", "selector", "template",
        ],
        "VolumeMount": [
            "name", "mountPath", "subPath", "subPathExpr", "mountPropagation", "recursiveReadOnly",
        ],
    ]

    /// The faults of a document in Kubernetes' order; those of one field stay as they are.
    package static func sorted(_ errors: [FieldError], of type: ObjectSchema) -> [FieldError] {
        var firsts: [Substring: Int] = [:]
        let places = errors.enumerated().map { (ranks(of: $1.field, $0, in: type, &firsts), $0) }
        return places.sorted { left, right in
            left.0 == right.0 ? left.1 < right.1 : left.0.lexicographicallyPrecedes(right.0)
        }.map { errors[$0.1] }
    }

    /// Where each step of a path stands among its neighbours. `firsts` knows the first fault at or
    /// below each path.
    private static func ranks(
        of path: String, _ position: Int, in type: ObjectSchema, _ firsts: inout [Substring: Int]
    ) -> [Int] {
        var schema = Schema.object(type)
        var ranks: [Int] = []
        for step in path.split(whereSeparator: { ".[]".contains($0) }) {
            switch schema {
            case .object(let type):
                let name = String(step)
                let order = orders[type.name] ?? []
                let first = firsts[path[..<step.endIndex], default: position]
                firsts[path[..<step.endIndex]] = first
                ranks.append(order.firstIndex(of: name) ?? order.count + first)
                schema = type.field(name)?.schema ?? .any(.value)
            case .list(let element, _):
                ranks.append(Int(step) ?? 0)
                schema = element
            default:
                return ranks
            }
        }
        return ranks
    }
}
