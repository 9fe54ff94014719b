package import Base
package import Gossip
package import Objects
package import Services

/// Decides when this node resets or probes its TCP connections with other nodes and their Pods.
///
/// Invariants:
/// 1. A reset takes the leader's ``ConnectionVerdict``, this node's own evidence that the other
///    node is silent, and recent contact with a quorum. It stops when one of them ends.
/// 2. When two nodes meet again, both probe their connections, since either may have lost sockets.
///    A node that gossips no ``MeshTags/run`` would not probe, so its connections are never reset.
package struct ConnectionKeeper: Sendable {
    /// A series of sweeps. They repeat because probes can be lost.
    private struct Series: Sendable {
        var next: Instant
        var pauses: ArraySlice<Span>

        /// Returns false after the last sweep.
        mutating func advance(at now: Instant) -> Bool {
            guard let pause = pauses.popFirst() else { return false }
            next = now + pause
            return true
        }
    }

    private struct Peer: Sendable {
        var address: IPv4Address?
        var podCIDR: IPv4Network?
        var verdict: ConnectionVerdict?
        /// See ``MeshTags/run``.
        var run: String?
        /// Whether gossip takes it for anything but alive, and since when that is so or not so.
        var isDown: Bool = false
        var since: Instant = .zero
        var isDeleted: Bool = false
    }

    /// A socket responds to one probe in 500 ms. The rules outlast the probes, to catch the SYN
    /// retransmissions of connections that were opened during the failure.
    private static let resetPauses: [Span] = [600, 600, 600, 3_000, 3_000, 3_000, 3_000].map {
        .milliseconds($0)
    }
    /// A node that boots without a quorum has its routes only after 30 s.
    private static let probePauses: [Span] = [1, 2, 5, 12, 20].map { .seconds($0) }
    private static let lastProbePause: Span = .seconds(20)
    private static let recheckPause: Span = .milliseconds(100)

    private let name: String
    private let lease: Span
    /// How long a node is silent on average before gossip suspects it.
    private let suspicionLag: Span
    private let suspicionMin: Span
    private var peers: [String: Peer] = [:]
    private var contact: Instant?
    /// The nodes whose verdict is not carried out yet, and those for which that is under way.
    private var pending: Set<String> = []
    private var resets: [String: Series] = [:]
    private var probes: [String: Series] = [:]
    /// When the rules of the last sweep are removed, unless another follows.
    private var cleanup: Instant?
    package private(set) var deadline: Instant?

    /// Three seconds by default.
    private var silenceMin: Span { lease * 3 / 5 }

    package init(name: MachineName, lease: Span, gossip: GossipConfiguration) {
        self.name = name.text
        self.lease = lease
        suspicionLag = gossip.probeInterval * 2
        suspicionMin = gossip.suspicionMin
    }

    // MARK: Inputs

    /// - Parameter node: nil if the Node was deleted.
    package mutating func note(_ node: Node?, named other: String, at now: Instant) {
        var peer: Peer = peers[other] ?? Peer()
        let before: ConnectionVerdict? = peer.verdict
        peer.isDeleted = node == nil
        if let node {
            peer.address = node.internalAddress.flatMap(IPv4Address.init)
            peer.podCIDR = node.podCIDR.flatMap(IPv4Network.init)
            peer.verdict = ConnectionVerdict(of: node)
            if peer.podCIDR != peers[other]?.podCIDR { forgetDeletedNodes(with: peer.podCIDR) }
        } else {
            // Deleting a silent Node gives up all of its Pods.
            var all: ConnectionVerdict = ConnectionVerdict()
            all.servers = ConnectionVerdict.podAddresses(in: peer.podCIDR)
            all.clients = all.servers
            peer.verdict = peer.isDown ? all : nil
        }
        peers[other] = peer
        guard peer.verdict != before else { return }
        if peer.verdict == nil { probe(other == name ? Array(peers.keys) : [other], at: now) }
        guard other != name else { return }
        pending.insert(other)
        resets[other]? = Series(next: now, pauses: Self.resetPauses[...])
        deadline = now
    }

    /// The Store was replaced, and has only these other Nodes with a Pod CIDR.
    package mutating func noteDeletions(except present: Set<String>, at now: Instant) {
        for other in peers.keys.sorted() where other != name && !present.contains(other) {
            // Another Node may have its Pod CIDR by now.
            peers[other]?.podCIDR = nil
            note(nil, named: other, at: now)
        }
    }

    package mutating func note(
        _ other: MachineName, _ status: GossipMember.Status, previous: GossipMember.Status?,
        run: String?, at now: Instant
    ) {
        var peer: Peer = peers[other.text] ?? Peer()
        let isDown: Bool = status != .alive
        if status == .alive || status == .suspect, previous == .failed || run != peer.run {
            probe([other.text], at: now)
        }
        if isDown != peer.isDown || previous == nil {
            // A dead server's workers hear of its failure, but not of the suspicion before that.
            peer.since = status == .failed ? now + (.zero - suspicionMin) : now
            peer.isDown = isDown
            if peer.verdict != nil {
                pending.insert(other.text)
                deadline = now
            }
        }
        peer.run = run
        peers[other.text] = peer
    }

    /// This node has had contact with a quorum at that instant.
    package mutating func noteContact(_ instant: Instant, at now: Instant) {
        if contact.map({ $0 + silenceMin * 2 / 3 < min(instant, now) }) ?? true {
            noteOwnReturn(at: now)
        }
        contact = instant
    }

    /// The others may have given this node up. If it was frozen, it has seen none of them fail.
    package mutating func noteOwnReturn(at now: Instant) { probe(Array(peers.keys), at: now) }

    package mutating func forget(_ other: MachineName) {
        if peers[other.text]?.isDeleted == true { peers[other.text] = nil }
    }

    private mutating func forgetDeletedNodes(with podCIDR: IPv4Network?) {
        for (other, peer) in peers where peer.isDeleted && peer.podCIDR == podCIDR {
            peers[other]?.podCIDR = nil
            peers[other]?.verdict = nil
            deadline = .zero
        }
    }

    /// Probes are due at full seconds, so that any number of returns cost one sweep a second.
    private mutating func probe(_ others: [String], at now: Instant) {
        let next: Instant = Self.fullSecond(before: now) + .seconds(1)
        for other in others where other != name {
            probes[other] = Series(next: next, pauses: Self.probePauses[...])
            deadline = min(deadline ?? next, next)
        }
    }

    private static func fullSecond(before now: Instant) -> Instant {
        .zero + .seconds((now - .zero).milliseconds / 1_000)
    }

    // MARK: Sweeps

    /// Returns the sweep that is due, if any. An empty one removes the rules.
    ///
    /// - Parameter lastHeard: when a node's own last datagram arrived.
    package mutating func wake(at now: Instant, lastHeard: (String) -> Instant?) -> ConnectionSweep?
    {
        var sweep: ConnectionSweep = ConnectionSweep()
        let isProbing: Bool = !probes.isEmpty
        var isDue: Bool = addResets(to: &sweep, at: now, lastHeard)
        addProbes(to: &sweep, at: now, lastHeard)
        if isProbing { sweep.ownPods = peers[name]?.podCIDR }
        if isDue || !sweep.probed.isEmpty {
            (isDue, cleanup) = (true, now + ConnectionSweep.lifetime)
        } else if !isProbing, let end = cleanup, end <= now {
            (isDue, cleanup) = (true, nil)
        }
        var times: [Instant] = resets.values.map(\.next) + probes.values.map(\.next)
        if !pending.isEmpty { times.append(now + Self.recheckPause) }
        for other in pending {
            if let start = start(for: other, lastHeard), start > now { times.append(start) }
        }
        deadline = times.min() ?? cleanup
        return isDue ? sweep : nil
    }

    /// Returns from when the node's verdict is carried out if it stays silent, or nil for never.
    private func start(for other: String, _ lastHeard: (String) -> Instant?) -> Instant? {
        guard let peer = peers[other], let verdict = peer.verdict, peer.run != nil
        else { return nil }
        let heard: Instant = lastHeard(other) ?? .zero
        // Gossip may reach a node by a detour, while neither the leader nor this node does.
        guard peer.isDown else {
            return verdict.hasLeaseEnded ? max(heard, peer.since) + lease : nil
        }
        // In a large cluster, a live node is heard only now and then.
        let earliest: Instant = peer.since + max(.zero, silenceMin - suspicionLag)
        // A node that is heard but hears nothing loses its lease, too.
        return verdict.hasLeaseEnded ? earliest : max(earliest, heard + silenceMin)
    }

    /// Returns whether a sweep is due for the resets.
    private mutating func addResets(
        to sweep: inout ConnectionSweep, at now: Instant, _ lastHeard: (String) -> Instant?
    ) -> Bool {
        let hasQuorum: Bool = contact.map { now < $0 + silenceMin / 2 } ?? false
        var isDue: Bool = false
        for other in pending {
            let start: Instant? = start(for: other, lastHeard)
            guard hasQuorum, let start, start <= now, let verdict = peers[other]?.verdict else {
                if resets.removeValue(forKey: other) != nil { isDue = true }
                if start == nil { pending.remove(other) }
                continue
            }
            var series: Series = resets[other] ?? Series(next: now, pauses: Self.resetPauses[...])
            if series.next <= now {
                isDue = true
                guard series.advance(at: now) else {
                    resets[other] = nil
                    pending.remove(other)
                    continue
                }
            }
            resets[other] = series
            sweep.servers.formUnion(verdict.servers)
            sweep.clients.formUnion(verdict.clients)
            guard let address = peers[other]?.address else { continue }
            sweep.serverPorts.formUnion(verdict.serverPorts.map { TCPEndpoint(address, $0) })
            sweep.clientPorts.formUnion(verdict.clientPorts.map { TCPEndpoint(address, $0) })
        }
        return isDue
    }

    private mutating func addProbes(
        to sweep: inout ConnectionSweep, at now: Instant, _ lastHeard: (String) -> Instant?
    ) {
        let second: Instant = Self.fullSecond(before: now)
        for other in probes.filter({ $0.value.next <= now }).keys.sorted() {
            let peer: Peer = peers[other] ?? Peer()
            let address: IPv4Network? = peer.address.flatMap { IPv4Network($0, prefix: 32) }
            sweep.probed += [address, peer.podCIDR].compactMap { $0 }
            guard probes[other]?.advance(at: second) == false else { continue }
            // Probes go on until the path between the two nodes has been seen to work.
            let isHeard: Bool = lastHeard(other).map { now - $0 < Self.lastProbePause } ?? false
            if isHeard || peer.isDown || peer.run == nil {
                probes[other] = nil
            } else {
                probes[other]?.next = second + Self.lastProbePause
            }
        }
    }
}
