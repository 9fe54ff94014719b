import Base
package import JSON
package import Objects

/// What only the keys of the cluster's authority can make.
package enum SigningRequest: Sendable, Equatable {
    /// A client's certificate, as the spec of a `v1.CertificateSigningRequest` describes it.
    case certificate(JSON)
    /// A token with these claims.
    case token(claims: JSON)
}

/// A certificate in PEM, or a token.
package typealias SigningResult = Result<String, SigningRefusal>

/// What was asked of the keys and is not written yet. It ends with the term.
struct SignatureMemory: Sendable {
    /// After so long without an answer it is asked again.
    static let answerTimeMax = Span.seconds(10)

    private struct Entry: Sendable {
        var ticket: Ticket
        var request: SigningRequest
        var askedAt: Instant
        var answer: SigningResult?
    }

    private var entries: [WorkItem: Entry] = [:]

    /// What an item has asked for, and the answer.
    func answered(to item: WorkItem) -> (request: SigningRequest, answer: SigningResult)? {
        guard let entry = entries[item], let answer = entry.answer else { return nil }
        return (entry.request, answer)
    }

    /// Forgets what is not wanted any more. True when the request must go out.
    mutating func note(
        _ request: SigningRequest?, of item: WorkItem, _ ticket: Ticket, at now: Instant
    ) -> Bool {
        guard let request else {
            entries[item] = nil
            return false
        }
        if let entry = entries[item], entry.request == request, entry.answer == nil,
            now - entry.askedAt < Self.answerTimeMax
        {
            return false
        }
        entries[item] = Entry(ticket: ticket, request: request, askedAt: now)
        return true
    }

    /// The item that has waited for the answer.
    mutating func take(_ answer: SigningResult, to ticket: Ticket) -> WorkItem? {
        guard let item = entries.first(where: { $0.value.ticket == ticket })?.key else {
            return nil
        }
        entries[item]?.answer = answer
        return item
    }
}

extension ControlCore {
    mutating func onSigned(_ ticket: Ticket, _ answer: SigningResult) {
        guard isLeading, let item = signatures.take(answer, to: ticket) else { return }
        enqueue(item)
    }

    /// Asks for the signature that a reconciliation wants, unless it is under way.
    mutating func requestSignature(
        _ request: SigningRequest?, for item: WorkItem, _ now: Instant,
        _ out: inout Outbox<ControlEffect>
    ) {
        guard item.controller == .certificates || item.controller == .accountTokens else { return }
        let ticket = tickets.next()
        guard signatures.note(request, of: item, ticket, at: now), let request else { return }
        out.append(.sign(ticket, request))
    }
}

extension ControlContext {
    /// The answer to exactly this request.
    func answer(to request: SigningRequest) -> SigningResult? {
        signature?.request == request ? signature?.answer : nil
    }
}
