package import APIResources
import Base
import Objects

/// What metrics tell of a request. There are few kinds, whatever clients send: who names nothing
/// that is served asks for no resource.
package struct RequestKind: Hashable, Sendable {
    /// Kubernetes' verbs of metrics, which are neither methods nor the verbs of roles.
    package enum Verb: UInt8, Sendable {
        case get, list, watch, post, put, patch, apply, delete
        /// A stream to somebody behind the server.
        case connect
        case other
    }

    /// How much a request is about; `none` when it is about no resource.
    package enum Scope: UInt8, Sendable {
        case none, resource, namespace, cluster
    }

    package enum DryRun: UInt8, Sendable {
        case none, all, invalid
    }

    package let verb: Verb
    package let scope: Scope
    package let dryRun: DryRun
    /// The place in ``RequestKinds/subjects``.
    package let subject: Int

    /// Whether the answer goes on until somebody ends it.
    package var isLongRunning: Bool { verb == .watch || verb == .connect }

    /// The same of a request that was refused before anybody looked at what it is about. So nobody
    /// makes kinds who may do nothing.
    package var withoutSubject: RequestKind {
        let isRead = isLongRunning || verb == .list
        return RequestKind(verb: isRead ? .get : verb, scope: .none, dryRun: .none, subject: 0)
    }
}

/// Finds out the kinds of requests. It is asked of each one, so it makes nothing.
package struct RequestKinds: Sendable {
    /// What a path may name.
    package struct Subject: Sendable {
        package var group = ""
        package var version = ""
        package var resource = ""
        package var subresource = ""
        package var isDeprecated = false
        fileprivate var isStream = false
    }

    /// The first is none.
    package let subjects: [Subject]
    private let positions: [UInt64: Int]

    package init(_ registry: ResourceRegistry = .builtIn) {
        var subjects = [Subject()]
        var positions: [UInt64: Int] = [:]
        let definitions =
            registry.definitions + ReviewKind.all.map(\.definition)
            + UsageKind.all.map(\.definition)
        for definition in definitions {
            let resource = definition.resource
            for subresource in [""] + definition.subresources.map(\.name) {
                let root = resource.group.isEmpty ? "api" : "apis/\(resource.group)"
                let path = "\(root)/\(resource.version)/\(resource.plural)/\(subresource)"
                positions[PathParts(path).reduce(0, Self.join)] = subjects.count
                subjects.append(
                    Subject(
                        group: resource.group, version: resource.version,
                        resource: resource.plural, subresource: subresource,
                        isDeprecated: definition.deprecation != nil,
                        isStream: Action.streams.contains(subresource)))
            }
        }
        self.subjects = subjects
        self.positions = positions
    }

    package func kind(of request: APIRequest) -> RequestKind {
        var parts = PathParts(request.path)
        // Nothing stands before the first slash.
        _ = parts.next()
        let root = parts.next() ?? 0
        var key = Self.join(0, root)
        if root == Self.groups { key = Self.join(key, parts.next() ?? 0) }
        key = Self.join(key, parts.next() ?? 0)
        var (plural, name, subresource) = (parts.next(), parts.next(), parts.next())
        var isInNamespace = false
        if plural == Self.namespaces, let inner = subresource, inner != Self.status,
            inner != Self.finalize
        {
            isInNamespace = true
            plural = inner
            name = parts.next()
            subresource = parts.next()
        }
        key = Self.join(key, plural ?? 0)
        if let subresource { key = Self.join(key, subresource) }
        let subject = positions[key] ?? 0
        var scope = RequestKind.Scope.none
        if subject != 0 {
            let isAboutOne = name != nil || request.method == .post
            scope = isAboutOne ? .resource : isInNamespace ? .namespace : .cluster
        }
        return RequestKind(
            verb: subjects[subject].isStream ? .connect : Self.verb(of: request, scope),
            scope: scope, dryRun: Self.dryRun(request), subject: subject)
    }

    private static func verb(
        of request: APIRequest, _ scope: RequestKind.Scope
    ) -> RequestKind.Verb {
        switch request.method {
        case .get, .head:
            if scope != .none, let watch = parameter("watch=", in: request.query),
                !["0", "false"].contains(String(watch))
            {
                return .watch
            }
            return scope == .namespace || scope == .cluster ? .list : .get
        case .post: return .post
        case .put: return .put
        case .patch:
            return request.contentType.hasBytePrefix("application/apply-patch") ? .apply : .patch
        case .delete: return .delete
        case .options, .other: return .other
        }
    }

    private static func dryRun(_ request: APIRequest) -> RequestKind.DryRun {
        guard let value = parameter("dryRun=", in: request.query) else { return .none }
        return value == "All" ? .all : .invalid
    }

    /// The value of a parameter, as it came.
    private static func parameter(_ name: String, in query: String) -> Substring? {
        var rest = query.utf8[...]
        while !rest.isEmpty {
            let end = rest.firstIndex(of: UInt8(ascii: "&"))
            if rest.starts(with: name.utf8) {
                return Substring(rest[..<(end ?? rest.endIndex)].dropFirst(name.utf8.count))
            }
            guard let end else { return nil }
            rest = rest[rest.index(after: end)...]
        }
        return nil
    }

    // MARK: Paths as numbers

    private static let groups = PathParts.number(of: "apis")
    private static let namespaces = PathParts.number(of: "namespaces")
    private static let status = PathParts.number(of: "status")
    private static let finalize = PathParts.number(of: "finalize")

    private static func join(_ path: UInt64, _ part: UInt64) -> UInt64 {
        (path ^ part) &* PathParts.prime
    }
}

/// The parts of a path between its slashes, each as a number that is made of its bytes (FNV-1a).
/// Whoever finds other bytes for the number of a resource is counted under its name, which harms
/// nobody.
private struct PathParts: Sequence, IteratorProtocol {
    static let prime: UInt64 = 0x100_0000_01B3
    private static let start: UInt64 = 0xCBF2_9CE4_8422_2325

    private var bytes: String.UTF8View.Iterator

    init(_ path: String) { bytes = path.utf8.makeIterator() }

    static func number(of part: String) -> UInt64? {
        var parts = PathParts(part)
        return parts.next()
    }

    /// A slash at the end is passed over.
    mutating func next() -> UInt64? {
        guard var byte = bytes.next() else { return nil }
        var number = Self.start
        while byte != UInt8(ascii: "/") {
            number = (number ^ UInt64(byte)) &* Self.prime
            guard let following = bytes.next() else { break }
            byte = following
        }
        return number
    }
}
