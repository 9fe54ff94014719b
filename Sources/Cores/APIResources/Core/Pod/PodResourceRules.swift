import APISchema
import Base
import JSON
import Objects

/// Resources of a Pod as a whole, and how those of its containers fit in
/// (`validatePodResources`).
enum PodResourceRules {
    static func validate(_ spec: JSON, _ v: inout Validation) {
        guard let resources = spec["resources"] else { return }
        v.at("resources") { v in
            if resources["claims"] != nil {
                v.at("claims") { $0.forbidden("claims may not be set for Resources at pod-level") }
            }
            ResourceRules.validate(resources, of: .pod, &v)
            for list in ["requests", "limits"] {
                v.at(list) { validate(list, resources[list] ?? [:], of: spec, &$0) }
            }
            let limits = resources["limits"] ?? [:]
            v.each("containers", of: spec) { v, container in
                validate(container["resources"]?["limits"] ?? [:], within: limits, &v)
            }
        }
    }

    /// The containers together ask for no more than the Pod does.
    private static func validate(
        _ list: String, _ amounts: JSON, of spec: JSON, _ v: inout Validation
    ) {
        guard amounts != [:] else { return }
        let sums = Pod(["spec": spec]).containerTotal(list)
        for (name, value) in amounts.members {
            // Each container may be allowed as much as the Pod of what can be taken back.
            guard list == "requests" || name.hasBytePrefix("hugepages-"),
                let amount = value.quantity, let sum = sums[name], sum.quantity > amount
            else { continue }
            v.at(key: name) {
                $0.invalid(
                    value,
                    "must be greater than or equal to aggregate container \(list) of \(sum)")
            }
        }
    }

    private static func validate(
        _ limits: JSON, within bounds: JSON, _ v: inout Validation
    ) {
        for (name, value) in limits.members {
            guard let bound = bounds[name], let most = bound.quantity,
                let amount = value.quantity, amount > most
            else { continue }
            v.at(key: name) { v in
                v.at("limits") {
                    $0.invalid(
                        value,
                        "must be less than or equal to pod limits of "
                            + (bound.string ?? bound.quoted))
                }
            }
        }
    }
}
