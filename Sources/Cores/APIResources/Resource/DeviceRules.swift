import APISchema
import Base
import Expressions
import JSON

/// Validation of DeviceClasses, and what the other kinds of `resource.k8s.io` share with them.
/// The limits are those of `k8s.io/api/resource/v1`.
enum DeviceRules {
    /// For a CEL expression, and for JSON that a driver defines.
    private static let textBytesMax: Int = 10 * 1_024

    static func immutable(
        _ paths: [[String]]
    ) -> @Sendable (JSON, JSON, String?, inout Validation) -> Void {
        { document, old, _, v in
            for path in paths where document[path: path] != old[path: path] {
                v.at(path) { $0.invalid(document[path: path], "field is immutable") }
            }
        }
    }

    static func validate(classSpec spec: JSON, _ v: inout Validation) {
        validateSelectors(of: spec, &v)
        v.each("config", of: spec, max: 32) { validate(configuration: $1, &$0) }
        guard let name: String = spec["extendedResourceName"]?.string else { return }
        if !ResourceNames.isExtended(name) {
            v.at("extendedResourceName") {
                $0.invalid(.string(name), "must be a valid extended resource name")
            }
        }
    }

    /// podmesh evaluates no selector, so it only parses them and accepts unknown functions.
    static func validateSelectors(of owner: JSON, _ v: inout Validation) {
        v.each("selectors", of: owner, max: 32) { v, selector in
            guard let source: String = selector["cel"]?.text("expression") else {
                return v.at("cel") { $0.required() }
            }
            guard !source.isEmpty else { return }
            v.at(["cel", "expression"]) { v in
                guard source.utf8.count <= textBytesMax else {
                    return v.tooLong(limit: textBytesMax)
                }
                do throws(ExpressionFault) {
                    _ = try Expression(source, variables: ["device"])
                } catch {
                    guard error.kind != .unknown else { return }
                    v.invalid(.string(source), "compilation failed: \(error.message)")
                }
            }
        }
    }

    static func validate(configuration: JSON, _ v: inout Validation) {
        v.at("opaque") { v in
            guard let opaque: JSON = configuration["opaque"] else { return v.required() }
            validateDriver(of: opaque, &v)
            v.at("parameters") { validate(driverData: opaque["parameters"], &$0) }
        }
    }

    static func validate(driverData data: JSON?, _ v: inout Validation) {
        guard let data else { return }
        if data.bytes.count > textBytesMax {
            v.tooLong(limit: textBytesMax)
        } else if data.object == nil {
            v.invalid("<value omitted>", "must be a valid JSON object")
        }
    }

    static func validateDriver(of owner: JSON, _ v: inout Validation) {
        v.at("driver") { StorageRules.validate(driverName: owner.text("driver"), &$0) }
    }

    static func validate(poolName name: String, _ v: inout Validation) {
        guard !name.isEmpty else { return }
        guard name.utf8.count <= 253 else { return v.tooLong(limit: 253) }
        for part in name.splitBytes(separator: "/", omittingEmptySubsequences: false) {
            v.check(String(part), is: .dnsSubdomain)
        }
    }

    /// The name of an attribute or a capacity: `[domain/]identifier`.
    static func validate(attributeName name: String, _ v: inout Validation) {
        let parts: [Substring] = name.splitBytes(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        if parts.count == 2 {
            if parts[0].isEmpty { v.invalid(.string(name), "the domain must not be empty") }
            StorageRules.validate(driverName: String(parts[0]), &v)
        }
        let identifier: Substring = parts.last ?? ""
        if identifier.utf8.count > 32 { v.tooLong(limit: 32) }
        if identifier.first?.isNumber ?? true || !identifier.isAlphanumeric(or: "_") {
            v.invalid(
                .string(String(identifier)),
                "must be a C identifier: letters, digits and '_', not starting with a digit")
        }
    }

    static func validateNodeSelector(of owner: JSON, _ v: inout Validation) {
        v.at("nodeSelector") { v in
            v.each("nodeSelectorTerms", of: owner["nodeSelector"] ?? [:]) { v, term in
                PodRules.validate(term: term, isRequired: true, &v)
            }
        }
    }

    static func validateBindingConditions(of device: JSON, _ v: inout Validation) {
        let (ready, failed): (String, String) = ("bindingConditions", "bindingFailureConditions")
        v.each(ready, of: device, max: 4, uniqueBy: \.self) { _, _ in }
        v.each(failed, of: device, max: 4, uniqueBy: \.self) { v, type in
            guard device.list(ready).contains(type) else { return }
            v.invalid(type, "\(failed) must not overlap with \(ready)")
        }
        for (name, other) in [(ready, failed), (failed, ready)]
        where device[name] == nil && device[other] != nil {
            v.at(name) { $0.invalid(nil, "\(name) are required to use \(other)") }
        }
    }
}

extension Validation {
    /// Runs rules on each element of a list that has a maximum length, and perhaps a unique key.
    mutating func each(
        _ name: String, of owner: JSON, max limit: Int,
        uniqueBy key: (JSON) -> JSON? = { _ in nil },
        _ rules: (inout Validation, JSON) -> Void
    ) {
        let count: Int = owner.list(name).count
        guard count <= limit else { return at(name) { $0.tooMany(count, limit: limit) } }
        var seen: [JSON] = []
        each(name, of: owner) { v, element in
            rules(&v, element)
            guard let key: JSON = key(element) else { return }
            if seen.contains(key) { v.duplicate(key) } else { seen.append(key) }
        }
    }

    /// Limits the length of a string field.
    mutating func limit(_ name: String, of owner: JSON, toBytes limit: Int) {
        if owner.text(name).utf8.count > limit { at(name) { $0.tooLong(limit: limit) } }
    }
}

extension Substring {
    /// Whether it has only ASCII letters, digits and one other character.
    func isAlphanumeric(or other: Character) -> Bool {
        allSatisfy { $0 == other || ($0.isASCII && ($0.isLetter || $0.isNumber)) }
    }
}
