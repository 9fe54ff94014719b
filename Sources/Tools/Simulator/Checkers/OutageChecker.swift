import Base
import Daemon
import JSON
import Kubelet
import Objects

/// A node that is cut off or frozen for up to 25 s loses no container, except those that could move
/// and had to be fenced.
///
/// An outage is checked when it hits a healthy cluster and nothing else goes wrong until the node
/// has been back for a while.
struct OutageChecker {
    static let lengthMax: Span = .seconds(25)
    /// How long after its return the node must still run its containers.
    private static let aftermath: Span = .seconds(15)
    /// How long before it no other fault may have begun or ended.
    private static let calm: Span = .seconds(20)

    struct Outage {
        let machine: Int
        /// The IDs of the containers that must survive it.
        let containers: [String]
        let start: Instant
        var end: Instant?
    }

    private var current: Outage?
    private var troubledAt: Instant?
    /// How many containers were checked.
    private(set) var checkedCount: Int = 0

    func isCalm(at now: Instant) -> Bool {
        current == nil && troubledAt.map { now - $0 >= Self.calm } ?? true
    }

    mutating func begin(_ outage: Outage) { current = outage }

    mutating func noteTrouble(at now: Instant) {
        current = nil
        troubledAt = now
    }

    mutating func noteEnd(of machine: Int, at now: Instant) {
        guard let outage = current, outage.machine == machine, now - outage.start <= Self.lengthMax
        else { return noteTrouble(at: now) }
        current?.end = outage.end ?? now
    }

    func isDue(at now: Instant) -> Bool { current?.end.map { now - $0 >= Self.aftermath } ?? false }

    mutating func finish() -> Outage? {
        checkedCount += current?.containers.count ?? 0
        return current.take()
    }
}

extension Fault {
    /// The start or the end of what ``OutageChecker`` checks.
    var isPartOfOutage: Bool {
        switch self {
        case .isolate, .deafen, .heal, .pause, .resume: true
        default: false
        }
    }
}

extension World {
    /// How many containers have been checked to survive an outage.
    package var outageChecks: Int { checkers.outages.checkedCount }

    func beginOutage(of number: Int) {
        openConnections(with: number)
        let cluster = Convergence(self)
        guard checkers.outages.isCalm(at: now), leader != nil,
            cluster.objects(.nodes).allSatisfy({ Node($0).taints.isEmpty }),
            cluster.workloads(named: Self.steadyWorkload) == nil
        else { return checkers.outages.noteTrouble(at: now) }
        let kept = Set(cluster.objects(.pods).map(Pod.init).filter(Self.mustSurvive).map(\.uid))
        let containers = machines[number].runtime.containersInOrder.filter {
            $0.isLive && kept.contains($0.podUID)
        }
        let ids = containers.map(\.state.id)
        checkers.outages.begin(OutageChecker.Outage(machine: number, containers: ids, start: now))
    }

    func checkOutage() {
        guard let outage = checkers.outages.finish() else { return }
        let machine = machines[outage.machine]
        for id in outage.containers where machine.runtime.containers[id]?.isLive != true {
            let length = ((outage.end ?? now) - outage.start).milliseconds
            fail("\(machine.name) lost \(id) to an outage of \(length) ms")
        }
    }

    /// The Deployment that no client scales.
    private static let steadyWorkload: String = "web"

    /// Goes by what the Pod's author wrote, not by what the leader concluded. Other Pods than these
    /// may be deleted by clients at any time.
    private static func mustSurvive(_ pod: Pod) -> Bool {
        if SimulatedCluster.volumeApplications.contains(pod.metadata.labels["app"] ?? "") {
            return false
        }
        // An earlier outage has put it here, so it may be spread again at any time.
        if let origin = pod.origin, origin.target == nil { return false }
        let isPinned =
            pod.nodeSelector["kubernetes.io/hostname"] != nil
            || pod.volumes.contains { $0["persistentVolumeClaim"] != nil }
        return !pod.isBeingDeleted && (isPinned || pod.metadata.labels["app"] == steadyWorkload)
    }
}
