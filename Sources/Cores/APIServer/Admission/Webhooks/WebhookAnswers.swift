package import APIResources
import Base
import JSON
import Objects

/// What webhooks have answered about one request. All its evaluations draw the same names and see
/// the same time, so that its object stays the same and nobody is asked twice.
package struct WebhookAnswers: Sendable {
    /// A webhook and what it was told, but for the UID.
    struct Question: Hashable {
        var webhook: String
        var request: [UInt8]
    }

    private enum Open: Sendable {
        case write(Question)
        case conversion(ConversionQuestion)
    }

    /// Where each evaluation begins to draw.
    let random: Random
    let wall: WallTime
    var policies: PolicyProgress = PolicyProgress()
    private var uids: Random
    private var answers: [Question: (uid: String, answer: WebhookAnswer)] = [:]
    private var converted: [WantedText: Result<[UInt8], StatusError>] = [:]
    private var open: [String: Open] = [:]
    /// Bytes of the objects that are being converted, or were.
    package private(set) var bytes = 0

    init(seed: UInt64, at wall: WallTime) {
        random = Random(seed: seed)
        uids = Random(seed: ~seed)
        self.wall = wall
    }

    /// Whether nobody who was asked has yet to answer.
    package var areComplete: Bool { open.isEmpty }

    package mutating func hear(_ answer: WebhookAnswer, to uid: String) {
        switch open.removeValue(forKey: uid) {
        case .write(let question)?: answers[question] = (uid, answer)
        case .conversion(let question)?:
            for (text, result) in zip(question.texts, question.results(of: answer, to: uid)) {
                let wanted = question.wanted(text)
                converted[wanted] = result
                guard case .success(let known) = result else { continue }
                bytes += known.count
                question.webhook.memory.remember(known, for: wanted)
            }
        case nil: break
        }
    }

    /// Expects an answer under the UID that it returns.
    mutating func expect(_ question: Question) -> String {
        let uid = uids.uuid()
        open[uid] = .write(question)
        return uid
    }

    mutating func expect(_ question: ConversionQuestion) -> String {
        let uid = uids.uuid()
        open[uid] = .conversion(question)
        bytes += question.bytes
        return uid
    }

    func answer(to question: Question) -> (uid: String, answer: WebhookAnswer)? {
        answers[question]
    }

    /// What became of a text; nil when nobody was asked about it.
    func conversion(of wanted: WantedText) -> Result<[UInt8], StatusError>? {
        converted.isEmpty ? nil : converted[wanted]
    }

    /// Forgets the texts that were converted.
    mutating func forgetConversions() {
        converted = [:]
        bytes = 0
    }
}
