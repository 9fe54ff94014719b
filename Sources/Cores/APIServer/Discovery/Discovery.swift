import JSON
import Objects

/// The endpoints that say what the server is and serves. They are the same for every snapshot.
extension APICore {
    func discover(
        _ request: APIRequest, _ target: RequestTarget, _ query: QueryParameters
    ) throws(StatusError) -> APIResponse {
        guard request.method == .get || request.method == .head else {
            throw StatusError.methodNotAllowed
        }
        let document = DiscoveryDocuments(registry: registry)
        switch target {
        case .health(let endpoint, let check):
            return health(endpoint, check: check, query)
        case .healthMetrics:
            return .text(healthMetrics)
        case .openIDConfiguration:
            return APIResponse(
                code: 200, headers: [.init("Cache-Control", "public, max-age=3600")],
                body: openIDConfiguration.bytes)
        case .version:
            return APIResponse(code: 200, body: JSON.indented(version.bytes))
        case .root:
            let list: JSON = ["paths": .array(paths.map(JSON.string))]
            return APIResponse(code: 200, body: JSON.indented(list.bytes))
        case .openAPIv2:
            let isBinary = SwaggerProtobuf.mediaTypes.contains(where: request.accept.contains)
            let bytes = isBinary ? openAPI.swaggerProtobuf() : openAPI.swagger()
            return .tagged(
                bytes, "\"\(OpenAPIDocuments.hash(bytes))\"", known: request.knownTag,
                contentType: isBinary ? SwaggerProtobuf.mediaType : "application/json")
        case .openAPIv3Index:
            return APIResponse(code: 200, body: openAPI.index())
        case .openAPIv3(let path):
            return try openAPIDocument(
                path, hash: query.first("hash"), known: request.knownTag)
        case .coreVersions, .groups:
            let format = try ResponseFormat(
                accept: request.accept, offer: .discovery, query: query)
            let isCore = if case .coreVersions = target { true } else { false }
            if format.shape == .aggregatedDiscovery {
                return aggregatedDiscovery.response(
                    core: isCore, contentType: format.contentType, known: request.knownTag)
            }
            let json =
                isCore
                ? document.coreVersions(at: configuration.serverAddress) : document.groupList
            return APIResponse(
                code: 200, contentType: format.contentType,
                headers: [.init("Vary", "Accept")], body: json.bytes)
        case .group(let name):
            guard let json = document.group(name) else { throw StatusError.unknownPath }
            return APIResponse(code: 200, body: json.bytes)
        case .resources(let group, let version):
            return APIResponse(
                code: 200, body: document.resources(group: group, version: version).bytes)
        default:
            return .noSuchPage
        }
    }

    private var version: JSON {
        let version = configuration.version
        return [
            "major": .string(version.major), "minor": .string(version.minor),
            "emulationMajor": .string(version.major), "emulationMinor": .string(version.minor),
            "minCompatibilityMajor": .string(version.major),
            "minCompatibilityMinor": .string(version.minCompatibilityMinor),
            "gitVersion": .string(version.gitVersion), "gitCommit": .string(version.gitCommit),
            "gitTreeState": "clean", "buildDate": .string(version.buildDate),
            "goVersion": "none", "compiler": .string(version.compiler),
            "platform": .string(version.platform),
        ]
    }

    /// A client that names the document's hash, as the index does, may keep it for a year.
    private func openAPIDocument(
        _ path: String, hash: String?, known: String?
    ) throws(StatusError) -> APIResponse {
        guard let bytes = openAPI.document(path), let current = openAPI.hash(path) else {
            throw StatusError.unknownPath
        }
        let tag = "\"\(current)\""
        guard let hash, !hash.isEmpty else { return .tagged(bytes, tag, known: known) }
        guard hash == current else {
            return APIResponse(
                code: 301, headers: [.init("Location", "/openapi/v3/\(path)?hash=\(current)")],
                body: [])
        }
        return .tagged(
            bytes, tag, known: known, caching: "public, immutable, max-age=31536000")
    }

