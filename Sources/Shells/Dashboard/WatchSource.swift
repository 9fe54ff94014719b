import JSON
import UserClient

/// Watches a resource, and resumes at its last revision on whichever node is in use.
///
/// It tells `BEGIN` with the `namespace` that it is limited to, every object as `ADDED`, and
/// `SYNCED`; then `ADDED`, `MODIFIED` and `DELETED`. A watch that is resumed tells `SYNCED` again.
struct WatchSource: Source {
    let pause: Duration = .milliseconds(100)
    private let root: String
    private let resource: String
    private let selector: String
    /// Nil for all namespaces.
    private var namespace: String?
    /// The namespace to watch when the user may not watch all.
    private let fallback: String?
    /// Nil until all objects have been told.
    private var revision: String?

    init(
        _ resource: String, under root: String = "/api/v1", selector: String = "",
        namespace: String? = nil, fallback: String? = nil
    ) {
        self.root = root
        self.resource = resource
        self.selector = selector
        self.namespace = namespace
        self.fallback = fallback
    }

    private var path: String {
        let scope: String = namespace.map { "/namespaces/\($0)" } ?? ""
        // Revision 0 takes the node's own state, which it also serves without a quorum.
        let start: String =
            revision ?? "0&sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
        return "\(root)\(scope)/\(resource)?watch=true&allowWatchBookmarks=true"
            + "&fieldSelector=\(selector)&resourceVersion=\(start)"
    }

    mutating func read(from client: APIClient, into sink: Sink) async throws {
        do {
            try await client.stream(path, lineBytesMax: Self.objectBytesMax) { lines in
                guard lines.isEmpty else {
                    return try await sink(lines.compactMap { try frame(of: $0) })
                }
                let scope: JSON = namespace.map(JSON.string) ?? .null
                let type: JSON = revision == nil ? "BEGIN" : "SYNCED"
                try await sink([["type": type, "namespace": scope]])
            }
        } catch let rejection as Rejection {
            revision = nil
            guard rejection.code == 403, namespace == nil, fallback != nil else { throw rejection }
            namespace = fallback
        }
    }

    private mutating func frame(of line: [UInt8]) throws -> JSON? {
        let event: JSON = try JSON(parsing: line, limits: .trusted)
        let object: JSON = event["object"] ?? [:]
        let metadata: JSON? = object["metadata"]
        switch event["type"]?.string {
        case "ERROR":
            throw Rejection(code: Int(clamping: object["code"]?.integer ?? 500), body: object.bytes)
        case "BOOKMARK":
            let isEnd: Bool = metadata?["annotations"]?["k8s.io/initial-events-end"] != nil
            if isEnd || revision != nil { revision = metadata?["resourceVersion"]?.string }
            return isEnd ? ["type": "SYNCED"] : .none
        default:
            if revision != nil { revision = metadata?["resourceVersion"]?.string }
            return ["type": event["type"] ?? .null, "object": ObjectTrimmer.trim(object)]
        }
    }
}
