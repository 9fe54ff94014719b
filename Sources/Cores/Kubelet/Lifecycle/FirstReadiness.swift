import Base
import JSON
import Objects

/// Whether a StatefulSet's Pod has ever been Ready, for ``Pod/neverReadyCondition``. In doubt, it
/// has.
struct FirstReadiness: Sendable {
    /// A container without probes is Ready for a moment even if its command fails at once.
    private static let proofTime: Span = .seconds(3)

    private var isProven: Bool
    private var readyAt: Instant?

    init(_ pod: Pod) {
        let hasRun: Bool = pod.containerStatuses.contains {
            $0["containerID"] != nil || $0["lastState"]?["terminated"] != nil
        }
        isProven =
            pod.metadata.controller?.kind != Resource.statefulSets.kind
            || hasRun && !pod.wasNeverReady
    }

    /// Returns whether the Pod has the condition now.
    mutating func follow(isReady: Bool, _ containers: [ContainerTrack], at now: Instant) -> Bool {
        guard !isProven else { return false }
        let isProbed: Bool = containers.allSatisfy { container in
            container.role != .application || container.probes.contains { $0.kind != .liveness }
        }
        isProven = isReady && isProbed || readyAt.map { now - $0 >= Self.proofTime } ?? false
        readyAt = isReady ? readyAt ?? now : nil
        return !isProven && !isReady
    }
}
