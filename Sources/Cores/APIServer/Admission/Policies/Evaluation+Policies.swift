import APIResources
import APISchema
import Expressions
import JSON
import Objects
import Store

/// Admission by expressions (`apiserver/pkg/admission/plugin/policy/validating`).
extension Evaluation {
    /// Why a binding cannot be evaluated, whatever is written.
    private struct ConfigurationFault: Error {
        var words: String
    }

    /// What there is to do with a policy about one write.
    enum PolicyUse {
        /// It is evaluated for a binding, with these parameters if it has any.
        case evaluation(AdmissionBinding, params: JSON?)
        /// It, or that binding, cannot be evaluated.
        case fault(AdmissionBinding?, String)
    }

    /// Lets the policies judge a write as it will be stored.
    mutating func judge(_ request: WebhookRequest) throws(StatusError) {
        guard !request.target.isExemptFromPolicies else { return }
        var verdict = AdmissionVerdict()
        for policy in admissionPolicies.validators {
            guard let version = policy.writes.version(of: request),
                selects(policy.writes, request)
            else { continue }
            try judge(translated(request, to: version), as: version, by: policy, &verdict)
        }
        admissionWarnings += verdict.warnings
        auditAnnotations += verdict.annotations
        guard let refusal = verdict.refusal else { return }
        var error = StatusError.forbidden(
            request.target.resource, request.target.name ?? "", refusal.message,
            causes: [StatusError.Cause(reason: "", message: refusal.message, field: "")])
        error.reason = refusal.reason
        throw error
    }

    private mutating func judge(
        _ request: WebhookRequest, as version: ResourceDefinition, by policy: AdmissionPolicy,
        _ verdict: inout AdmissionVerdict
    ) throws(StatusError) {
        try beginCostlyWork()
        var values: [String: ExpressionValue]?
        for use in uses(of: policy, for: request) {
            switch use {
            case .fault(let binding, let words): verdict.add(faultOf: policy, binding, words)
            case .evaluation(let binding, let params):
                var seen = values ?? self.values(of: request, as: version)
                values = seen
                seen["params"] = params.map { ExpressionValue($0) } ?? .null
                let task: PolicyTask = PolicyTask(.validations, binding, params, request)
                var run: AdmissionPolicy.Run =
                    progress(of: task) ?? policy.begin(seen, zones: configuration.zones)
                while !run.isDone {
                    let steps: Int = run.advance()
                    try keep(run, of: task, steps: steps)
                }
                verdict.add(run.findings, of: policy, binding)
            }
        }
        verdict.close(policy)
    }

    /// The bindings of a policy that mean a write, with each of their parameters.
    mutating func uses(
        of policy: AdmissionPolicy, for request: WebhookRequest
    ) -> [PolicyUse] {
        var params: ResourceDefinition?
        if let kind = policy.paramKind {
            params = registry.definition(group: kind.group, version: kind.version, kind: kind.kind)
            guard params != nil else {
                let name = "\(kind.group)/\(kind.version), Kind=\(kind.kind)"
                return [
                    .fault(
                        nil,
                        "failed to configure policy: failed to find resource referenced by "
                            + "paramKind: '\(name)'")
                ]
            }
        }
        var uses: [PolicyUse] = []
        for binding in policy.bindings {
            if let writes = binding.writes,
                writes.version(of: request) == nil || !selects(writes, request)
            {
                continue
            }
            do throws(ConfigurationFault) {
                for params in try self.params(of: binding, params, in: request.namespace) {
                    uses.append(.evaluation(binding, params: params))
                }
            } catch {
                uses.append(.fault(binding, "failed to configure binding: \(error.words)"))
            }
        }
        return uses
    }

    /// Whether the conditions of a webhook are true of a write. Where they have no value, the write
    /// is refused, or the webhook is not asked.
    mutating func holdsConditions(
        of webhook: Webhook, _ request: WebhookRequest, as version: ResourceDefinition
    ) throws(StatusError) -> Bool {
        guard !webhook.conditions.isEmpty else { return true }
        let result: Result<Bool, ExpressionFault> = try once(
            PolicyTask(conditionsOf: webhook, request),
            in: AdmissionScope(values(of: request, as: version), zones: configuration.zones),
            webhook.conditions.hold)
        do throws(ExpressionFault) {
            return try result.get()
        } catch {
            throw .forbidden(request.target.resource, request.target.name ?? "", error.message)
        }
    }

    // MARK: What expressions see

