import APISchema
import JSON
import Objects

/// What a FlowSchema must look like beyond its schema (`ValidateFlowSchemaSpec`).
enum FlowSchemaRules {
    private static let verbs = [
        "create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch",
    ]

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            let precedence = spec["matchingPrecedence"]
            if precedence == 1, document["metadata"]?["name"] != "exempt" {
                v.at("matchingPrecedence") {
                    $0.invalid(
                        precedence,
                        "only the schema named 'exempt' may have matchingPrecedence 1")
                }
            }
            v.each("rules", of: spec) { v, rule in
                v.each("subjects", of: rule) { validate(subject: $1, &$0) }
                if rule.list("resourceRules").isEmpty, rule.list("nonResourceRules").isEmpty {
                    v.required(
                        "at least one of resourceRules and nonResourceRules has to be non-empty")
                }
                v.each("resourceRules", of: rule) { validate(resources: $1, &$0) }
                v.each("nonResourceRules", of: rule) { v, rule in
                    validate(verbsOf: rule, &v)
                    validateWildcard("nonResourceURLs", of: rule, "non-resource URLs", &v)
                    v.each("nonResourceURLs", of: rule) { v, path in
                        guard path != "*", path.string?.first != "/" else { return }
                        v.invalid(path, "must start with slash")
                    }
                }
            }
        }
    }

    /// Only the member that the kind names says who is meant.
    private static func validate(subject: JSON, _ v: inout Validation) {
        let kinds = [("ServiceAccount", "serviceAccount"), ("User", "user"), ("Group", "group")]
        guard kinds.contains(where: { $0.0 == subject.text("kind") }) else { return }
        for (kind, member) in kinds {
            let isMeant = kind == subject.text("kind")
            guard isMeant != (subject[member] != nil) else { continue }
            v.at(member) { v in
                if isMeant {
                    v.required("\(member) is required when subject kind is '\(kind)'")
                } else {
                    v.forbidden("\(member) is forbidden when subject kind is not '\(kind)'")
                }
            }
        }
    }

    private static func validate(resources rule: JSON, _ v: inout Validation) {
        validate(verbsOf: rule, &v)
        validateWildcard("apiGroups", of: rule, "api groups", &v)
        validateWildcard("resources", of: rule, "resources", &v)
        validateWildcard("namespaces", of: rule, "namespaces", &v)
        if rule.list("namespaces").isEmpty, !rule.flag("clusterScope") {
            v.at("namespaces") {
                $0.required(
                    "resource rules that are not cluster scoped must supply at least one namespace")
            }
        }
    }

    private static func validate(verbsOf rule: JSON, _ v: inout Validation) {
        validateWildcard("verbs", of: rule, "verbs", &v)
        let stated = rule["verbs"].strings
        guard !stated.contains("*"), !stated.allSatisfy(verbs.contains) else { return }
        v.at("verbs") { $0.notSupported(rule["verbs"] ?? [], verbs) }
    }

    /// Who says "all" says nothing else.
    private static func validateWildcard(
        _ name: String, of rule: JSON, _ words: String, _ v: inout Validation
    ) {
        let values = rule[name].strings
        guard values.count > 1, values.contains("*") else { return }
        v.at(name) { $0.invalid(rule[name], "if '*' is present, must not specify other \(words)") }
    }
}
