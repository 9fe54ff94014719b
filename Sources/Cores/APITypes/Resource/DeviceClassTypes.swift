package import APISchema
import JSON

/// DeviceClasses, and the selectors and driver configuration that ResourceClaims have too.
extension ResourceV1 {
    package static let deviceClass: ObjectSchema = ObjectSchema(
        .resource, "DeviceClass", "A category of devices that ResourceClaims request by name."
    ) {
        MetaV1.header
        Field("spec", classSpec, "Which devices belong to the class.", required: true, default: [:])
    }

    static let classSpec: ObjectSchema = ObjectSchema(
        .resource, "DeviceClassSpec", "Which devices belong to a class, and their configuration."
    ) {
        Field("config", .atomicList(classConfiguration), "Applies to every device of the class.")
        Field(
            "extendedResourceName", .string,
            "An extended resource by which containers can request these devices.")
        selectors
    }

    static let classConfiguration: ObjectSchema = ObjectSchema(
        .resource, "DeviceClassConfiguration", "Driver configuration from a DeviceClass."
    ) {
        opaque
    }

    static let selectors: Field = Field(
        "selectors", .atomicList(selector), "A device must match all of them; at most 32.")

    static let selector: ObjectSchema = ObjectSchema(
        .resource, "DeviceSelector", "A condition that a device must meet."
    ) {
        Field("cel", celSelector, "The condition in CEL; it must be set.")
    }

    static let celSelector: ObjectSchema = ObjectSchema(
        .resource, "CELDeviceSelector", "Selects devices with a CEL expression."
    ) {
        Field(
            "expression", .string,
            "A test of device.driver, device.attributes or device.capacity; at most 10 KiB.",
            required: true)
    }

    static let opaque: Field = Field(
        "opaque", opaqueConfiguration, "Parameters that only the driver reads; it must be set.")

    static let opaqueConfiguration: ObjectSchema = ObjectSchema(
        .resource, "OpaqueDeviceConfiguration", "Parameters in a format that a driver defines."
    ) {
        Field("driver", .string, "Name of the driver that reads them.", required: true)
        Field("parameters", .any(.object), "A JSON object of at most 10 KiB.", required: true)
    }
}
