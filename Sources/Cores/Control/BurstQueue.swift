/// Items with many writes to make, which wait until their controller has sent its earlier ones.
/// That keeps the ``WritePacer``'s queues short for small changes, such as a Pod's replacement.
struct BurstQueue: Sendable {
    /// The fewest writes of one reconciliation that count as a burst.
    static let writesMin: Int = 16

    private var members: Set<WorkItem> = []
    /// By controller, oldest first.
    private var queues: [[WorkItem]] = ControllerName.allCases.map { _ in [] }

    var isEmpty: Bool { members.isEmpty }

    func contains(_ item: WorkItem) -> Bool { members.contains(item) }

    mutating func append(_ item: WorkItem) {
        if members.insert(item).inserted { queues[item.controller.rawValue].append(item) }
    }

    mutating func pop(withRoomIn writes: WritePacer) -> WorkItem? {
        guard !isEmpty,
            let index = queues.firstIndex(where: { $0.first.map(writes.hasRoom) ?? false })
        else { return nil }
        return members.remove(queues[index].removeFirst())
    }
}
