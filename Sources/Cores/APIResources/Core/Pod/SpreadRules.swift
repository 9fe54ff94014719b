import APISchema
import JSON
import Objects

extension PodRules {
    /// Judges `spec.topologySpreadConstraints` (`validateTopologySpreadConstraints`).
    static func validateSpread(_ spec: JSON, _ v: inout Validation) {
        func identity(_ constraint: JSON) -> [String] {
            [constraint.text("topologyKey"), constraint.text("whenUnsatisfiable")]
        }
        let constraints = spec.list("topologySpreadConstraints")
        var last: [[String]: Int] = [:]
        for (index, constraint) in constraints.enumerated() { last[identity(constraint)] = index }
        for (index, constraint) in constraints.enumerated() {
            v.at("topologySpreadConstraints", index) {
                validate(
                    constraint: constraint, isRepeated: last[identity(constraint)] != index, &$0)
            }
        }
    }

    private static func validate(
        constraint: JSON, isRepeated: Bool, _ v: inout Validation
    ) {
        let action = constraint.text("whenUnsatisfiable")
        if constraint.count("maxSkew") <= 0 {
            v.at("maxSkew") { $0.invalid(constraint["maxSkew"], "must be greater than zero") }
        }
        if isRepeated {
            v.at("{topologyKey, whenUnsatisfiable}") {
                $0.duplicate(.string("{\(constraint.text("topologyKey")), \(action)}"))
            }
        }
        if let domains = constraint["minDomains"]?.integer {
            v.at("minDomains") { v in
                if domains <= 0 { v.invalid(.integer(domains), "must be greater than zero") }
                if action != "DoNotSchedule" {
                    v.invalid(
                        .integer(domains),
                        "can only use minDomains if whenUnsatisfiable=DoNotSchedule, not \(action)")
                }
            }
        }
        LabelKeys.validate(constraint, &v)
        if let selector = constraint["labelSelector"] {
            v.at("labelSelector") { validateLabelSelector(selector, &$0) }
        }
    }
}
