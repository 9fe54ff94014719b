import Base
import Control
import Gossip
import Kubelet
import Liveness
import Objects
import Wire

extension NodeCore {
    mutating func perform(
        _ effect: GossipEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch effect {
        case .memberForgotten(let name):
            connections.forget(name)
            services.forget(name)
            out.append(.memberForgotten(name))
        case .nameConflict(let record): out.append(.nameConflict(record))
        case .memberChanged(let member, let previous):
            onMemberChanged(member, previous: previous, at: now, into: &out)
        case .assignmentChanged(let entry):
            assignments.put(entry)
            services.update(entry, pause: configuration.limits.servicesPause, at: now)
        case .unknownRows, .publishRefused, .send, .sendReliably, .tagsRefused, .malformed: break
        case .left: out.append(.left)
        case .mark(let mark):
            if mark == .refuted { connections.noteOwnReturn(at: now) }
            if mark == .stallAbsorbed { stepKubelet(.daemonStalled, at: now) }
        }
    }

    mutating func onMembers(_ view: GossipView, at now: Instant) {
        gossip = view
        guard nextSweepAt <= now else { return }
        nextSweepAt = now + GossipCore.sweepInterval
        assignments.sweep(at: now)
    }

    private mutating func onMemberChanged(
        _ member: GossipMember, previous: GossipMember.Status?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        out.append(.memberChanged(member))
        expelIfRemoved(member)
        let run: String? = MeshTags(member.tags)?.run
        connections.note(member.name, member.status, previous: previous, run: run, at: now)
        noteAnnouncer(member, at: now)
        guard member.status != previous else { return }
        let isSilent = member.status == .suspect || member.status == .failed
        services.setSilent(isSilent, node: member.name)
    }

    mutating func publishTags() {
        var tags: MeshTags = MeshTags(configuration)
        tags.addressTerm = addressTerm
        tags.announcedSubnets = announcer.offer
        tags.addressClaim = announcer.claim
        stepGossip(.updateTags(tags.tags))
    }

    func send(_ frame: PeerFrame, to name: MachineName, into out: inout Outbox<DaemonEffect>) {
        guard let address = gossip[name]?.linkAddress else { return }
        out.append(.sendFeed(to: name, address: address, frame))
    }
}
