import Base
import JSON

/// A request as it came from a client, with the transport taken off: the shell has read the whole
/// body, converted a YAML body to JSON, and checked signatures.
package struct APIRequest: Sendable, Equatable {
    package enum Method: String, Sendable {
        case get = "GET"
        case head = "HEAD"
        case post = "POST"
        case put = "PUT"
        case patch = "PATCH"
        case delete = "DELETE"
        /// Only proxies take it.
        case options = "OPTIONS"
        /// Any other; it is answered 405.
        case other
    }

    package var method: Method
    /// The path before the `?`, percent-encoded as it came.
    package var path: String
    /// What follows the `?`, or empty.
    package var query: String
    package var accept: String
    package var contentType: String
    package var userAgent: String
    package var body: [UInt8]
    /// What a body in YAML said twice, in the words of Go's reader of YAML.
    package var repetitions: [String] = []
    package var credential: Credential
    package var impersonation: Impersonation?
    /// Whether the client asks to leave HTTP (WebSocket, SPDY), as exec, attach and port-forward
    /// must.
    package var isUpgrade: Bool
    /// For a TokenReview: the claims of the token in its body, once the shell has found the
    /// signature good; nil when it has not.
    package var reviewedClaims: [UInt8]?
    /// The ETag of the answer that the client has (`If-None-Match`).
    package var knownTag: String?
    /// The shell serves this path by rules of its own.
    package var bypassesAuthorizer = false
    /// On a worker, the credentials of a client that is anonymous until a server has reviewed them.
    package var unreviewedClient: KubeletAccess.Client?
    /// Whether the path was one below `/watch/`.
    private let isWatchPath: Bool

    package init(
        _ method: Method, _ path: String, query: String = "", accept: String = "",
        contentType: String = "", userAgent: String = "", body: [UInt8] = [],
        credential: Credential, impersonation: Impersonation? = nil, isUpgrade: Bool = false
    ) {
        self.method = method
        if method == .get, let watched = Self.watched(path) {
            self.path = watched
            self.query = query.isEmpty ? "watch=true" : "watch=true&" + query
            isWatchPath = true
        } else {
            isWatchPath = false
            self.path = path
            self.query = query
        }
        self.accept = accept
        self.contentType = contentType
        self.userAgent = userAgent
        self.body = body
        self.credential = credential
        self.impersonation = impersonation
        self.isUpgrade = isUpgrade
    }

    /// Whether a person reads the answer, who wants JSON over several lines: one who says so, or
    /// one before a program that shows what it gets.
    package var isReadByPerson: Bool {
        if query.utf8.contains(UInt8(ascii: "y")),
            let text = try? QueryParameters(query).first("pretty"), !text.isEmpty
        {
            return text == "true" || text == "1"
        }
        return ["curl", "Wget", "Mozilla/5.0"].contains(where: userAgent.hasBytePrefix)
    }

    /// Whether changes are asked for. Those of one object are told below `/watch/` alone; beside
    /// its own path the parameter means nothing.
    func isWatch(of target: ResourceTarget, _ query: QueryParameters) -> Bool {
        target.subresource == nil && query.bool("watch") && (target.name == nil || isWatchPath)
    }

    /// What `/api/v1/watch/…` and `/apis/GROUP/VERSION/watch/…` watch: the old way to ask for it.
    private static func watched(_ path: String) -> String? {
        let isGroup = path.hasBytePrefix("/apis/")
        guard path.utf8.count > 14, isGroup || path.hasBytePrefix("/api/v1/watch/") else {
            return nil
        }
        let slashes = path.utf8.indices.lazy.filter { path.utf8[$0] == UInt8(ascii: "/") }
        guard let start = slashes.dropFirst(isGroup ? 3 : 2).first,
            path[start...].hasBytePrefix("/watch/")
        else { return nil }
        return String(path[..<start]) + path[start...].dropFirstBytes("/watch".utf8.count)
    }
}

/// A whole answer.
package struct APIResponse: Sendable, Equatable {
    package struct Header: Sendable, Equatable {
        package var name: String
        package var value: String

        package init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    package var code: Int
    /// `application/yaml` stands over a body of JSON, of which ``sentBody`` makes YAML.
    package var contentType: String
    package var headers: [Header]
    private var text: [UInt8]
    /// Stands in place of the text; ``ListPieces`` writes it.
    var longList: LongList?
    /// What the audit log is to hold besides the answer.
    var auditAnnotations: [AuditAnnotation] = []

    package init(
        code: Int, contentType: String = "application/json", headers: [Header] = [],
        body: [UInt8]
    ) {
        self.code = code
        self.contentType = contentType
        self.headers = headers
        text = body
    }

    /// This writes a long list at once, which a server must leave to ``ListPieces``.
    package var body: [UInt8] {
        get { longList.map { $0.bytes(of: $0.list.piece(from: 0, bytesMin: .max)) } ?? text }
        set { (text, longList) = (newValue, nil) }
    }

    /// The length of the body; zero for a long list, which is not written yet.
    package var writtenBytes: Int { text.count }

    /// The body as the client gets it.
    package var sentBody: [UInt8] {
        guard contentType == "application/yaml" else { return body }
        return (try? JSON(parsing: body, limits: .trusted))?.yaml ?? body
    }
}
