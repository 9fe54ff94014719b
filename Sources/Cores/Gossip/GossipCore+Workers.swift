import Base

/// What a node has lately let one worker make it do.
struct WorkerAllowance: Hashable, Sendable {
    var messages: TokenBucket = TokenBucket(size: 50, perSecond: 20)
    var probes: TokenBucket = TokenBucket(size: 2, perSecond: 1)
}

/// A worker is believed only about itself, so it passes nothing on. Servers gossip among
/// themselves, and each pushes what it learns to the workers that it feeds.
extension GossipCore {
    /// As far as a clock can have been set back. One claim must not use up all incarnations.
    private static let incarnationLeapMax: UInt64 = 1 << 30

    // MARK: In

    mutating func handle(
        _ datagram: GossipDatagram, fromWorker name: MachineName, address: PeerAddress,
        at now: Instant, into out: inout Outbox<GossipEffect>
    ) {
        if datagram.message == .state {
            return onRows(datagram.rumors, ofWorker: name, at: now, into: &out)
        }
        for rumor in datagram.rumors {
            onRumor(rumor, fromWorker: name, address: address, at: now, into: &out)
        }
        switch datagram.message {
        case .join(let record):
            guard isOwnWord(record, of: name), allows(name, at: now) else { return }
        case .offer(let offer):
            guard !local.isWorker, isOwnWord(offer.sender, of: name), allows(name, at: now)
            else { return }
        case .ping, .ack, .nack, .pingRequest, .gossip, .state: break
        }
        handle(GossipDatagram(datagram.message), from: name, address: address, at: now, into: &out)
    }

    private func isOwnWord(_ record: GossipMember, of worker: MachineName) -> Bool {
        record.name == worker && record.isWorker && [.alive, .left].contains(record.status)
            && record.certificate?.isWorker != false
    }

    /// A stranger has no allowance yet, and ceases to be one with its first record.
    private mutating func allows(_ worker: MachineName, at now: Instant) -> Bool {
        contacts[worker]?.allowance.messages.take(1, at: now) ?? true
    }

    private mutating func onRumor(
        _ rumor: Rumor, fromWorker worker: MachineName, address: PeerAddress, at now: Instant,
        into out: inout Outbox<GossipEffect>
    ) {
        switch rumor {
        case .member(let record) where isOwnWord(record, of: worker):
            let known: GossipMember? = members[worker]
            guard record != known, known?.status != .alive || allows(worker, at: now) else {
                return
            }
            onMember(record, from: worker, isState: false, at: now, into: &out)
        case .member(let record) where record.name == local.name:
            guard record != local else { return }
            refute(record.incarnation, to: worker, at: address, now: now, into: &out)
        case .suspect(local.name, let incarnation, _), .failed(local.name, let incarnation, _):
            refute(incarnation, to: worker, at: address, now: now, into: &out)
        case .suspect(let name, let incarnation, worker):
            onAccusation(of: name, incarnation: incarnation, by: worker, at: now, into: &out)
        case .member, .suspect, .failed, .assignment: out.append(.mark(.unauthorized))
        }
    }

    /// Only a higher incarnation makes the worker take this node for alive again.
    private mutating func refute(
        _ incarnation: UInt64, to worker: MachineName, at address: PeerAddress, now: Instant,
        into out: inout Outbox<GossipEffect>
    ) {
        guard leavingUntil == nil, allows(worker, at: now) else { return }
        if incarnation >= local.incarnation {
            guard contacts[worker]?.allowance.probes.take(1, at: now) == true else { return }
            raiseIncarnation(above: min(incarnation, local.incarnation + Self.incarnationLeapMax))
            out.append(.mark(.refuted))
            spread(.member(local), isRefutation: true, into: &out)
        }
        let own: [UInt8] = GossipCodec.encode(Rumor.member(local))
        send(.gossip, to: worker, address: address, first: [own], into: &out)
    }

