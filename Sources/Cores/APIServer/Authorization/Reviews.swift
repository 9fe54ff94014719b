import APIResources
import APISchema
import JSON
import Objects

/// The reviews of `authentication.k8s.io` and `authorization.k8s.io`: questions that are asked by
/// creating a document which comes back with its status.
extension Evaluation {
    func review(
        _ kind: ReviewKind, namespace: String, _ body: RequestBody, reviewedClaims: [UInt8]?,
        _ authorizer: Authorizer
    ) throws(StatusError) -> JSON {
        var review: JSON = [
            "kind": .string(kind.kind), "apiVersion": .string(kind.apiVersion),
            "metadata": kind == .selfSubjectReview ? ["creationTimestamp": .string(now)] : [:],
        ]
        let spec = body.value["spec"] ?? [:]
        switch kind {
        case .selfSubjectReview:
            review["status"] = ["userInfo": user.json]
        case .tokenReview:
            guard !spec.text("token").isEmpty else {
                throw StatusError(
                    .badRequest, "token is required for TokenReview in authentication")
            }
            review["spec"] = spec
            review["status"] = tokenStatus(spec, reviewedClaims)
        case .selfSubjectRulesReview:
            let namespace = spec.text("namespace")
            guard !namespace.isEmpty else {
                throw StatusError(.badRequest, "no namespace on request")
            }
            review["spec"] = spec
            review["status"] = rules(in: namespace, authorizer)
        default:
            review["spec"] = spec
            let subject = kind == .selfSubjectAccessReview ? user : Self.subject(spec)
            let faults =
                Self.faults(of: spec, kind) + Self.metadataFaults(of: body.value, kind)
                + (kind == .localSubjectAccessReview ? Self.faults(of: spec, in: namespace) : [])
            guard faults.isEmpty, let action = Self.action(spec) else {
                let resource = Resource(
                    group: kind.group, version: kind.version, plural: kind.plural,
                    kind: kind.kind, isNamespaced: kind.isNamespaced)
                throw StatusError.invalid(resource, name: "", faults)
            }
            let decision = authorizer.decide(action, for: subject)
            var status: JSON = ["allowed": .bool(decision.isAllowed)]
            if !decision.reason.isEmpty { status["reason"] = .string(decision.reason) }
            review["status"] = status
        }
        return review
    }

    private static func faults(of spec: JSON, _ kind: ReviewKind) -> [FieldError] {
        var faults: [FieldError] = []
        switch (spec["resourceAttributes"], spec["nonResourceAttributes"]) {
        case (_?, _?):
            faults.append(
                FieldError(
                    .invalid, "spec.nonResourceAttributes",
                    value: spec["nonResourceAttributes"] ?? .null,
                    "cannot be specified in combination with resourceAttributes"))
        case (nil, nil):
            faults.append(
                FieldError(
                    .invalid, "spec.resourceAttributes", value: .null,
                    "exactly one of nonResourceAttributes or resourceAttributes must be "
                        + "specified"))
        default: break
        }
        for name in ["fieldSelector", "labelSelector"] {
            guard let selector = spec["resourceAttributes"]?[name],
                !selector.text("rawSelector").isEmpty, !selector.list("requirements").isEmpty
            else { continue }
            faults.append(
                FieldError(
                    .invalid, "spec.resourceAttributes.\(name).rawSelector",
                    value: .string(selector.text("rawSelector")),
                    "may not specified at the same time as requirements"))
        }
        if kind != .selfSubjectAccessReview, (spec["user"]?.string ?? "").isEmpty,
            spec["groups"].strings.isEmpty
        {
            faults.append(
                FieldError(
                    .invalid, "spec.user", value: "",
                    "at least one of user or group must be specified"))
        }
        return faults
    }

    /// A review is nobody's object, so there is nothing to say of it.
    private static func metadataFaults(of review: JSON, _ kind: ReviewKind) -> [FieldError] {
        let metadata = review["metadata"] ?? [:]
        let nothing: [JSON] = [.null, "", [:], []]
        let passed = kind.isNamespaced ? ["managedFields", "namespace"] : ["managedFields"]
        let isStated = metadata.members.contains { name, value in
            !nothing.contains(value) && !passed.contains(name)
        }
        guard isStated else { return [] }
        return [
            FieldError(
                .invalid, "metadata", value: metadata,
                kind.isNamespaced ? "must be empty except for namespace" : "must be empty")
        ]
    }

