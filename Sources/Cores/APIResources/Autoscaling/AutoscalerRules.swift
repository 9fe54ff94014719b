import APISchema
import JSON
import Objects

/// What an autoscaler must look like beyond its schema (`pkg/apis/autoscaling/validation`).
enum AutoscalerRules {
    private static let periodSecondsMax: Int64 = 1_800
    private static let windowSecondsMax: Int64 = 3_600

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            if spec.count("minReplicas") < 1 {
                v.at("minReplicas") {
                    $0.invalid(spec["minReplicas"], "must be greater than or equal to 1")
                }
            }
            v.at("maxReplicas") { v in
                if spec.count("maxReplicas") < 1 {
                    v.invalid(spec["maxReplicas"], "must be greater than 0")
                }
                if spec.count("maxReplicas") < spec.count("minReplicas") {
                    v.invalid(
                        spec["maxReplicas"], "must be greater than or equal to `minReplicas`")
                }
            }
            v.each("metrics", of: spec) { v, metric in validate(metric: metric, &v) }
            v.at("behavior") { v in
                for name in ["scaleUp", "scaleDown"] {
                    guard let rules = spec["behavior"]?[name] else { continue }
                    v.at(name) { validate(scaling: rules, &$0) }
                }
            }
        }
    }

    /// A new target has a group, by which its scale is found (`ValidateAPIVersion`).
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        let target = document["spec"]?["scaleTargetRef"] ?? [:]
        let version = target.text("apiVersion")
        let slashes = version.utf8.count { $0 == UInt8(ascii: "/") }
        v.at(["spec", "scaleTargetRef", "apiVersion"]) { v in
            if slashes > 1 {
                v.invalid(.string(version), "unexpected GroupVersion string: \(version)")
            } else if slashes == 0, target.text("kind") != "ReplicationController" {
                v.invalid(.string(version), "apiVersion must specify API group")
            }
        }
    }

    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        guard subresource == nil else { return }
        let target = document["spec"]?["scaleTargetRef"]
        let before = old["spec"]?["scaleTargetRef"]
        guard ["apiVersion", "kind"].contains(where: { target?[$0] != before?[$0] }) else { return }
        validateNew(document, &v)
    }

    private static func validate(scaling rules: JSON, _ v: inout Validation) {
        let window = rules.count("stabilizationWindowSeconds")
        v.at("stabilizationWindowSeconds") { v in
            if window < 0 { v.invalid(.integer(window), "must be greater than or equal to zero") }
            if window > windowSecondsMax {
                v.invalid(.integer(window), "must be less than or equal to \(windowSecondsMax)")
            }
        }
        if let tolerance = rules["tolerance"], tolerance.quantity ?? .zero < .zero {
            v.at("tolerance") { $0.invalid(tolerance, "must be greater than or equal to 0") }
        }
        v.each("policies", of: rules) { v, policy in
            for name in ["value", "periodSeconds"] where policy.count(name) <= 0 {
                v.at(name) { $0.invalid(policy[name] ?? 0, "must be greater than zero") }
            }
            if policy.count("periodSeconds") > periodSecondsMax {
                v.at("periodSeconds") {
                    $0.invalid(
                        policy["periodSeconds"],
                        "must be less than or equal to \(periodSecondsMax)")
                }
            }
        }
    }

    /// The member of a metric that each type goes with.
    private static let sources = [
        "Object": "object", "External": "external", "Pods": "pods", "Resource": "resource",
        "ContainerResource": "containerResource",
    ]

    private static func validate(metric: JSON, _ v: inout Validation) {
        let present = metric.present(
            of: ["object", "external", "pods", "resource", "containerResource"])
        if let name = present.first, let source = metric[name] {
            v.at(name) { v in v.at("target") { validate(target: source["target"], of: name, &$0) } }
        }
        if let name = metric["containerResource"]?.text("name"), !name.isEmpty {
            v.at(["containerResource", "name"]) {
                ResourceNames.validate(name, of: .container, &$0)
            }
        }
        if let version = metric["object"]?["describedObject"]?.text("apiVersion"),
            version.utf8.count(where: { $0 == UInt8(ascii: "/") }) > 1
        {
            v.at(["object", "describedObject", "apiVersion"]) {
                $0.invalid(.string(version), "unexpected GroupVersion string: \(version)")
            }
        }
        guard let wanted = sources[metric.text("type")] else {
            // Kubernetes says of a missing type that it is unknown, too.
            if metric.text("type").isEmpty {
                v.at("type") { $0.notSupported("", sources.keys.sorted()) }
            }
            return
        }
        if metric[wanted] == nil {
            v.at(wanted) {
                $0.required("must populate information for the given metric source")
            }
        }
        for other in present where present.count > 1 && other != wanted {
            v.at(other) { $0.forbidden("must populate the given metric source only") }
        }
    }

    private static func validate(target: JSON?, of source: String, _ v: inout Validation) {
        guard let target else { return }
        if !["AverageValue", "Utilization", "Value"].contains(target.text("type")) {
            v.at("type") {
                $0.invalid(
                    .string(target.text("type")),
                    "must be either Utilization, Value, or AverageValue")
            }
        }
        for name in ["value", "averageValue"] {
            guard let amount = target[name]?.quantity, amount <= .zero else { continue }
            v.at(name) { $0.invalid(target[name], "must be positive") }
        }
        let utilization = target["averageUtilization"]
        if let percent = utilization?.integer, percent < 1 {
            v.at("averageUtilization") { $0.invalid(utilization, "must be greater than 0") }
        }
        let hasAverage = target["averageValue"] != nil
        switch source {
        case "resource", "containerResource":
            if utilization == nil, !hasAverage {
                v.at("averageUtilization") {
                    $0.required("must set either a target raw value or a target utilization")
                }
            }
            if utilization != nil, hasAverage {
                v.at("averageValue") {
                    $0.forbidden("may not set both a target raw value and a target utilization")
                }
            }
        case "pods":
            if !hasAverage {
                v.at("averageValue") { $0.required("must specify a positive target averageValue") }
            }
        case "object":
            if !hasAverage, target["value"] == nil {
                v.at("averageValue") {
                    $0.required("must set either a target value or averageValue")
                }
            }
        default:
            if !hasAverage, target["value"] == nil {
                v.at("averageValue") {
                    $0.required("must set either a target value for metric or a per-pod target")
                }
            }
            if hasAverage, target["value"] != nil {
                v.at("value") {
                    $0.forbidden(
                        "may not set both a target value for metric and a per-pod target")
                }
            }
        }
    }
}
