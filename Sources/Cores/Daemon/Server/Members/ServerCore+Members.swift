import Base
import Control
import Gossip
import Identity
import JSON
import Liveness
import Objects
import Raft
import Store
import StoreViews

/// Connects gossip and ``MembershipPolicy`` to Raft.
extension ServerCore {
    mutating func onGossip(
        _ effect: GossipEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch effect {
        case .memberForgotten(let name):
            liveness.forget(name)
            if node.identities.worker(name) != nil { search.lookAgain(at: now) }
            virtualAddress.otherHolders[name] = nil
        case .memberChanged(let member, let previous) where member.name != configuration.name:
            onPeerChanged(member, previous: previous, at: now)
        case .assignmentChanged(let entry): contradict(entry, at: now)
        case .unknownRows(let keys, let name): onUnknownRows(keys, ofWorker: name, at: now)
        case .publishRefused(let key, let verdict): onPublishRejected(key, verdict, at: now)
        default: break
        }
    }

    private mutating func onPeerChanged(
        _ member: GossipMember, previous: GossipMember.Status?, at now: Instant
    ) {
        isAddressStale = true
        let located: GossipMember = locate(member, at: now)
        perform(liveness.onGossip(located, at: now), at: now)
        membership.noteStatus(member.name, member.status, at: now)
        membership.noteTags(of: member, at: now)
        virtualAddress.otherHolders[member.name] = MeshTags(member.tags)?.addressTerm
        // It may have been upgraded.
        if !member.isWorker, !raft.membership.contains(member.name) {
            membership.lookAgain(at: now)
        }
        guard member.status != previous else { return }
        node.viewVersion += 1
        membership.lookAgain(at: now)
    }

    mutating func reloadZones() {
        for (key, json) in node.objects(in: KeyRange(.nodes)) { noteZone(key, json) }
    }

    mutating func noteZone(_ key: ObjectKey, _ json: JSON?) {
        guard node.observed.hasStarted, let name = MachineName(key.name) else { return }
        membership.noteZone(NodeCore.zone(ofNode: json), of: name)
    }

    /// The leader brings the log's membership closer to what the policy wants.
    mutating func reviewMembership(_ survey: RaftSurvey, _ gossip: GossipView, at now: Instant) {
        guard let deadline = membership.deadline, deadline <= now else { return }
        membership.didLook()
        guard raft.role == .leader, !node.isLeaving else { return membership.stopLeading() }
        let peers: [GossipMember] = gossip.sortedMembers.filter { !$0.isWorker }
        let limit: NodeLimit = NodeLimit(configuration)
        // While an old member remains, the cluster is an old one, and needs its other servers.
        let isOldCluster: Bool = peers.contains { $0.isTooOld && raft.membership.contains($0.name) }
        let eligible: [GossipMember] = peers.filter { isOldCluster || !$0.isTooOld }
        var view = MembershipPolicy.View(
            name: configuration.name, membership: raft.membership,
            members: eligible, caughtUp: survey.caughtUpLearners,
            barred: node.identities.removed.union(node.identities.workers),
            votersWanted: configuration.votersWanted, membersMax: limit.membersMax)
        view.upToDate = Set(survey.upToDateMembers)
        guard let change = membership.nextChange(view, at: now) else {
            return warnOfWaitingNodes(among: peers, limit, at: now)
        }
        log.isChangingMembership = true
        stepRaft(.changeMembership(node.tickets.next(), change))
        membership.lookAgain(at: now + configuration.limits.membershipPause)
    }

    /// A node that was shut down has left Raft, and may find its place taken when it returns.
    private mutating func warnOfWaitingNodes(
        among peers: [GossipMember], _ limit: NodeLimit, at now: Instant
    ) {
        let members: Set<MachineName> = Set(raft.membership.members)
        for peer in peers where peer.isLive && !members.contains(peer.name) {
            let key: ObjectKey = ObjectKey(.nodes, name: peer.name.text)
            if peer.isTooOld {
                let message: String = Release.rejection(ofNode: key.name)
                stepControl(.warning(key, reason: "VersionTooOld", message: message), at: now)
            } else if let obstacle = limit.obstacle(beside: members.count) {
                stepControl(.warning(key, reason: "NodeLimitReached", message: obstacle), at: now)
            }
        }
    }
}
