package import Base
package import Objects

package enum StorageInput: Sendable {
    /// Arrives with each change, at the deadline, and before each result.
    case view(StorageView)
    case finished(Ticket, StorageResult)
}

package enum StorageEffect: Sendable {
    /// Respond with `.finished`.
    case perform(Ticket, StorageAction)
    /// For the command that waits, and for the log.
    case progress(StorageProgress)
    case log(String, isError: Bool = false)
}

/// What a node's daemon knows of the cluster.
package struct StorageView: Sendable {
    /// Before, the node's objects may be those of an earlier run.
    package var isCurrent: Bool = false
    package var hasLeader: Bool = false
    /// Nil while storage is off.
    package var cluster: StorageCluster?
    package var report: StorageReport?
    /// A node whose daemon restarts is neither alive nor lost.
    package var alive: Set<String> = []
    package var lost: Set<String> = []
    /// All nodes that are lost, whether they store or not; empty without shared volumes.
    package var lostClients: Set<String> = []
    /// By name; known only on the coordinator.
    package var servers: [StorageServer] = []
    /// How long a node's fencing lease lasts.
    package var lease: Span = Fencing().lease
    package var objects: StorageObjects = StorageObjects()

    package init() {}

    package func isCoordinator(_ node: String) -> Bool {
        isCurrent && hasLeader && cluster?.coordinator(among: alive) == node
    }
}

package struct StorageObjects: Sendable {
    /// Changes with the objects.
    package var version: UInt64 = 0
    /// PVCs and PersistentVolumes are needed only on the coordinator.
    package var claims: [VolumeClaim] = []
    package var volumes: [PersistentVolume] = []
    package var classes: [StorageClass] = []
    package var attachments: [VolumeAttachment] = []

    package init() {}
}

/// Replicated storage on one node: its monitor and OSD, its clients and, while it is the
/// coordinator, the cluster's volumes.
///
/// It remembers nothing that matters. What is wanted stands in the API and in the node's goal, and
/// each round begins with a look at what is there. So it may be cut off between any two effects.
package struct StorageCore: Sendable {
    private let node: String
    private var view: StorageView = StorageView()
    private var runner: TaskRunner = TaskRunner()
    private var member: MemberLoop
    private var clients: ClientPlanner
    private var coordinator: Coordinator
    private var snapshots: SnapshotGuard
    private var readers: SnapshotReaderFence = SnapshotReaderFence()
    private var relay: VerdictRelay = VerdictRelay()
    private var flapping: FlapGuard
    private var keys: KeyRotation
    private var overruns: OverrunGuard = OverrunGuard()
    package private(set) var deadline: Instant?

    package init(node: String, address: String) {
        self.node = node
        member = MemberLoop(node: node, address: address)
        clients = ClientPlanner(node: node)
        coordinator = Coordinator(node: node)
        snapshots = SnapshotGuard(node: node)
        flapping = FlapGuard(node: node)
        keys = KeyRotation(node: node)
    }

    package mutating func step(
        _ input: StorageInput, at now: Instant, into out: inout Outbox<StorageEffect>
    ) {
        switch input {
        case .view(let newest):
            if newest.cluster?.version != view.cluster?.version { member.hurry() }
            coordinator.onChange(from: view, to: newest, at: now)
            if newest.objects.version != view.objects.version {
                for task in OverrunGuard.kills(newest, on: node) { runner.start(task, &out) }
            }
            view = newest
            relayVerdicts(at: now, &out)
        case .finished(let ticket, let result):
            if let (task, result) = runner.onFinished(ticket, result, at: now, &out) {
                onEnded(task, result, at: now, &out)
            }
        }
        if !runner.isBusy(.member), let task = member.begin(view, at: now) {
            runner.start(task, &out)
        }
        if view.cluster != nil, !runner.isBusy(.clients), let task = clients.begin(at: now) {
            runner.start(task, &out)
        }
        if !runner.isBusy(.flapping), let task = flapping.begin(view, member.local, at: now) {
            runner.start(task, &out)
        }
        if !runner.isBusy(.keys), let task = keys.begin(view, member.local, at: now) {
            runner.start(task, &out)
        }
        if !runner.isBusy(.overruns), let task = overruns.begin(view, member.local, at: now) {
            runner.start(task, &out)
        }
        for task in readers.tasks(view, on: node, at: now) { runner.start(task, &out) }
        coordinator.advance(view, &runner, at: now, &out)
        coordinator.noteStarted(runner.startBacklog(&out))
        // What is due and has not begun waits for a result, or for another view.
        let rounds: [Instant] = [
            member.due, clients.due, flapping.due, relay.retryDue, keys.due, overruns.due,
        ]
        deadline = (coordinator.deadlines + readers.deadlines + rounds).filter { $0 > now }.min()
    }

    private mutating func relayVerdicts(at now: Instant, _ out: inout Outbox<StorageEffect>) {
        for action in relay.actions(view, on: node, at: now) {
            if case .markDown(let osds) = action {
                out.append(.log("marking the OSDs of lost nodes down: \(osds)"))
            }
            runner.start(StorageTask(.verdict, [action]), &out)
        }
    }

    private mutating func onEnded(
        _ task: StorageTask, _ result: StorageResult, at now: Instant,
        _ out: inout Outbox<StorageEffect>
    ) {
        guard task.lane != .member else {
            if let next = member.onEnded(result, view, at: now, &out) { runner.start(next, &out) }
            return
        }
        if task.lane == .flapping,
            let next = flapping.onEnded(task, result, view, member.local, at: now)
        {
            runner.start(next, &out)
        }
        if task.lane == .keys, let next = keys.onEnded(result, view, at: now) {
            runner.start(next, &out)
        }
        if task.lane == .verdict, case .failure = result { relay.onFailed(task.actions, at: now) }
        switch result {
        case .success(.shared(let osd, let shared)):
            for task in overruns.tasks(osd, shared, view, at: now) where !runner.isBusy(task.lane) {
                runner.start(task, &out)
            }
        case .success(.clients(let found)):
            runner.plan(clients.tasks(found, view, at: now), for: .clients, at: now)
            if let look = snapshots.onUsage(found.osdUsage, at: now), !runner.isBusy(look.lane) {
                runner.start(look, &out)
            }
        case .success(.images(let pool)) where task.lane == .snapshots:
            for drop in snapshots.tasks(pool) where !runner.isBusy(drop.lane) {
                runner.start(drop, &out)
            }
        case .failure(let error) where !error.isConflict:
            out.append(.log(error.description, isError: true))
        default: break
        }
        coordinator.onEnded(task, result, view, &runner, at: now, &out)
    }
}
