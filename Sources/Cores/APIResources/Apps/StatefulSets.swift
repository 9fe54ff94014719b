import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let statefulSets = ResourceDefinition(
        .statefulSets, shortNames: ["sts"], categories: ["all"],
        subresources: [.status("StatefulSet"), .scale], schema: AppsV1.statefulSet,
        columns: WorkloadTable.statefulSetColumns,
        strategy: ResourceStrategy(
            blank: ResourceStrategy.blank(template: "spec.template") + ["spec.updateStrategy"],
            hasGeneration: true,
            defaults: { document in
                document.update("spec") { spec in
                    spec.update("updateStrategy", completeUpdateStrategy)
                    spec.updateEach("volumeClaimTemplates", StorageRules.completeClaimTemplate)
                    WorkloadRules.applyTemplateDefaults(&spec)
                }
            },
            prepareForCreate: { document in
                document["status"] = ["availableReplicas": 0, "replicas": 0]
                document[path: maxUnavailable] = nil
            },
            prepareForUpdate: { document, old, _ in
                if old[path: maxUnavailable] == nil { document[path: maxUnavailable] = nil }
            },
            validate: { document, v in
                v.at("spec") { v in
                    let spec = document["spec"] ?? [:]
                    WorkloadRules.validate(
                        withClaimedVolumes(spec), kind: "StatefulSet", template: "StatefulSet",
                        &v)
                    guard let settings = spec["updateStrategy"]?["rollingUpdate"] else { return }
                    v.at("updateStrategy") { v in
                        if spec["updateStrategy"]?.text("type") == "OnDelete" {
                            v.at("rollingUpdate") {
                                $0.invalid(
                                    settings, "only allowed for updateStrategy 'RollingUpdate'")
                            }
                        }
                    }
                }
            },
            validateNew: { document, v in
                // Names that are no subdomains have been refused before.
                let name = document["metadata"]?.text("name") ?? ""
                let isJudged = !StringFormat.dnsSubdomain.faults(of: name).isEmpty
                for fault in isJudged ? [] : StringFormat.dnsLabel.faults(of: name) {
                    v.at(["metadata", "name"]) { $0.invalid(.string(name), fault) }
                }
                v.at("spec") { validateNewSpec(document["spec"] ?? [:], &$0) }
            },
            validateUpdate: { document, old, subresource, v in
                guard subresource == nil else { return }
                var (spec, oldSpec) = (document["spec"] ?? [:], old["spec"] ?? [:])
                for name in mutable { (spec[name], oldSpec[name]) = (nil, nil) }
                if spec != oldSpec { v.at("spec") { $0.forbidden(statefulSetRefusal) } }
            },
            validateStatus: StatusRules.validateStatefulSet,
            warnings: statefulSetWarnings, cells: WorkloadTable.statefulSetCells))

    /// Who names the type decides about its settings, too.
    @Sendable private static func completeUpdateStrategy(_ strategy: inout JSON) {
        if strategy.text("type").isEmpty {
            strategy["type"] = "RollingUpdate"
            if strategy["rollingUpdate"] == nil { strategy["rollingUpdate"] = [:] }
        }
        guard strategy.text("type") == "RollingUpdate" else { return }
        strategy.update("rollingUpdate") { settings in
            if settings["partition"] == nil { settings["partition"] = 0 }
        }
    }

    /// What cannot be changed later is judged when the StatefulSet is made.
    private static func validateNewSpec(_ spec: JSON, _ v: inout Validation) {
        let service = spec.text("serviceName")
        for fault in service.isEmpty ? [] : StringFormat.dnsLabel.faults(of: service) {
            v.at("serviceName") { $0.invalid(.string(service), fault) }
        }
        v.each("volumeClaimTemplates", of: spec) { v, claim in
            // It becomes the name of a volume in each Pod.
            let name: String = claim["metadata"]?.text("name") ?? ""
            for fault in StringFormat.dnsLabel.faults(of: name) {
                v.at(["metadata", "name"]) { $0.invalid(.string(name), fault) }
            }
            v.at("spec") { StorageRules.validateClaim(claim["spec"] ?? [:], &$0) }
        }
    }

    /// The spec with the volumes that its Pods will have: one for each claim template, in place of
    /// any other of that name.
    private static func withClaimedVolumes(_ spec: JSON) -> JSON {
        var names: Set<String> = []
        let claims = spec.list("volumeClaimTemplates")
            .compactMap { $0["metadata"]?["name"]?.string }.filter { names.insert($0).inserted }
        guard !claims.isEmpty else { return spec }
        var spec = spec
        spec.update("template") { template in
            template.update("spec") { pod in
                var volumes = pod.list("volumes")
                volumes.removeAll { names.contains($0.text("name")) }
                volumes += claims.map { name in
                    [
                        "name": .string(name),
                        "persistentVolumeClaim": ["claimName": .string(name)],
                    ]
                }
                pod["volumes"] = .array(volumes)
            }
        }
        return spec
    }

    /// Kubernetes does not take this field yet unless it is told to
    /// (`MaxUnavailableStatefulSet`).
    private static let maxUnavailable = [
        "spec", "updateStrategy", "rollingUpdate", "maxUnavailable",
    ]

    @Sendable private static func statefulSetWarnings(_ document: JSON, _ old: JSON?) -> [String] {
        let spec = document["spec"] ?? [:]
        var texts = WorkloadRules.templateWarnings(document, old)
        for (index, claim) in spec.list("volumeClaimTemplates").enumerated() {
            texts += StorageWarnings.ofClaimSpec(
                claim["spec"] ?? [:], at: "spec.volumeClaimTemplates[\(index)]")
        }
        if spec.count("revisionHistoryLimit") < 0 {
            texts.append(
                "spec.revisionHistoryLimit: a negative value retains all historical revisions; a "
                    + "value >= 0 is recommended")
        }
        return texts
    }

    /// What may change in a StatefulSet's spec.
    private static let mutable: Set<String> = [
        "minReadySeconds", "ordinals", "persistentVolumeClaimRetentionPolicy", "replicas",
        "revisionHistoryLimit", "template", "updateStrategy",
    ]

    private static let statefulSetRefusal =
        "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
        + "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and "
        + "'minReadySeconds' are forbidden"

    static let controllerRevisions = ResourceDefinition(
        .controllerRevisions, schema: AppsV1.controllerRevision,
        columns: [
            .name, TableColumn("Controller", "Who keeps the revision."),
            TableColumn("Revision", "Number of the revision."), .age,
        ],
        strategy: ResourceStrategy(
            validate: { document, v in
                if document["data"] == nil { v.at("data") { $0.required("data is mandatory") } }
                let number = document.count("revision")
                if number < 0 {
                    v.at("revision") {
                        $0.invalid(.integer(number), "must be greater than or equal to 0")
                    }
                }
            },
            validateUpdate: { document, old, _, v in
                if document["data"] != old["data"] {
                    v.at("data") { $0.invalid(document["data"], "field is immutable") }
                }
            },
            cells: { document, now in
                let owner = (document["metadata"] ?? [:]).list("ownerReferences")
                    .first { $0.flag("controller") }
                let controller = owner.map { owner in
                    let group = owner.text("apiVersion").splitBytes(separator: "/").dropLast()
                    let kind = ([owner.text("kind").lowercased()] + group.map(String.init))
                    return "\(kind.joined(separator: "."))/\(owner.text("name"))"
                }
                return [
                    document.name, (controller ?? "").orNone,
                    .integer(document.count("revision")), document.age(at: now),
                ]
            }))
}
