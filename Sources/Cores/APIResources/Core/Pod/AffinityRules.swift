import APISchema
import JSON
import Objects

extension PodRules {
    /// Judges the terms of `spec.affinity`.
    static func validateAffinity(_ affinity: JSON, _ v: inout Validation) {
        guard affinity != [:] else { return }
        let required = "requiredDuringSchedulingIgnoredDuringExecution"
        let preferred = "preferredDuringSchedulingIgnoredDuringExecution"
        v.at("affinity") { v in
            let node = affinity["nodeAffinity"] ?? [:]
            v.at("nodeAffinity") { v in
                v.at(required) { v in
                    v.each("nodeSelectorTerms", of: node[required] ?? [:]) { v, term in
                        validate(term: term, isRequired: true, &v)
                    }
                }
                v.each(preferred, of: node) { v, entry in
                    validateWeight(entry, &v)
                    v.at("preference") {
                        validate(term: entry["preference"] ?? [:], isRequired: false, &$0)
                    }
                }
            }
            for name in ["podAffinity", "podAntiAffinity"] {
                let pod = affinity[name] ?? [:]
                v.at(name) { v in
                    v.each(required, of: pod) { v, term in
                        validate(podTerm: term, &v)
                    }
                    v.each(preferred, of: pod) { v, entry in
                        validateWeight(entry, &v)
                        v.at("podAffinityTerm") {
                            validate(podTerm: entry["podAffinityTerm"] ?? [:], &$0)
                        }
                    }
                }
            }
        }
    }

    private static func validateWeight(_ entry: JSON, _ v: inout Validation) {
        guard !(1...100).contains(entry.count("weight")) else { return }
        v.at("weight") { $0.invalid(entry["weight"], "must be in the range 1-100") }
    }

    private static func validate(podTerm term: JSON, _ v: inout Validation) {
        for name in ["labelSelector", "namespaceSelector"] {
            guard let selector = term[name] else { continue }
            v.at(name) { validateLabelSelector(selector, &$0) }
        }
        for name in term.list("namespaces") {
            for fault in StringFormat.dnsLabel.faults(of: name.string ?? "") {
                v.at("namespace") { $0.invalid(name, fault) }
            }
        }
        LabelKeys.validate(term, &v)
    }

    /// - Parameter isRequired: whether values that no Node can have are refused.
    static func validate(term: JSON, isRequired: Bool, _ v: inout Validation) {
        v.each("matchExpressions", of: term) { v, expression in
            v.at("values") { validateValues(of: expression, isRequired: isRequired, &$0) }
            for fault in StringFormat.qualifiedName.faults(of: expression.text("key")) {
                v.at("key") { $0.invalid(expression["key"], fault) }
            }
        }
        v.each("matchFields", of: term) { v, demand in validate(fieldDemand: demand, &v) }
    }

    private static func validateValues(
        of expression: JSON, isRequired: Bool, _ v: inout Validation
    ) {
        let values = expression.list("values")
        switch expression.text("operator") {
        case "In", "NotIn":
            if values.isEmpty {
                v.required("must be specified when `operator` is 'In' or 'NotIn'")
            }
        case "Exists", "DoesNotExist":
            if !values.isEmpty {
                v.forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
            }
        case "Gt", "Lt":
            if values.count != 1 {
                v.required("must be specified single value when `operator` is 'Lt' or 'Gt'")
            }
        default:
            break
        }
        guard isRequired else { return }
        v.each(values) { v, value in
            v.check(value.string ?? "", is: .labelValue)
        }
    }

    /// Of a Node's fields, only its name can be asked for (`ValidateNodeFieldSelectorRequirement`).
    private static func validate(fieldDemand demand: JSON, _ v: inout Validation) {
        let values = demand.list("values")
        if !["In", "NotIn"].contains(demand.text("operator")) {
            v.at("operator") { $0.invalid(demand["operator"], "not a valid selector operator") }
        } else if values.count != 1 {
            v.at("values") {
                $0.required(
                    "must be only one value when `operator` is 'In' or 'NotIn' for node field "
                        + "selector")
            }
        }
        guard demand["key"] == "metadata.name" else {
            return v.at("key") { $0.invalid(demand["key"], "not a valid field selector key") }
        }
        v.each("values", of: demand) { v, value in
            v.check(value.string ?? "", is: .dnsSubdomain)
        }
    }
}

/// Judges the LabelSelector that the walk stands at (`ValidateLabelSelector`).
func validateLabelSelector(_ selector: JSON, _ v: inout Validation) {
    validateLabels(selector["matchLabels"], "matchLabels", &v)
    v.each("matchExpressions", of: selector) { v, expression in
        let values = expression.list("values")
        switch expression.text("operator") {
        case "In", "NotIn":
            if values.isEmpty {
                v.at("values") {
                    $0.required("must be specified when `operator` is 'In' or 'NotIn'")
                }
            }
        case "Exists", "DoesNotExist":
            if !values.isEmpty {
                v.at("values") {
                    $0.forbidden(
                        "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
                }
            }
        default:
            v.at("operator") {
                $0.invalid(expression["operator"] ?? "", "not a valid selector operator")
            }
        }
        for fault in StringFormat.qualifiedName.faults(of: expression.text("key")) {
            v.at("key") { $0.invalid(expression["key"] ?? "", fault) }
        }
        v.each("values", of: expression) { v, value in
            v.check(value.string ?? "", is: .labelValue)
        }
    }
}
