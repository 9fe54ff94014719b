import APISchema
import JSON

/// What a definition may say of the conversion of its objects. Kubernetes judges an older form of
/// it, whose names its messages tell.
extension DefinitionRules {
    private static let strategies = ["None", "Webhook"]

    static func validateConversion(of spec: JSON, _ v: inout Validation) {
        let conversion = spec["conversion"] ?? [:]
        let strategy = conversion.text("strategy")
        let webhook = conversion["webhook"] ?? [:]
        let versions = webhook.list("conversionReviewVersions")
        v.at("conversion") { v in
            if !strategy.isEmpty, !strategies.contains(strategy) {
                v.at("strategy") { $0.notSupported(.string(strategy), strategies) }
            }
            if strategy != "None", spec.flag("preserveUnknownFields") {
                v.at("strategy") {
                    $0.invalid(
                        .string(strategy), "must be None if spec.preserveUnknownFields is true")
                }
            }
            if strategy == "Webhook" {
                validatePlace(webhook["clientConfig"], &v)
                v.at("conversionReviewVersions") { validateReviewVersions(versions, &$0) }
            } else {
                let words = "should not be set when strategy is not set to Webhook"
                if webhook["clientConfig"] != nil {
                    v.at("webhookClientConfig") { $0.forbidden(words) }
                }
                if !versions.isEmpty {
                    v.at("conversionReviewVersions") { $0.forbidden(words) }
                }
            }
        }
    }

    private static func validatePlace(_ place: JSON?, _ v: inout Validation) {
        v.at("webhookClientConfig") { v in
            guard let place else { return v.required("required when strategy is set to Webhook") }
            WebhookRules.validatePlace(place, &v)
        }
    }

    private static func validateReviewVersions(_ versions: [JSON], _ v: inout Validation) {
        var seen: Set<String> = []
        v.each(versions) { v, version in
            let name = version.string ?? ""
            guard seen.insert(name).inserted else {
                return v.invalid(version, "duplicate version")
            }
            if let fault = labelFault(of: name) { v.invalid(version, fault) }
        }
        let known = ConversionWebhook.reviewVersions
        guard !versions.isEmpty, seen.isDisjoint(with: known) else { return }
        v.invalid(
            .array(versions), "must include at least one of \(known.joined(separator: ", "))")
    }
}
