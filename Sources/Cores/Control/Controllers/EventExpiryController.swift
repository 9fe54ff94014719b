import Base
import JSON
package import Objects

/// Removes Events an hour after they were last told (`--event-ttl`). Without it they would fill the
/// Store, and people would read of troubles that are long over.
package enum EventExpiryController: Controller {
    private static let lifetime = Span.minutes(60)

    /// One that is told again is looked at when its first hour is over, which is early enough.
    /// One that is deleted is looked at to cancel that timer.
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        change.key.resource == .events && (change.old == nil || change.new == nil)
            ? [change.key] : []
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let event = state.record(key), !state.isDeletionUnderWay(uid: event.uid) else {
            return .nothing
        }
        var result = Reconciliation()
        let due = lastTold(state.document(of: event), by: context.wall) + lifetime
        if context.wall < due {
            result.requeue(after: due - context.wall)
        } else {
            result.propose(.delete(key, uid: event.uid), why: "it is an hour old")
        }
        return result
    }

    /// Clients choose these times; one that is still to come would keep an Event for ever.
    private static func lastTold(_ event: JSON, by now: WallTime) -> WallTime {
        [
            event["metadata"]?["creationTimestamp"], event["lastTimestamp"],
            event["series"]?["lastObservedTime"],
        ].compactMap { $0.time }.filter { $0 <= now }.max() ?? now
    }
}
