import Base
import Objects

/// Tells users that a Pod was fenced, whether this daemon stopped it or the guard killed it.
struct FencingReport: Sendable {
    static let reason: String = "Fenced"
    static let message: String =
        "The node could not renew its lease with the cluster, so it stopped the Pod: "
        + "a replacement may start on another node"

    /// When the last lapse began that was logged.
    fileprivate var logged: Instant?
    /// The Event waits for the lease: without one, the API is hardly reachable.
    fileprivate var isEventDue: Bool = false
}

extension PodLifecycle {
    /// True when the Pod is newly found to be fenced.
    mutating func reportFencing(_ turn: inout PodTurn) -> Bool {
        var isNews = false
        if let start = turn.lapse?.lowerBound, start != fencing.logged,
            containers.contains(where: { $0.instance?.isFenced == true })
        {
            (fencing.logged, fencing.isEventDue, isNews) = (start, true, true)
        }
        if fencing.isEventDue, turn.lease.isHeld {
            fencing.isEventDue = false
            turn.warn(FencingReport.reason, FencingReport.message)
        }
        return isNews
    }
}

extension ContainerTrack {
    /// How far the end of a container, which the runtime reports by the wall clock, may lie outside
    /// the lapse that caused it.
    private static let lapseTolerance: Span = .seconds(2)

    /// Attributes the instance's end to fencing if it was killed while the Pod had no lease. That
    /// is no crash, so it restarts without back-off.
    mutating func noteFencing(during lapse: ClosedRange<Instant>) {
        guard let ended = instance, let time = ended.endedAt, ended.exitCode == 137,
            ended.reason != "OOMKilled", time + Self.lapseTolerance >= lapse.lowerBound,
            time <= lapse.upperBound + Self.lapseTolerance
        else { return }
        instance?.isFenced = true
        instance?.reason = FencingReport.reason
        instance?.message = FencingReport.message
        restartBackOff.reset()
        backOffNoted = ended.attempt
    }
}
