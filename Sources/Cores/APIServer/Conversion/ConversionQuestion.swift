import APIResources
import APISchema
import JSON
import Objects

/// Objects that a webhook is asked for in another version (`apiextensions.k8s.io`,
/// ConversionReview).
struct ConversionQuestion: Sendable {
    let webhook: ConversionWebhook
    let target: ResourceDefinition
    /// Where the webhook is reached.
    let address: (host: String, port: Int)
    private(set) var texts: [[UInt8]] = []
    private(set) var bytes = 0

    /// Objects in one question, but that a single one may be longer.
    static let textsMax = 500
    private static let bytesMax = 512 * 1_024

    init(
        _ webhook: ConversionWebhook, _ target: ResourceDefinition,
        at address: (host: String, port: Int)
    ) {
        self.webhook = webhook
        self.target = target
        self.address = address
    }

    var isFull: Bool { texts.count >= Self.textsMax || bytes >= Self.bytesMax }

    mutating func add(_ text: [UInt8]) {
        texts.append(text)
        bytes += text.count
    }

    func wanted(_ text: [UInt8]) -> WantedText {
        WantedText(resource: target.resource, revision: webhook.revision, text: text)
    }

    private var kind: String {
        "apiextensions.k8s.io/\(webhook.reviewVersion ?? "v1"), Kind=ConversionReview"
    }

    /// The question as it is sent.
    func review(_ uid: String) -> [UInt8] {
        let review: JSON = [
            "kind": "ConversionReview",
            "apiVersion": .string("apiextensions.k8s.io/\(webhook.reviewVersion ?? "v1")"),
            "request": [
                "uid": .string(uid), "desiredAPIVersion": .string(target.resource.apiVersion),
                "objects": .array(texts.map { webhook.completed(JSON(stored: $0)) }),
            ],
        ]
        return review.bytes
    }

    // MARK: Answers

    /// What became of each text (`apiserver/conversion/webhook_converter.go`).
    func results(
        of answer: WebhookAnswer, to uid: String
    ) -> [Result<[UInt8], StatusError>] {
        let objects: [JSON]
        do throws(WebhookFault) {
            objects = try self.objects(in: answer, to: uid)
        } catch {
            return texts.map { .failure(Self.fault(of: JSON(stored: $0), error.words)) }
        }
        return zip(texts, objects).enumerated().map { index, pair in
            let original = JSON(stored: pair.0)
            do throws(WebhookFault) {
                return .success(try converted(original, pair.1, index))
            } catch {
                return .failure(Self.fault(of: original, error.words))
            }
        }
    }

    /// What a client is told whose object cannot be had in the version that it wants.
    static func fault(of object: JSON, _ words: String) -> StatusError {
        let type = "\(object.text("apiVersion")), Kind=\(object.text("kind"))"
        return StatusError(.unknown, "conversion webhook for \(type) \(words)")
    }

    private func objects(
        in answer: WebhookAnswer, to uid: String
    ) throws(WebhookFault) -> [JSON] {
        func check(_ isGood: Bool, _ words: @autoclosure () -> String) throws(WebhookFault) {
            guard !isGood else { return }
            throw WebhookFault("failed: " + words())
        }
        let review: JSON
        do throws(WebhookFault) {
            review = try answer.json(from: webhook.server.url)
        } catch {
            throw WebhookFault("failed: " + error.words)
        }
        let isStrict = webhook.reviewVersion == "v1"
        let type = "\(review.text("apiVersion")), Kind=\(review.text("kind"))"
        try check(
            !isStrict || type == kind, "expected webhook response of \(kind), got \(type)")
        let response = review["response"] ?? .null
        try check(response.object != nil, "no response provided")
        let given = response.text("uid")
        try check(
            !isStrict || given == uid,
            "expected response.uid=\(quotedText(uid)), got \(quotedText(given))")
        let result = response["result"] ?? [:]
        let message = result.text("message")
        try check(
            result.text("status") == "Success",
            message.isEmpty
                ? "response.result.status was '\(result.text("status"))', not 'Success'" : message)
        let objects = response.list("convertedObjects")
        guard objects.count == texts.count else {
            throw WebhookFault("returned \(objects.count) objects, expected \(texts.count)")
        }
        return objects
    }

    /// The text of an object that the webhook has converted well.
    private func converted(
        _ original: JSON, _ object: JSON, _ index: Int
    ) throws(WebhookFault) -> [UInt8] {
        let (version, kind) = (object.text("apiVersion"), object.text("kind"))
        let place = "returned invalid object at index \(index): "
        let wanted = target.resource.apiVersion
        guard version == wanted else {
            throw WebhookFault(
                place + "invalid groupVersion (expected \(wanted), received \(version))")
        }
        guard kind == original.text("kind") else {
            throw WebhookFault(
                place + "invalid kind (expected \(original.text("kind")), received \(kind))")
        }
        let metadata = original["metadata"] ?? [:]
        for (name, words) in [("name", "name"), ("namespace", "namespace"), ("uid", "UID")] {
            let (known, given) = (metadata.text(name), object["metadata"]?.text(name) ?? "")
            guard known != given else { continue }
            throw WebhookFault(
                "returned invalid object: must have the same \(words): \(known) != \(given)")
        }
        var document = object
        do throws(WebhookFault) {
            document["metadata"] = try Self.restored(metadata, object["metadata"])
        } catch {
            throw WebhookFault("returned invalid metadata: " + error.words)
        }
        target.documentSchema.normalize(&document, keepsZeros: false)
        return target.stored(document).bytes
    }

    /// The metadata as they were, with the labels and annotations that the webhook gives.
    private static func restored(
        _ original: JSON, _ answered: JSON?
    ) throws(WebhookFault) -> JSON {
        guard let answered else { throw WebhookFault("missing metadata in converted object") }
        guard answered.object != nil else {
            throw WebhookFault("invalid metadata of type \(answered.goType) in converted object")
        }
        var metadata = original
        for name in ["labels", "annotations"] {
            let value = answered[name] ?? .null
            metadata[name] = value.isNull ? Optional.none : value
            guard !value.isNull else { continue }
            guard let members = value.object else {
                throw WebhookFault(
                    "invalid metadata.\(name) of type \(value.goType) in converted object")
            }
            for (key, member) in members where member.string == nil {
                throw WebhookFault(
                    "metadata.\(name)[\(key)] must be a string, but is \(member.goType) in "
                        + "converted object")
            }
            guard value != original[name] ?? [:] else { continue }
            var validation = Validation()
            validation.at("metadata") { v in
                if name == "labels" {
                    validateLabels(value, name, &v)
                } else {
                    validateAnnotations(value, &v)
                }
            }
            let faults = validation.errors.map(\.message)
            guard let first = faults.first else { continue }
            throw WebhookFault(
                faults.count == 1 ? first : "[\(faults.joined(separator: ", "))]")
        }
        return metadata
    }
}

extension JSON {
    /// The type that Go has for the value.
    fileprivate var goType: String {
        switch self {
        case .null: "<nil>"
        case .bool: "bool"
        case .integer: "int64"
        case .number: "float64"
        case .string: "string"
        case .array: "[]interface {}"
        case .object: "map[string]interface {}"
        }
    }
}
