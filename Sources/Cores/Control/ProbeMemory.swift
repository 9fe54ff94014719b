import Base
import Objects

/// The newest answers of the servers that extend the API. They end with the term.
struct ProbeMemory: Sendable {
    /// After so long without an answer it is asked again.
    static let answerTimeMax = Span.seconds(30)

    private struct Entry: Sendable {
        var probe: ExtensionProbe
        var ticket: Ticket
        /// Nil while nobody waits for an answer.
        var askedAt: Instant?
        /// The newest one.
        var answer: Answer?
    }

    struct Answer: Sendable {
        /// Why the server does not count as available; nil when it does.
        var refusal: String?
        /// How often in a row it did not.
        var failures: Int
        /// From when it is asked again.
        var isGoodUntil: Instant
    }

    private static let period = Span.seconds(30)
    private static let pauseMin = Span.milliseconds(500)

    private var entries: [ObjectKey: Entry] = [:]

    /// The newest question, and its answer once there is one.
    func answer(about key: ObjectKey) -> (probe: ExtensionProbe, answer: Answer?)? {
        entries[key].map { ($0.probe, $0.answer) }
    }

    mutating func forget(_ key: ObjectKey) { entries[key] = nil }

    /// True when the question must go out: nobody waits for its answer already.
    mutating func note(
        _ probe: ExtensionProbe, about key: ObjectKey, _ ticket: Ticket, at now: Instant
    ) -> Bool {
        let known = entries[key]
        if let known, known.probe == probe, let askedAt = known.askedAt,
            now - askedAt < Self.answerTimeMax
        {
            return false
        }
        let answer = known?.probe == probe ? known?.answer : nil
        entries[key] = Entry(probe: probe, ticket: ticket, askedAt: now, answer: answer)
        return true
    }

    /// The APIService or the namespace that has waited for the answer.
    mutating func take(
        _ refusal: String?, to ticket: Ticket, at now: Instant
    ) -> ObjectKey? {
        guard let (key, entry) = entries.first(where: { $0.value.ticket == ticket }) else {
            return nil
        }
        let failures = refusal == nil ? 0 : (entry.answer?.failures ?? 0) + 1
        var pause = Self.period
        if failures > 0 {
            let doublings = min(failures - 1, 6)
            pause = min(Self.period, Self.pauseMin * Int64(1 << doublings))
        }
        entries[key]?.askedAt = nil
        entries[key]?.answer = Answer(
            refusal: refusal, failures: failures, isGoodUntil: now + pause)
        return key
    }
}

extension ControlCore {
    static func asksOthers(_ controller: ControllerName) -> Bool {
        controller == .apiServices || controller == .namespace
    }

    mutating func onProbed(_ ticket: Ticket, _ refusal: String?, _ now: Instant) {
        guard isLeading, let key = probes.take(refusal, to: ticket, at: now) else { return }
        enqueue(WorkItem(key.resource == .namespaces ? .namespace : .apiServices, key))
    }

    /// Asks what a reconciliation wants to know, unless that is under way.
    mutating func requestProbe(
        _ probe: ExtensionProbe?, for item: WorkItem, _ now: Instant,
        _ out: inout Outbox<ControlEffect>
    ) {
        guard Self.asksOthers(item.controller) else { return }
        guard let probe else {
            if state.record(item.key) == nil { probes.forget(item.key) }
            return
        }
        let ticket = tickets.next()
        guard probes.note(probe, about: item.key, ticket, at: now) else { return }
        out.append(.probe(ticket, probe))
    }
}
