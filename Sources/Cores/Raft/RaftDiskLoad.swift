import Base

/// How much work the disk has been given lately. A busy disk is not a failing one: the other
/// servers write the same, so none of them would lead better.
struct RaftDiskLoad: Equatable, Sendable {
    /// When a very slow disk would have done all of it.
    private var doneAt: Instant = .zero

    static let patienceMax: Span = .seconds(10)
    private static let timePerWrite: Span = .milliseconds(10)
    private static let bytesPerMillisecond: Int = 256

    mutating func noteWrite(bytes: Int, at now: Instant) {
        let time: Span = Self.timePerWrite + .milliseconds(Int64(bytes / Self.bytesPerMillisecond))
        doneAt = min(max(doneAt, now) + time, now + Self.patienceMax)
    }

    /// The log is compacted next, and the other servers save theirs at about this time.
    mutating func noteSnapshot(at now: Instant) { doneAt = now + Self.patienceMax }

    /// How much longer than usual a write that begins now may take, in whole seconds.
    func patience(at now: Instant) -> Span { .seconds(Int64((max(doneAt, now) - now).seconds)) }
}