    /// OpenID Connect Discovery 1.0 §3, as far as verifiers of tokens need it.
    private var openIDConfiguration: JSON {
        [
            "issuer": .string(configuration.tokenIssuer),
            "jwks_uri": .string(configuration.tokenIssuer + "/openid/v1/jwks"),
            "response_types_supported": ["id_token"], "subject_types_supported": ["public"],
            "id_token_signing_alg_values_supported": ["ES256"],
        ]
    }

    private var paths: [String] {
        let document = DiscoveryDocuments(registry: registry)
        var paths = ["/.well-known/openid-configuration", "/api", "/api/v1", "/apis"]
        for (group, versions) in document.groups where !group.isEmpty {
            paths.append("/apis/\(group)")
            paths += versions.map { "/apis/\(group)/\($0)" }
        }
        return paths + [
            "/flagz", "/healthz", "/livez", "/metrics", "/metrics/slis", "/openapi/v2",
            "/openapi/v3", "/openid/v1/jwks", "/readyz", "/statusz", "/version",
        ]
    }

    /// What Kubernetes does after its start and podmesh has done when it answers at all.
    private static let startHooks = [
        "start-apiserver-admission-initializer", "generic-apiserver-start-informers",
        "priority-and-fairness-config-consumer", "priority-and-fairness-filter",
        "start-system-namespaces-controller", "rbac/bootstrap-roles",
        "scheduling/bootstrap-system-priority-classes", "priority-and-fairness-config-producer",
        "bootstrap-controller",
    ]

    /// A daemon that answers at all is alive, and starting it anew would help nobody. It is ready
    /// when it knows who leads the log and has caught up with it once. The log goes by the name
    /// that probes ask for.
    private func healthChecks(of endpoint: String) -> (names: [String], failing: [String]) {
        let isReadiness = endpoint == "readyz"
        let names =
            ["ping", "log", "etcd"] + (isReadiness ? ["etcd-readiness", "informer-sync"] : [])
            + Self.startHooks.map { "poststarthook/" + $0 } + (isReadiness ? ["shutdown"] : [])
        var failing = hasLeader || endpoint == "livez" ? [] : ["etcd", "etcd-readiness"]
        if isReadiness, !hasBeenCurrent { failing.append("informer-sync") }
        return (names, failing)
    }

    /// What monitoring asks for every few seconds. How often a check has passed is not counted.
    private var healthMetrics: String {
        let name = "kubernetes_healthcheck"
        var text = """
            # HELP \(name) [STABLE] This metric records the result of a single healthcheck.
            # TYPE \(name) gauge

            """
        for endpoint in ["healthz", "livez", "readyz"] {
            let (checks, failing) = healthChecks(of: endpoint)
            for check in checks {
                let value = failing.contains(check) ? 0 : 1
                text += "\(name){name=\"\(check)\",type=\"\(endpoint)\"} \(value)\n"
            }
        }
        return text
    }

    private func health(
        _ endpoint: String, check: String?, _ query: QueryParameters
    ) -> APIResponse {
        let (checks, failing) = healthChecks(of: endpoint)
        if let check {
            guard checks.contains(check) else { return .noSuchPage }
            return failing.contains(check)
                ? .text("internal server error: \(check) failed\n", code: 500) : .text("ok")
        }
        let excluded = query.all("exclude")
        var text = ""
        for check in checks {
            text +=
                excluded.contains(check)
                ? "[+]\(check) excluded: ok\n"
                : failing.contains(check)
                    ? "[-]\(check) failed: reason withheld\n" : "[+]\(check) ok\n"
        }
        let unknown = excluded.filter { !checks.contains($0) }.map { "\"\($0)\"" }
        if !unknown.isEmpty {
            text += "warn: some health checks cannot be excluded: no matches for "
                + unknown.joined(separator: ",") + "\n"
        }
        if checks.contains(where: { failing.contains($0) && !excluded.contains($0) }) {
            return .text(text + "\(endpoint) check failed\n", code: 500)
        }
        guard query.first("verbose") != nil else { return .text("ok") }
        return .text(text + "\(endpoint) check passed\n")
    }
}

extension APIResponse {
    fileprivate static let noSuchPage = text("404 page not found\n", code: 404)

    fileprivate static func text(_ text: String, code: Int = 200) -> APIResponse {
        APIResponse(
            code: code, contentType: "text/plain; charset=utf-8", body: Array(text.utf8))
    }
}
