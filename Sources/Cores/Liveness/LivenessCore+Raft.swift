import Base
import Gossip
import Leases
import Raft
import Wire

/// Connects Raft to the links, the disk and the state core.
extension LivenessCore {
    mutating func stepRaft(
        _ input: RaftInput, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        raft?.step(input, at: now, into: &raftEffects)
        var effects: [RaftEffect] = raftEffects.take()
        for effect in effects { perform(effect, at: now, into: &out) }
        raftEffects.recycle(&effects)
        let index: UInt64 = min(raft?.durableIndex ?? 0, raft?.commitIndex ?? 0)
        if exchange(&durableIndex, with: index) != index {
            out.append(.tell(.durable(index: index)))
        }
    }

    private mutating func perform(
        _ effect: RaftEffect, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        switch effect {
        case .persist(let persist): out.append(.persist(persist))
        case .send(let peer, let message): send(message, to: peer, into: &out)
        case .sendToWorker(let worker, let message):
            if workers.contains(worker) { send(LeaseCodec.encode(message), to: worker, into: &out) }
        case .apply(let entries): out.append(.tell(.apply(entries)))
        case .readReady(let ticket, let index): out.append(.tell(.readReady(ticket, index: index)))
        case .readRejected(let ticket, _): out.append(.tell(.readRejected(ticket)))
        case .proposalRejected(let ticket, let rejection):
            out.append(.tell(.proposalRejected(ticket, rejection)))
        case .membershipChangeRejected: out.append(.tell(.membershipChangeRejected))
        case .roleChanged: if let status = raft?.status { out.append(.tell(.raft(status))) }
        case .membershipChanged(let membership):
            stepGossip(.keep(membership.members), at: now, into: &out)
            if let status = raft?.status { out.append(.tell(.raft(status))) }
        case .saveSnapshot(let metadata): out.append(.tell(.saveSnapshot(metadata)))
        case .installSnapshot(let metadata): out.append(.tell(.installSnapshot(metadata)))
        case .writeSnapshot(let ticket, let metadata, let offset, let bytes):
            out.append(.writeSnapshot(ticket, metadata, offset: offset, bytes: bytes))
        case .readSnapshot(let ticket, let metadata, let offset, let countMax):
            out.append(.readSnapshot(ticket, metadata, offset: offset, countMax: countMax))
        case .contact(let instant): stepKeeper(.contact(instant), at: now, into: &out)
        case .mark(let text): out.append(.mark(text))
        }
    }

    private func send(
        _ message: RaftMessage, to peer: MachineName, into out: inout Outbox<LivenessEffect>
    ) {
        guard let address = linkAddress(of: peer), !workers.contains(peer) else { return }
        var compresses: Bool = false
        if case .append = message, let membership = raft?.membership,
            membership.voters.count + membership.learners.count >= limits.compressionMembersMin
        {
            compresses = gossip[peer]?.isTooOld == false
        }
        out.append(.sendRaft(to: peer, address: address, message, compresses: compresses))
    }

    mutating func noteInRaft(
        _ member: GossipMember, previous: GossipMember.Status?, at now: Instant,
        into out: inout Outbox<LivenessEffect>
    ) {
        stepRaft(.worker(member.name, isKnown: member.isWorker), at: now, into: &out)
        if previous == .failed, member.status != .failed,
            gossip.suspicionFactor(of: member.name, at: now) > 1,
            raft?.membership.isVoter(member.name) == true
        {
            stepRaft(.falseVerdict, at: now, into: &out)
        }
    }

    // MARK: A state core that is behind

    func leads(in term: UInt64) -> Bool { raft?.role == .leader && raft?.term == term }

    mutating func onRequest(
        _ input: RaftInput, leading term: UInt64?, at now: Instant,
        into out: inout Outbox<LivenessEffect>
    ) {
        guard let term, !leads(in: term) else { return stepRaft(input, at: now, into: &out) }
        out.append(.mark("request of a deposed leader"))
        switch input {
        case .proposeAll(let proposals):
            for proposal in proposals {
                out.append(.tell(.proposalRejected(proposal.ticket, .leaderChanged)))
            }
        case .readIndex(let ticket): out.append(.tell(.readRejected(ticket)))
        default: break
        }
    }

    mutating func onMessage(
        _ message: RaftMessage, from peer: MachineName, at now: Instant,
        into out: inout Outbox<LivenessEffect>
    ) {
        switch message {
        case .forwardProposal(let origin, let command)
        where backlog.entries >= limits.leaderBacklogMax || !heldProposals.isEmpty:
            let proposal: ProposalQueue.Proposal = ProposalQueue.Proposal(
                sender: peer, origin: origin, command: command)
            guard !heldProposals.add(proposal, at: now) else { return }
            send(.proposalRefused(origin, .overloaded), to: peer, into: &out)
        case .append where backlog.entries >= limits.followerBacklogMax:
            out.append(.mark("append dropped for the backlog"))
        case .timeoutNow where stalls.isStalled: out.append(.mark("transfer to a stalled node"))
        default: stepRaft(.message(from: peer, message), at: now, into: &out)
        }
    }

    mutating func releaseProposals(at now: Instant, into out: inout Outbox<LivenessEffect>) {
        let room: Int = raft?.role == .leader ? limits.leaderBacklogMax - backlog.entries : .max
        for proposal in heldProposals.take(upTo: room, at: now) {
            let message: RaftMessage = .forwardProposal(proposal.origin, proposal.command)
            stepRaft(.message(from: proposal.sender, message), at: now, into: &out)
        }
    }

    /// A stalled leader offers its leadership to each live voter in turn.
    mutating func handOver(at now: Instant, into out: inout Outbox<LivenessEffect>) {
        guard raft?.role == .leader, let voters = raft?.membership.voters else { return }
        let others: [MachineName] = voters.filter { gossip.members[$0]?.status == .alive }
        guard !others.isEmpty, let attempt = stalls.takeAttempt(at: now) else { return }
        stepRaft(.transferLeadership(to: others[attempt % others.count]), at: now, into: &out)
    }
}
