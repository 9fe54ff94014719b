import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let priorityClasses = ResourceDefinition(
        .priorityClasses, shortNames: ["pc"], schema: SchedulingV1.priorityClass,
        columns: [
            .name, TableColumn("Value", type: "integer", "The importance; higher goes first."),
            TableColumn(
                "Global-Default", type: "boolean", "Whether Pods without a class have this one."),
            .age,
            TableColumn(
                "PreemptionPolicy", "Whether Pods of the class may displace others."),
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(
                immortal: ["system-cluster-critical", "system-node-critical"]),
            hasGeneration: true,
            validate: { document, v in
                let name = document["metadata"]?.text("name") ?? ""
                let value = document.count("value")
                if name.hasBytePrefix("system-") {
                    guard let fault = fault(ofSystemClass: name, document) else { return }
                    v.at(["metadata", "name"]) {
                        $0.forbidden(
                            "priority class names with 'system-' prefix are reserved for system "
                                + "use only. error: \(fault)")
                    }
                } else if value > 1_000_000_000 {
                    v.at("value") {
                        $0.forbidden(
                            "maximum allowed value of a user defined priority is 1000000000")
                    }
                }
            },
            validateUpdate: { document, old, _, v in
                if document.count("value") != old.count("value") {
                    v.at("value") { $0.forbidden("may not be changed in an update.") }
                }
                let policy = document["preemptionPolicy"]
                if policy != old["preemptionPolicy"] {
                    v.at("preemptionPolicy") { $0.invalid(policy, "field is immutable") }
                }
            },
            cells: { document, now in
                [
                    document.name, .integer(document.count("value")),
                    .bool(document.flag("globalDefault")), document.age(at: now),
                    .string(document.text("preemptionPolicy")),
                ]
            }))

    /// The classes that are built in, and their importance.
    private static let systemPriorities: [String: Int64] = [
        "system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000,
    ]

    /// How a class with a reserved name differs from the one that is built in
    /// (`IsKnownSystemPriorityClass`).
    private static func fault(ofSystemClass name: String, _ document: JSON) -> String? {
        guard let value = systemPriorities[name] else {
            return "\(name) is not a known system priority class"
        }
        if document.count("value") != value {
            return "value of \(name) PriorityClass must be \(value)"
        }
        return document.flag("globalDefault")
            ? "globalDefault of \(name) PriorityClass must be false" : nil
    }

    static let runtimeClasses = ResourceDefinition(
        .runtimeClasses, schema: NodeV1.runtimeClass,
        columns: [
            .name, TableColumn("Handler", "The runtime's configuration on the node."), .age,
        ],
        strategy: ResourceStrategy(
            allowsCreateOnUpdate: true, needsVersion: true,
            validate: { document, v in
                let overhead: JSON = ["limits": document["overhead"]?["podFixed"] ?? [:]]
                v.at("overhead") { ResourceRules.validate(overhead, of: .container, &$0) }
                let scheduling = document["scheduling"] ?? [:]
                v.at("scheduling") { v in
                    validateLabels(scheduling["nodeSelector"], "nodeSelector", &v)
                    v.each("tolerations", of: scheduling) {
                        PodRules.validate(toleration: $1, &$0)
                    }
                }
            },
            validateUpdate: { document, old, _, v in
                guard document["handler"] != old["handler"] else { return }
                v.at("handler") { $0.invalid(document["handler"], "field is immutable") }
            },
            warnings: { document, _ in
                (document["scheduling"]?["nodeSelector"] ?? [:]).members.compactMap { label in
                    PodWarnings.oldLabels[label.name].map { "scheduling.nodeSelector: \($0)" }
                }
            },
            cells: { document, now in
                [document.name, .string(document.text("handler")), document.age(at: now)]
            }))
}
