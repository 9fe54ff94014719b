import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// From a request to the verb that answers it: authentication, path, authorization, content
/// negotiation, verb. The order is that of Kubernetes' handler chain.
extension APICore {
    func route(
        _ request: APIRequest, _ screening: Screening?, _ evaluation: inout Evaluation
    ) throws(StatusError) -> APIOutcome {
        guard request.body.count <= configuration.limits.bodyBytesMax else { throw bodyTooLarge }
        let user =
            if let user = screening?.user { user } else { try authenticate(request, evaluation) }
        evaluation.user = user
        if case .token(let claims) = request.credential, request.impersonation == nil {
            evaluation.tokenPod = claims.pod
        }
        let target = screening?.target ?? RequestTarget(path: request.path, registry: registry)
        let query = try QueryParameters(request.query)
        if let timeout = query.first("timeout"), !timeout.isEmpty,
            !Action(request, target, query).isLongRunning
        {
            try Self.checkTimeout(timeout)
        }
        if configuration.hasPartialStore, !Self.isServedByWorkers(request, target) {
            throw StatusError.needsServer
        }
        // An administrator may do everything, so nobody need know what it is.
        if !user.isMaster {
            let authorizer = evaluation.authorizer
            try authorizer.check(authorizer.action(of: request, target, query, by: user), by: user)
        }
        if evaluation.isCostly(request, target) { try evaluation.beginCostlyWork() }
        switch target {
        case .resource(let target):
            return try resourceVerb(request, target, query, &evaluation)
        case .review(let kind, let namespace):
            return .respond(
                try review(request, kind, namespace: namespace, query, &evaluation))
        case .usage(let kind, let target):
            guard [.get, .head].contains(request.method) else { throw StatusError.methodNotAllowed }
            guard !query.bool("watch") else { throw StatusError.methodNotAllowed }
            evaluation.format = try ResponseFormat(
                accept: request.accept, offer: .objects, query: query)
            return .usage(try evaluation.usage(kind, target, query))
        case .metrics:
            guard [.get, .head].contains(request.method) else { throw StatusError.methodNotAllowed }
            return .metrics
        case .debugging(let page):
            return .respond(try debug(page, request, at: evaluation.wall))
        case .openIDKeys:
            guard [.get, .head].contains(request.method) else { throw StatusError.methodNotAllowed }
            return .openIDKeys
        case .gossip:
            guard request.method == .get else { throw StatusError.methodNotAllowed }
            return .gossip
        case .failover:
            guard request.method == .get else { throw StatusError.methodNotAllowed }
            guard hasBeenCurrent else { throw Self.justStarted }
            return .failover(node: query.first("node"))
        case .inspection(let kind):
            guard request.method == .get else { throw StatusError.methodNotAllowed }
            guard hasBeenCurrent else { throw Self.justStarted }
            return .inspect(Inspection(kind: kind, user: user, query: query))
        case .remote(let remote, _): return try evaluation.pass(to: remote)
        case .unknownResource:
            throw StatusError.unknownPath
        case .openAPIv3(let path) where path.hasBytePrefix("apis/"):
            guard let remote = registry.remote(String(path.dropFirstBytes(5))) else { fallthrough }
            return try evaluation.pass(to: remote)
        default:
            return .respond(try discover(request, target, query))
        }
    }

    /// A worker's Store is partial, and nothing is written to it.
    private static func isServedByWorkers(_ request: APIRequest, _ target: RequestTarget) -> Bool {
        switch target {
        case .health, .healthMetrics, .version, .metrics: return true
        case .resource(let target) where target.resource == .nodes || target.resource == .pods:
            if let subresource = target.subresource {
                return Action.streams.contains(subresource.name)
            }
            return target.resource == .nodes && target.name != nil && request.method == .get
        default: return false
        }
    }

    func authenticate(
        _ request: APIRequest, _ evaluation: Evaluation
    ) throws(StatusError) -> UserInfo {
        try impersonated(by: try identify(request.credential, evaluation), request, evaluation)
    }

