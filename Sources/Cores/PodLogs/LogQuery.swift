package import Base
package import JSON
package import Objects
package import Patterns

/// What a server asks each node for.
package struct LogQuery: Sendable, Codable {
    package static let tailMax: Int = 100_000
    private static let patternBytesMax: Int = 1_024
    private static let patternSizeMax: Int = 2_000

    package let namespace: String
    /// Nil for a namespace that is gone. Only cluster-wide rights reach those logs.
    package var namespaceUID: String?
    package var namespaceCreatedAt: WallTime?
    package var pod: String?
    /// One of them must be among a Pod's ``LogRecord/workloads``, unless there are none.
    package var workloads: [String] = []
    package var selector: String = ""
    package var container: String?
    /// By each node's own clock, which also stamps its lines.
    package var since: Span?
    package var from: LogTime = 0
    package var through: LogTime = .max
    package var grep: String?
    package var tail: Int?
    package var follows: Bool = false

    package init(namespace: String) { self.namespace = namespace }

    package func matcher() throws(StatusError) -> LineMatcher? {
        guard let grep else { return nil }
        let tooLarge: StatusError = StatusError(.badRequest, "--grep is too large; simplify it")
        guard grep.utf8.count <= Self.patternBytesMax else { throw tooLarge }
        let pattern: Pattern
        do {
            pattern = try Pattern(grep)
        } catch {
            throw StatusError(.badRequest, "--grep: \(error); it takes the syntax of RE2")
        }
        guard pattern.size <= Self.patternSizeMax else { throw tooLarge }
        return LineMatcher(pattern)
    }

    /// The earliest time that a line may have, or nil if the Pod is not asked for. The selector is
    /// left to the caller.
    ///
    /// The rights to a namespace do not reach the logs of an earlier one of that name.
    package func start(for record: LogRecord) -> LogTime? {
        guard workloads.isEmpty || workloads.contains(where: record.workloads.contains) else {
            return nil
        }
        guard let namespaceUID else { return 0 }
        guard let uid = record.namespaceUID else { return namespaceCreatedAt?.logTime }
        return uid == namespaceUID ? 0 : nil
    }
}

/// The name of a Pod's log directory: `NAMESPACE_POD_UID`.
package struct LogDirectoryName: Sendable {
    package let namespace: String
    package let pod: String
    package let uid: String

    package init?(_ text: String) {
        let parts: [String] = text.splitBytes(separator: "_").map(String.init)
        guard parts.count == 3 else { return nil }
        (namespace, pod, uid) = (parts[0], parts[1], parts[2])
    }
}

/// What a node notes beside a Pod's logs, so that they are found when the Pod is gone.
package struct LogRecord: Sendable, Equatable {
    package var namespaceUID: String?
    package var labels: [String: String] = [:]
    /// Such as `ReplicaSet/web-5d9c` and `Deployment/web`.
    package var workloads: [String] = []

    package init(
        namespaceUID: String? = nil, labels: [String: String] = [:], workloads: [String] = []
    ) {
        (self.namespaceUID, self.labels, self.workloads) = (namespaceUID, labels, workloads)
    }

    package init(_ json: JSON) {
        self.init(
            namespaceUID: json["namespaceUID"]?.string, labels: json["labels"].stringMap,
            workloads: json["workloads"].strings)
    }

    package var json: JSON {
        [
            "namespaceUID": namespaceUID.map(JSON.string) ?? .null,
            "labels": .object(JSONObject(labels.sorted(by: <).map { ($0, .string($1)) })),
            "workloads": .array(workloads.map(JSON.string)),
        ]
    }
}
