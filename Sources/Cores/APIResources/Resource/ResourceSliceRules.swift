import APISchema
import Base
import JSON

/// Validation of a ResourceSlice.
enum ResourceSliceRules {
    private static let nodeFields: [String] = ["nodeName", "nodeSelector", "allNodes"]
    private static let perDevice: String = "perDeviceNodeSelection"

    static func validate(spec: JSON, _ v: inout Validation) {
        DeviceRules.validateDriver(of: spec, &v)
        let pool: JSON = spec["pool"] ?? [:]
        v.at(["pool", "name"]) { DeviceRules.validate(poolName: pool.text("name"), &$0) }
        if pool.count("resourceSliceCount") <= 0 {
            v.at(["pool", "resourceSliceCount"]) {
                $0.invalid(pool["resourceSliceCount"], "must be greater than zero")
            }
        }
        validateNodes(of: spec, oneOf: nodeFields + [perDevice], &v)
        if let terms: [JSON] = spec["nodeSelector"]?.list("nodeSelectorTerms"), terms.count > 1 {
            v.at(["nodeSelector", "nodeSelectorTerms"]) {
                $0.invalid(.array(terms), "must have exactly one node selector term")
            }
        }
        if spec["sharedCounters"] != nil, spec["devices"] != nil {
            v.invalid("only one of `sharedCounters` or `devices` is allowed")
        }
        let isAdvanced: Bool = spec.list("devices").contains {
            $0["taints"] != nil || $0["consumesCounters"] != nil
        }
        v.each("devices", of: spec, max: isAdvanced ? 64 : 128, uniqueBy: \.["name"]) {
            validate(device: $1, namesNodes: spec.flag(perDevice), &$0)
        }
        v.each("sharedCounters", of: spec, max: 8, uniqueBy: \.["name"]) {
            validateCounters(of: $1, &$0)
        }
    }

    private static func validateNodes(of owner: JSON, oneOf fields: [String], _ v: inout Validation)
    {
        for field in fields where owner[field] == false {
            v.at(field) { $0.invalid(false, "must be either unset or set to true") }
        }
        DeviceRules.validateNodeSelector(of: owner, &v)
        let count: Int = owner.present(of: fields).count { owner[$0] != false }
        guard count != 1 else { return }
        let rule: String = "exactly one of `\(fields.joined(separator: "`, `"))` is required"
        if count == 0 {
            v.required(rule)
        } else {
            v.invalid(rule + ", but multiple fields are set")
        }
    }

    private static func validate(device: JSON, namesNodes: Bool, _ v: inout Validation) {
        let attributes: JSONObject = (device["attributes"] ?? [:]).members
        let capacities: JSONObject = (device["capacity"] ?? [:]).members
        if attributes.count + capacities.count > 32 {
            v.invalid(
                .integer(Int64(attributes.count + capacities.count)),
                "the total number of attributes and capacities must not exceed 32")
        }
        v.at("attributes") { v in
            for (name, attribute) in attributes {
                DeviceRules.validate(attributeName: name, &v)
                v.at(key: name) { validate(attribute: attribute, &$0) }
            }
        }
        v.at("capacity") { v in
            let isShared: Bool = device.flag("allowMultipleAllocations")
            for (name, capacity) in capacities {
                DeviceRules.validate(attributeName: name, &v)
                v.at(key: name) { CapacityRules.validate(capacity, isShared: isShared, &$0) }
            }
        }
        v.each("taints", of: device, max: 16) { _, _ in }
        v.each("consumesCounters", of: device, max: 2, uniqueBy: \.["counterSet"]) {
            validateCounters(of: $1, &$0)
        }
        if namesNodes {
            validateNodes(of: device, oneOf: nodeFields, &v)
        } else if let field: String = device.present(of: nodeFields).first {
            v.invalid("`\(field)` can only be set if `spec.\(perDevice)` is true")
        }
        DeviceRules.validateBindingConditions(of: device, &v)
    }

    private static func validateCounters(of owner: JSON, _ v: inout Validation) {
        let count: Int = owner["counters"]?.members.count ?? 0
        v.at("counters") { v in
            if count == 0 { v.required() } else if count > 32 { v.tooMany(count, limit: 32) }
        }
    }

    private static func validate(attribute: JSON, _ v: inout Validation) {
        if attribute.members.count != 1 {
            v.invalid(attribute, "exactly one value must be specified")
        }
        v.limit("string", of: attribute, toBytes: 64)
        v.limit("version", of: attribute, toBytes: 64)
        guard let version: String = attribute["version"]?.string, !isSemanticVersion(version)
        else { return }
        v.at("version") {
            $0.invalid(.string(version), "must be a semantic version, such as 1.2.3")
        }
    }

    /// The grammar of semver.org 2.0.0: `major.minor.patch[-prerelease][+build]`.
    private static func isSemanticVersion(_ text: String) -> Bool {
        func cut(_ text: inout Substring, at mark: Character) -> [Substring] {
            guard let index: String.Index = text.firstIndex(of: mark) else { return [] }
            defer { text = text[..<index] }
            return text[index...].dropFirstBytes().splitBytes(
                separator: ".", omittingEmptySubsequences: false)
        }
        var rest: Substring = text[...]
        let build: [Substring] = cut(&rest, at: "+")
        let prerelease: [Substring] = cut(&rest, at: "-")
        let numbers: [Substring] = rest.splitBytes(separator: ".", omittingEmptySubsequences: false)
        let hasLeadingZero: Bool = (numbers + prerelease).contains {
            $0.count > 1 && $0.first == "0" && $0.allSatisfy(\.isNumber)
        }
        return numbers.count == 3 && numbers.joined().allSatisfy(\.isNumber) && !hasLeadingZero
            && (numbers + prerelease + build).allSatisfy {
                !$0.isEmpty && $0.isAlphanumeric(or: "-")
            }
    }
}
