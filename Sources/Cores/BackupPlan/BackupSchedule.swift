package import Base

/// Decides when a node saves a snapshot, copies it away, and which old ones it deletes.
///
/// The wall clock counts only once, for the age of the newest snapshot at the daemon's start.
package struct BackupSchedule: Sendable {
    package enum Step: Sendable {
        case save
        case copy
    }

    /// After a start and after a failure, so that a crash loop does not displace good snapshots.
    package static let pause: Span = .minutes(1)

    private let interval: Span
    private var saveAt: Instant
    /// Nil while the newest snapshot needs no copy.
    private var copyAt: Instant?

    /// - Parameters:
    ///   - interval: between two snapshots.
    ///   - age: of the last complete backup; nil if there is none, negative after a clock step.
    ///   - now: the daemon's start.
    package init(interval: Span, age: Span?, at now: Instant) {
        self.interval = interval
        let rest: Span = age.map { $0 < .zero ? .zero : interval - $0 } ?? .zero
        saveAt = now + max(Self.pause, rest)
    }

    package func dueStep(at now: Instant) -> Step? {
        if let copyAt, copyAt < saveAt { return copyAt <= now ? .copy : nil }
        return saveAt <= now ? .save : nil
    }

    package mutating func finish(_ step: Step, succeeded: Bool, at now: Instant) {
        switch step {
        case .save where succeeded: (saveAt, copyAt) = (now + interval, now)
        case .save: saveAt = now + Self.pause
        case .copy: copyAt = succeeded ? nil : now + Self.pause
        }
    }

    /// How many of the snapshots with these sizes, oldest first, to delete. The newest stays.
    package static func surplus(of sizes: [Int], countMax: Int, bytesMax: Int) -> Int {
        sizes.indices.dropLast().count {
            sizes.count - $0 > countMax || sizes[$0...].reduce(0, +) > bytesMax
        }
    }
}
