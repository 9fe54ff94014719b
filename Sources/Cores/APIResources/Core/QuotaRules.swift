import APISchema
import JSON
import Objects

/// What a ResourceQuota must look like beyond its schema (`ValidateResourceQuotaSpec`).
enum QuotaRules {
    static func validate(_ spec: JSON, _ v: inout Validation) {
        let names = (spec["hard"] ?? [:]).members.map(\.name)
        v.at("hard") { v in
            for (name, value) in (spec["hard"] ?? [:]).members {
                v.at(key: name) { v in
                    ResourceNames.validate(name, of: .quota, &v)
                    QuantityRules.validate(value, of: name, &v)
                }
            }
        }
        let scopes = spec["scopes"].strings
        v.at("scopes") { v in
            for scope in scopes {
                if !known.contains(scope) { v.invalid(spec["scopes"], "unsupported scope") }
                if !fits(scope, names) {
                    v.invalid(spec["scopes"], "unsupported scope applied to resource")
                }
            }
            if isContradiction(scopes) { v.invalid(spec["scopes"], "conflicting scopes") }
        }
        guard let selector = spec["scopeSelector"] else { return }
        v.at(["scopeSelector", "matchExpressions"]) { v in
            for expression in selector.list("matchExpressions") {
                validate(expression: expression, &v)
                if !fits(expression.text("scopeName"), names) {
                    v.invalid(selector, "unsupported scope applied to resource")
                }
            }
            if isContradiction(selector.list("matchExpressions").map { $0.text("scopeName") }) {
                v.invalid(spec["scopes"], "conflicting scopes")
            }
        }
    }

    /// Scopes that objects are in or not, without a value.
    private static let plain: Set<String> = [
        "BestEffort", "CrossNamespacePodAffinity", "NotBestEffort", "NotTerminating", "Terminating",
    ]
    private static let known = plain.union(["PriorityClass", "VolumeAttributesClass"])

    private static func isContradiction(_ scopes: [String]) -> Bool {
        ["BestEffort", "Terminating"].contains {
            scopes.contains($0) && scopes.contains("Not" + $0)
        }
    }

    /// Whether objects in a scope can have all those resources.
    private static func fits(_ scope: String, _ names: [String]) -> Bool {
        names.filter(ResourceNames.isOfQuotas).allSatisfy { name in
            switch scope {
            case "BestEffort": name == "pods"
            case "VolumeAttributesClass":
                name == "persistentvolumeclaims" || name == "requests.storage"
            default: !known.contains(scope) || ResourceNames.ofPods.contains(name)
            }
        }
    }

    private static func validate(expression: JSON, _ v: inout Validation) {
        let scope = expression.text("scopeName")
        let comparison = expression.text("operator")
        let values = expression.list("values")
        if !known.contains(scope) {
            v.at("scopeName") { $0.invalid(.string(scope), "unsupported scope") }
        }
        if plain.contains(scope), comparison != "Exists" {
            v.at("operator") {
                $0.invalid(
                    .string(comparison),
                    "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, "
                        + "ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, "
                        + "ResourceQuotaScopeNotBestEffort or "
                        + "ResourceQuotaScopeCrossNamespacePodAffinity")
            }
        }
        let needsValues = ["In", "NotIn"].contains(comparison)
        v.at("values") { v in
            if needsValues, values.isEmpty {
                v.required(
                    "must be at least one value when `operator` is 'In' or 'NotIn' for scope "
                        + "selector")
            } else if !needsValues, !values.isEmpty {
                v.invalid(
                    .array(values),
                    "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope "
                        + "selector")
            }
        }
    }
}
