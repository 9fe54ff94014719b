import Base
import JSON
import Objects

/// A page for people who look for what is wrong with a server (KEP-4827, KEP-4828). Programs may
/// have it as a document of `config.k8s.io`.
enum DebuggingPage: String, Sendable {
    case status = "statusz"
    case flags = "flagz"
}

extension APICore {
    func debug(
        _ page: DebuggingPage, _ request: APIRequest, at now: WallTime
    ) throws(StatusError) -> APIResponse {
        guard request.method == .get || request.method == .head else {
            throw StatusError.methodNotAllowed
        }
        let kind: String =
            page.rawValue.prefix(1).uppercased() + page.rawValue.dropFirst()
        for part in (request.accept.isEmpty ? "*/*" : request.accept).splitBytes(separator: ",") {
            let range = MediaRange(part)
            let version = range.parameters["v"] ?? ""
            switch range.type {
            case "text/plain", "text/*", "*/*":
                return APIResponse(
                    code: 200, contentType: "text/plain; charset=utf-8",
                    body: Array(text(of: page, at: now).utf8))
            case "application/json"
            where range.parameters["g"] == "config.k8s.io" && range.parameters["as"] == kind
                && ["v1alpha1", "v1beta1"].contains(version):
                var document: JSON = [
                    "kind": .string(kind), "apiVersion": .string("config.k8s.io/\(version)"),
                    "metadata": ["name": "kube-apiserver"],
                ]
                for (name, value) in fields(of: page, at: now) { document[name] = value }
                return APIResponse(code: 200, body: document.bytes)
            default: break
            }
        }
        throw StatusError(
            .notAcceptable,
            "only the following media types are accepted: text/plain, "
                + "application/json;g=config.k8s.io;v=v1beta1;as=\(kind)")
    }

    private func fields(of page: DebuggingPage, at now: WallTime) -> [(String, JSON)] {
        let version = configuration.version
        switch page {
        case .status:
            return [
                ("startTime", .string(startedAt.rfc3339)),
                ("uptimeSeconds", .integer(max(0, now.seconds - startedAt.seconds))),
                ("binaryVersion", .string(version.gitVersion)),
                ("emulationVersion", .string("\(version.major).\(version.minor)")),
                (
                    "paths",
                    ["/healthz", "/livez", "/metrics", "/readyz", "/statusz", "/version"]
                ),
            ]
        case .flags:
            var flags: JSON = [:]
            for (name, value) in self.flags { flags[name] = .string(value) }
            return [("flags", flags)]
        }
    }

    /// What Kubernetes' flags would have to be for a server that does the same.
    private var flags: [(String, String)] {
        let ports = configuration.nodePorts
        return [
            ("allow-privileged", "true"), ("anonymous-auth", "true"),
            ("authorization-mode", "[Node,RBAC]"), ("enable-priority-and-fairness", "true"),
            ("profiling", "false"), ("service-account-issuer", "[\(configuration.tokenIssuer)]"),
            ("service-cluster-ip-range", "\(configuration.serviceNetwork)"),
            ("service-node-port-range", "\(ports.lowerBound)-\(ports.upperBound)"),
        ]
    }

    private func text(of page: DebuggingPage, at now: WallTime) -> String {
        let lines =
            page == .flags
            ? flags.map { "\($0)=\($1)" }
            : fields(of: page, at: now).map { name, value in
                "\(name): \(value.string ?? String(decoding: value.bytes, as: UTF8.self))"
            }
        return """

            kube-apiserver \(page.rawValue)
            Warning: This endpoint is not meant to be machine parseable, has no formatting \
            compatibility guarantees and is for debugging purposes only.

            \(lines.joined(separator: "\n"))

            """
    }
}
