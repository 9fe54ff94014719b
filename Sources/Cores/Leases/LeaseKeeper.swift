package import Base

/// Turns the node's contacts with the cluster into deadlines for its guards, however far behind the
/// kubelet is. Decision 63 has the argument.
///
/// Invariants:
/// 1. A deadline that has passed moves only by orders of the present tenure, while that lasts.
/// 2. The kubelet hears of each tenure through `.contact`, in order with the log.
package struct LeaseKeeper: Sendable {
    package enum Input: Sendable {
        /// What a guard's file holds at the start.
        case inherited(GuardKind, [GuardDeadline])
        /// Everything that was decided about this node's Pods before has been handed over.
        case contact(Instant)
        case orders(GuardKind, GuardOrders)
        /// The result of `.write`.
        case written(GuardKind, GuardResult)
        case wake
    }

    package enum Effect: Sendable, Equatable {
        /// Replace the guard's deadlines, and respond with `.written`.
        case write(GuardKind, [GuardDeadline])
        case contact(Instant, tenure: UInt64)
        case report(LeaseReport)
    }

    private let lease: Span
    private let renewalStep: Span
    /// Counts the times in which the node's lease has not ended.
    private var tenure: UInt64 = 0
    private var pods: GuardTrack = GuardTrack()
    private var mounts: GuardTrack = GuardTrack()
    private var reported: LeaseReport = LeaseReport()
    private var contact: Instant?

    /// - Parameters:
    ///   - lease: how long after a contact a Pod without tolerations may run.
    ///   - renewalStep: a contact that gains less is ignored.
    package init(lease: Span, renewalStep: Span) {
        (self.lease, self.renewalStep) = (lease, renewalStep)
    }

    package var deadline: Instant? { pods.deadline }

    package mutating func step(_ input: Input, at now: Instant, into out: inout Outbox<Effect>) {
        switch input {
        case .inherited(let kind, let deadlines): self[kind].inherit(deadlines, lease: lease)
        case .contact(let new):
            // The only voter's contact is endless, until another node votes.
            if let contact, new >= contact, new - contact < renewalStep { return }
            if !isHeld(at: now) { tenure += 1 }
            contact = new
            out.append(.contact(new, tenure: tenure))
            for kind in [GuardKind.pods, .mounts] {
                self[kind].renew(from: new, at: now)
                write(kind, into: &out)
            }
        case .orders(let kind, let orders):
            guard let contact else { return }
            let isCurrent: Bool = orders.tenure == tenure && isHeld(at: now)
            self[kind].take(orders, from: contact, isCurrent: isCurrent, at: now)
            write(kind, into: &out)
        case .written(let kind, let result): self[kind].onWritten(result)
        case .wake: break
        }
        report(at: now, into: &out)
    }

    private func isHeld(at now: Instant) -> Bool { contact.map { now < $0 + lease } ?? false }

    private subscript(kind: GuardKind) -> GuardTrack {
        get { kind == .pods ? pods : mounts }
        set { if kind == .pods { pods = newValue } else { mounts = newValue } }
    }

    private mutating func write(_ kind: GuardKind, into out: inout Outbox<Effect>) {
        if let deadlines = self[kind].takeWrite() { out.append(.write(kind, deadlines)) }
    }

    private mutating func report(at now: Instant, into out: inout Outbox<Effect>) {
        pods.review(at: now)
        mounts.review(at: now)
        var report: LeaseReport = LeaseReport()
        (report.contact, report.pods) = (contact, pods.state)
        report.watchdogProblem = mounts.state.problem
        if exchange(&reported, with: report) != report { out.append(.report(report)) }
    }
}
