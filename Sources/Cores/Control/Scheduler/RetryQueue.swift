import Base
import Objects

/// Pending Pods that one change has given another chance together, as that of a Node does. They
/// stay parked and yield to other work, so that a replacement does not wait behind thousands.
struct RetryQueue: Sendable {
    /// Fewer are tried at once.
    static let podsMin: Int = 64
    /// What one attempt takes of ``ControlConfiguration/workPerTurnMax``.
    static let work: Int = 8

    private var next: Set<ObjectKey> = []
    /// The present round, in reverse.
    private var round: [ObjectKey] = []

    var isEmpty: Bool { next.isEmpty && round.isEmpty }

    mutating func insert(_ keys: [ObjectKey]) { next.formUnion(keys) }

    mutating func pop(in state: ClusterState) -> WorkItem? {
        while !isEmpty {
            if round.isEmpty {
                round = Scheduler.arrange(Array(exchange(&next, with: [])), in: state).reversed()
            }
            let key: ObjectKey = round.removeLast()
            if state.isParked(key) { return WorkItem(.scheduler, key) }
        }
        return nil
    }
}

extension ControlCore {
    mutating func schedule(_ keys: [ObjectKey]) {
        guard keys.count < RetryQueue.podsMin else { return retries.insert(keys) }
        for key in keys { enqueue(WorkItem(.scheduler, key)) }
    }
}
