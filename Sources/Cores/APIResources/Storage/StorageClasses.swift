import APISchema
import APITypes
import JSON
import Objects

/// Kinds of storage and the drivers behind them.
extension ResourceDefinition {
    static let storageClasses = ResourceDefinition(
        .storageClasses, shortNames: ["sc"], schema: StorageV1.storageClass,
        columns: StorageTable.classColumns,
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            validate: { document, v in
                validateMaker("provisioner", of: document, &v)
                validateTopologies(of: document, &v)
            },
            validateUpdate: { document, old, _, v in
                for name in ["parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"]
                where document[name] != old[name] {
                    v.at(name) {
                        if name == "reclaimPolicy" || name == "volumeBindingMode" {
                            $0.invalid(document[name], "field is immutable")
                        } else {
                            $0.forbidden("updates to \(name) are forbidden.")
                        }
                    }
                }
            },
            warnings: StorageWarnings.ofClass, cells: StorageTable.classCells))

    private static func validateMaker(_ field: String, of owner: JSON, _ v: inout Validation) {
        let name = owner.text(field)
        guard !name.isEmpty else { return }
        for fault in StringFormat.qualifiedName.faults(of: name.lowercased()) {
            v.at(field) { $0.invalid(.string(name), fault) }
        }
    }

    private static func validateTopologies(of document: JSON, _ v: inout Validation) {
        let list = "matchLabelExpressions"
        v.each("allowedTopologies", of: document) { v, term in
            // Kubernetes takes a term that says nothing for one that it has seen.
            if term[list] == nil { v.at(list) { $0.duplicate("") } }
            PodRules.validateUnique(list, by: "key", of: term, &v)
            v.each(list, of: term) { v, demand in
                var seen: Set<String> = []
                v.each("values", of: demand) { v, value in
                    if !seen.insert(value.string ?? "").inserted { v.duplicate(value) }
                }
            }
        }
    }

    static let volumeAttributesClasses = ResourceDefinition(
        .volumeAttributesClasses, shortNames: ["vac"], schema: StorageV1.volumeAttributesClass,
        columns: [.name, TableColumn("DriverName", "The driver that knows the settings."), .age],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            validate: { document, v in
                validateMaker("driverName", of: document, &v)
                guard (document["parameters"] ?? [:]).members.isEmpty else { return }
                v.at("parameters") { $0.required("must contain at least one key/value pair") }
            },
            validateUpdate: { document, old, _, v in
                for name in ["driverName", "parameters"] where document[name] != old[name] {
                    v.at(name) { $0.forbidden("updates to \(name) are forbidden.") }
                }
            },
            cells: { document, now in
                [document.name, document["driverName"] ?? "", document.age(at: now)]
            }))

    static let volumeAttachments = ResourceDefinition(
        .volumeAttachments, subresources: [.status("VolumeAttachment")],
        schema: StorageV1.volumeAttachment, columns: StorageTable.attachmentColumns,
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true), blank: ["spec.source"],
            needsVersion: true, prepareForCreate: { $0["status"] = ["attached": false] },
            metadataKeptByStatus: MetaV1.clientFields,
            validate: { document, v in
                let attacher = document["spec"]?.text("attacher") ?? ""
                v.at(["spec", "attacher"]) { StorageRules.validate(driverName: attacher, &$0) }
                guard let source = document["spec"]?["source"] else { return }
                let words = "must specify exactly one of inlineVolumeSpec and persistentVolumeName"
                let count = source.present(of: ["inlineVolumeSpec", "persistentVolumeName"]).count
                v.at(["spec", "source"]) { v in
                    if count == 0 { v.required(words) } else if count > 1 { v.forbidden(words) }
                }
            },
            validateUpdate: { document, old, _, v in
                if document["spec"] != old["spec"] {
                    v.at("spec") { $0.invalid(document["spec"], "field is immutable") }
                }
            },
            cells: StorageTable.attachmentCells))

    static let csiDrivers = ResourceDefinition(
        .csiDrivers, schema: StorageV1.csiDriver, columns: StorageTable.driverColumns,
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            hasGeneration: true, needsVersion: true,
            defaults: { document in
                document.update("spec") { spec in
                    if spec["volumeLifecycleModes"] == nil {
                        spec["volumeLifecycleModes"] = ["Persistent"]
                    }
                }
            },
            validate: validateDriver,
            validateUpdate: { document, old, _, v in
                // The first name is Kubernetes' own slip.
                for (name, field) in [
                    ("attachedRequired", "attachRequired"),
                    ("volumeLifecycleModes", "volumeLifecycleModes"),
                ] {
                    let value = document["spec"]?[field]
                    guard value != old["spec"]?[field] else { continue }
                    v.at(["spec", name]) { $0.invalid(value, "field is immutable") }
                }
            },
            cells: StorageTable.driverCells))

    @Sendable private static func validateDriver(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        var audiences: Set<String> = []
        v.at("spec") { v in
            v.each("tokenRequests", of: spec) { v, request in
                let audience = request.text("audience")
                guard audiences.insert(audience).inserted else {
                    return v.at("audience") { $0.duplicate(.string(audience)) }
                }
                let seconds = request["expirationSeconds"]?.integer ?? 600
                guard !(600...1 << 32).contains(seconds) else { return }
                v.at("expirationSeconds") {
                    $0.invalid(
                        .integer(seconds),
                        seconds < 600
                            ? "may not specify a duration less than 10 minutes"
                            : "may not specify a duration larger than 2^32 seconds")
                }
            }
            if let period = spec["nodeAllocatableUpdatePeriodSeconds"]?.integer, period < 10 {
                v.at("nodeAllocatableUpdatePeriodSeconds") {
                    $0.invalid(.integer(period), "must be greater than or equal to 10 seconds")
                }
            }
            let name = "serviceAccountTokenInSecrets"
            if let isInSecrets = spec[name], spec.list("tokenRequests").isEmpty {
                v.at(name) {
                    $0.invalid(isInSecrets, "\(name) is set but no tokenRequests are specified")
                }
            }
        }
    }

    static let csiNodes = ResourceDefinition(
        .csiNodes, schema: StorageV1.csiNode,
        columns: [
            .name, TableColumn("Drivers", type: "integer", "Number of drivers."), .age,
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true), blank: ["spec.drivers"],
            needsVersion: true,
            validate: { document, v in
                let spec = document["spec"] ?? [:]
                v.at("spec") { v in
                    PodRules.validateUnique("drivers", by: "name", of: spec, &v)
                    v.each("drivers", of: spec) { validate(driverOfNode: $1, &$0) }
                }
            },
            cells: { document, now in
                let drivers = document["spec"]?.list("drivers").count ?? 0
                return [document.name, .integer(Int64(drivers)), document.age(at: now)]
            }))

    private static func validate(driverOfNode driver: JSON, _ v: inout Validation) {
        v.at("name") { StorageRules.validate(driverName: driver.text("name"), &$0) }
        var seen: Set<String> = []
        for key in driver["topologyKeys"].strings {
            if !seen.insert(key).inserted { v.duplicate(.string(key)) }
            v.check(key, is: .qualifiedName)
        }
    }

    static let csiStorageCapacities = ResourceDefinition(
        .csiStorageCapacities, schema: StorageV1.csiStorageCapacity,
        columns: [.name, .createdAt],
        strategy: ResourceStrategy(
            needsVersion: true,
            validate: { document, v in
                if let selector = document["nodeTopology"] {
                    v.at("nodeTopology") { validateLabelSelector(selector, &$0) }
                }
                guard let size = document["capacity"] else { return }
                v.at("capacity") { QuantityRules.validate(size, of: "storage", &$0) }
            },
            validateUpdate: { document, old, _, v in
                for name in ["nodeTopology", "storageClassName"] where document[name] != old[name] {
                    v.at(name) { $0.invalid(document[name], "field is immutable") }
                }
            },
            cells: { document, _ in
                [document.name, document["metadata"]?["creationTimestamp"] ?? ""]
            }))
}
