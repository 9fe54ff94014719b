import Base

/// Comparison of members and tables between two peers: what gossip lost, or a newcomer never
/// heard. SWIM leaves it out; Lifeguard's memberlist does it over TCP and sends everything.
/// Here it goes over the links between machines too, and the digests go first, as only what
/// differs has to follow:
///
///     A → B  offer (digests of A, wants an answer)
///     B → A  state …                 the groups that differ, as B has them
///     B → A  offer (digests of B)
///     A → B  state …                 the groups that still differ, as A has them
///
/// As a link keeps the order, A has merged B's state when it reads B's offer, and one exchange
/// makes the two equal. A side sends about ``GossipLimits/exchangeBytesTarget``, in messages of
/// ``GossipLimits/linkPayloadBytesMax``; if that is not enough the next exchange follows soon. What
/// a broken link loses is found by a later one.
///
/// A newcomer asks for an offer with a datagram, as it does not know the links of its seeds.
extension GossipCore {
    /// Offers to one random live peer; without one there is nothing to compare with.
    mutating func startExchange(at now: Instant, into out: inout Outbox<GossipEffect>) {
        scheduleExchange(after: configuration.exchangeInterval, at: now)
        guard let name = sample(1, where: { $0.status == .alive && !$0.isWorker }).first
        else { return }
        sendOffer(to: name, wantsAnswer: true, into: &out)
    }

    /// With a fifth of jitter to both sides, so that members that started together spread out.
    mutating func scheduleExchange(after pause: Span, at now: Instant) {
        nextExchangeAt = now + random.span(from: pause * 4 / 5, to: pause * 6 / 5)
    }

    mutating func sendOffer(
        to name: MachineName, wantsAnswer: Bool, into out: inout Outbox<GossipEffect>
    ) {
        guard !local.isWorker || members[name]?.isWorker == false else { return }
        if wantsAnswer { exchangeGains = 0 }
        // Where every bucket has thousands of entries, any change would send them all.
        let isFine: Bool = table.count > GossipLimits.fineTableBuckets
        let buckets: Int = isFine ? GossipLimits.fineTableBuckets : GossipLimits.tableBuckets
        let offer = ExchangeOffer(
            sender: local, wantsAnswer: wantsAnswer, memberDigests: memberDigests,
            tableDigests: table.digests(count: buckets).map(Self.fold))
        out.append(
            .sendReliably(to: name, payload: GossipCodec.encode(.offer(offer), rumors: [])))
    }

    mutating func onOffer(
        _ offer: ExchangeOffer, from: MachineName, at now: Instant,
        into out: inout Outbox<GossipEffect>
    ) {
        if offer.sender.name == from {
            onMember(offer.sender, from: from, isState: false, at: now, into: &out)
            reportStaleTags(to: offer.sender, into: &out)
        }
        let differs = sendDifferences(to: from, offer: offer, at: now, into: &out)
        if offer.wantsAnswer {
            sendOffer(to: from, wantsAnswer: false, into: &out)
        } else if differs, exchangeGains > 0 {
            exchangeGains = 0
            let next = now + configuration.exchangeFollowUp
            nextExchangeAt = min(nextExchangeAt, next)
        }
    }

    /// True when any group differed.
    private mutating func sendDifferences(
        to name: MachineName, offer: ExchangeOffer, at now: Instant,
        into out: inout Outbox<GossipEffect>
    ) -> Bool {
        var builder = StateBuilder()
        let memberGroups = Self.differences(memberDigests, offer.memberDigests)
        for group in memberGroups where !local.isWorker {
            for member in transferableMembers(ofGroup: group, at: now) {
                builder.append(GossipCodec.encode(Rumor.member(member)))
            }
        }
        let buckets: Int = offer.tableDigests.count
        let groups: [Int] = Self.differences(
            table.digests(count: buckets).map(Self.fold), offer.tableDigests)
        // Starting anywhere lets exchanges that are cut short complete each other.
        let start = groups.isEmpty ? 0 : random.below(groups.count)
        for index in groups.indices where builder.bytes < GossipLimits.exchangeBytesTarget {
            let bucket = groups[(start + index) % groups.count]
            for entry in table.transferable(bucket: bucket, of: buckets, at: now) {
                builder.append(GossipCodec.encode(Rumor.assignment(entry)))
            }
        }
        for payload in builder.finish() {
            out.append(.sendReliably(to: name, payload: payload))
        }
        return !memberGroups.isEmpty || !groups.isEmpty
    }

    /// Tells a peer what was deleted of the rows that it has sent. A comparison leaves tombstones
    /// out in the second half of their time, and a peer that was away would not hear of them.
    mutating func answerOutdated(
        _ rumors: [Rumor], of peer: MachineName, into out: inout Outbox<GossipEffect>
    ) {
        var builder = StateBuilder()
        for case .assignment(let entry) in rumors where !entry.isTombstone {
            guard let known = table[entry.key], known.isTombstone, known.revision > entry.revision
            else { continue }
            builder.append(GossipCodec.encode(Rumor.assignment(known)))
        }
        for payload in builder.finish() {
            out.append(.sendReliably(to: peer, payload: payload))
        }
    }

    /// Indices at which the digests differ; a list of another length differs everywhere.
    private static func differences(_ left: [UInt32], _ right: [UInt32]) -> [Int] {
        guard left.count == right.count else { return Array(left.indices) }
        return left.indices.filter { left[$0] != right[$0] }
    }

    /// Over all live members, this machine included.
    private var memberDigests: [UInt32] {
        var digests = members.digests
        if local.isLive {
            digests[MemberTable.group(of: local.name)] ^= MemberTable.digest(of: local)
        }
        return digests.map(Self.fold)
    }

    private static func fold(_ digest: UInt64) -> UInt32 {
        UInt32(truncatingIfNeeded: digest ^ (digest >> 32))
    }

    /// Sorted by name; without dead ones in the second half of their retention, so that no
    /// two machines keep reminding each other of them.
    private func transferableMembers(ofGroup group: Int, at now: Instant) -> [GossipMember] {
        var found = members.entries(ofGroup: group).filter { entry in
            guard let retention = retention(of: entry.member.status) else { return true }
            return now - entry.changedAt < retention / 2
        }.map(\.member)
        if MemberTable.group(of: local.name) == group { found.append(local) }
        return found
    }
}
