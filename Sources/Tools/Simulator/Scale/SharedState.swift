import Base
import Daemon
import Gossip
import Liveness
import Raft
import Store

/// What the nodes of a large world hold once instead of once each. Every node still decodes and
/// applies each entry itself, and then takes an equal copy in place of its own.
///
/// Such a world leaves out the content of disks, so its nodes cannot restart. Only the first voters
/// build DNS records and Service rules from the rows that were there at the start.
final class SharedState {
    private let first: StoreCore
    private let voters: [MachineName]
    private let rows: [AssignmentEntry]
    private var table: AssignmentTable = AssignmentTable()
    /// By index.
    private var entries: [UInt64: RaftEntry] = [:]
    /// By the index that they have applied.
    private var stores: [UInt64: StoreCore] = [:]
    private var storeOrder: [UInt64] = []

    /// Nodes are rarely further apart than so many states.
    private static let storesMax: Int = 256

    init(_ prepared: PreparedCluster, voters: [MachineName]) {
        first = prepared.store.restored(at: 1)
        self.voters = voters
        rows = prepared.rows
        for row in rows { table.merge(row) }
    }

    /// What each node finds on its disk. Only the voters are members; the others have to join.
    var start: (restored: RaftRestoredState, store: StoreCore) {
        let snapshot: RaftSnapshotMetadata = RaftSnapshotMetadata(
            index: first.appliedIndex, term: 1, membership: RaftMembership(voters: voters))
        return (
            RaftRestoredState(hardState: RaftHardState(term: 1), snapshot: snapshot, entries: []),
            first
        )
    }

    func preload(_ node: VirtualMachine, at now: Instant) {
        // Services sort last.
        let service: [AssignmentEntry] = rows.last.map { [$0] } ?? []
        let served: [AssignmentEntry] = voters.contains(node.name) ? rows : service
        node.liveness?.preload(table)
        node.core?.preload(table, serving: served, at: node.clock.local(at: now))
    }

    func shared(_ message: RaftMessage) -> RaftMessage {
        guard case .append(var append) = message else { return message }
        append.entries = append.entries.map { entry in
            if let known = entries[entry.index], known.isSame(as: entry) { return known }
            entries[entry.index] = entry
            return entry
        }
        return .append(append)
    }

    func shareStore(of node: VirtualMachine, at index: UInt64) {
        guard node.sharedIndex != index, node.meter == nil else { return }
        node.sharedIndex = index
        if let known = stores[index] {
            node.core?.share(known)
            return
        }
        stores[index] = node.core?.store
        storeOrder.append(index)
        if storeOrder.count > Self.storesMax { stores[storeOrder.removeFirst()] = nil }
    }
}

extension World {
    private static let invariantsPauseFactor: Int = 10
    private static let bootPause: Span = .milliseconds(2)
    /// Nothing is written for so long in a cluster that has started.
    private static let quietSpan: Span = .seconds(1)

    /// Starts all nodes from a prepared cluster. They find each other by gossip, and the leader
    /// adds them to Raft.
    func start(from prepared: PreparedCluster) throws(SimulationFailure) {
        let voters: Int = machines.count < votersWanted ? 1 : votersWanted
        sharing = SharedState(prepared, voters: machines.prefix(voters).map(\.name))
        trace.isDigested = false
        checkers.invariantsPauseFactor = Self.invariantsPauseFactor
        for node in machines {
            boot(node.number)
            run(for: Self.bootPause)
        }
        var (obstacle, last): (String?, UInt64?) = (nil, nil)
        let hasStarted: Bool = run(within: .seconds(30), lookingEach: Self.quietSpan) {
            let raft: RaftCore? = leader.flatMap { machines[$0].liveness?.raft }
            obstacle = raft.map { startObstacle(leader: $0, lastIndex: last) } ?? "no leader"
            last = raft?.lastIndex
            return obstacle == nil
        }
        guard hasStarted else {
            throw SimulationFailure(
                .liveness, "the cluster does not start: \(violation ?? obstacle ?? "")")
        }
    }

    /// - Parameter lastIndex: the end of the leader's log at the previous look.
    private func startObstacle(leader: RaftCore, lastIndex: UInt64?) -> String? {
        let members: Int = leader.membership.members.count
        guard members == machines.count - workers.count else {
            return "Raft has \(members) members"
        }
        guard leader.lastIndex == lastIndex else { return "the log grows: \(leader.lastIndex)" }
        let behind: VirtualMachine? = machines.first { node in
            node.core.map {
                $0.gossip.members.liveCount + 1 == machines.count
                    && $0.store.appliedIndex == lastIndex
            } != true
        }
        return behind.map { "\($0.name) lacks members or entries" }
    }
}
