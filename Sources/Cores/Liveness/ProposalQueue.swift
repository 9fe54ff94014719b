import Base
import Raft

/// The proposals of other nodes that wait until this leader has applied more of its log. Their
/// clients wait meanwhile, so a busy one cannot get further ahead than a quiet one.
struct ProposalQueue: Sendable {
    struct Proposal: Sendable {
        let sender: MachineName
        let origin: RaftOrigin
        let command: [UInt8]
    }

    private let limits: LivenessLimits
    private var waiting: [Proposal] = []
    private var weight: Int = 0
    /// The state loop does not wake this one when it has caught up.
    private(set) var deadline: Instant?

    private static let pause: Span = .milliseconds(2)

    init(_ limits: LivenessLimits) { self.limits = limits }

    var isEmpty: Bool { waiting.isEmpty }

    /// Returns false when there is no room for it.
    mutating func add(_ proposal: Proposal, at now: Instant) -> Bool {
        guard weight < limits.heldWeightMax else { return false }
        waiting.append(proposal)
        weight += limits.messageWeight + proposal.command.count
        deadline = deadline ?? now + Self.pause
        return true
    }

    /// Takes the oldest, until they weigh that much.
    mutating func take(upTo room: Int, at now: Instant) -> [Proposal] {
        var (count, taken): (Int, Int) = (0, 0)
        while count < waiting.count, taken < room {
            taken += limits.messageWeight + waiting[count].command.count
            count += 1
        }
        let proposals: [Proposal] = Array(waiting.prefix(count))
        waiting.removeFirst(count)
        weight -= taken
        deadline = waiting.isEmpty ? nil : now + Self.pause
        return proposals
    }
}