    /// What is asked in a namespace is about that namespace.
    private static func faults(of spec: JSON, in namespace: String) -> [FieldError] {
        var faults: [FieldError] = []
        if let attributes = spec["resourceAttributes"], attributes.text("namespace") != namespace {
            faults.append(
                FieldError(
                    .invalid, "spec.resourceAttributes.namespace",
                    value: .string(attributes.text("namespace")), "must match metadata.namespace"))
        }
        if let attributes = spec["nonResourceAttributes"] {
            faults.append(
                FieldError(
                    .invalid, "spec.nonResourceAttributes", value: attributes,
                    "disallowed on this kind of request"))
        }
        return faults
    }

    private static func subject(_ spec: JSON) -> UserInfo {
        UserInfo(
            name: spec["user"]?.string ?? "", groups: spec["groups"].strings,
            uid: spec["uid"]?.string ?? "",
            extra: (spec["extra"]?.object ?? [:]).map {
                UserInfo.Extra(name: $0.name, values: Optional($0.value).strings)
            })
    }

    private static func action(_ spec: JSON) -> Action? {
        switch (spec["resourceAttributes"], spec["nonResourceAttributes"]) {
        case (let resource?, nil):
            var action = Action(
                verb: resource.text("verb"), group: resource.text("group"),
                version: resource.text("version"), resource: resource.text("resource"),
                subresource: resource.text("subresource"), namespace: resource.text("namespace"),
                name: resource.text("name"))
            action.selectedNode = resource["fieldSelector"].flatMap(node(selectedBy:))
            return action
        case (nil, let path?):
            return Action(verb: path.text("verb"), path: path.text("path"))
        default:
            return nil
        }
    }

    private static func node(selectedBy selector: JSON) -> String? {
        let field = "spec.nodeName"
        for term in selector.list("requirements")
        where term.text("key") == field && term.text("operator") == "In" {
            if term.list("values").count == 1 { return term["values"].strings.first }
        }
        return Action.value(of: field, selectedBy: selector.text("rawSelector"))
    }

    private func tokenStatus(_ spec: JSON, _ claims: [UInt8]?) -> JSON {
        var audiences = spec["audiences"].strings
        if audiences.isEmpty { audiences = [configuration.tokenIssuer] }
        guard let (user, accepted) = reviewed(spec, claims, audiences) else {
            return ["user": [:], "error": "invalid bearer token"]
        }
        return [
            "authenticated": true, "user": user.json,
            "audiences": .array(accepted.map(JSON.string)),
        ]
    }

    /// Whom the token stands for, and which of the audiences it is meant for.
    private func reviewed(
        _ spec: JSON, _ claims: [UInt8]?, _ audiences: [String]
    ) -> (UserInfo, [String])? {
        if let claims = claims.map(TokenClaims.init) {
            return claims.user(
                issuer: configuration.tokenIssuer, audiences: audiences, in: snapshot, at: wall
            ).map { ($0, audiences.filter(claims.audiences.contains)) }
        }
        // A bootstrap token is for the API itself.
        let accepted = audiences.filter { $0 == configuration.tokenIssuer }
        guard !accepted.isEmpty, let token = BootstrapToken(spec["token"]?.string ?? ""),
            let user = user(ofBootstrapToken: token)
        else { return nil }
        return (user, accepted)
    }

    /// What the client may do in a namespace, by the roles that are bound to him.
    private func rules(in namespace: String, _ authorizer: Authorizer) -> JSON {
        let bound = authorizer.roles.rules(for: user, in: namespace)
        var status: JSON = [
            "resourceRules": .array(bound.filter { $0.nonResourceURLs.isEmpty }.map(\.json)),
            "nonResourceRules": .array(
                bound.filter { !$0.nonResourceURLs.isEmpty }.map(\.json)),
            "incomplete": .bool(user.isMachine),
        ]
        var faults = authorizer.roles.missingRoles(of: user, in: namespace)
        if user.isMachine {
            faults.insert("node authorizer does not support user rule resolution", at: 0)
        }
        if !faults.isEmpty {
            let list = faults.joined(separator: ", ")
            status["evaluationError"] = .string(faults.count == 1 ? list : "[\(list)]")
        }
        return status
    }
}