    func values(
        of request: WebhookRequest, as version: ResourceDefinition
    ) -> [String: ExpressionValue] {
        let target = request.target
        var attributes = request.json(as: version, by: admissionUser, options)
        for name in ["object", "oldObject"] { attributes[name] = nil }
        let namespace =
            target.resource == .namespaces || target.namespace.isEmpty
            ? nil : stored(.namespaces, name: target.namespace)?.parse()
        let action = AccessQuestion.Action(
            group: target.resource.group, resource: target.resource.plural,
            subresource: target.subresource?.name ?? "", namespace: request.namespace,
            name: target.name ?? "")
        return [
            "object": request.value(of: request.shownObject(as: version), as: version),
            "oldObject": request.value(of: request.shownOld(as: version), as: version),
            "request": ExpressionValue(attributes),
            "namespaceObject": ExpressionValue(namespace ?? .null),
            "authorizer": .access(
                AccessQuestion(of: action) { [authorizer, user = admissionUser] question in
                    authorizer.decide(question, by: user)
                }),
        ]
    }

    /// The objects that hold a binding's parameters. A policy without any is evaluated once, with
    /// none.
    private mutating func params(
        of binding: AdmissionBinding, _ definition: ResourceDefinition?, in namespace: String
    ) throws(ConfigurationFault) -> [JSON?] {
        guard let definition, let reference = binding.params else { return [nil] }
        var place = reference.text("namespace")
        if definition.resource.isNamespaced {
            if place.isEmpty { place = namespace }
            guard !place.isEmpty else {
                throw ConfigurationFault(
                    words: "cannot use namespaced paramRef in policy binding that matches "
                        + "cluster-scoped resources")
            }
        } else if !place.isEmpty {
            throw ConfigurationFault(
                words: "paramRef.namespace must not be provided for a cluster-scoped `paramKind`")
        }
        let found: [JSON]
        do throws(StatusError) {
            found = try params(reference, definition, in: place)
        } catch {
            throw ConfigurationFault(words: error.message)
        }
        guard !found.isEmpty || reference.text("parameterNotFoundAction") != "Deny" else {
            throw ConfigurationFault(
                words: "no params found for policy binding with `Deny` parameterNotFoundAction")
        }
        return found.map(definition.schema.withNulls)
    }

    private mutating func params(
        _ reference: JSON, _ definition: ResourceDefinition, in namespace: String
    ) throws(StatusError) -> [JSON] {
        let name = reference.text("name")
        guard name.isEmpty else {
            let target = ResourceTarget(definition: definition, namespace: namespace, name: name)
            return try current(target).map { [$0.parse()] } ?? []
        }
        let selector = LabelSelector(reference["selector"] ?? [:])
        let storage = definition.storage
        let range: KeyRange =
            namespace.isEmpty
            ? .all(of: storage)
            : .namespace(group: storage.group, resource: storage.plural, namespace: namespace)
        var found: [JSON] = []
        for (_, document) in snapshot.list(range) {
            guard let json = try known(document, as: definition)?.parse(),
                selector.matches(ObjectMeta(json["metadata"] ?? [:]).labels)
            else { continue }
            found.append(json)
        }
        return found
    }
}

extension WebhookRequest {
    /// The new or the old object as expressions see it, which is with the nulls that Go writes.
    func value(of object: JSON?, as version: ResourceDefinition) -> ExpressionValue {
        let schema: ObjectSchema = type(as: version).schema
        return ExpressionValue(object ?? .null, schema: ExpressionSchema(builtIn: .object(schema)))
    }
}

extension ResourceTarget {
    /// Whether it is a policy itself, whose rejection could not be undone, or a review, without
    /// which nobody might be authorized (`kubeapiserver/admission/exclusion`).
    var isExemptFromPolicies: Bool {
        [
            .mutatingAdmissionPolicies, .mutatingAdmissionPolicyBindings,
            .validatingAdmissionPolicies, .validatingAdmissionPolicyBindings,
        ].contains(resource) || ReviewKind.all.contains { $0.definition === definition }
    }
}

extension Authorizer {
    fileprivate func decide(_ question: AccessQuestion, by user: UserInfo) -> AccessDecision {
        let asked = question.action
        var action = Action(
            verb: asked.verb, group: asked.group, resource: asked.resource,
            subresource: asked.subresource, namespace: asked.namespace, name: asked.name)
        action.path = asked.path
        let account: UserInfo? = question.serviceAccount.map {
            .serviceAccount($0.name, in: $0.namespace)
        }
        let decision = decide(action, for: account ?? user)
        return AccessDecision(isAllowed: decision.isAllowed, reason: decision.reason)
    }
}
