import APIResources
import APIServer
import Base

/// Writes that webhooks must be asked about wait in the table like all others.
extension ServerCore {
    mutating func ask(
        _ calls: [WebhookCall], _ answers: WebhookAnswers, _ number: Ticket, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        if case .client(let ticket, _) = node.pending[number]?.origin, !hasRoomToWait {
            node.pending.remove(number)
            out.append(.respond(ticket, .status(Self.tooManyRequests)))
            return
        }
        guard !calls.isEmpty else {
            // Costly policies go on after a pause, in which others have the scan thread.
            node.pending.suspend(number, for: answers, until: now)
            let end: Instant = now + configuration.limits.retryPause
            return node.pending.setPhase(number, .pausing, attention: end)
        }
        let longest = calls.map(\.timeout).max() ?? .zero
        node.pending.suspend(
            number, for: answers, until: now + longest + configuration.limits.writeTimeout)
        for call in calls { out.append(.callWebhook(number, call)) }
    }

    /// A webhook that does not answer leaves half of the table to requests that need none.
    private var hasRoomToWait: Bool {
        node.pending.clientCount <= configuration.limits.pendingMax / 2
            && node.pending.bytes <= configuration.limits.pendingBytesMax / 2
    }

    mutating func onWebhookAnswered(
        _ number: Ticket, _ uid: String, _ answer: WebhookAnswer, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        if let audience = watches.hear(answer, to: uid, number) {
            return advanceWatch(audience, into: &out)
        }
        guard node.pending.hear(answer, to: uid, number) else { return }
        evaluate(number, at: now, into: &out)
    }
}
