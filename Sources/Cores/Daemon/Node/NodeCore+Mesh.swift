import Base
import Control
import Gossip
import Kubelet
import Objects
import Raft

extension DaemonCore {
    mutating func perform(
        _ effect: GossipEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch effect {
        case .send(let name, let address, let payload):
            out.append(.sendDatagram(to: name, address: address, payload: payload))
        case .sendReliably(let name, let payload):
            guard let address = raftAddress(of: name) else { return }
            out.append(.sendState(to: name, address: address, payload: payload))
        case .memberForgotten(let name):
            raftAddresses[name] = nil
            liveness.forget(name)
            connections.forget(name)
            stepRaft(.worker(name, isKnown: false), at: now)
            virtualAddress.otherHolders[name] = nil
            services.forget(name)
            out.append(.memberForgotten(name))
        case .nameConflict(let record): out.append(.nameConflict(record))
        case .memberChanged(let member, let previous):
            onMemberChanged(member, previous: previous, at: now, into: &out)
        case .assignmentChanged(let entry):
            services.update(entry, pause: configuration.limits.servicesPause, at: now)
            contradict(entry, at: now)
            if observed.hasStarted { worker?.saver.noteChange() }
        case .unknownRows(let keys, let name): onUnknownRows(keys, ofWorker: name, at: now)
        case .publishRefused(let key, let verdict): onPublishRejected(key, verdict, at: now)
        case .tagsRefused: out.append(.mark("mesh tags refused"))
        case .malformed(let name, let error):
            out.append(.mark("malformed datagram of \(name): \(error)"))
        case .left: out.append(.left)
        case .mark(let mark):
            if mark == .refuted { connections.noteOwnReturn(at: now) }
            if mark == .stallAbsorbed { stepKubelet(.daemonStalled, at: now) }
            out.append(.mark(mark.rawValue))
        }
    }

    private mutating func onMemberChanged(
        _ member: GossipMember, previous: GossipMember.Status?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        raftAddresses[member.name] = Self.raftAddress(of: member)
        guard member.name != configuration.name else { return }
        out.append(.memberChanged(member))
        expelIfRemoved(member, at: now)
        isAddressStale = true
        perform(liveness.onGossip(member, at: now), at: now)
        membership.noteStatus(member.name, member.status, at: now)
        membership.noteTags(of: member, at: now)
        let run: String? = MeshTags(member.tags)?.run
        connections.note(member.name, member.status, previous: previous, run: run, at: now)
        reviewRowSize(at: now)
        virtualAddress.otherHolders[member.name] = MeshTags(member.tags)?.addressTerm
        noteAnnouncer(member, at: now)
        stepRaft(.worker(member.name, isKnown: member.isWorker), at: now)
        withFeed(at: now, into: &out) { $0.note(member, into: &$1) }
        // An upgrade may lift the limit for nodes that wait.
        if raft.membership.learners.count + raft.membership.voters.count
            >= configuration.limits.membersBesideOldNodesMax
        {
            membership.lookAgain(at: now)
        }
        guard member.status != previous else { return }
        membership.lookAgain(at: now)
        let isSilent = member.status == .suspect || member.status == .failed
        services.setSilent(isSilent, node: member.name)
        if previous == .failed, gossip.suspicionFactor(of: member.name, at: now) > 1,
            raft.membership.isVoter(member.name)
        {
            stepRaft(.falseVerdict, at: now)
        }
    }

    mutating func publishTags(at now: Instant) {
        var tags: MeshTags = MeshTags(configuration)
        tags.addressTerm = virtualAddress.term
        tags.announcedSubnets = announcer.offer
        tags.addressClaim = announcer.claim
        stepGossip(.updateTags(tags.tags), at: now)
    }

    /// Where a peer receives the log, as the mesh knows it.
    func raftAddress(of name: MachineName) -> PeerAddress? {
        raftAddresses[name] ?? gossip[name].flatMap(Self.raftAddress)
    }

    private static func raftAddress(of member: GossipMember) -> PeerAddress? {
        guard let tags = MeshTags(member.tags) else { return nil }
        return PeerAddress(ip: member.address.ip, port: tags.raft)
    }

    /// The leader brings the log's membership closer to what the policy wants.
    mutating func wakeMembership(at now: Instant) {
        guard let deadline = membership.deadline, deadline <= now else { return }
        membership.didLook()
        guard raft.role == .leader, !isLeaving else { return membership.stopLeading() }
        let peers: [GossipMember] = gossip.sortedMembers.filter { !$0.isWorker }
        let limit: NodeLimit = NodeLimit(configuration, membership: raft.membership, peers: peers)
        var view = MembershipPolicy.View(
            name: configuration.name, membership: raft.membership,
            members: peers.filter(limit.allows), caughtUp: raft.caughtUpLearners(at: now),
            barred: identities.removed.union(identities.workers),
            votersWanted: configuration.votersWanted, membersMax: limit.membersMax)
        view.upToDate = Set(raft.upToDateMembers(at: now))
        guard let change = membership.nextChange(view, at: now) else {
            return warnOfWaitingNodes(among: peers, limit, at: now)
        }
        stepRaft(.changeMembership(tickets.next(), change), at: now)
        membership.lookAgain(at: now + configuration.limits.membershipPause)
    }

    /// A node that was shut down has left Raft, and may find its place taken when it returns.
    private mutating func warnOfWaitingNodes(
        among peers: [GossipMember], _ limit: NodeLimit, at now: Instant
    ) {
        let members: Set<MachineName> = Set(raft.membership.members)
        for peer in peers where peer.isLive && !members.contains(peer.name) {
            guard let obstacle = limit.obstacle(beside: members.count, isUpgraded: peer.isUpgraded)
            else { continue }
            let node: ObjectKey = ObjectKey(.nodes, name: peer.name.text)
            stepControl(.warning(node, reason: "NodeLimitReached", message: obstacle), at: now)
        }
    }
}
