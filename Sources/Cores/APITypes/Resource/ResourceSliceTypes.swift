package import APISchema
import JSON

/// ResourceSlices, without the fields of alpha features.
extension ResourceV1 {
    package static let resourceSlice: ObjectSchema = ObjectSchema(
        .resource, "ResourceSlice", "A part of a pool of devices, published by their driver."
    ) {
        MetaV1.header
        Field("spec", sliceSpec, "The devices and where they are.", required: true, default: [:])
    }

    static let sliceSpec: ObjectSchema = ObjectSchema(
        .resource, "ResourceSliceSpec",
        "Set exactly one of nodeName, nodeSelector, allNodes and perDeviceNodeSelection."
    ) {
        Field("allNodes", .boolean, "True if every node reaches the devices.")
        Field("devices", .atomicList(device), "At most 128, or 64 if any has taints or counters.")
        Field("driver", .string, "Name of the driver; immutable.", required: true)
        Field("nodeName", .string(.dnsSubdomain), "The node that has the devices; immutable.")
        Field("nodeSelector", CoreV1.nodeSelector, "The nodes that reach the devices; one term.")
        Field("perDeviceNodeSelection", .boolean, "True if each device names its own nodes.")
        Field("pool", pool, "The pool that the slice is part of.", required: true, default: [:])
        Field(
            "sharedCounters", .atomicList(counterSet),
            "Up to 8 counter sets for the pool. A slice has either these or devices.")
    }

    static let pool: ObjectSchema = ObjectSchema(
        .resource, "ResourcePool", "A set of devices that one or more ResourceSlices describe."
    ) {
        Field("generation", .count64, "Only slices of the highest one count.", required: true)
        Field("name", .string, "DNS subdomains joined by slashes; immutable.", required: true)
        Field("resourceSliceCount", .int64, "How many slices this generation has.", required: true)
    }

    static let device: ObjectSchema = ObjectSchema(
        .resource, "Device", "One device. It names nodes only under perDeviceNodeSelection."
    ) {
        Field("allNodes", .boolean, "True if every node reaches it.")
        Field("allowMultipleAllocations", .boolean, "Whether several requests can share it.")
        Field(
            "attributes", .map(of: .object(attribute), keys: .plain),
            "What selectors can test, by [domain/]name; at most 32 together with capacity.")
        bindingConditions
        Field("bindsToNode", .boolean, "Whether an allocation holds only for the chosen node.")
        Field(
            "capacity", .map(of: .object(deviceCapacity), keys: .plain),
            "The amounts that it offers, by [domain/]name.")
        Field("consumesCounters", .atomicList(consumption), "Its use of up to 2 counter sets.")
        Field("name", .string(.dnsLabel), "Unique in the pool.", required: true)
        Field("nodeName", .string(.dnsSubdomain), "The node that has it.")
        Field("nodeSelector", CoreV1.nodeSelector, "The nodes that reach it.")
        Field("taints", .atomicList(taint), "Keep requests without a toleration away; at most 16.")
    }

    static let bindingConditions: [Field] = [
        Field(
            "bindingConditions", .list(of: .string(.qualifiedName), .atomic),
            "Up to 4 condition types of the device that must be True before a Pod is bound."),
        Field(
            "bindingFailureConditions", .list(of: .string(.qualifiedName), .atomic),
            "Up to 4 condition types of the device that abort the binding when one is True."),
    ]

    static let attribute: ObjectSchema = ObjectSchema(
        .resource, "DeviceAttribute", "The value of an attribute; set exactly one field."
    ) {
        Field("bool", .boolean, "True or false.")
        Field("int", .int64, "An integer.")
        Field("string", .string, "A text of at most 64 bytes.")
        Field("version", .string, "A semantic version of at most 64 bytes, such as 1.2.3.")
    }

    static let deviceCapacity: ObjectSchema = ObjectSchema(
        .resource, "DeviceCapacity", "An amount that a device offers."
    ) {
        Field("requestPolicy", requestPolicy, "How a shared device is divided.")
        Field("value", .quantity, "The whole amount.", required: true, default: "0")
    }

    static let requestPolicy: ObjectSchema = ObjectSchema(
        .resource, "CapacityRequestPolicy", "The amounts that requests are rounded up to."
    ) {
        Field("default", .quantity, "What a request takes if it names no amount.")
        Field("validRange", requestRange, "The amounts as a range; excludes validValues.")
        Field("validValues", .list(of: .quantity, .atomic), "Up to 10 amounts, ascending.")
    }

    static let requestRange: ObjectSchema = ObjectSchema(
        .resource, "CapacityRequestPolicyRange", "A range of amounts that requests can take."
    ) {
        Field("max", .quantity, "The largest amount.")
        Field("min", .quantity, "The smallest amount.", required: true)
        Field("step", .quantity, "The distance between amounts, counted from min.")
    }

    static let counterSet: ObjectSchema = ObjectSchema(
        .resource, "CounterSet", "Amounts that several devices draw on, as a GPU's partitions do."
    ) {
        counters
        Field("name", .string(.dnsLabel), "Unique in the pool.", required: true)
    }

    static let consumption: ObjectSchema = ObjectSchema(
        .resource, "DeviceCounterConsumption", "What an allocated device takes from a counter set."
    ) {
        Field("counterSet", .string(.dnsLabel), "Name of the counter set.", required: true)
        counters
    }

    private static let counters: Field = Field(
        "counters", .map(of: .object(counter), keys: .dnsLabel), "Up to 32 amounts, by name.",
        required: true, mayBeEmpty: true)

    static let counter: ObjectSchema = ObjectSchema(.resource, "Counter", "One counted amount.") {
        Field("value", .quantity, "The amount.", required: true, default: "0")
    }

    static let taintEffect: Schema = .choice(["NoExecute", "NoSchedule", "None"])

    static let taint: ObjectSchema = ObjectSchema(
        .resource, "DeviceTaint", "Keeps a device from requests that do not tolerate it."
    ) {
        Field("effect", taintEffect, "What happens to such requests.", required: true)
        Field("key", .string(.qualifiedName), "Name of the taint.", required: true)
        Field("timeAdded", .time, "When it was added; the time of the write by default.")
        Field("value", .string(.labelValue), "Value of the taint.")
    }
}
