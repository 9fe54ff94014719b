import APIResources
import APISchema
import Base
import Expressions
import JSON
import Objects
import Store

/// Dynamic admission (`apiserver/pkg/admission/plugin/webhook`).
extension Evaluation {
    /// Lets the mutating policies and webhooks change a document before the server completes it,
    /// but a new Pod, which they see as admission leaves it. Returns whether the document's managed
    /// fields are up to date: what others change belongs to nobody.
    ///
    /// - Parameter isApplied: whether they were before.
    mutating func askMutators(
        _ document: inout JSON, replacing old: JSON? = nil, since revision: Revision? = nil,
        _ target: ResourceTarget, isApplied: Bool
    ) throws(StatusError) -> Bool {
        guard hasMutators else { return isApplied }
        var request = WebhookRequest(
            old == nil ? .create : .update, target, document,
            replacing: revision.flatMap { old?.withResourceVersion($0) }, in: registry)
        let (policies, concerned) = mutators(of: request)
        guard !concerned.isEmpty || !policies.isEmpty else { return isApplied }
        if !isApplied, tracksManagers(of: target) {
            document = old.map { ownership(target).update(old: $0, new: document) }
                ?? owned(document, target)
        }
        if target.definition.strategy.isAdmittedBeforeWebhooks, old == nil {
            var unused = Writes()
            try admit(\.onCreate, &document, replacing: nil, target, &unused)
        }
        request.object = revision.map(document.withResourceVersion) ?? document
        try change(&request, by: policies, concerned)
        document = request.object ?? document
        document[path: ["metadata", "resourceVersion"]] = nil
        return true
    }

    /// Lets the mutating policies and webhooks change a document that is not stored as it is: a
    /// Scale, a Binding, an Eviction, or the options of a connection.
    mutating func mutated(
        _ operation: WebhookRequest.Operation, _ target: ResourceTarget, _ document: JSON,
        replacing old: JSON? = nil
    ) throws(StatusError) -> JSON {
        guard hasMutators else { return document }
        var request = WebhookRequest(operation, target, document, replacing: old, in: registry)
        let (policies, concerned) = mutators(of: request)
        guard !concerned.isEmpty || !policies.isEmpty else { return document }
        try change(&request, by: policies, concerned)
        return request.object ?? document
    }

    private var hasMutators: Bool {
        !(webhooks?.mutators.isEmpty ?? true) || !admissionPolicies.mutators.isEmpty
    }

    /// Who may want to change what is written.
    private func mutators(
        of request: WebhookRequest
    ) -> (policies: [AdmissionPolicy], webhooks: [Webhook]) {
        let target = request.target
        return (
            target.isExemptFromPolicies
                ? [] : admissionPolicies.mutators.filter { $0.writes.version(of: request) != nil },
            target.isAboutAdmission
                ? [] : (webhooks?.mutators ?? []).filter { $0.writes.version(of: request) != nil }
        )
    }

    /// Lets the policies change a document, then asks one webhook after the other, and after that
    /// those again that want to hear what later ones changed.
    private mutating func change(
        _ request: inout WebhookRequest, by policies: [AdmissionPolicy], _ mutators: [Webhook]
    ) throws(StatusError) {
        var round = MutationRound()
        try change(&request, by: policies, &round)
        let before = request.object
        var asked: [Webhook] = []
        var outdated: [Webhook] = []
        for webhook in mutators {
            if try change(&request, by: webhook) {
                outdated += asked
                asked = []
            }
            if webhook.isReinvoked { asked.append(webhook) }
        }
        if request.object != before { round.hasPatched = true }
        if try changeAgain(&request, by: &round) { outdated += asked }
        for webhook in outdated { _ = try change(&request, by: webhook) }
    }

    /// Whether the webhook has changed anything.
    private mutating func change(
        _ request: inout WebhookRequest, by webhook: Webhook
    ) throws(StatusError) -> Bool {
        guard let version = webhook.writes.version(of: request),
            let patch = try hear(webhook, request, as: version)?.patch,
            let document = request.object
        else {
            // What others are asked rests on what this one answers.
            guard !(inquiry?.isOpen ?? false) else { throw WebhookInquiry.unanswered }
            return false
        }
        let definition = request.type
        let shown: ResourceDefinition = request.type(as: version)
        var changed = try converted(document, from: definition, to: shown)
        do throws(PatchError) {
            changed = try patch.apply(to: shown.schema.withNulls(changed))
        } catch {
            throw .internalFault(error.message)
        }
        changed = try converted(changed, from: shown, to: definition)
        do throws(DecodingFault) {
            changed = try definition.read(changed, .ignore).document
        } catch {
            throw .internalFault(error.words)
        }
        return try request.take(
            changed, from: "admission webhook \(quotedText(webhook.name))",
            bytesMax: configuration.limits.bodyBytesMax)
    }

