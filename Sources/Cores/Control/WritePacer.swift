import Base
import Objects

/// Sends the controllers' writes in batches of a bounded size. Controllers take turns, so that
/// one's burst starves no other. Each one's writes stay in order, but bindings have their own
/// turn, and pass what the scheduler reports about other Pods.
struct WritePacer: Sendable {
    struct Write: Sendable {
        let ticket: Ticket
        let request: ObjectWrite
        let user: ControlUser

        var isBinding: Bool { if case .bind = request { true } else { false } }
    }

    private let batchMax: Int
    private var sentCount: Int = 0
    /// The first is served next. None is empty.
    private var queues: [(owner: ControlUser, writes: [Write])] = []

    init(batchMax: Int) { self.batchMax = batchMax }

    var hasUnsent: Bool { !queues.isEmpty }

    var count: Int { queues.reduce(0) { $0 + $1.writes.count } }

    /// Whether a burst of this item would wait behind less than a batch.
    func hasRoom(for item: WorkItem) -> Bool {
        !item.controller.isPaced
            || !queues.contains { $0.owner == item.user && $0.writes.count >= batchMax }
    }

    mutating func append(_ write: Write, of owner: ControlUser) {
        let index: Int? = queues.firstIndex {
            $0.owner == owner && $0.writes[0].isBinding == write.isBinding
        }
        guard let index else { return queues.append((owner, [write])) }
        queues[index].writes.append(write)
    }

    mutating func cancel(_ ticket: Ticket) {
        for index in queues.indices { queues[index].writes.removeAll { $0.ticket == ticket } }
        queues.removeAll { $0.writes.isEmpty }
    }

    mutating func beginBatch() { sentCount = 0 }

    mutating func send(into out: inout Outbox<ControlEffect>) {
        while hasUnsent, sentCount < batchMax {
            let write: Write = queues[0].writes.removeFirst()
            out.append(.write(write.ticket, write.request, by: write.user))
            sentCount += 1
            let served: (owner: ControlUser, writes: [Write]) = queues.removeFirst()
            if !served.writes.isEmpty { queues.append(served) }
        }
    }
}

extension ControllerName {
    /// False for those that act on a node's failure: a write that waited could reach the log after
    /// the node is back.
    var isPaced: Bool {
        switch self {
        case .leaseRelease, .nodeLifecycle, .podGarbage, .detach, .connectionResets: false
        default: true
        }
    }
}
