import APIResources
import APISchema
import JSON
import Objects

/// A webhook as its configuration declares it: whom to ask, and about which writes.
struct Webhook: Sendable {
    /// Where it stands among all webhooks.
    let id: String
    /// As messages call it.
    let name: String
    let isMutating: Bool
    /// Whether a write goes on when there is no answer.
    let mayFail: Bool
    let hasSideEffects: Bool
    /// Whether it is asked again about what later ones changed.
    let isReinvoked: Bool
    /// In which version of AdmissionReview it is asked.
    let reviewVersion: String
    let server: WebhookServer
    /// The writes that it is asked about, as far as ``conditions`` allow it, too.
    let writes: WriteSelector
    let conditions: MatchConditions

    init(_ json: JSON, of configuration: String, isMutating: Bool) {
        name = json.text("name")
        id = "\(isMutating ? "mutating" : "validating")/\(configuration)/\(name)"
        self.isMutating = isMutating
        mayFail = json.text("failurePolicy") == "Ignore"
        hasSideEffects = !["None", "NoneOnDryRun"].contains(json.text("sideEffects"))
        isReinvoked = json.text("reinvocationPolicy") == "IfNeeded"
        let versions = json["admissionReviewVersions"].strings
        reviewVersion = versions.first(where: WebhookRules.reviewVersions.contains) ?? "v1"
        server = WebhookServer(
            json["clientConfig"] ?? [:],
            timeoutSeconds: Int(clamping: json["timeoutSeconds"]?.integer ?? 10))
        writes = WriteSelector(ofWebhook: json)
        conditions = MatchConditions(
            json.list("matchConditions").map {
                AdmissionExpression(
                    $0.text("expression"), naming: AdmissionExpression.Names())
            }, mayFail: mayFail)
    }
}
