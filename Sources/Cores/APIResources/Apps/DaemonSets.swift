import APISchema
import APITypes
import JSON
import Objects

extension ResourceDefinition {
    static let daemonSets = ResourceDefinition(
        .daemonSets, shortNames: ["ds"], categories: ["all"],
        subresources: [.status("DaemonSet")], schema: AppsV1.daemonSet,
        columns: WorkloadTable.daemonSetColumns,
        strategy: ResourceStrategy(
            blank: ResourceStrategy.blank(template: "spec.template") + ["spec.updateStrategy"],
            hasGeneration: true,
            defaults: { document in
                document.update("spec") { spec in
                    spec.update("updateStrategy") { strategy in
                        guard strategy.text("type") == "RollingUpdate" else { return }
                        var settings = strategy["rollingUpdate"] ?? [:]
                        if settings["maxUnavailable"] == nil { settings["maxUnavailable"] = 1 }
                        if settings["maxSurge"] == nil { settings["maxSurge"] = 0 }
                        strategy["rollingUpdate"] = settings
                    }
                    WorkloadRules.applyTemplateDefaults(&spec)
                }
            },
            prepareForCreate: { document in
                document["status"] = [
                    "currentNumberScheduled": 0, "numberMisscheduled": 0,
                    "desiredNumberScheduled": 0, "numberReady": 0,
                ]
                countTemplates(&document, replacing: nil)
            },
            prepareForUpdate: { document, old, _ in countTemplates(&document, replacing: old) },
            validate: { document, v in
                v.at("spec") { v in
                    let spec = document["spec"] ?? [:]
                    WorkloadRules.validate(spec, kind: "DaemonSet", template: "DaemonSet", &v)
                    let strategy = spec["updateStrategy"] ?? [:]
                    // Kubernetes does not look at the settings of a type that is not chosen.
                    guard strategy.text("type") == "RollingUpdate",
                        let settings = strategy["rollingUpdate"]
                    else { return }
                    v.at("updateStrategy") { v in
                        v.at("rollingUpdate") { validateDaemonSetUpdate(settings, &$0) }
                    }
                }
            },
            validateUpdate: WorkloadRules.validateUpdate,
            validateStatus: StatusRules.validateDaemonSet,
            warnings: WorkloadRules.templateWarnings, cells: WorkloadTable.daemonSetCells))

    /// An annotation counts the templates that a DaemonSet has had; only a new one brings its own.
    private static func countTemplates(_ document: inout JSON, replacing old: JSON?) {
        let path = ["metadata", "annotations", "deprecated.daemonset.template.generation"]
        let number = (old ?? document)[path: path]?.string.flatMap { Int64($0) } ?? 1
        let isChanged = old != nil && document["spec"]?["template"] != old?["spec"]?["template"]
        // The first number is a client's own, and may be the last one there is.
        document[path: path] = .string(String(max(1, number) &+ (isChanged ? 1 : 0)))
    }

    private static func validateDaemonSetUpdate(_ settings: JSON, _ v: inout Validation) {
        for name in ["maxUnavailable", "maxSurge"] {
            guard let value = settings[name] else { continue }
            v.at(name) { WorkloadRules.validateCountOrPercentage(value, &$0) }
        }
        let isNone = { (value: JSON?) in value == nil || value == 0 || value == "0%" }
        let hasSurge = !isNone(settings["maxSurge"])
        let hasUnavailable = !isNone(settings["maxUnavailable"])
        if hasSurge, hasUnavailable {
            v.at("maxSurge") {
                $0.invalid(settings["maxSurge"], "may not be set when maxUnavailable is non-zero")
            }
        } else if !hasSurge, !hasUnavailable {
            v.at("maxUnavailable") { $0.required("cannot be 0 when maxSurge is 0") }
        }
    }
}
