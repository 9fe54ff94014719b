import Base

/// Decides when one object is written: not while it is as it was applied, and ever more seldom
/// while writes fail or something keeps undoing them.
struct ObjectKeeper: Sendable {
    /// What is to be written. Another text gets a new keeper.
    let text: [UInt8]
    private var appliedRevision: UInt64?
    /// A ``LiveObject/content`` that an apply has left unchanged.
    private var goodContent: Int?
    private var failure: String?
    private var failures: Int = 0
    private var repairs: Int = 0
    private var notBefore: Instant = .zero

    /// So many repairs in a row happen at once.
    private static let promptRepairs: Int = 4
    /// An object that stays in place for so long ends the row.
    private static let calmPeriod: Span = .seconds(30)

    init(text: [UInt8]) { self.text = text }

    var hasSucceeded: Bool { appliedRevision != nil }

    func isInPlace(_ live: LiveObject?) -> Bool {
        guard let live, let appliedRevision, failure == nil else { return false }
        return live.revision <= appliedRevision || live.content == goodContent
    }

    func mayWrite(at now: Instant) -> Bool { now >= notBefore }

    func problem(at now: Instant) -> String? {
        let isContested: Bool = repairs > Self.promptRepairs && now < notBefore + Self.calmPeriod
        let contested: String =
            "something else keeps changing it; stop that, or remove the field from the manifest"
        return failure ?? (isContested ? contested : nil)
    }

    /// - Parameter live: the object that the write was based on.
    mutating func onSuccess(revision: UInt64, over live: LiveObject?, at now: Instant) {
        if let live, live.revision == revision {
            goodContent = live.content
        } else if hasSucceeded {
            repairs = now < notBefore + Self.calmPeriod ? repairs + 1 : 1
            let excess: Int = repairs - Self.promptRepairs
            notBefore = now + .seconds(excess > 0 ? 1 << min(excess, 8) : 0)
        }
        appliedRevision = revision
        failure = nil
        failures = 0
    }

    mutating func onFailure(_ message: String, at now: Instant) {
        notBefore = now + .milliseconds(500 << min(failures, 5))
        failure = message
        failures += 1
    }
}
