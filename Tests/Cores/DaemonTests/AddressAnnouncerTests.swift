import Base
import Daemon
import Gossip
import Objects
import Services
import Testing

@Suite struct AddressAnnouncerTests {
    private let names = ["a", "b", "c"].compactMap { MachineName($0) }
    private let subnets = [IPv4Network("192.0.2.0/24")].compactMap { $0 }
    private let addresses = (1...30).map { IPv4Address(number: 0xC000_0200 + $0) }
    private var now = Instant.zero
    private var held: [[IPv4Address]] = [[], [], []]

    private func announcer(_ index: Int, nodes: Set<MachineName>? = nil) throws -> AddressAnnouncer
    {
        var announcer = AddressAnnouncer(name: names[index])
        announcer.pool = try #require(AddressPool(["192.0.2.1-192.0.2.30", "198.51.100.1"]))
        announcer.subnets = subnets
        announcer.canServe = true
        announcer.addresses = addresses.map {
            BalancedAddress($0, service: .service("default", "\($0)"), nodes: nodes)
        }
        for peer in names where peer != names[index] {
            announcer.note(peer, .alive, offer: subnets, at: .zero)
        }
        return announcer
    }

    @Test func `each address has one holder, and a failure moves only the failed node's`() throws {
        var all = try names.indices.map { try announcer($0) }
        let before = all.indices.map { all[$0].review(at: .zero).announcement ?? [] }
        #expect(before.joined().sorted() == addresses && before.allSatisfy { !$0.isEmpty })
        let claims = all.map(\.claim)
        for index in [0, 1] {
            let peer = 1 - index
            all[index].note(names[peer], .alive, offer: subnets, claim: claims[peer], at: .zero)
        }
        all[0].note(names[2], .suspect, offer: subnets, claim: claims[2], at: .zero)
        #expect(all[0].review(at: .zero).announcement == nil)
        let after = [0, 1].map { index in
            all[index].note(names[2], .failed, offer: subnets, at: .zero)
            return all[index].review(at: .zero).announcement ?? []
        }
        #expect(after.joined().sorted() == addresses)
        #expect(Set(before[0]).isSubset(of: after[0]) && Set(before[1]).isSubset(of: after[1]))
    }

    /// Lets the nodes of each side gossip for a minute, and returns what each holds then.
    private mutating func settle(_ all: inout [AddressAnnouncer], sides: [Int]) -> [[IPv4Address]] {
        for _ in 0..<60 {
            now = now + .seconds(1)
            let told = all
            for own in all.indices {
                for peer in all.indices where peer != own {
                    all[own].note(
                        names[peer], sides[peer] == sides[own] ? .alive : .failed, offer: subnets,
                        claim: told[peer].claim.flatMap { AddressClaim(tag: $0.tag) }, at: now)
                }
                held[own] = all[own].review(at: now).announcement ?? held[own]
            }
        }
        return held
    }

    @Test mutating func `addresses stay when a node returns, and when their daemon restarts`()
        throws
    {
        var all = try names.indices.map { try announcer($0) }
        #expect(settle(&all, sides: [0, 0, 0]).allSatisfy { !$0.isEmpty })
        let apart = settle(&all, sides: [0, 0, 1])
        #expect(apart[2] == addresses)
        #expect(settle(&all, sides: [0, 0, 0]) == [apart[0], apart[1], []])
        for own in all.indices {
            var restarted = try announcer(own)
            for peer in all.indices where peer != own {
                restarted.note(names[peer], .alive, offer: subnets, claim: all[peer].claim, at: now)
            }
            #expect(restarted.review(at: now).announcement ?? [] == held[own])
        }
    }

    @Test func `the Local policy picks a node with an endpoint`() throws {
        var all = try names.indices.map { try announcer($0, nodes: [names[1]]) }
        #expect(
            all.indices.map { all[$0].review(at: .zero).announcement } == [nil, addresses, nil])
        // The holder's neighbours may have heard a node that was cut off.
        all[1].note(names[0], .failed, offer: subnets, at: .zero)
        #expect(all[1].review(at: .zero).announcement == nil)
        all[1].note(names[0], .alive, offer: subnets, at: .zero)
        #expect(all[1].review(at: .zero).announcement == addresses)
    }

    @Test func `a daemon that restarts keeps its addresses, and one that stays away loses them`()
        throws
    {
        var announcer = try announcer(0)
        _ = announcer.review(at: .zero)
        for peer in names[1...] { announcer.note(peer, .left, offer: subnets, at: .zero) }
        announcer.note(names[1], .alive, offer: [], at: .zero)
        #expect(announcer.review(at: .zero).announcement == nil)
        let end = try #require(announcer.deadline)
        #expect(end == Instant.zero + AddressAnnouncer.restartGrace)
        #expect(announcer.review(at: end).announcement == addresses)
        #expect(announcer.deadline == nil)
    }

    @Test func `a node that cannot serve withdraws, and no other subnet is announced`() throws {
        var announcer = try announcer(0, nodes: [names[0]])
        let far = BalancedAddress(
            try #require(IPv4Address("198.51.100.1")), service: .service("default", "far"),
            nodes: nil)
        announcer.addresses.append(far)
        let review = announcer.review(at: .zero)
        #expect(review.announcement == addresses && review.unreachable == [far])
        announcer.canServe = false
        #expect(announcer.offer.isEmpty && announcer.review(at: .zero).announcement == [])
    }
}
