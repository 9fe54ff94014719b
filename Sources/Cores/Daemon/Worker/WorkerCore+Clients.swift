import APIServer
import Base
import Gossip
import Identity
import Liveness
import Objects

/// Connects ``WorkerGate`` to the API and the feed.
extension WorkerCore {
    mutating func onArrival(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        // What a server forwards has passed its flow control.
        if APICore.isExempt(request) { return onRequest(ticket, request, at: now, into: &out) }
        let access: KubeletAccess? = node.api.kubeletAccess(
            of: request, on: node.configuration.name.text)
        switch (gate.onArrival(access, at: now), access) {
        case (.reject(let error), _): out.append(.respond(ticket, .status(error)))
        case (_, nil): onRequest(ticket, request, at: now, into: &out)
        case (.serve, _): serveAuthorized(ticket, request, at: now, into: &out)
        case (.review, let access?):
            if let obstacle = reviewObstacle {
                let error: StatusError = StatusError(
                    .serviceUnavailable, obstacle, retryAfterSeconds: 1)
                return onReview(of: access, .failure(error), ticket, request, at: now, into: &out)
            }
            askServer(.review(access), for: .client(ticket, request, access), at: now, into: &out)
        }
    }

    mutating func onReview(
        of access: KubeletAccess, _ result: WorkerResult, _ ticket: Ticket, _ request: APIRequest,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        if let error = gate.onReview(of: access, result, at: now) {
            return out.append(.respond(ticket, .status(error)))
        }
        serveAuthorized(ticket, request, at: now, into: &out)
    }

    private var reviewObstacle: String? {
        guard let upstream else { return "this worker has no server to authorize the request" }
        // It would drop the request and end the session, which renews this worker's lease.
        return node.gossip[upstream]?.isTooOld == true
            ? Release.rejection(ofNode: upstream.text) : nil
    }

    /// Serves the request as if a server had forwarded it.
    private mutating func serveAuthorized(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        var request: APIRequest = request
        request.credential = .user(.system("apiserver"))
        onRequest(ticket, request, at: now, into: &out)
    }
}
