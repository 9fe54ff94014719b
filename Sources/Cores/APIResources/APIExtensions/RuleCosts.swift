import APISchema
import Expressions
import JSON

/// Rejects a CRD schema whose CEL rules could be too expensive to evaluate
/// (`apiextensions-apiserver/pkg/apis/apiextensions/validation`).
struct RuleCosts {
    private static let expressionCostMax: Double = 10_000_000
    private static let schemaCostMax: Double = 100_000_000

    private var total: Double = 0
    /// The four most expensive expressions among those that take 1% of the schema's budget.
    private var largest: [(field: String, cost: Double)] = []

    static func validate(_ schema: JSON, _ v: inout Validation) {
        var costs: RuleCosts = RuleCosts()
        costs.add(schema, SchemaBounds(schema), count: 1, &v)
        guard costs.total > schemaCostMax else { return }
        let detail: String =
            "contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 "
            + "schema"
        v.append(costs.largest.map { FieldError(.forbidden, $0.field, detail) })
        v.forbidden(
            "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema "
                + excess(by: costs.total / schemaCostMax))
    }

    /// - Parameter count: how many values of this schema an object can hold; nil below a list or
    ///   map without a bound.
    private mutating func add(
        _ schema: JSON, _ bounds: SchemaBounds, count: Double?, _ v: inout Validation
    ) {
        v.each("x-kubernetes-validations", of: schema) { v, rule in
            add("rule", of: rule, bounds, count: count ?? bounds.countMax, &v)
            // Kubernetes counts a message once, however many values can break the rule.
            add("messageExpression", of: rule, bounds, count: 1, &v)
        }
        v.at("properties") { v in
            // With `additionalProperties: true`, Kubernetes takes the object for a map.
            let count: Double? = schema["additionalProperties"] == true ? nil : count
            for (name, property) in (schema["properties"] ?? [:]).members {
                guard let inner = bounds.properties[name] else { continue }
                v.at(key: name) { add(property, inner, count: count, &$0) }
            }
        }
        for (name, limit) in [("items", "maxItems"), ("additionalProperties", "maxProperties")] {
            guard let element = schema[name], let inner = bounds.element else { continue }
            let product: Double? = schema.bound(limit).flatMap { bound in
                count.map { min($0 * bound, 0x1p64) }
            }
            v.at(name) { add(element, inner, count: product, &$0) }
        }
    }

    private mutating func add(
        _ name: String, of rule: JSON, _ bounds: SchemaBounds, count: Double, _ v: inout Validation
    ) {
        // A rule that calls an unknown function is never evaluated, and so costs nothing.
        guard let source = rule[name]?.string,
            let expression = try? Expression(source, variables: ValidationRule.variables)
        else { return }
        var variables: [String: SchemaBounds] = ["self": bounds]
        if !rule.flag("optionalOldSelf") { variables["oldSelf"] = bounds }
        let cost: Double = count * expression.estimatedCost(variables)
        total += cost
        v.at(name) { v in
            if cost > Self.expressionCostMax {
                v.forbidden(
                    "estimated \(name) cost " + Self.excess(by: cost / Self.expressionCostMax))
            }
            guard cost >= Self.schemaCostMax / 100 else { return }
            largest.insert((v.field, cost), at: largest.count { $0.cost >= cost })
            largest = Array(largest.prefix(4))
        }
    }

    /// - Parameter factor: more than 1.
    private static func excess(by factor: Double) -> String {
        var text: String = "more than 100"
        if factor <= 100 {
            // One decimal would show a small excess as 1.0.
            let (decimals, scale): (Int, Double) = factor < 1.5 ? (6, 1e6) : (1, 10)
            let digits: String = String(Int((factor * scale).rounded()))
            text = "\(digits.dropLast(decimals)).\(digits.suffix(decimals))"
        }
        return
            "exceeds budget by factor of \(text)x (try simplifying the rule, or adding maxItems, "
            + "maxProperties, and maxLength where arrays, maps, and strings are declared)"
    }
}
