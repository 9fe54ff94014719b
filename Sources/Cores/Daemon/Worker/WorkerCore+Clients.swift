import APIServer
import Base
import Objects

/// Connects ``WorkerGate`` to the API and the feed.
extension WorkerCore {
    private static let noReviewer: StatusError = StatusError(
        .serviceUnavailable,
        "this worker needs a server of version 0.17 or later to authorize the request",
        retryAfterSeconds: 1)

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
        case (.review, let access?) where canReview:
            askServer(.review(access), for: .client(ticket, request, access), at: now, into: &out)
        case (.review, let access?):
            onReview(of: access, .failure(Self.noReviewer), ticket, request, at: now, into: &out)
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

    /// An older server would drop the request, and end the session at the gap.
    private var canReview: Bool {
        guard let upstream, let server = node.object(ObjectKey(.nodes, name: upstream.text)) else {
            return false
        }
        return Node(server).release.supports(.workerKubeletAPI)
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
