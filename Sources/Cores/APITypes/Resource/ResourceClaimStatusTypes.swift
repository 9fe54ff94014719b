package import APISchema
import JSON

/// The status of a ResourceClaim, which a scheduler and drivers write.
extension ResourceV1 {
    package static let claimStatus: ObjectSchema = ObjectSchema(
        .resource, "ResourceClaimStatus", "What was allocated, and who uses it."
    ) {
        Field("allocation", allocation, "Set once allocated; it can be removed, but not changed.")
        Field(
            "devices",
            .list(
                of: .object(deviceStatus),
                ListMerge(.map(keys: ["driver", "device", "pool", "shareID"]))),
            "What drivers report about the allocated devices.")
        Field("reservedFor", .list(consumer, by: "uid"), "Who may use the devices; at most 256.")
    }

    static let consumer: ObjectSchema = ObjectSchema(
        .resource, "ResourceClaimConsumerReference", "A consumer in the same namespace."
    ) {
        Field("apiGroup", .string, "Its API group; empty for the core group.")
        Field("name", .string, "Its name.", required: true)
        Field("resource", .string, "Its resource, such as pods.", required: true)
        Field("uid", .string, "Its UID.", required: true)
    }

    static let allocation: ObjectSchema = ObjectSchema(
        .resource, "AllocationResult", "The outcome of allocating a ResourceClaim."
    ) {
        Field("allocationTimestamp", .time, "When it was allocated.")
        Field("devices", deviceAllocation, "The devices and their configuration.", default: [:])
        Field("nodeSelector", CoreV1.nodeSelector, "The nodes that reach them; all if unset.")
    }

    static let deviceAllocation: ObjectSchema = ObjectSchema(
        .resource, "DeviceAllocationResult", "The allocated devices and their configuration."
    ) {
        Field("config", .atomicList(allocationConfiguration), "Copied from classes and the spec.")
        Field("results", .atomicList(result), "One entry for each device; at most 32.")
    }

    static let allocationConfiguration: ObjectSchema = ObjectSchema(
        .resource, "DeviceAllocationConfiguration", "Driver configuration at allocation time."
    ) {
        opaque
        requestNames
        Field("source", .choice(["FromClaim", "FromClass"]), "Where it came from.", required: true)
    }

    static let result: ObjectSchema = ObjectSchema(
        .resource, "DeviceRequestAllocationResult", "One device that was allocated for a request."
    ) {
        Field("adminAccess", .boolean, "Whether it was allocated for administrative access.")
        bindingConditions
        Field("consumedCapacity", .quantities, "How much of a shared device this entry takes.")
        deviceName
        driverName
        poolName
        Field("request", .string, "The request, as name or name/subrequest.", required: true)
        shareID
        tolerations
    }

    static let deviceStatus: ObjectSchema = ObjectSchema(
        .resource, "AllocatedDeviceStatus", "What a driver reports about an allocated device."
    ) {
        Field(
            "conditions", .list(of: .object(MetaV1.condition), ListMerge(.map(keys: ["type"]))),
            "The state of the device; at most 8.")
        Field("data", .any(.object), "A JSON object of at most 10 KiB that the driver defines.")
        deviceName
        driverName
        Field("networkData", networkData, "Set for a network device.")
        poolName
        shareID
    }

    private static let deviceName: Field = Field(
        "device", .string(.dnsLabel), "Name of the device in its pool.", required: true)
    private static let driverName: Field = Field(
        "driver", .string, "Name of the device's driver.", required: true)
    private static let poolName: Field = Field(
        "pool", .string, "Name of the device's pool.", required: true)
    private static let shareID: Field = Field(
        "shareID", .string, "A UUID that tells the shares of one device apart.")

    static let networkData: ObjectSchema = ObjectSchema(
        .resource, "NetworkDeviceData", "How a network device is set up."
    ) {
        Field("hardwareAddress", .string, "Its hardware address, such as a MAC address.")
        Field("interfaceName", .string, "Name of its network interface.")
        Field("ips", .strings, "Up to 16 addresses with prefix lengths, such as 10.0.0.5/24.")
    }
}