    /// Lets the policies and the validating webhooks judge a write as it will be stored.
    mutating func askValidators(
        _ document: JSON, replacing old: JSON? = nil, since revision: Revision? = nil,
        _ target: ResourceTarget
    ) throws(StatusError) {
        let validators = webhooks?.validators ?? []
        guard !validators.isEmpty || !admissionPolicies.validators.isEmpty else { return }
        let object = revision.map(document.withResourceVersion) ?? document
        let request = WebhookRequest(
            old == nil ? .create : .update, target, object,
            replacing: revision.flatMap { old?.withResourceVersion($0) }, in: registry)
        try judge(request)
        try ask(validators, request)
    }

    /// Asks the policies and webhooks about what is not judged as it will be stored: a deletion,
    /// or what ``mutated(_:_:_:replacing:)`` has made. A deletion has no object that the mutating
    /// webhooks could change, and so they judge it, too.
    mutating func askWebhooks(
        _ operation: WebhookRequest.Operation, _ target: ResourceTarget,
        _ object: @autoclosure () -> JSON?, replacing old: @autoclosure () -> JSON? = nil
    ) throws(StatusError) {
        guard isJudged else { return }
        let request = WebhookRequest(
            operation, target, object(), replacing: old(), in: registry)
        try judge(request)
        guard let webhooks else { return }
        try ask((request.object == nil ? webhooks.mutators : []) + webhooks.validators, request)
    }

    /// Whether webhooks or policies may want to hear of writes.
    var isJudged: Bool {
        webhooks != nil || !admissionPolicies.validators.isEmpty
            || !admissionPolicies.mutators.isEmpty
    }

    /// Takes a step of a write of which webhooks and policies have heard in another form.
    mutating func withoutWebhooks<Result>(
        _ step: (inout Evaluation) throws(StatusError) -> Result
    ) throws(StatusError) -> Result {
        let judges = (webhooks, admissionPolicies)
        (webhooks, admissionPolicies) = (nil, Admitters())
        defer { (webhooks, admissionPolicies) = judges }
        return try step(&self)
    }

    /// Asks all at once. Of several refusals the first one counts.
    private mutating func ask(
        _ all: [Webhook], _ request: WebhookRequest
    ) throws(StatusError) {
        guard !request.target.isAboutAdmission else { return }
        var refusal: StatusError?
        for webhook in all {
            guard let version = webhook.writes.version(of: request) else { continue }
            do throws(StatusError) {
                let response = try hear(webhook, request, as: version)
                guard webhook.isMutating, try response?.patch != nil else { continue }
                throw .internalFault(
                    "admission webhook \"\(webhook.name)\" attempted to modify the object, which "
                        + "is not supported for this operation")
            } catch {
                guard inquiry?.isPaused != true else { throw error }
                refusal = refusal ?? error
            }
        }
        if let refusal { throw refusal }
    }

    // MARK: Answers

    /// What a webhook allows. Nil when it is not to be asked, must be asked first, or could not be
    /// and need not be.
    private mutating func hear(
        _ webhook: Webhook, _ request: WebhookRequest, as version: ResourceDefinition
    ) throws(StatusError) -> WebhookResponse? {
        guard selects(webhook.writes, request) else { return nil }
        let request = try translated(request, to: version)
        guard try holdsConditions(of: webhook, request, as: version) else { return nil }
        if options.isDryRun, webhook.hasSideEffects {
            throw StatusError(
                .badRequest, "admission webhook \"\(webhook.name)\" does not support dry run")
        }
        var json: JSON = request.json(as: version, by: admissionUser, options)
        for name in ["object", "oldObject"] {
            json[name] = json[name].map(request.type(as: version).schema.withNulls)
        }
        // An admitted Pod needs its token to start. If that waited for a webhook that is down, no
        // Pod could fail over or return after a power cut, not even the webhook's own.
        let isPodToken: Bool = isRestrictedToNode && request.target.subresource?.name == "token"
        let timeout: Span? = isPodToken ? Self.podTokenTimeout : nil
        guard let (uid, answer) = try answer(of: webhook, to: json, within: timeout) else {
            return nil
        }
        if isPodToken, case .failed = answer { return nil }
        let response: WebhookResponse
        do throws(WebhookFault) {
            response = try WebhookResponse(answer, to: uid, of: webhook)
        } catch {
            guard !webhook.mayFail else { return nil }
            throw .internalFault("failed calling webhook \"\(webhook.name)\": \(error.words)")
        }
        admissionWarnings += response.warnings
        auditAnnotations += response.annotations(of: webhook)
        guard response.isAllowed else { throw response.refusal(by: webhook) }
        return response
    }

