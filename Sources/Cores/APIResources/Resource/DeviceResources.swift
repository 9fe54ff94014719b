import APISchema
import APITypes
import Base
import JSON
import Objects

/// The resources of `resource.k8s.io`.
extension ResourceDefinition {
    static let deviceClasses: ResourceDefinition = ResourceDefinition(
        .deviceClasses, schema: ResourceV1.deviceClass, columns: [.name, .age],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true), hasGeneration: true,
            validate: { document, v in
                v.at("spec") { DeviceRules.validate(classSpec: document["spec"] ?? [:], &$0) }
            },
            cells: { [$0.name, $0.age(at: $1)] }))

    static let resourceClaims: ResourceDefinition = ResourceDefinition(
        .resourceClaims, subresources: [.status("ResourceClaim")],
        schema: ResourceV1.resourceClaim,
        columns: [.name, TableColumn("State", "Pending, allocated, reserved or deleted."), .age],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true), blank: ["spec.devices"],
            defaults: { $0.update("spec", ResourceClaimRules.defaultCounts) },
            prepareForCreate: { $0["status"] = [:] },
            prepareForUpdate: { document, old, _ in
                ResourceClaimStatusRules.dropDeallocatedDevices(&document, old)
            },
            metadataKeptByStatus: MetaV1.clientFields,
            validate: { document, v in
                v.at("spec") { ResourceClaimRules.validate(spec: document["spec"] ?? [:], &$0) }
            },
            validateUpdate: DeviceRules.immutable([["spec"]]),
            validateStatus: ResourceClaimStatusRules.validate,
            cells: { [$0.name, .string(ResourceClaimStatusRules.state(of: $0)), $0.age(at: $1)] }))

    static let resourceClaimTemplates: ResourceDefinition = ResourceDefinition(
        .resourceClaimTemplates, schema: ResourceV1.resourceClaimTemplate, columns: [.name, .age],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            blank: ["spec.metadata", "spec.spec.devices"],
            defaults: { $0.update("spec") { $0.update("spec", ResourceClaimRules.defaultCounts) } },
            validate: { document, v in
                v.at("spec") { ResourceClaimRules.validate(template: document["spec"] ?? [:], &$0) }
            },
            validateUpdate: DeviceRules.immutable([["spec"]]),
            cells: { [$0.name, $0.age(at: $1)] }))

    static let resourceSlices: ResourceDefinition = ResourceDefinition(
        .resourceSlices, schema: ResourceV1.resourceSlice,
        columns: [
            .name, TableColumn("Node", "The node that has the devices."),
            TableColumn("Driver", "The driver of the devices."),
            TableColumn("Pool", "The pool that the slice is part of."), .age,
        ],
        selectableFields: [SelectableField("spec.nodeName"), SelectableField("spec.driver")],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true), blank: ["spec.pool"],
            hasGeneration: true,
            validate: { document, v in
                v.at("spec") { ResourceSliceRules.validate(spec: document["spec"] ?? [:], &$0) }
            },
            validateUpdate: DeviceRules.immutable([
                ["spec", "pool", "name"], ["spec", "driver"], ["spec", "nodeName"],
            ]),
            warnings: { document, _ in
                let driver: JSON = document["spec"]?["driver"] ?? ""
                guard driver.string != driver.string?.lowercased() else { return [] }
                return ["spec.driver: driver names should be lowercase; \(driver.quoted) is not"]
            },
            cells: { document, now in
                let spec: JSON = document["spec"] ?? [:]
                return [
                    document.name, spec["nodeName"] ?? "", spec["driver"] ?? "",
                    spec["pool"]?["name"] ?? "", document.age(at: now),
                ]
            }))
}
