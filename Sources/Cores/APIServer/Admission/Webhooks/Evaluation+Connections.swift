import APIResources
import APISchema
import Base
import JSON
import Objects

/// Connections to containers and to servers behind the API: webhooks and policies hear of their
/// options, may change these, and may refuse.
extension Evaluation {
    /// What becomes of a request for a stream. Logs are only read.
    mutating func connect(
        _ kind: StreamKind, _ target: ResourceTarget, _ query: QueryParameters,
        _ request: APIRequest
    ) throws(StatusError) -> APIOutcome {
        guard isJudged, kind != .log else { return try stream(kind, target, query, request) }
        let options: JSON = Self.options(of: kind, target, query)
        let changed: JSON = try admitted(options, target)
        guard changed != options else { return try stream(kind, target, query, request) }
        let wanted: QueryParameters = QueryParameters(options: changed)
        return try stream(kind, target, wanted, request)
            .admitted(as: "\(request.path)?\(wanted.text)")
    }

    private static func options(
        of kind: StreamKind, _ target: ResourceTarget, _ query: QueryParameters
    ) -> JSON {
        var options: JSON = options(of: target)
        guard kind != .portForward else {
            let ports: [Int64] = query.all("ports").flatMap { $0.splitBytes(separator: ",") }
                .compactMap { Int64($0) }
            if !ports.isEmpty { options["ports"] = .array(ports.map(JSON.integer)) }
            return options
        }
        for name in ["stdin", "stdout", "stderr", "tty"] where query.bool(name) {
            options[name] = true
        }
        if let container = query.first("container"), !container.isEmpty {
            options["container"] = .string(container)
        }
        if kind == .exec { options["command"] = .array(query.all("command").map(JSON.string)) }
        return options
    }

    /// What becomes of a request that is to be passed on.
    mutating func connect(
        toProxy target: ResourceTarget, _ path: String, _ request: APIRequest
    ) throws(StatusError) -> APIOutcome {
        guard isJudged else { return try proxy(target, path, request) }
        // The server behind the proxy reads `/%61dmin` as `/admin`, and so must a policy.
        guard let bytes = QueryParameters.decodedBytes(path[...].utf8, plusIsSpace: false) else {
            throw StatusError(.badRequest, "the path contains an invalid URL escape")
        }
        let plain: String = String(decoding: bytes, as: UTF8.self)
        var options: JSON = Self.options(of: target)
        if !plain.isEmpty { options["path"] = .string(plain) }
        let wanted: String = try admitted(options, target).text("path")
        guard !wanted.isExactly(plain) else { return try proxy(target, path, request) }
        let rest: String = (wanted.hasBytePrefix("/") ? "" : "/") + QueryParameters.encoded(wanted)
        var changed: APIRequest = request
        changed.path = String(request.path.dropLastBytes(path.utf8.count)) + rest
        return try proxy(target, rest, changed).admitted(as: "\(changed.path)?\(changed.query)")
    }

    private static func options(of target: ResourceTarget) -> JSON {
        ["kind": .string(target.subresource?.kind ?? ""), "apiVersion": "v1"]
    }

    private mutating func admitted(
        _ options: JSON, _ target: ResourceTarget
    ) throws(StatusError) -> JSON {
        let changed = try mutated(.connect, target, options)
        try askWebhooks(.connect, target, changed)
        return changed
    }
}

extension APIOutcome {
    fileprivate func admitted(as uri: String) -> APIOutcome {
        switch self {
        case .stream(var stream):
            stream.admittedURI = uri
            return .stream(stream)
        case .proxy(var proxied):
            proxied.admittedURI = uri
            return .proxy(proxied)
        default: return self
        }
    }
}
