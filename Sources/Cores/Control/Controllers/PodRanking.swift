import Base
import JSON
import Objects

/// Which replicas to give up first (`controller.ActivePodsWithRanks`).
struct PodRanking {
    let sorted: [PodRecord]

    private struct Rank: Comparable {
        var key: [Int64]
        var name: String

        static func < (left: Rank, right: Rank) -> Bool {
            for (one, other) in zip(left.key, right.key) where one != other { return one < other }
            return left.name < right.name
        }
    }

    /// - Parameters:
    ///   - related: the Pods whose number on a Node speaks against those there.
    ///   - wall: given it, chance decides among Pods of about the same age: the newest may all be
    ///     where an outage was (`LogarithmicScaleDown`).
    init(
        _ pods: [PodRecord], among related: [PodRecord], in state: ClusterState,
        at wall: WallTime? = nil
    ) {
        var neighbours: [String: Int64] = [:]
        for pod in related {
            if let node = state.node(of: pod) { neighbours[node, default: 0] += 1 }
        }
        sorted = pods.map { pod -> (Rank, PodRecord) in
            let node = state.node(of: pod)
            let document = pod.parse()
            let cost = document.metadata.annotations["controller.kubernetes.io/pod-deletion-cost"]
                .flatMap { Int64($0) } ?? 0
            let phase: Int64 =
                document.phase == "Running" ? 2 : (document.phase == "Unknown" ? 1 : 0)
            let key: [Int64] = [
                node.map(state.isMachineAway) ?? false ? 0 : 1,
                node == nil ? 0 : 1, phase, pod.isReady ? 1 : 0, cost,
                -(node.flatMap { neighbours[$0] } ?? 0),
                pod.readySince.map { Self.age($0, at: wall) } ?? .min,
                -Self.restarts(document.status["containerStatuses"]),
                -Self.restarts(document.status["initContainerStatuses"], of: document.sidecars),
                Self.age(pod.createdAt, at: wall),
            ]
            return (Rank(key: key, name: wall == nil ? pod.key.name : pod.uid), pod)
        }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    /// Grows with the age; given the time of day by one whenever that doubles.
    private static func age(_ since: WallTime, at wall: WallTime?) -> Int64 {
        guard let wall else { return -since.seconds }
        let age = max(0, (wall - since).nanoseconds)
        return Int64(Int64.bitWidth - age.leadingZeroBitCount)
    }

    /// The most that one container has, or one of those given.
    private static func restarts(_ statuses: JSON?, of containers: [Container]? = nil) -> Int64 {
        let names = containers.map { Set($0.map(\.name)) }
        return (statuses?.array ?? [])
            .filter { names?.contains($0["name"]?.string ?? "") ?? true }
            .reduce(Int64(0)) { max($0, $1["restartCount"]?.integer ?? 0) }
    }
}
