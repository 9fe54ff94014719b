import APISchema
import APITypes
import JSON
import Objects

extension CoreV1 {
    static let pod = ObjectSchema(
        .core, "Pod", "A group of containers that run together on one node."
    ) {
        MetaV1.header
        Field("spec", podSpec, "What the Pod runs, and where and how.", default: [:])
        Field("status", podStatus, "What is known of the Pod; written by its kubelet.")
    }
}

extension ResourceDefinition {
    static let pods = ResourceDefinition(
        .pods, shortNames: ["po"], categories: ["all"],
        subresources: [
            .status("Pod"),
            Subresource("attach", kind: "PodAttachOptions", verbs: ["create", "get"]),
            Subresource("binding", kind: "Binding", verbs: ["create"]),
            Subresource(
                "eviction", kind: "Eviction", group: "policy", version: "v1", verbs: ["create"]),
            Subresource("ephemeralcontainers", kind: "Pod", verbs: ["get", "patch", "update"]),
            Subresource("exec", kind: "PodExecOptions", verbs: ["create", "get"]),
            Subresource("log", kind: "Pod", verbs: ["get"]),
            Subresource("resize", kind: "Pod", verbs: ["get", "patch", "update"]),
            Subresource("portforward", kind: "PodPortForwardOptions", verbs: ["create", "get"]),
            .proxy("PodProxyOptions"),
        ],
        schema: CoreV1.pod, columns: PodTable.columns,
        selectableFields: [
            SelectableField("spec.nodeName"), SelectableField("spec.restartPolicy"),
            SelectableField("spec.schedulerName"), SelectableField("spec.serviceAccountName"),
            // The name that `spec.nodeName` had before v1.
            SelectableField("spec.host") { $0["spec"]?.text("nodeName") ?? "" },
            SelectableField("spec.hostNetwork") {
                ($0["spec"]?.flag("hostNetwork") ?? false) ? "true" : "false"
            },
            SelectableField("status.phase"), SelectableField("status.podIP"),
            SelectableField("status.podIPs") {
                $0["status"]?.list("podIPs").first?.text("ip") ?? ""
            },
            SelectableField("status.nominatedNodeName"),
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true, gracePeriod: gracePeriod),
            blank: ["spec.containers"], isAdmittedBeforeWebhooks: true,
            hasGeneration: true, judgesSpecAlone: true,
            defaults: { document in document.update("spec", PodDefaults.applyToPod) },
            prepareForCreate: { document in
                let spec = document["spec"] ?? [:]
                var status: JSON = [
                    "phase": "Pending", "qosClass": .string(PodDefaults.qosClass(spec)),
                ]
                let now = document["metadata"]?["creationTimestamp"] ?? .null
                if !spec.list("schedulingGates").isEmpty {
                    status["conditions"] = [
                        [
                            "type": "PodScheduled", "status": "False", "lastTransitionTime": now,
                            "reason": "SchedulingGated",
                            "message": "Scheduling is blocked due to non-empty scheduling gates",
                        ]
                    ]
                }
                document["status"] = status
                LabelKeys.merge(into: &document)
                AppArmorAnnotations.apply(to: &document)
            },
            prepareForUpdate: { document, old, subresource in
                switch subresource {
                case "ephemeralcontainers": PodRules.prepareEphemeral(&document, from: old)
                case "resize": PodResizeRules.prepare(&document, from: old)
                case "status": PodStatusRules.prepare(&document, from: old)
                default: break
                }
            },
            metadataKeptByStatus: ["ownerReferences"],
            validate: { document, v in
                v.at("spec") { PodRules.validate(document["spec"] ?? [:], isPod: true, &$0) }
            },
            validateNewMetadata: PodAnnotationRules.validateNew,
            validateNew: PodRules.validateNew, validateUpdate: PodRules.validateUpdate,
            validateStatus: PodStatusRules.validate,
            nameWarnings: { PodWarnings.texts(ofName: $0, in: "the Pod's hostname") },
            // Pods are changed often, and seldom by people.
            warnings: { document, old in old == nil ? PodWarnings.texts(of: document) : [] },
            cells: PodTable.cells, rowConditions: PodTable.rowConditions))

    /// A Pod that runs nowhere needs no time to end.
    @Sendable private static func gracePeriod(of document: JSON, asked: Int64?) -> Int64 {
        let pod = Pod(document)
        if pod.nodeName == nil || pod.isFinished { return 0 }
        return min(asked ?? pod.terminationGracePeriodSeconds, 1 << 31)
    }
}
