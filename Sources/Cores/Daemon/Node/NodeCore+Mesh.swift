import Base
import Control
import Gossip
import Kubelet
import Objects
import Raft
import Wire

extension NodeCore {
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
            connections.forget(name)
            services.forget(name)
            out.append(.memberForgotten(name))
        case .nameConflict(let record): out.append(.nameConflict(record))
        case .memberChanged(let member, let previous):
            onMemberChanged(member, previous: previous, at: now, into: &out)
        case .assignmentChanged(let entry):
            services.update(entry, pause: configuration.limits.servicesPause, at: now)
        case .unknownRows, .publishRefused: break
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
        let run: String? = MeshTags(member.tags)?.run
        connections.note(member.name, member.status, previous: previous, run: run, at: now)
        noteAnnouncer(member, at: now)
        guard member.status != previous else { return }
        let isSilent = member.status == .suspect || member.status == .failed
        services.setSilent(isSilent, node: member.name)
    }

    mutating func publishTags(at now: Instant) {
        var tags: MeshTags = MeshTags(configuration)
        tags.addressTerm = addressTerm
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

    func send(_ frame: PeerFrame, to name: MachineName, into out: inout Outbox<DaemonEffect>) {
        guard let address = raftAddress(of: name) else { return }
        out.append(.sendFeed(to: name, address: address, frame))
    }
}