    /// Who proved to be himself. Whoever brought nothing along is anonymous, and may do what the
    /// roles of `system:unauthenticated` allow; whoever brought something bad is nobody.
    func identify(
        _ credential: Credential, _ evaluation: Evaluation
    ) throws(StatusError) -> UserInfo {
        let known: UserInfo? =
            switch credential {
            case .none: .anonymous
            case .user(let user): user
            case .token(let claims):
                claims.user(
                    issuer: configuration.tokenIssuer, in: evaluation.snapshot, at: evaluation.wall)
            case .bootstrapToken(let token): evaluation.user(ofBootstrapToken: token)
            case .invalid: nil
            }
        if let known { return known }
        // A token's keys, ServiceAccount and Pod may be in entries that are not applied yet.
        throw hasBeenCurrent ? StatusError(.unauthorized, "Unauthorized") : Self.justStarted
    }

    /// Whom a user acts as: himself, or somebody whom he may impersonate.
    func impersonated(
        by user: UserInfo, _ request: APIRequest, _ evaluation: Evaluation
    ) throws(StatusError) -> UserInfo {
        guard let impersonation = request.impersonation else { return user }
        guard !impersonation.user.isEmpty else {
            throw StatusError(
                .badRequest,
                "requested \(impersonation.description) without impersonating a user name")
        }
        let action = Action(
            request, RequestTarget(path: request.path, registry: registry),
            try QueryParameters(request.query))
        return try evaluation.authorizer.impersonated(impersonation, for: action, by: user)
    }

    /// podmesh bounds the time of requests itself, but whoever writes nonsense as their `timeout`
    /// hears of it (`apiserver/pkg/server/filters/request_deadline.go`).
    private static func checkTimeout(_ text: String) throws(StatusError) {
        do throws(GoDuration.Fault) {
            _ = try GoDuration.parse(text)
        } catch {
            throw StatusError(
                .badRequest,
                "invalid timeout specified in the request URL - time: \(error.message)")
        }
    }

    private func review(
        _ request: APIRequest, _ kind: ReviewKind, namespace: String, _ query: QueryParameters,
        _ evaluation: inout Evaluation
    ) throws(StatusError) -> APIResponse {
        guard request.method == .post else { throw StatusError.methodNotAllowed }
        evaluation.format = try ResponseFormat(
            accept: request.accept, offer: .plain, hasProtobuf: true, query: query)
        let options = try WriteOptions(
            query, userAgent: request.userAgent, kind: Self.optionsKind(request.method))
        let body = try body(of: request, as: kind.definition)
        let (document, warnings) = try kind.definition.decode(
            body.value, duplicates: body.duplicates, isFitting: body.isFitting, options.validation)
        evaluation.options = options
        let target: ResourceTarget = ResourceTarget(
            definition: kind.definition, namespace: namespace, name: nil)
        var admitted: JSON = document.retyped(as: target.resource)
        if kind.isNamespaced { try evaluation.placeInNamespace(&admitted, target) }
        admitted = try evaluation.mutated(.create, target, admitted)
        // The shell has verified the signature of the token that was sent, and of no other.
        let isSameToken: Bool = admitted["spec"]?["token"] == document["spec"]?["token"]
        let review = try evaluation.review(
            kind, namespace: namespace, RequestBody(value: admitted),
            reviewedClaims: isSameToken ? request.reviewedClaims : nil, evaluation.authorizer)
        try evaluation.askWebhooks(.create, target, admitted)
        return APIResponse(
            code: 201, headers: APIResponse.warningHeaders(warnings + evaluation.admissionWarnings),
            body: review.bytes)
    }

