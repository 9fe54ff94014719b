import APISchema
import Base
import JSON
import Objects

/// What containers may be told of their own Pod (`validateObjectFieldSelector`,
/// `validateContainerResourceFieldSelector`).
enum DownwardRules {
    static let ofEnvironment = [
        "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
        "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP",
        "status.podIPs",
    ]
    static let ofVolumes = [
        "metadata.annotations", "metadata.labels", "metadata.name", "metadata.namespace",
        "metadata.uid",
    ]
    /// Known, but told nowhere.
    private static let others = ["spec.restartPolicy", "spec.schedulerName", "status.phase"]

    /// Judges the reference to a field that the walk stands at.
    static func validate(field reference: JSON, among fields: [String], _ v: inout Validation) {
        let path = reference.text("fieldPath")
        if let version = reference["apiVersion"]?.string, version != "v1", !path.isEmpty {
            let words = "error converting fieldPath: unsupported pod version: \(version)"
            return v.at("fieldPath") { $0.invalid(.string(path), words) }
        }
        guard !path.isEmpty, !fields.contains(path) else { return }
        if path.hasByteSuffix("']"), let start = path.firstByteIndex(of: "['") {
            let key = String(path[start...].dropFirstBytes(2).dropLastBytes(2))
            return validate(key: key, of: String(path[..<start]), path, &v)
        }
        v.at("fieldPath") { v in
            if ofEnvironment.contains(path) || ofVolumes.contains(path) || others.contains(path) {
                v.notSupported(.string(path), fields)
            } else {
                v.invalid(
                    .string(path),
                    "error converting fieldPath: field label not supported: \(path)")
            }
        }
    }

    private static func validate(
        key: String, of map: String, _ path: String, _ v: inout Validation
    ) {
        guard map == "metadata.labels" || map == "metadata.annotations" else {
            return v.at("fieldPath") {
                $0.invalid(
                    .string(path),
                    "error converting fieldPath: field label does not support subscript: \(path)")
            }
        }
        let name = map == "metadata.labels" ? key : key.lowercased()
        v.check(name, is: .qualifiedName)
    }

    private static let resources = [
        "limits.cpu", "limits.ephemeral-storage", "limits.memory", "requests.cpu",
        "requests.ephemeral-storage", "requests.memory",
    ]

    /// Judges the reference to a resource that the walk stands at.
    static func validate(resource reference: JSON, _ v: inout Validation) {
        let resource = reference.text("resource")
        v.at("divisor") { validate(divisor: reference["divisor"], of: resource, &$0) }
        let isHugePages =
            resource.hasBytePrefix("limits.hugepages-")
            || resource.hasBytePrefix("requests.hugepages-")
        guard !resource.isEmpty, !isHugePages, !resources.contains(resource) else { return }
        v.at("resource") { $0.notSupported(.string(resource), resources) }
    }

    private static let byteUnits = [
        "1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei",
    ]

    /// Zero stands for none.
    private static func validate(divisor: JSON?, of resource: String, _ v: inout Validation) {
        guard let text = divisor?.string, text != "0", resources.contains(resource) else { return }
        let name = resource.suffix(fromByte: ".").dropFirstBytes()
        guard !(name == "cpu" ? ["1m", "1"] : byteUnits).contains(text) else { return }
        let units = name == "cpu" ? "1m and 1" : byteUnits.joined(separator: ", ")
        let kind = name == "ephemeral-storage" ? "local ephemeral storage" : name
        v.invalid(
            .string(resource),
            "only divisor's values \(units) are supported with the \(kind) resource")
    }

    /// Judges a file of a volume, at the volume's source.
    static func validate(file: JSON, _ v: inout Validation) {
        v.at("path") { PodRules.validateRelativePath(file.text("path"), &$0) }
        if let reference = file["fieldRef"] {
            v.at("fieldRef") { validate(field: reference, among: ofVolumes, &$0) }
            if file["resourceFieldRef"] != nil {
                v.invalid(
                    "resource", "fieldRef and resourceFieldRef can not be specified simultaneously")
            }
        } else if let reference = file["resourceFieldRef"] {
            v.at("resourceFieldRef") { v in
                // A volume is of no container.
                if reference.text("containerName").isEmpty {
                    v.at("containerName") { $0.required() }
                } else {
                    validate(resource: reference, &v)
                }
            }
        } else {
            v.required("one of fieldRef and resourceFieldRef is required")
        }
    }
}
