import APIResources
import JSON
import Objects
import Store

/// Objects in other versions than those that they are kept in. Where a webhook converts them, it is
/// asked first, and the evaluation begins anew with its answers.
extension Evaluation {
    /// A stored document as a version shows it.
    mutating func served(
        _ document: Document, as definition: ResourceDefinition
    ) throws(StatusError) -> Document {
        guard let shown = try known(document, as: definition) else {
            throw WebhookInquiry.unanswered
        }
        return shown
    }

    /// The same, but nil when the webhook is asked now, so that it may be asked for others, too.
    mutating func known(
        _ document: Document, as definition: ResourceDefinition
    ) throws(StatusError) -> Document? {
        guard let webhook = definition.converter(of: document) else {
            return definition.served(document)
        }
        guard let text = try known(document.bytes, as: definition, by: webhook) else { return nil }
        var document = document
        document.bytes = text
        return document
    }

    private mutating func known(
        _ text: [UInt8], as target: ResourceDefinition, by webhook: ConversionWebhook
    ) throws(StatusError) -> [UInt8]? {
        if let known = try webhook.known(text, as: target, inquiry?.answers) { return known }
        var inquiry = inquiry ?? WebhookInquiry(WebhookAnswers(seed: 0, at: wall))
        if !inquiry.add(text, as: target) {
            guard !inquiry.isFull else { throw WebhookInquiry.unanswered }
            var question = ConversionQuestion(
                webhook, target, at: try address(of: webhook, toConvert: text))
            question.add(text)
            inquiry.begin(question)
        }
        self.inquiry = inquiry
        return nil
    }

    private func address(
        of webhook: ConversionWebhook, toConvert text: [UInt8]
    ) throws(StatusError) -> (host: String, port: Int) {
        guard webhook.reviewVersion != nil else {
            throw StatusError(.unknown, "no supported conversion review versions")
        }
        do throws(StatusError) {
            return try address(of: webhook.server)
        } catch {
            throw ConversionQuestion.fault(
                of: JSON(stored: text),
                "failed: Post \"\(webhook.server.url)\": \(error.message)")
        }
    }

    /// The documents that a webhook makes of those that may match a filter, up to so many that do;
    /// none where no webhook converts them.
    mutating func converted(
        _ filter: ObjectFilter, after: Key? = nil, limit: Int = .max
    ) throws(StatusError) -> [Key: Document] {
        let definition = filter.definition
        guard definition.conversion?.webhook != nil else { return [:] }
        try beginCostlyWork()
        var converted: [Key: Document] = [:]
        var failure: StatusError?
        var count = 0
        // Nobody knows how many of a selection match, so one question is filled.
        let least = filter.isEmpty ? 0 : ConversionQuestion.textsMax
        let snapshot = snapshot
        snapshot.forEach(in: filter.range, after: after) { key, document in
            guard filter.mayMatch(key) else { return true }
            do throws(StatusError) {
                if definition.converter(of: document) == nil {
                    if filter.matches(key, definition.served(document)) { count += 1 }
                } else if let shown = try known(document, as: definition) {
                    converted[key] = shown
                    if filter.matches(key, shown) { count += 1 }
                } else {
                    count += 1
                }
            } catch {
                failure = error
                return false
            }
            return count <= limit || inquiry?.isOpen ?? false && count <= least
        }
        if let failure { throw failure }
        guard !(inquiry?.isOpen ?? false) else { throw WebhookInquiry.unanswered }
        return converted
    }

    /// The text under which the Store keeps a document. Where a webhook makes it, the document
    /// becomes what clients will read of that text.
    mutating func storedBytes(
        _ document: inout JSON, _ definition: ResourceDefinition
    ) throws(StatusError) -> [UInt8] {
        guard let conversion = definition.conversion, let webhook = conversion.webhook,
            let keeper = conversion.keeper
        else { return definition.storedBytes(document) }
        guard let converted = try known(document.bytes, as: keeper, by: webhook) else {
            throw WebhookInquiry.unanswered
        }
        let text = keeper.stored(conversion.toStored(JSON(stored: converted))).bytes
        guard let shown = try known(text, as: definition, by: webhook) else {
            throw WebhookInquiry.unanswered
        }
        document = JSON(stored: shown)
        return text
    }

    /// A document of one version as one of another version of the same resource.
    mutating func converted(
        _ document: JSON, from definition: ResourceDefinition, to other: ResourceDefinition
    ) throws(StatusError) -> JSON {
        guard let webhook = other.conversion?.webhook, definition.resource != other.resource else {
            return definition.converted(document, to: other)
        }
        let text = definition.stored(document).bytes
        guard let converted = try known(text, as: other, by: webhook) else {
            throw WebhookInquiry.unanswered
        }
        var result = JSON(stored: converted)
        result[path: ["metadata", "resourceVersion"]] = document["metadata"]?["resourceVersion"]
        return result
    }
}

extension ConversionWebhook {
    /// A text as another version has it; nil when the webhook must be asked first.
    func known(
        _ text: [UInt8], as target: ResourceDefinition, _ answers: WebhookAnswers?
    ) throws(StatusError) -> [UInt8]? {
        let wanted = WantedText(resource: target.resource, revision: revision, text: text)
        return try answers?.conversion(of: wanted)?.get() ?? memory[wanted]
    }
}
