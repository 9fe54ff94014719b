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
                let name = document.text("provisioner")
                guard !name.isEmpty else { return }
                for fault in StringFormat.qualifiedName.faults(of: name.lowercased()) {
                    v.at("provisioner") { $0.invalid(.string(name), fault) }
                }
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

    static let volumeAttributesClasses = ResourceDefinition(
        .volumeAttributesClasses, shortNames: ["vac"], schema: StorageV1.volumeAttributesClass,
        columns: [.name, TableColumn("DriverName", "The driver that knows the settings."), .age],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            validate: { document, v in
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
                v.at("spec") { PodRules.validateUnique("drivers", by: "name", of: spec, &$0) }
            },
            cells: { document, now in
                let drivers = document["spec"]?.list("drivers").count ?? 0
                return [document.name, .integer(Int64(drivers)), document.age(at: now)]
            }))

    static let csiStorageCapacities = ResourceDefinition(
        .csiStorageCapacities, schema: StorageV1.csiStorageCapacity,
        columns: [.name, .createdAt],
        strategy: ResourceStrategy(needsVersion: true, cells: { document, _ in
            [document.name, document["metadata"]?["creationTimestamp"] ?? ""]
        }))
}
