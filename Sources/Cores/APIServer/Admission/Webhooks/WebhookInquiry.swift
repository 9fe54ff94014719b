import APIResources
import Objects

/// Whom one evaluation asks, with what was answered so far.
///
/// While somebody must be asked, the outcome of the evaluation is that question alone, whatever it
/// came to otherwise.
struct WebhookInquiry: Sendable {
    private(set) var answers: WebhookAnswers
    private var calls: [WebhookCall] = []
    private var conversions: [ConversionQuestion] = []
    /// Whether policies have run for so long that other work must come first.
    private(set) var isPaused: Bool = false

    /// Asked at a time; a deletion of many objects has a question about each.
    private static let callsMax = 32
    /// Questions about conversions at a time; each is about many objects.
    private static let conversionsMax = 16

    init(_ answers: WebhookAnswers) { self.answers = answers }

    /// Whether somebody must be asked before the evaluation can come to anything.
    var isOpen: Bool { !calls.isEmpty || !conversions.isEmpty || isPaused }

    mutating func keep(_ state: any Sendable, of task: PolicyTask) {
        answers.policies.keep(state, of: task)
    }

    mutating func pause() throws(StatusError) {
        isPaused = true
        throw Self.unanswered
    }

    mutating func expect(_ question: WebhookAnswers.Question) -> String {
        answers.expect(question)
    }

    mutating func ask(_ call: WebhookCall) throws(StatusError) {
        calls.append(call)
        if calls.count >= Self.callsMax { throw Self.unanswered }
    }

    /// Whether no more conversions are asked for at a time.
    var isFull: Bool {
        conversions.count >= Self.conversionsMax && (conversions.last?.isFull ?? false)
    }

    /// Asks for one more text together with others; false when another question must begin.
    mutating func add(_ text: [UInt8], as target: ResourceDefinition) -> Bool {
        guard let index = conversions.lastIndex(where: { $0.target === target }),
            !conversions[index].isFull
        else { return false }
        conversions[index].add(text)
        return true
    }

    mutating func forgetConversions() { answers.forgetConversions() }

    mutating func begin(_ question: ConversionQuestion) { conversions.append(question) }

    /// The questions as they are sent. What they are answered belongs to ``answers``.
    mutating func close() -> [WebhookCall] {
        for question in conversions {
            let uid = answers.expect(question)
            calls.append(
                WebhookCall(
                    uid, to: question.webhook.server, at: question.address,
                    body: question.review(uid)))
        }
        conversions = []
        return calls
    }

    /// Ends an evaluation that cannot go on; no client hears of it.
    static let unanswered = StatusError(.serverTimeout, "webhooks have not answered yet")
}
