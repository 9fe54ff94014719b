import APISchema
import JSON

/// Validation of the policy by which requests share a device's capacity (KEP-5075).
enum CapacityRules {
    static func validate(_ capacity: JSON, isShared: Bool, _ v: inout Validation) {
        guard let policy: JSON = capacity["requestPolicy"] else { return }
        let total: Quantity = amount(capacity["value"]) ?? .zero
        v.at("requestPolicy") { v in
            guard isShared else { return v.forbidden("allowMultipleAllocations must be true") }
            let fields: [String] = policy.present(of: ["validValues", "validRange"])
            guard let field: String = fields.first else { return }
            guard fields.count == 1 else {
                return v.forbidden("only one of `validValues` or `validRange` is allowed")
            }
            guard let standard: Quantity = amount(policy["default"]) else {
                return v.at("default") { $0.required("required when \(field) is defined") }
            }
            if let range: JSON = policy["validRange"] {
                v.at(field) { validate(range: range, default: standard, total: total, &$0) }
            } else {
                validateValues(of: policy, default: standard, total: total, &v)
            }
        }
    }

    private static func amount(_ value: JSON?) -> Quantity? { value?.string.flatMap(Quantity.init) }

    private static func validateValues(
        of policy: JSON, default standard: Quantity, total: Quantity, _ v: inout Validation
    ) {
        var previous: Quantity?
        v.each("validValues", of: policy, max: 10) { v, value in
            guard let option: Quantity = amount(value) else { return }
            if option == previous { v.duplicate(value) }
            if option < previous ?? option { v.invalid(value, "must be in ascending order") }
            if option > total { v.invalid(value, "must not exceed the capacity's value") }
            previous = option
        }
        guard !policy.list("validValues").map(amount).contains(standard) else { return }
        v.at("validValues") { $0.invalid(policy["default"], "must include the default") }
    }

    private static func validate(
        range: JSON, default standard: Quantity, total: Quantity, _ v: inout Validation
    ) {
        func reject(_ field: String, _ rule: String) {
            v.at(field) { $0.invalid(range[field], rule) }
        }
        guard let least: Quantity = amount(range["min"]) else { return }
        let most: Quantity? = amount(range["max"])
        if least > total { reject("min", "must not exceed the capacity's value") }
        if least > standard { reject("min", "must not exceed the default") }
        if let most, most > total { reject("max", "must not exceed the capacity's value") }
        if let most, most < max(least, standard) {
            reject("max", "must not be less than min or the default")
        }
        guard let step: Quantity = amount(range["step"]) else { return }
        guard step > .zero else { return reject("step", "must be greater than zero") }
        if least + step > total { reject("step", "min plus one step exceeds the capacity's value") }
        if [standard, most ?? least].contains(where: { ($0.value - least.value) % step.value != 0 })
        {
            reject("step", "the default and max must be a whole number of steps from min")
        }
    }
}