    private func resourceVerb(
        _ request: APIRequest, _ target: ResourceTarget, _ query: QueryParameters,
        _ evaluation: inout Evaluation
    ) throws(StatusError) -> APIOutcome {
        if let name = target.name, let fault = StringFormat.pathSegment.faults(of: name).first {
            throw StatusError(.badRequest, "Name parameter invalid: \(quotedText(name)): \(fault)")
        }
        if let path = target.proxiedPath {
            guard request.method != .other else { throw StatusError.methodNotAllowed }
            return try evaluation.connect(toProxy: target, path, request)
        }
        if let subresource = target.subresource, let kind = StreamKind(rawValue: subresource.name) {
            guard [.get, .post].contains(request.method), kind != .log || request.method == .get
            else { throw StatusError.methodNotAllowed }
            if kind != .log {
                // A WebSocket is opened by GET, but whoever may only read may not run anything.
                var action = Action(request, .resource(target), query)
                action.verb = "create"
                try evaluation.authorizer.check(action, by: evaluation.user)
            }
            return try evaluation.connect(kind, target, query, request)
        }
        let isWatch = request.method == .get && request.isWatch(of: target, query)
        evaluation.format = try ResponseFormat(
            accept: request.accept, offer: isWatch ? .events : .objects,
            hasProtobuf: target.definition.custom == nil, query: query)
        if let text = target.definition.deprecation {
            evaluation.admissionWarnings = [text]
            evaluation.auditAnnotations = [
                AuditAnnotation(name: "k8s.io/deprecated", value: "true")
            ]
        }
        if target.subresource?.name == "token" {
            guard request.method == .post else { throw StatusError.methodNotAllowed }
            evaluation.options = try WriteOptions(
                query, userAgent: request.userAgent, kind: Self.optionsKind(request.method))
            var unused = Writes()
            try evaluation.checkNamespace(for: target, &unused)
            return .issueToken(try evaluation.token(target, body(of: request).value))
        }
        switch request.method {
        case .get:
            if isWatch { return try evaluation.watch(target, query) }
            var response = try evaluation.read(target, query)
            if let text = target.definition.deprecation {
                response.headers = APIResponse.warningHeaders([text])
            }
            return .respond(response)
        case .post, .put, .patch:
            evaluation.options = try WriteOptions(
                query, userAgent: request.userAgent, kind: Self.optionsKind(request.method))
            let planned = try writeVerb(request, target, query, &evaluation)
            return Self.outcome(planned)
        case .delete:
            return Self.outcome(try deleteVerb(request, target, query, &evaluation))
        case .head, .options, .other:
            throw StatusError.methodNotAllowed
        }
    }

    private static func optionsKind(_ method: APIRequest.Method) -> String {
        switch method {
        case .put: "UpdateOptions"
        case .patch: "PatchOptions"
        default: "CreateOptions"
        }
    }

    private func writeVerb(
        _ request: APIRequest, _ target: ResourceTarget, _ query: QueryParameters,
        _ evaluation: inout Evaluation
    ) throws(StatusError) -> Planned {
        switch (request.method, target.name, target.subresource?.name) {
        case (.post, nil, _):
            guard target.definition.verbs.contains("create"),
                !target.resource.isNamespaced || !target.namespace.isEmpty
            else { throw StatusError.methodNotAllowed }
            if target.resource == .bindings {
                return try evaluation.bind(postedTo: target, body(of: request).value)
            }
            evaluation.options.isRestore =
                query.bool("restore") && evaluation.user == UserInfo.system("admin")
            return try evaluation.create(target, body(of: request, as: target.definition))
        case (.post, _?, "binding"?):
            return try evaluation.bind(target, body(of: request).value)
        case (.post, _?, "eviction"?):
            return try evaluation.evict(target, body(of: request).value)
        case (.put, _?, let subresource):
            guard target.allows("update") else { throw StatusError.methodNotAllowed }
            let body = try body(of: request, as: target.definition)
            if subresource == "scale" { return try evaluation.updateScale(target, body.value) }
            return try evaluation.update(target, body)
        case (.patch, _?, _):
            guard target.allows("patch") else { throw StatusError.methodNotAllowed }
            let body = try patchBody(of: request, to: target)
            let patch = try PatchBody(request, query: query, body: body)
            return try evaluation.patch(target, patch, faults: patch.faults(in: body))
        default:
            throw StatusError.methodNotAllowed
        }
    }

    private func deleteVerb(
        _ request: APIRequest, _ target: ResourceTarget, _ query: QueryParameters,
        _ evaluation: inout Evaluation
    ) throws(StatusError) -> Planned {
        guard target.subresource == nil,
            target.definition.verbs.contains(
                target.name == nil ? "deletecollection" : "delete"),
            target.name != nil || !target.resource.isNamespaced || !target.namespace.isEmpty
        else { throw StatusError.methodNotAllowed }
        let body: JSON? = request.body.isEmpty ? .none : try body(of: request).value
        let options = try DeleteOptions(query, body: body)
        evaluation.options.isDryRun = options.isDryRun
        if target.name == nil {
            return try evaluation.deleteCollection(target, query, options)
        }
        return try evaluation.delete(target, options)
    }

    static func outcome(_ planned: Planned) -> APIOutcome {
        switch planned {
        case .answer(let response, let revision): .respond(response.finish(at: revision))
        case .commit(let commit): .commit(commit)
        }
    }
}

extension ResourceTarget {
    /// Whether the resource, or the subresource that is meant, knows the verb.
    func allows(_ verb: String) -> Bool {
        (subresource?.verbs ?? definition.verbs).contains(verb)
    }
}
