package import Base

/// How long a machine may run Pods that must not run twice without contact with the cluster, and
/// from when others may run them in its place. Equal on all machines.
package struct Fencing: Sendable, Equatable {
    /// After its last contact, a machine may run them for so long.
    package var lease = Span.seconds(5)
    /// A machine may take so long to end them.
    package var killMargin = Span.seconds(1)
    /// How much faster one machine's clock may run than another's, in percent.
    package var clockDriftMaxPercent = 10

    /// What is added to the leases of a node that has announced a daemon restart
    /// (``Node/restartNotice``).
    package static let restartGrace: Span = .seconds(30)

    /// How long after the end of its lease a node with a watchdog may still have volumes mounted.
    package static let watchdogTimeout: Span = .seconds(5)

    /// Whether this machine has one; unlike the rest, this may differ between machines.
    package var hasWatchdog: Bool = false

    package init() {}

    /// When the machine ends them, by its own clock. The span shrinks by the drift where it is
    /// counted off and again where the leader counts it off, as a leader's lease for reads does.
    ///
    /// - Parameter toleration: see ``Pod/fencedAfter``.
    package func end(after contact: Instant, toleration: Span) -> Instant {
        let percent = Int64(100 + max(0, clockDriftMaxPercent))
        let span = (lease + toleration).nanoseconds / percent * 100 / percent * 100
        return contact + .nanoseconds(span)
    }

    /// When the leader may have them replaced, by its own clock.
    package func replacement(after contact: Instant, toleration: Span) -> Instant {
        contact + (lease + toleration + killMargin)
    }
}

extension Pod {
    /// How long after the end of its machine's lease the Pod goes on there, until it is stopped and
    /// another one takes its name; nil for a Pod that is not fenced.
    ///
    /// Only Pods of StatefulSets are, whose names must not be there twice, and those to which the
    /// leader has given a ``Mobility``; and only unless they are pinned. One that tolerates for
    /// ever that its machine is unreachable is neither stopped nor replaced. Of several tolerations
    /// the longest counts: they can only be added to, and a machine that is cut off does not hear
    /// of it.
    package var fencedAfter: Span? {
        guard mobility.map({ $0 != .pinned }) ?? isOfStatefulSet else { return nil }
        var longest: Int64 = 0
        for toleration in tolerations where toleration.tolerates(Self.unreachable) {
            guard let seconds = toleration.tolerationSeconds else { return nil }
            longest = max(longest, seconds)
        }
        return .seconds(longest)
    }

    private static let unreachable = Taint(
        key: "node.kubernetes.io/unreachable", effect: "NoExecute")
}
