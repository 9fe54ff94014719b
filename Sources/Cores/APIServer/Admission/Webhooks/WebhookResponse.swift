import APIResources
import APISchema
import Base
import JSON
import Objects

/// What a webhook decided (`admission.k8s.io`, AdmissionResponse).
struct WebhookResponse {
    let json: JSON

    /// Reads the answer to the call of that UID (`VerifyAdmissionResponse`).
    init(
        _ answer: WebhookAnswer, to uid: String, of webhook: Webhook
    ) throws(WebhookFault) {
        let review = try Self.review(answer, at: webhook.server.url)
        func check(_ isGood: Bool, _ words: @autoclosure () -> String) throws(WebhookFault) {
            guard !isGood else { return }
            throw WebhookFault("received invalid webhook response: " + words())
        }
        let response = review["response"] ?? [:]
        try check(response.object?.isEmpty == false, "webhook response was absent")
        json = response
        guard webhook.reviewVersion == "v1" else { return }
        let given = response.text("uid")
        try check(given == uid, "expected response.uid=\"\(uid)\", got \"\(given)\"")
        let (version, kind) = (review.text("apiVersion"), review.text("kind"))
        try check(
            version == "admission.k8s.io/v1" && kind == "AdmissionReview",
            "expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got "
                + "\(version.containsBytes("/") ? version : "/" + version), Kind=\(kind)")
        let hasPatch = !response.text("patch").isEmpty
        let hasType = !response.text("patchType").isEmpty
        if webhook.isMutating {
            try check(
                hasType || !hasPatch,
                "webhook returned response.patch but not response.patchType")
            try check(
                hasPatch || !hasType,
                "webhook returned response.patchType but not response.patch")
            let type = response.text("patchType")
            guard !hasType || type == "JSONPatch" else {
                throw WebhookFault("unsupported patch type \(quotedText(type))")
            }
        } else {
            try check(!hasPatch, "validating webhook may not return response.patch")
            try check(!hasType, "validating webhook may not return response.patchType")
        }
    }

    private static func review(
        _ answer: WebhookAnswer, at url: String
    ) throws(WebhookFault) -> JSON {
        do throws(WebhookFault) {
            return try answer.json(from: url)
        } catch {
            throw WebhookFault("failed to call webhook: " + error.words)
        }
    }

    var isAllowed: Bool { json.flag("allowed") }

    /// Headers have little room: of many words only the beginning is told.
    var warnings: [String] {
        let all = json["warnings"].strings
        let length = all.reduce(0) { $0 + $1.utf8.count }
        return length <= 4_096 ? all : all.prefix(16).map { String($0.prefix(256)) }
    }

    func annotations(of webhook: Webhook) -> [AuditAnnotation] {
        json["auditAnnotations"].stringMap.sorted { $0.key < $1.key }.map {
            AuditAnnotation(name: "\(webhook.name)/\($0.key)", value: $0.value)
        }
    }

    /// What the webhook wants changed; nil when it is nothing.
    var patch: JSONPatch? {
        get throws(StatusError) {
            let text = json.text("patch")
            guard !text.isEmpty else { return nil }
            guard let bytes = Base.Base64.decode(text), let json = try? JSON(parsing: bytes) else {
                throw .internalFault("the patch is not valid JSON")
            }
            do throws(PatchError) {
                let patch = try JSONPatch(json)
                return patch.operations.isEmpty ? nil : patch
            } catch {
                throw .internalFault(error.message)
            }
        }
    }

    /// The refusal as the client hears it (`ToStatusErr`).
    func refusal(by webhook: Webhook) -> StatusError {
        let status = json["status"] ?? [:]
        let reason = status.text("reason")
        let words = [status.text("message"), reason].first { !$0.isEmpty }
        var error = StatusError(
            StatusError.Reason(rawValue: reason) ?? .unknown,
            "admission webhook \"\(webhook.name)\" denied the request"
                + (words.map { ": " + $0 } ?? " without explanation"))
        let code = Int(clamping: status["code"]?.integer ?? 400)
        error.statedCode = (400...599).contains(code) ? code : 400
        let details = status["details"] ?? [:]
        (error.name, error.group) = (details.text("name"), details.text("group"))
        error.kind = details.text("kind")
        error.causes = details.list("causes").map {
            StatusError.Cause(
                reason: $0.text("reason"), message: $0.text("message"), field: $0.text("field"))
        }
        return error
    }
}
