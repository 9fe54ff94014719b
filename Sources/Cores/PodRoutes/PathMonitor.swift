package import Base
import Objects

/// Probes the path from this node's Pod addresses to those of each live peer, and moves it into the
/// tunnel where direct routing does not work.
///
///     direct ──no response──► tunnel on trial ──only the tunnel responds──► tunnel in use
///        ▲                          │
///        └──direct route responds───┘
///
/// Invariant: Pod traffic changes its path only after the new one has carried probes both ways.
package struct PathMonitor: Sendable {
    package struct View: Sendable {
        let podCIDR: String
        /// By node name.
        let peers: [String: PodRoute]
        /// As this node's Node has them.
        package let tunnelPeers: TunnelPeers

        package init(podCIDR: String, peers: [String: PodRoute], tunnelPeers: TunnelPeers) {
            (self.podCIDR, self.peers, self.tunnelPeers) = (podCIDR, peers, tunnelPeers)
        }
    }

    /// An ICMP echo request.
    package struct Probe: Sendable, Hashable {
        package let source: IPv4Address
        package let target: IPv4Address
        /// Of the whole IP packet.
        package let bytes: Int
    }

    package struct Problem: Sendable, Equatable {
        package let message: String
        package let fix: String
    }

    /// What the last rounds over one route have shown.
    private struct Track: Sendable {
        let route: PodRoute
        var probedAt: Instant?
        /// Rounds in a row in which a full-size probe was lost.
        var losses: Int = 0
        /// Rounds in a row in which every probe was lost.
        var silences: Int = 0
        /// Rounds in a row in which only the tunnel responded.
        var tunnelWins: Int = 0
        /// The largest probe that has passed since the losses began.
        var bytesMax: Int = 0

        var isSettled: Bool { probedAt != nil && (losses == 0 || losses >= lossesBeforeReport) }
    }

    /// The offsets in a node's Pod CIDR of the address that follows its Pods' route, and of the one
    /// that is reached through the tunnel during a trial.
    package static let (podEnd, trialEnd): (UInt64, UInt64) = (1, 0)

    private static let silencesBeforeTrial: Int = 3
    private static let winsBeforeUse: Int = 2
    private static let lossesBeforeReport: Int = 10
    private static let peersPerRound: Int = 32
    private static let healthyPeriod: Span = .seconds(30)
    private static let smallerSizes: [Int] = [1_450, 1_400, 1_350, 1_300, 1_200, 576]

    private let mtu: Int
    private var tracks: [String: Track] = [:]
    /// The peers of the round under way.
    private var round: [String] = []

    package init(mtu: Int) { self.mtu = mtu }

    /// Until the next round.
    package var pause: Span { .seconds(tracks.values.allSatisfy(\.isSettled) ? 5 : 1) }

    /// Begins a round.
    package mutating func probes(_ view: View, at now: Instant) -> [Probe] {
        tracks = tracks.filter { view.peers[$0.key] == $0.value.route }
        for (name, route) in view.peers where tracks[name] == nil {
            tracks[name] = Track(route: route)
        }
        let due: [(Int, Instant, String)] = tracks.compactMap { name, track in
            let isFresh: Bool = track.probedAt.map { now - $0 < Self.healthyPeriod } ?? false
            guard track.losses > 0 || !isFresh else { return nil }
            return (track.isSettled ? 1 : 0, track.probedAt ?? .zero, name)
        }
        round = due.sorted(by: <).prefix(Self.peersPerRound).map(\.2)
        return round.compactMap { tracks[$0] }.flatMap {
            direct($0, view) + trial($0, view)
        }
    }

    /// Ends the round, and returns what this node's annotation should say.
    package mutating func onResponses(_ passed: Set<Probe>, _ view: View, at now: Instant)
        -> TunnelPeers
    {
        var wanted: TunnelPeers = view.tunnelPeers
        for name in round {
            guard var track = tracks[name] else { continue }
            let bytes: Int = direct(track, view).filter(passed.contains).map(\.bytes).max() ?? 0
            let isTunnelOpen: Bool = trial(track, view).contains(where: passed.contains)
            track.probedAt = now
            track.losses = bytes == mtu ? 0 : track.losses + 1
            track.silences = bytes > 0 ? 0 : track.silences + 1
            track.tunnelWins = bytes == 0 && isTunnelOpen ? track.tunnelWins + 1 : 0
            track.bytesMax = bytes == mtu ? 0 : max(track.bytesMax, bytes)
            tracks[name] = track
            guard !track.route.isTunnelled, track.route.wireGuard == nil, wanted[name] != .inUse
            else { continue }
            if bytes > 0 { wanted[name] = .direct }
            if track.silences >= Self.silencesBeforeTrial { wanted[name] = .trial }
            if track.tunnelWins >= Self.winsBeforeUse { wanted[name] = .inUse }
        }
        return wanted
    }

    private func direct(_ track: Track, _ view: View) -> [Probe] {
        let sizes: [Int] = [mtu] + (track.losses > 0 ? Self.smallerSizes.filter { $0 < mtu } : [])
        return sizes.compactMap { probe(track, view, end: Self.podEnd, bytes: $0) }
    }

    /// Small, since a tunnel whose MTU is wrong is still better than no path.
    private func trial(_ track: Track, _ view: View) -> [Probe] {
        guard track.route.triesTunnel else { return [] }
        return probe(track, view, end: Self.trialEnd, bytes: 576).map { [$0] } ?? []
    }

    private func probe(_ track: Track, _ view: View, end: UInt64, bytes: Int) -> Probe? {
        guard let source = IPv4Network(view.podCIDR)?.address(at: end),
            let target = IPv4Network(track.route.podCIDR)?.address(at: end)
        else { return nil }
        return Probe(source: source, target: target, bytes: bytes)
    }

    /// What a tunnel cannot repair; one for each cause.
    package var problems: [Problem] {
        let broken: [(name: String, problem: Problem)] = tracks.sorted { $0.key < $1.key }
            .filter { $1.losses >= Self.lossesBeforeReport && $1.tunnelWins == 0 }
            .map { ($0, problem(of: $1)) }
        return Dictionary(grouping: broken, by: \.problem.fix).sorted { $0.key < $1.key }
            .map { fix, group in
                let more: String = group.count > 3 ? " and \(group.count - 3) more" : ""
                let names: String = group.prefix(3).map(\.name).joined(separator: ", ") + more
                return Problem(
                    message: "Pod traffic to \(names) \(group[0].problem.message)", fix: fix)
            }
    }

    private func problem(of track: Track) -> Problem {
        guard track.silences > 1 else {
            return Problem(
                message: "loses packets of \(mtu) bytes",
                fix: "set network.mtu to \(track.bytesMax) on all nodes, restart their daemons and "
                    + "recreate the Pods")
        }
        let port: Int = track.route.wireGuard.map { Int($0.port) } ?? PodRoute.tunnelPort
        return Problem(
            message: "gets no response",
            fix: "open udp port \(port) between the nodes, and let them respond to ping from Pod "
                + "addresses")
    }
}
