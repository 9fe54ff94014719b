package import APISchema
import JSON

/// ResourceClaims and their templates.
extension ResourceV1 {
    package static let resourceClaim: ObjectSchema = ObjectSchema(
        .resource, "ResourceClaim",
        "A request for devices, such as GPUs. podmesh stores it, but does not allocate it."
    ) {
        MetaV1.header
        Field("spec", claimSpec, "What is requested; immutable.", required: true, default: [:])
        Field("status", claimStatus, "What was allocated, and who uses it.")
    }

    package static let resourceClaimTemplate: ObjectSchema = ObjectSchema(
        .resource, "ResourceClaimTemplate",
        "Describes a ResourceClaim for each Pod that names it. podmesh does not create them."
    ) {
        MetaV1.header
        Field("spec", templateSpec, "The ResourceClaim; immutable.", required: true, default: [:])
    }

    static let templateSpec: ObjectSchema = ObjectSchema(
        .resource, "ResourceClaimTemplateSpec", "The ResourceClaim that a template describes."
    ) {
        Field("metadata", MetaV1.objectMeta, "Its labels and annotations.", default: [:])
        Field("spec", claimSpec, "What it requests.", required: true, default: [:])
    }

    static let claimSpec: ObjectSchema = ObjectSchema(
        .resource, "ResourceClaimSpec", "What a ResourceClaim requests."
    ) {
        Field("devices", deviceClaim, "The devices and their configuration.", default: [:])
    }

    static let deviceClaim: ObjectSchema = ObjectSchema(
        .resource, "DeviceClaim", "Requests for devices that are allocated together."
    ) {
        Field("config", .atomicList(claimConfiguration), "Parameters for drivers; at most 32.")
        Field("constraints", .atomicList(constraint), "Rules across devices; at most 32.")
        Field("requests", .atomicList(request), "All of them must be met; at most 32.")
    }

    static let requestNames: Field = Field(
        "requests", .strings, "The requests concerned, as name or name/subrequest; all if empty.")

    static let claimConfiguration: ObjectSchema = ObjectSchema(
        .resource, "DeviceClaimConfiguration", "Driver configuration from a ResourceClaim."
    ) {
        opaque
        requestNames
    }

    static let constraint: ObjectSchema = ObjectSchema(
        .resource, "DeviceConstraint", "A rule for the allocated devices as a set."
    ) {
        Field("distinctAttribute", .string, "An attribute, as domain/name, in which all differ.")
        Field("matchAttribute", .string, "An attribute, as domain/name, in which all agree.")
        requestNames
    }

    static let request: ObjectSchema = ObjectSchema(
        .resource, "DeviceRequest", "One named request; it has either exactly or firstAvailable."
    ) {
        Field("exactly", exactRequest, "The devices, without alternatives.")
        Field("firstAvailable", .atomicList(subrequest), "Up to 8 alternatives, the best first.")
        Field("name", .string(.dnsLabel), "Unique in the ResourceClaim.", required: true)
    }

    static let exactRequest: ObjectSchema = ObjectSchema(
        .resource, "ExactDeviceRequest", "A request for devices of one class."
    ) {
        Field(
            "adminAccess", .boolean,
            "Whether to reach devices that others use, for example to monitor them. The "
                + "namespace needs the label resource.kubernetes.io/admin-access=true.")
        allocationMode
        capacity
        count
        className
        selectors
        tolerations
    }

    static let subrequest: ObjectSchema = ObjectSchema(
        .resource, "DeviceSubRequest", "One alternative of a request."
    ) {
        allocationMode
        capacity
        count
        className
        Field("name", .string(.dnsLabel), "Unique in the request.", required: true)
        selectors
        tolerations
    }

    private static let allocationMode: Field = Field(
        "allocationMode", .choice(["All", "ExactCount"]),
        "Whether to take all matching devices of a pool, or count of them.", default: "ExactCount")
    private static let capacity: Field = Field(
        "capacity", capacityRequirements, "How much of each device is needed.")
    private static let count: Field = Field(
        "count", .int64, "How many devices ExactCount takes; 1 by default.")
    private static let className: Field = Field(
        "deviceClassName", .string(.dnsSubdomain), "The DeviceClass to choose from.", required: true
    )
    static let tolerations: Field = Field(
        "tolerations", .atomicList(toleration), "The device taints that the request accepts.")

    static let capacityRequirements: ObjectSchema = ObjectSchema(
        .resource, "CapacityRequirements", "How much of a device a request needs."
    ) {
        Field("requests", .quantities, "The minimum amounts, by the name of the capacity.")
    }

    static let toleration: ObjectSchema = ObjectSchema(
        .resource, "DeviceToleration", "Accepts devices with matching taints."
    ) {
        Field("effect", taintEffect, "The effect to match; any if empty.")
        Field("key", .string(.qualifiedName), "The key to match; any if empty.")
        Field(
            "operator", .choice(["Equal", "Exists"]), "Whether the value must match too.",
            default: "Equal")
        Field("tolerationSeconds", .int64, "How long NoExecute is tolerated; forever if unset.")
        Field("value", .string(.labelValue), "The value to match with Equal.")
    }
}
