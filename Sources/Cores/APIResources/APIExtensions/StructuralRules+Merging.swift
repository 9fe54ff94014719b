import APISchema
import JSON
import Objects

/// What a schema may say of how its lists and objects merge in server-side apply.
extension StructuralRules {
    static let listType = "x-kubernetes-list-type"
    static let listKeys = "x-kubernetes-list-map-keys"
    static let mapType = "x-kubernetes-map-type"

    static func validateMerging(of schema: JSON, _ v: inout Validation) {
        validate(mapType, of: schema, for: "object", among: ["atomic", "granular"], &v)
        validate(listType, of: schema, for: "array", among: ["atomic", "set", "map"], &v)
        let type = schema.text(listType)
        if schema[listKeys] != nil, type != "map" {
            v.at(listType) { demand(schema[listType], "map if \(listKeys) is non-empty", &$0) }
        }
        guard type == "map" || type == "set", let items = schema["items"] else { return }
        if items.flag("nullable") {
            v.at(["items", "nullable"]) {
                $0.forbidden("cannot be nullable when \(listType) is \(type)")
            }
        }
        if type == "map" {
            validateKeys(of: schema, items, &v)
        } else {
            v.at("items") { validate(elementOfSet: items, &$0) }
        }
    }

    private static func validate(
        _ mark: String, of schema: JSON, for type: JSON, among choices: [String],
        _ v: inout Validation
    ) {
        guard let value = schema[mark] else { return }
        if schema["type"] != type {
            let words = "\(type.string ?? "") if \(mark) is specified"
            v.at("type") { demand(schema["type"], words, &$0) }
        }
        if !choices.contains(value.string ?? "") { v.at(mark) { $0.notSupported(value, choices) } }
    }

    /// Says what a value must be that is another one, or is missing.
    private static func demand(_ value: JSON?, _ words: String, _ v: inout Validation) {
        guard let value else { return v.required("must be \(words)") }
        v.invalid(value, "must be \(words)")
    }

    /// An element of a set is its own key, so it has one owner.
    private static func validate(elementOfSet items: JSON, _ v: inout Validation) {
        let words = "must be atomic as item of a list with \(listType)=set"
        if items["type"] == "array", items[listType] ?? "atomic" != "atomic" {
            v.at(listType) { $0.invalid(items[listType], words) }
        } else if items["type"] == "object", items[mapType] != "atomic" {
            v.at(mapType) { $0.invalid(items[mapType], words) }
        }
    }

    private static func validateKeys(of schema: JSON, _ items: JSON, _ v: inout Validation) {
        let keys = schema[listKeys].strings
        if keys.isEmpty {
            v.at(listKeys) { $0.required("must not be empty if \(listType) is map") }
        }
        guard items["type"] == "object" else {
            return v.at(["items", "type"]) {
                $0.invalid(
                    items["type"] ?? "", "must be object if parent array's \(listType) is map")
            }
        }
        if Set(keys).count < keys.count {
            v.at(listKeys) { $0.invalid(schema[listKeys], "must not contain duplicate entries") }
        }
        for key in keys {
            guard let property = items["properties"]?[key] else {
                v.at(listKeys) {
                    $0.invalid(schema[listKeys], "entries must all be names of item properties")
                }
                continue
            }
            let isRequired = items.list("required").contains(.string(key))
            v.at(["items", "properties"]) { v in
                v.at(key: key) { validate(key: property, isRequired: isRequired, &$0) }
            }
        }
    }

    private static func validate(key property: JSON, isRequired: Bool, _ v: inout Validation) {
        if property["type"] == "array" || property["type"] == "object" {
            v.at("type") {
                $0.invalid("object", "must be a scalar type if parent array's \(listType) is map")
            }
        }
        let words = "this property is in \(listKeys), so it"
        if property["default"] == nil, !isRequired {
            v.at("default") {
                $0.required("\(words) must have a default or be a required property")
            }
        }
        if property.flag("nullable") {
            v.at("nullable") { $0.forbidden("\(words) cannot be nullable") }
        }
    }
}