    /// Well below the time for which a worker waits for its server.
    private static let podTokenTimeout: Span = .seconds(2)

    /// The answer with the UID that it should have; nil when the webhook must be asked first.
    private mutating func answer(
        of webhook: Webhook, to request: JSON, within timeout: Span?
    ) throws(StatusError) -> (uid: String, answer: WebhookAnswer)? {
        let question = WebhookAnswers.Question(webhook: webhook.id, request: request.bytes)
        if let known = inquiry?.answers.answer(to: question) { return known }
        let address: (host: String, port: Int)
        do throws(StatusError) {
            address = try self.address(of: webhook.server)
        } catch {
            return ("", .failed(error.message))
        }
        let uid = inquiry?.expect(question) ?? ""
        var asked = request
        asked["uid"] = .string(uid)
        let review: JSON = [
            "kind": "AdmissionReview",
            "apiVersion": .string("admission.k8s.io/\(webhook.reviewVersion)"), "request": asked,
        ]
        var call: WebhookCall = WebhookCall(
            uid, to: webhook.server, at: address, body: review.bytes)
        if let timeout { call.timeout = min(call.timeout, timeout) }
        try inquiry?.ask(call)
        return nil
    }

    /// A rehearsal calls no webhook outside of it.
    func address(of server: WebhookServer) throws(StatusError) -> (host: String, port: Int) {
        let found: (host: String, port: Int) = try locate(server)
        let settings: JSON = snapshot[ClusterSettings.key.storeKey]?.parse() ?? [:]
        guard let rehearsal = Rehearsal(ClusterSettings(settings)) else { return found }
        let nodes: [Node] = snapshot.list(.all(of: .nodes)).map { Node($0.document.parse()) }
        guard let refusal = rehearsal.refusal(ofWebhookAt: found.host, nodes: nodes)
        else { return found }
        throw StatusError(.serviceUnavailable, refusal)
    }

    /// A Service is reached through one of its ready Pods.
    private func locate(_ server: WebhookServer) throws(StatusError) -> (host: String, port: Int) {
        switch server.place {
        case .url(let url): return (url.host, url.port ?? 443)
        case .service(let namespace, let name, let port, _):
            // Which Pod it is must not change what else the write draws.
            var drawing = self
            guard let services = registry[.services],
                let proxyName = ProxyName("https:\(name):\(port)"),
                case .address(let host, let port, _) = try drawing.service(
                    ResourceTarget(definition: services, namespace: namespace, name: name),
                    proxyName)
            else { throw .notFound(.services, name) }
            return (host, port)
        }
    }

    /// The request as somebody sees it who wants to hear of another version.
    mutating func translated(
        _ request: WebhookRequest, to version: ResourceDefinition
    ) throws(StatusError) -> WebhookRequest {
        let definition = request.target.definition
        guard request.isAboutResource, version.conversion?.webhook != nil,
            version.resource != definition.resource
        else { return request }
        var translation = WebhookRequest.Translation()
        if let object = request.object {
            translation.object = try converted(object, from: definition, to: version)
        }
        if let old = request.old {
            translation.old = try converted(old, from: definition, to: version)
        }
        var request = request
        request.translation = translation
        return request
    }

    /// Whether the labels of a write and of its namespace are those that are meant.
    func selects(_ writes: WriteSelector, _ request: WebhookRequest) -> Bool {
        writes.selects(
            request, in: writes.selectsNamespaces ? namespaceLabels(of: request) : nil)
    }

    /// The labels of the namespace that a write is about; nil for what has none.
    private func namespaceLabels(of request: WebhookRequest) -> [String: String]? {
        guard !request.namespace.isEmpty else { return nil }
        // One that is written says itself what labels it has.
        let target: ResourceTarget = request.target
        let own: JSON? =
            target.resource == .namespaces && target.subresource == nil ? request.object : .none
        let namespace = own ?? stored(.namespaces, name: request.namespace)?.parse()
        return ObjectMeta(namespace?["metadata"] ?? [:]).labels
    }
}

extension ResourceTarget {
    /// Whether it decides about admission itself; a webhook that refused that could not be undone.
    fileprivate var isAboutAdmission: Bool {
        resource.group == Resource.validatingWebhookConfigurations.group
    }
}
