package import Base
package import Gossip
package import Objects
package import Services

/// Decides which addresses of the load balancer's pool this node answers ARP for.
///
/// Nodes that can announce gossip their subnets. Every node ranks them for each address by the same
/// hash (rendezvous hashing), so nodes that agree on who is alive agree on the holder without a
/// quorum, and a failure moves only the addresses of the failed node. An ``AddressClaim`` counts
/// before the rank, so an address stays where it is when a node returns.
package struct AddressAnnouncer: Sendable {
    /// What ``review(at:)`` found.
    package struct Review: Sendable, Equatable {
        /// All addresses of this node, if the network must be told.
        package var announcement: [IPv4Address]?
        /// Those that lie in no live node's subnet.
        package var unreachable: [BalancedAddress] = []
    }

    private struct Peer: Equatable {
        var subnets: [IPv4Network]
        var claim: AddressClaim?
        /// Until when it keeps its addresses, although its daemon has stopped.
        var awayUntil: Instant?
    }

    /// A node's kernel goes on forwarding while its daemon restarts, and moving an address resets
    /// its connections.
    package static let restartGrace: Span = .seconds(10)
    /// Long enough for gossip to settle after a partition.
    private static let weakPeriod: Span = .seconds(10)
    /// As many as fit into a gossip tag.
    private static let subnetsMax: Int = 4

    private let name: MachineName
    package var pool: AddressPool = AddressPool() { didSet { updateOffer() } }
    /// The subnets of this node's interfaces.
    package var subnets: [IPv4Network] = [] { didSet { updateOffer() } }
    /// Whether this node has its routes and Service rules, and is not shutting down.
    package var canServe: Bool = false { didSet { if canServe != oldValue { updateOffer() } } }
    package var addresses: [BalancedAddress] = [] {
        didSet { if addresses != oldValue { isStale = true } }
    }

    /// The subnets in which this node offers to announce; its peers learn them by gossip.
    package private(set) var offer: [IPv4Network] = []
    /// Gossiped with the offer.
    package private(set) var claim: AddressClaim?
    /// Nil while the node is alone.
    private var weakUntil: Instant?
    private var isStale: Bool = false
    private var nextChange: Instant?
    private var peers: [MachineName: Peer] = [:]
    private var held: [IPv4Address] = []
    private var hasPeerAppeared: Bool = false

    package init(name: MachineName) { self.name = name }

    /// When to call ``review(at:)``.
    package var deadline: Instant? { isStale ? .zero : nextChange }

    /// Takes what gossip says of another node, and what that node offers.
    package mutating func note(
        _ peer: MachineName, _ status: GossipMember.Status, offer: [IPv4Network],
        claim: AddressClaim? = nil, at now: Instant
    ) {
        let old: Peer? = peers[peer]
        switch status {
        case .failed: peers[peer] = nil
        // A restarted daemon needs a moment before it offers again.
        case _ where offer.isEmpty && old?.awayUntil != nil: break
        case _ where offer.isEmpty: peers[peer] = nil
        case .left: peers[peer]?.awayUntil = old?.awayUntil ?? now + Self.restartGrace
        case .alive, .suspect: peers[peer] = Peer(subnets: offer, claim: claim)
        }
        if peers[peer] != old { isStale = true }
        if old == nil, peers[peer] != nil { hasPeerAppeared = true }
    }

    package mutating func review(at now: Instant) -> Review {
        isStale = false
        peers = peers.filter { now < $0.value.awayUntil ?? .distantFuture }
        weakUntil = peers.isEmpty || offer.isEmpty ? nil : weakUntil ?? now + Self.weakPeriod
        let changes: [Instant?] = peers.values.map(\.awayUntil) + [weakUntil]
        nextChange = changes.compactMap { $0 }.filter { $0 > now }.min()
        var offers: [MachineName: [IPv4Network]] = peers.mapValues(\.subnets)
        offers[name] = offer
        var review: Review = Review()
        var own: Set<IPv4Address> = []
        for balanced in addresses where pool.contains(balanced.address) {
            let address: IPv4Address = balanced.address
            let neighbours: [MachineName] = offers.compactMap { node, subnets in
                subnets.contains { $0.contains(address) } ? node : nil
            }
            if neighbours.isEmpty, canServe { review.unreachable.append(balanced) }
            let holder: MachineName? = neighbours.filter { balanced.nodes?.contains($0) ?? true }
                .map { (strength(of: $0, address), Self.rank($0, address), $0) }
                .max { $0 < $1 }?.2
            if holder == name { own.insert(address) }
        }
        // A peer that was cut off has announced the same addresses to its side.
        if own.sorted() != held || (hasPeerAppeared && !own.isEmpty) {
            held = own.sorted()
            review.announcement = held
        }
        hasPeerAppeared = false
        let former: AddressClaim? = claim
        claim = offer.isEmpty ? nil : AddressClaim(own, isWeak: now < weakUntil ?? .distantFuture)
        isStale = !peers.isEmpty && claim != former
        return review
    }

    private func strength(of node: MachineName, _ address: IPv4Address) -> Int {
        // A daemon that starts takes what nobody claims: that is what it held before its restart.
        let known: AddressClaim? = node == name ? claim : peers[node]?.claim
        return known.map { 2 * $0.strength(for: address) } ?? 1
    }

    private mutating func updateOffer() {
        let wanted: [IPv4Address] = canServe ? pool.addresses : []
        offer = Array(
            subnets.filter { wanted.contains(where: $0.contains) }.prefix(Self.subnetsMax))
        isStale = true
    }

    /// Nodes of all versions must compute the same.
    private static func rank(_ node: MachineName, _ address: IPv4Address) -> UInt64 {
        var hash: StableHash = StableHash()
        hash.combine(node.text)
        hash.combine(address.description)
        return hash.value
    }
}
