import APISchema
import JSON
import Objects

/// Labels that a rule on other Pods names by their keys alone (`matchLabelKeys`,
/// `mismatchLabelKeys`): it means the values that its own Pod has.
enum LabelKeys {
    private static let lists = [("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")]

    /// Writes the values of a new Pod into the selectors of its rules (`mutatePodAffinity`,
    /// `mutateTopologySpreadConstraints`).
    static func merge(into document: inout JSON) {
        let hasRules =
            document["spec"]?["affinity"] != nil
            || document["spec"]?["topologySpreadConstraints"] != nil
        guard hasRules, let labels = document["metadata"]?["labels"] else { return }
        document.update("spec") { spec in
            spec.updateEach("topologySpreadConstraints") { merge(labels, into: &$0) }
            spec.update("affinity") { affinity in
                for name in ["podAffinity", "podAntiAffinity"] {
                    affinity.update(name) { rules in
                        rules.updateEach("requiredDuringSchedulingIgnoredDuringExecution") {
                            merge(labels, into: &$0)
                        }
                        rules.updateEach("preferredDuringSchedulingIgnoredDuringExecution") {
                            $0.update("podAffinityTerm") { merge(labels, into: &$0) }
                        }
                    }
                }
            }
        }
    }

    private static func merge(_ labels: JSON, into rule: inout JSON) {
        guard let selector = rule["labelSelector"] else { return }
        var expressions = selector.list("matchExpressions")
        let count = expressions.count
        for (list, comparison) in lists {
            for key in rule.list(list) {
                guard let value = labels[key.string ?? ""] else { continue }
                expressions.append(
                    ["key": key, "operator": .string(comparison), "values": [value]])
            }
        }
        guard expressions.count > count else { return }
        rule[path: ["labelSelector", "matchExpressions"]] = .array(expressions)
    }

    /// Judges the keys of a rule (`ValidateMatchLabelKeysAndMismatchLabelKeys`).
    static func validate(_ rule: JSON, _ v: inout Validation) {
        let keys = rule.list("matchLabelKeys")
        let others = rule.list("mismatchLabelKeys")
        guard !keys.isEmpty || !others.isEmpty else { return }
        for (list, _) in lists where !rule.list(list).isEmpty {
            guard rule["labelSelector"] != nil else {
                v.at(list) { $0.forbidden("must not be specified when labelSelector is not set") }
                continue
            }
            v.each(list, of: rule) { v, key in
                v.check(key.string ?? "", is: .qualifiedName)
            }
        }
        let selector = rule["labelSelector"] ?? [:]
        var selected = Set((selector["matchLabels"] ?? [:]).members.map(\.name))
        let places = Dictionary(
            keys.enumerated().map { ($1.string ?? "", $0) },
            uniquingKeysWith: { first, _ in first })
        for expression in selector.list("matchExpressions") {
            let key = expression.text("key")
            // The first may be what the server itself has written there.
            guard !selected.insert(key).inserted, let index = places[key] else { continue }
            v.at(index) {
                $0.invalid(.string(key), "exists in both matchLabelKeys and labelSelector")
            }
        }
        let otherKeys = Set(others.compactMap(\.string))
        v.each("matchLabelKeys", of: rule) { v, key in
            guard otherKeys.contains(key.string ?? "") else { return }
            v.invalid(key, "exists in both matchLabelKeys and mismatchLabelKeys")
        }
    }
}
