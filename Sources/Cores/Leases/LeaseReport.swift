package import Base

/// What the kubelet is told of the leases. Each report replaces the one before.
package struct LeaseReport: Sendable, Equatable {
    /// The node's last contact, of which the kubelet may not have heard in order yet.
    package var contact: Instant?
    package var pods: GuardState = GuardState()
    package var watchdogProblem: String?

    package init() {}
}

/// What a guard goes by.
package struct GuardState: Sendable, Equatable {
    package struct Lease: Sendable, Equatable {
        package let path: String
        package let end: Instant
        /// The end has passed without a renewal. A reader that is late cannot tell that by its
        /// clock, since the lease may have been extended meanwhile.
        package let isOver: Bool
        /// The last time without a lease that has ended.
        package var lapse: ClosedRange<Instant>?
    }

    /// By the ID of the order.
    package var leases: [String: Lease] = [:]
    /// Why the guard cannot be updated.
    package var problem: String?
    /// Of the orders; nil while those are an earlier daemon's.
    package var version: UInt64?

    package init() {}
}
