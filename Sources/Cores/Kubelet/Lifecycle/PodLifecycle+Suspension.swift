import Base
import Objects

/// A Pod that outlives its node's shutdown. It stays in the API, its containers stop gracefully,
/// and they start again after the boot, as they do after a power cut.
extension PodLifecycle {
    static let drainTime: Span = .seconds(1)

    /// Not so a Pod that would take a clean exit for its completion, nor one that can run
    /// elsewhere, whose end lets its successor start at once.
    func outlivesShutdown(_ configuration: KubeletConfiguration) -> Bool {
        let isMovable: Bool =
            pod.mobility.map { $0 != .pinned || pod.isHeldByVolume } ?? pod.isOfStatefulSet
        return configuration.keepsPodsOnShutdown && pod.restartPolicy == "Always" && !isMovable
    }

    mutating func beginDrain(_ turn: PodTurn) {
        guard turn.isDraining, pod.isReady, drainedAt == .zero else { return }
        drainedAt = turn.instant + Self.drainTime
    }

    mutating func advanceSuspension(_ turn: inout PodTurn) {
        guard let suspension else { return }
        let left: Int64 = max(0, (suspension - turn.instant).milliseconds / 1_000)
        stopContainers(graceSeconds: min(pod.terminationGracePeriodSeconds, left), &turn)
        // The sandbox is not removed, so that the containers' logs and exit codes stay.
        guard !hasRunningContainers, !isStarting, sandbox.retry.isDue(turn.instant),
            sandbox.phase == .ready || sandbox.phase == .lost
        else { return }
        send(.stopSandbox(id: sandbox.id), .stopSandbox(id: sandbox.id), &turn)
    }
}