    /// It shortens a suspicion that this node has already, or makes this node probe at once.
    private mutating func onAccusation(
        of name: MachineName, incarnation: UInt64, by worker: MachineName, at now: Instant,
        into out: inout Outbox<GossipEffect>
    ) {
        guard let member = members[name], member.incarnation == incarnation else { return }
        if member.status == .suspect {
            return confirmSuspicion(of: name, accuser: worker, into: &out)
        }
        guard member.status == .alive, probe?.target != name, !accused.contains(name),
            accused.count < GossipLimits.witnessQueueMax,
            contacts[worker]?.allowance.probes.take(1, at: now) == true
        else { return }
        accused.append(name)
        if probe == nil { nextProbeAt = min(nextProbeAt, now) }
    }

    /// The rows that a worker has sent in a comparison. It is told which of them are gone.
    private mutating func onRows(
        _ rumors: [Rumor], ofWorker worker: MachineName, at now: Instant,
        into out: inout Outbox<GossipEffect>
    ) {
        guard !local.isWorker, members.contains(worker), allows(worker, at: now) else { return }
        answerOutdated(rumors, of: worker, into: &out)
        var unknown: [AssignmentKey] = []
        for case .assignment(let row) in rumors where !row.isTombstone && table[row.key] == nil {
            unknown.append(row.key)
        }
        if !unknown.isEmpty { out.append(.unknownRows(unknown, worker: worker)) }
    }

    // MARK: Out

    /// Whether this node gossips the rumor: a worker only what servers take from it.
    func maySpread(_ rumor: Rumor) -> Bool {
        guard local.isWorker else { return true }
        return switch rumor {
        case .member(let member): member.name == local.name
        case .suspect(_, _, let accuser): accuser == local.name
        case .failed, .assignment: false
        }
    }

    mutating func pushToWorkers(_ encoded: [UInt8]) {
        if !fedWorkers.isEmpty, Rumor.fitsDatagram(encoded) { workerNews.append(encoded) }
    }

    mutating func runWorkerPushes(at now: Instant, into out: inout Outbox<GossipEffect>) {
        guard workerNews.bytes > 0, now >= nextWorkerPushAt else { return }
        nextWorkerPushAt = now + configuration.gossipInterval
        for payload in workerNews.finish() {
            for name in fedWorkers { out.append(.sendReliably(to: name, payload: payload)) }
        }
        workerNews = StateBuilder(.gossip)
    }

    /// The workers of a server that has failed have nobody to push that news to them.
    mutating func tellAllWorkers(_ rumor: Rumor, into out: inout Outbox<GossipEffect>) {
        let encoded: [UInt8] = GossipCodec.encode(rumor)
        for member in members.sorted where member.isWorker && member.isLive {
            send(.gossip, to: member.name, address: member.address, first: [encoded], into: &out)
        }
    }

    func tell(
        _ worker: MachineName, _ rows: [AssignmentEntry], into out: inout Outbox<GossipEffect>
    ) {
        var builder: StateBuilder = StateBuilder()
        for row in rows { builder.append(GossipCodec.encode(Rumor.assignment(row))) }
        for payload in builder.finish() { out.append(.sendReliably(to: worker, payload: payload)) }
    }

    /// Servers if there are any, since only they can be believed and pass rumors on.
    mutating func sampleServersFirst(
        _ count: Int, where isWanted: (GossipMember) -> Bool
    ) -> [MachineName] {
        let servers: [MachineName] = sample(count) { !$0.isWorker && isWanted($0) }
        return servers.isEmpty ? sample(count, where: isWanted) : servers
    }

    /// Those that are asked whether they are back. A server that restarts learns of a worker only
    /// from the worker, so that also asks the servers that have left.
    var missedMembers: [MachineName] {
        guard local.isWorker, !members.areAllAlive else { return members.failedNames }
        let away: [MachineName] = kept.filter { members[$0]?.isLive == false }
        // Failed workers must not crowd them out.
        return away + members.failedNames.prefix(away.isEmpty ? .max : away.count)
    }
}
