import APISchema
import JSON

/// The claims to devices that a Pod names (`validatePodResourceClaims`).
extension PodRules {
    static func validateClaims(_ spec: JSON, _ v: inout Validation) {
        validateUnique("resourceClaims", by: "name", of: spec, &v)
        v.each("resourceClaims", of: spec) { v, claim in
            let count = claim.present(of: ["resourceClaimName", "resourceClaimTemplateName"]).count
            guard count != 1 else { return }
            v.invalid(
                claim,
                count == 0
                    ? "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`"
                    : "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be "
                        + "specified")
        }
        let names = Set(spec.list("resourceClaims").map { $0.text("name") })
        for list in containerLists {
            v.each(list, of: spec) { v, container in
                v.at("resources") { validateUses(container["resources"] ?? [:], of: names, &$0) }
            }
        }
    }

    private static func validateUses(
        _ resources: JSON, of names: Set<String>, _ v: inout Validation
    ) {
        v.each("claims", of: resources) { v, claim in
            let name = claim.text("name")
            guard !name.isEmpty, !names.contains(name) else { return }
            let rest =
                names.isEmpty ? " which is empty" : ": " + names.sorted().joined(separator: ", ")
            v.notFound(.string(name), "must be one of the names in pod.spec.resourceClaims" + rest)
        }
    }
}
