import APISchema
import APIServer
import Base
import JSON
import Kubelet
import Objects

extension ServerCore {
    mutating func requestToken(
        _ ticket: Ticket, _ request: TokenRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch tokenIssue(for: request, of: configuration.name) {
        case .success(let issue): out.append(.issuePodToken(ticket, issue))
        case .failure(let error): node.stepKubelet(.token(ticket, .failure(error)), at: now)
        }
    }

    /// A kubelet gets a token by the same rules as a client that asks for one in its name.
    mutating func tokenIssue(
        for request: TokenRequest, of name: MachineName
    ) -> Result<TokenIssue, StatusError> {
        guard [request.namespace, request.serviceAccount].allSatisfy(Self.isPathSegment) else {
            return .failure(StatusError(.badRequest, "invalid name of a ServiceAccount"))
        }
        let audiences: JSON = request.audience.isEmpty ? [] : [.string(request.audience)]
        let body: JSON = [
            "apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest",
            "spec": [
                "audiences": audiences,
                "expirationSeconds": .integer(request.expirationSeconds),
                "boundObjectRef": [
                    "apiVersion": "v1", "kind": "Pod", "name": .string(request.podName),
                    "uid": .string(request.podUID),
                ],
            ],
        ]
        let path =
            "/api/v1/namespaces/\(request.namespace)/serviceaccounts/"
            + "\(request.serviceAccount)/token"
        let post = APIRequest(
            .post, path, contentType: "application/json", body: body.bytes,
            credential: .user(.machine(name.text)))
        // What the API keeps of a Store cannot go back to an earlier state.
        let current: APICore? = node.isRecalling ? node.api : nil
        defer { if let current { node.api = current } }
        switch node.api.handle(post, snapshot: node.localSnapshot, at: node.wallTime) {
        case .issueToken(let issue): return .success(issue)
        case .respond(let response):
            let message = (try? JSON(parsing: response.body))?["message"]?.string
            return .failure(StatusError(.notFound, message ?? Self.noToken))
        case .commit, .watch, .stream, .proxy, .usage, .metrics, .openIDKeys, .gossip,
            .failover, .ask:
            return .failure(StatusError(.internalError, Self.noToken))
        }
    }

    private static let noToken: String = "failed to issue a ServiceAccount token"

    private static func isPathSegment(_ name: String) -> Bool {
        StringFormat.dnsSubdomain.faults(of: name).isEmpty
    }
}
