import APISchema
import APIServer
import Base
import Identity
import JSON
import Kubelet
import Objects

/// The kubelet that waits for a Pod's token.
enum TokenRecipient: Sendable {
    case local(Ticket)
    case worker(WorkerCall)
}

extension ServerCore {
    mutating func requestToken(
        _ ticket: Ticket, _ request: TokenRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        accept(.token(.local(ticket), request), at: now, into: &out)
    }

    mutating func issueToken(
        _ request: TokenRequest, to recipient: TokenRecipient, _ number: Ticket, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        let name: MachineName =
            if case .worker(let call) = recipient { call.worker } else { configuration.name }
        switch outcome(of: request, by: name, after: node.pending.answers(for: number)) {
        case .issueToken(let issue):
            node.pending.remove(number)
            switch recipient {
            case .local(let ticket): out.append(.issuePodToken(ticket, issue))
            case .worker(let call): out.append(.signForWorker(call, .token(issue)))
            }
        case .ask(let calls, let answers): ask(calls, answers, number, at: now, into: &out)
        case .respond(let response):
            let message: String =
                (try? JSON(parsing: response.body))?["message"]?.string ?? Self.noToken
            denyToken(to: recipient, StatusError(.notFound, message), number, at: now)
        case .commit, .watch, .stream, .proxy, .usage, .metrics, .openIDKeys, .gossip, .failover,
            .inspect:
            denyToken(to: recipient, StatusError(.internalError, Self.noToken), number, at: now)
        }
    }

    mutating func denyToken(
        to recipient: TokenRecipient, _ error: StatusError, _ number: Ticket, at now: Instant
    ) {
        node.pending.remove(number)
        switch recipient {
        case .local(let ticket): node.stepKubelet(.token(ticket, .failure(error)), at: now)
        case .worker(let call): feeds.respond(to: call, .failure(error))
        }
    }

    /// A kubelet gets a token by the same rules as a client that asks for one in its name.
    private mutating func outcome(
        of request: TokenRequest, by name: MachineName, after answers: WebhookAnswers?
    ) -> APIOutcome {
        guard [request.namespace, request.serviceAccount].allSatisfy(Self.isPathSegment) else {
            return .respond(.status(StatusError(.badRequest, "invalid name of a ServiceAccount")))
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
        return node.api.handle(
            post, snapshot: node.localSnapshot, at: node.wallTime, after: answers)
    }

    private static let noToken: String = "failed to issue a ServiceAccount token"

    private static func isPathSegment(_ name: String) -> Bool {
        StringFormat.dnsSubdomain.faults(of: name).isEmpty
    }
}
