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
        let outcome = try stream(kind, target, query, request)
        guard isJudged, case .stream(let stream) = outcome, kind != .log else { return outcome }
        var options = Self.options(of: target)
        switch stream.kind {
        case .log: return outcome
        case .exec(let wanted), .attach(let wanted):
            for (name, isWanted) in [
                ("stdin", wanted.stdin), ("stdout", wanted.stdout), ("stderr", wanted.stderr),
                ("tty", wanted.tty),
            ] where isWanted { options[name] = true }
            if let container = query.first("container"), !container.isEmpty {
                options["container"] = .string(container)
            }
            if !wanted.command.isEmpty {
                options["command"] = .array(wanted.command.map(JSON.string))
            }
        case .portForward(let ports):
            options["ports"] = .array(ports.map { .integer(Int64($0)) })
        }
        let changed = try admitted(options, target)
        guard changed != options else { return outcome }
        return try self.stream(kind, target, QueryParameters(options: changed), request)
    }

    /// What becomes of a request that is to be passed on.
    mutating func connect(
        toProxy target: ResourceTarget, _ path: String, _ request: APIRequest
    ) throws(StatusError) -> APIOutcome {
        let outcome = try proxy(target, path, request)
        guard isJudged, case .proxy(var proxied) = outcome else { return outcome }
        var options = Self.options(of: target)
        options["path"] = .string(proxied.path)
        let wanted = try admitted(options, target).text("path")
        proxied.path = wanted.hasBytePrefix("/") ? wanted : "/" + wanted
        return .proxy(proxied)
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
