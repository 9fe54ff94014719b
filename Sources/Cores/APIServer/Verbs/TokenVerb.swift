import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// TokenRequest (`serviceaccounts/token`): which claims a token makes. The shell signs them.
extension Evaluation {
    mutating func token(
        _ target: ResourceTarget, _ body: JSON
    ) throws(StatusError) -> TokenIssue {
        var request = body.retyped(as: Self.tokenRequests)
        try placeInNamespace(&request, target)
        request[path: ["spec", "expirationSeconds"]] = .integer(Self.seconds(of: request))
        try restrictToken(request["spec"] ?? [:], target)
        request = try mutated(.create, target, request)
        let account = try existing(target).parse()
        try checkMetadata(of: request, fits: account)
        let spec = request["spec"] ?? [:]
        var audiences = spec["audiences"].strings
        if audiences.isEmpty { audiences = [configuration.tokenIssuer] }
        let seconds = Self.seconds(of: request)
        guard (600...(1 << 32)).contains(seconds) else {
            throw StatusError.invalid(
                Self.tokenRequests, name: "",
                [
                    FieldError(
                        .invalid, "spec.expirationSeconds", value: .integer(seconds),
                        seconds < 600
                            ? "may not specify a duration less than 10 minutes"
                            : "may not specify a duration larger than 2^32 seconds")
                ])
        }
        var document: JSON = completed(request, for: account, audiences)
        try askWebhooks(.create, target, document)
        var kubernetes: JSON = [
            "namespace": .string(target.namespace),
            "serviceaccount": Self.reference(account),
        ]
        if let object = spec["boundObjectRef"], !object.isNull {
            let (name, bound) = try boundObject(object, target)
            kubernetes[name] = Self.reference(bound)
            if name == "pod", let node = Pod(bound).nodeName {
                var reference: JSON = ["name": .string(node)]
                if let document = stored(.nodes, name: node) {
                    reference = Self.reference(document.parse())
                }
                kubernetes["node"] = reference
            }
        }
        let expiry = wall + .seconds(seconds)
        var end = expiry
        if seconds == Self.mountedSeconds, kubernetes["pod"] != nil,
            audiences == [configuration.tokenIssuer]
        {
            kubernetes["warnafter"] = .integer(expiry.seconds)
            end = wall + Self.mountedLife
        }
        let claims: JSON = [
            "aud": .array(audiences.map(JSON.string)), "exp": .integer(end.seconds),
            "iat": .integer(wall.seconds), "iss": .string(configuration.tokenIssuer),
            "jti": .string(uuid()), "kubernetes.io": kubernetes, "nbf": .integer(wall.seconds),
            "sub": .string(
                "system:serviceaccount:\(target.namespace):\(target.name ?? "")"),
        ]
        document["status"] = ["expirationTimestamp": .string(expiry.rfc3339)]
        return TokenIssue(
            claims: claims, document: document, expiry: expiry, warnings: admissionWarnings)
    }

    private static func seconds(of request: JSON) -> Int64 {
        request["spec"]?["expirationSeconds"]?.integer ?? 3_600
    }

    /// The TokenRequest as validating admission and the client see it.
    private func completed(_ request: JSON, for account: JSON, _ audiences: [String]) -> JSON {
        var metadata: JSON = [:]
        for name in ["name", "namespace", "uid"] { metadata[name] = account["metadata"]?[name] }
        metadata["creationTimestamp"] = .string(now)
        for name in ["labels", "annotations"] { metadata[name] = request["metadata"]?[name] }
        var spec: JSON = request["spec"] ?? [:]
        spec["audiences"] = .array(audiences.map(JSON.string))
        spec["expirationSeconds"] = .integer(Self.seconds(of: request))
        if spec["boundObjectRef"] == nil { spec["boundObjectRef"] = .null }
        return [
            "kind": "TokenRequest", "apiVersion": "authentication.k8s.io/v1", "metadata": metadata,
            "spec": spec, "status": ["token": ""],
        ]
    }

    /// What the volume asks for that admission mounts into every Pod. The kubelet renews it as any
    /// other, but many programs read their token only once: it is good for as long as they live.
    private static let mountedSeconds: Int64 = 3_607
    private static let mountedLife = Span.seconds(365 * 86_400)

    private static let tokenRequests = Resource(
        group: "authentication.k8s.io", version: "v1", plural: "tokenrequests",
        kind: "TokenRequest", isNamespaced: true)

    /// A request may name the account that it is for; then it is for no other, nor for a later one
    /// of the same name.
    private func checkMetadata(
        of request: JSON, fits account: JSON
    ) throws(StatusError) {
        let stated = request["metadata"] ?? [:]
        let metadata = account["metadata"] ?? [:]
        let name = metadata.text("name")
        let statedName = stated.text("name")
        guard statedName.isEmpty || statedName == name else {
            throw StatusError.invalid(
                Self.tokenRequests, name: name,
                [
                    FieldError(
                        .invalid, "metadata.name", value: .string(statedName),
                        "must match the service account name if specified")
                ])
        }
        let (uid, wanted) = (metadata.text("uid"), stated.text("uid"))
        guard !wanted.isEmpty, wanted != uid else { return }
        throw StatusError.conflict(
            Self.tokenRequests.namedByKind, name,
            "the UID in the token request (\(wanted)) does not match the UID of the service "
                + "account (\(uid))")
    }

    private static func reference(_ document: JSON) -> JSON {
        [
            "name": document["metadata"]?["name"] ?? "",
            "uid": document["metadata"]?["uid"] ?? "",
        ]
    }

    /// A token may be bound to a Pod, Secret or Node: it dies with it.
    private func boundObject(
        _ object: JSON, _ target: ResourceTarget
    ) throws(StatusError) -> (claim: String, document: JSON) {
        let name = object["name"]?.string ?? ""
        let resource: Resource
        switch object["kind"]?.string {
        case "Pod": resource = .pods
        case "Secret": resource = .secrets
        case "Node": resource = .nodes
        case let kind:
            let version = object.text("apiVersion")
            throw StatusError(
                .badRequest, "cannot bind token to object of type "
                    + "\(version.containsBytes("/") ? version : "/" + version), Kind=\(kind ?? "")")
        }
        guard
            let document = stored(
                resource, namespace: resource.isNamespaced ? target.namespace : "", name: name)
        else { throw StatusError.notFound(resource, name) }
        let json = document.parse()
        let uid = json["metadata"]?["uid"]?.string ?? ""
        if let wanted = object["uid"]?.string, !wanted.isEmpty, wanted != uid {
            throw StatusError.conflict(
                resource, name,
                "the UID in the bound object reference (\(wanted)) does not match the UID in "
                    + "record. The object might have been deleted and then recreated")
        }
        if resource == .pods, Pod(json).serviceAccountName != target.name {
            throw StatusError(
                .badRequest,
                "cannot bind token for serviceaccount \(quotedText(target.name ?? "")) to pod "
                    + "running with different serviceaccount name.")
        }
        return (resource.kind.lowercased(), json)
    }
}
