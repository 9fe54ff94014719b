package import Base

/// One of the two processes that outlive the daemon, and enforce its deadlines.
package enum GuardKind: Sendable, Equatable {
    /// Kills the processes in a cgroup.
    case pods
    /// Lets the watchdog reset the machine while a volume is mounted.
    case mounts
}

/// Everything that the kubelet wants one guard to end with the node's lease.
package struct GuardOrders: Sendable, Equatable {
    package struct Order: Sendable, Equatable {
        /// A Pod's UID, or the path of a mount.
        package let id: String
        /// A cgroup, or a part of a mount point's path.
        package let path: String
        /// How long after a contact it may go on.
        package let span: Span

        package init(id: String, path: String, span: Span) {
            (self.id, self.path, self.span) = (id, path, span)
        }
    }

    package let orders: [Order]
    /// That of the last contact that the kubelet has heard of.
    package let tenure: UInt64
    /// Comes back in ``GuardState/version``.
    package let version: UInt64

    package init(_ orders: [Order], tenure: UInt64, version: UInt64) {
        (self.orders, self.tenure, self.version) = (orders, tenure, version)
    }
}

/// One line of a guard's file.
package struct GuardDeadline: Sendable, Equatable {
    package let id: String
    package let path: String
    package let end: Instant

    package init(id: String, path: String, end: Instant) {
        (self.id, self.path, self.end) = (id, path, end)
    }
}

/// What became of new deadlines for a guard.
package struct GuardResult: Sendable {
    /// Nil when the guard still has the previous ones.
    package let deadlines: [GuardDeadline]?
    /// Why they were not written, or no guard runs.
    package let problem: String?

    package init(deadlines: [GuardDeadline]?, problem: String? = nil) {
        (self.deadlines, self.problem) = (deadlines, problem)
    }
}
