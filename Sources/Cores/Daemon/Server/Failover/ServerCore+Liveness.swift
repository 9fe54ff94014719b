import APIServer
import Base
import Control
import Gossip
import JSON
import Liveness
import Objects
import Raft
import Store
import StoreViews

/// Connects ``NodeLiveness`` and ``VirtualAddress`` to the other cores.
extension ServerCore {
    /// Nodes renew their Leases as often as Kubernetes' kubelets do, to whoever looks.
    private static let leasePeriodSeconds: Int64 = 10

    mutating func perform(_ effects: [NodeLiveness.Effect], at now: Instant) {
        for effect in effects {
            switch effect {
            case .changed(let name, let status, let since):
                isAddressStale = true
                node.viewVersion += 1
                node.api.lostNodes.remove(name.text)
                if status == .failed { node.api.lostNodes.insert(name.text) }
                stepControl(.peerStatus(name, status, since: since), at: now)
            case .shun(let name, let ticket):
                node.requests.append(.shun(name, ticket, term: raft.term))
            case .shunned(let name, let contact): stepControl(.contact(name, contact), at: now)
            case .readmit(let name): stepRaft(.readmit(name))
            }
        }
    }

    /// When to ask the liveness core what Raft knows of the other nodes.
    var surveyDeadline: Instant? {
        isSurveying ? nil : [liveness.deadline, membership.deadline].lazy.compactMap { $0 }.min()
    }

    mutating func wakeSurvey(at now: Instant) {
        guard let deadline = surveyDeadline, deadline <= now else { return }
        isSurveying = true
        node.requests.append(.survey)
    }

    /// The controllers say whether a node may come back. They have heard all earlier news.
    mutating func onSurveyed(_ survey: RaftSurvey, _ gossip: GossipView, at now: Instant) {
        isSurveying = false
        for name in liveness.returning where !control.isDeletingPods(of: name) {
            let heard: Instant? = survey.lastHeard(name)
            perform(liveness.readmit(name, lastHeard: heard, at: survey.takenAt), at: now)
        }
        if let deadline = liveness.deadline, deadline <= survey.takenAt {
            let snapshot: Snapshot = node.store.snapshot
            let effects: [NodeLiveness.Effect] = liveness.wake(survey) {
                snapshot.list(KeyRange(.nodes)).compactMap { MachineName($0.key.name) }
            }
            perform(effects, at: now)
        }
        reviewMembership(survey, gossip, at: now)
    }

    /// When each node last renewed its Lease. One that is alive counts as heard at the last full
    /// period: others may have heard it when this node has not, as each probes few.
    func machineContacts(at now: Instant) -> MachineContacts {
        let period = Self.leasePeriodSeconds
        let recent = WallTime(seconds: node.wallTime.seconds / period * period)
        var times: [String: WallTime] = [:]
        for name in node.gossip.sortedMembers.map(\.name) {
            let heard = node.gossip.contact(name)?.lastHeard.map { node.wallTime + ($0 - now) }
            times[name.text] = liveness.isAlive(name) ? recent : heard
        }
        return MachineContacts(times)
    }

    var daemonView: DaemonView {
        var result: DaemonView = DaemonView(node.store.snapshot)
        result.isCurrent = node.api.hasBeenCurrent
        // A leader that only stalls would later commit what was decided in view of its failure.
        result.hasLeader = upstream.map { !liveness.names(.failed).contains($0.text) } ?? false
        result.alive = liveness.names(.alive)
        result.lease = configuration.control.fencing.lease
        // Ceph outlives a daemon that only restarts.
        result.lost = liveness.names(.left).filter {
            Node(node.store.snapshot[ObjectKey(.nodes, name: $0)]?.parseObject() ?? [:])
                .isShuttingDown
        }.union(liveness.names(.failed))
        return result
    }

    mutating func reviewVirtualAddress(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        isAddressStale = false
        var view = VirtualAddress.View(
            leadingTerm: raft.role == .leader ? raft.term : nil,
            rivals: virtualAddress.otherHolders.filter { liveness.isAlive($0.key) }.values.sorted(),
            mustYield: node.isLeaving,
            leaseEnd: (node.contact ?? .zero) + configuration.control.fencing.lease)
        // The address is the original's. The settings are parsed only when it would be taken.
        if virtualAddress.term == nil, view.leadingTerm != nil, view.rivals.isEmpty,
            let settings = node.store.snapshot[ClusterSettings.key]?.parseObject(),
            Rehearsal(ClusterSettings(settings)) != nil
        {
            view.mustYield = true
        }
        guard let holds = virtualAddress.review(view, at: now) else { return }
        out.append(.holdVirtualAddress(holds))
        node.addressTerm = virtualAddress.term
        node.publishTags()
    }
}
