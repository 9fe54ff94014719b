import Base
import Gossip
import Testing

/// The server `a` with the servers `b` and `c`, and the worker `w`.
@Suite struct WorkerGossipTests {
    private typealias Bench = GossipCoreTests.Bench

    private var bench = Bench(peers: ["b", "c"])
    private let victim = Samples.name("b")
    private let worker = Samples.name("w")
    private static let tags = [GossipMember.workerTag: "1"]

    init() { _ = say(.member(Bench.member("w", tags: Self.tags))) }

    private mutating func say(_ rumor: Rumor, overLink: Bool = false) -> [GossipEffect] {
        let payload = GossipCodec.encode(
            GossipDatagram(overLink ? .state : .gossip, rumors: [rumor]))
        let address: PeerAddress? = overLink ? nil : Bench.address("w")
        return bench.step(.fromWorker(worker, address: address, payload: payload))
    }

    @Test(arguments: [false, true])
    mutating func `forged rows, verdicts, departures and records change nothing`(overLink: Bool) {
        let before = bench.core.sortedMembers
        #expect(before.contains { $0.name == worker })
        var moved = Bench.member("b", incarnation: 9)
        moved.address = Bench.address("w")
        var namesake = Bench.member("a", incarnation: 1)
        namesake.address = Bench.address("w")
        let lies: [Rumor] = [
            .assignment(Samples.service), .failed(victim, incarnation: 5, accuser: worker),
            .suspect(victim, incarnation: 5, accuser: Samples.name("c")), .member(moved),
            .member(Bench.member("b", incarnation: 9, status: .left)), .member(namesake),
            .member(Bench.member("z")), .member(Bench.member("w", incarnation: 9)),
        ]
        for lie in lies {
            let isConflict = say(lie, overLink: overLink).contains {
                if case .nameConflict = $0 { true } else { false }
            }
            #expect(!isConflict && bench.core.sortedMembers == before, "\(lie)")
        }
        #expect(bench.core.table.liveKeys.isEmpty)
    }

    @Test mutating func `an accusation makes the receiver probe, about once a second`() {
        func pings(accusing: Bool) -> Int {
            var copy = self
            var count = 0
            while copy.bench.now < bench.now + .seconds(10) {
                if accusing { _ = copy.say(.suspect(victim, incarnation: 5, accuser: worker)) }
                count += Bench.sent(copy.bench.wakeWithAnswers(except: "")).count {
                    $0.to == "b" && GossipCoreTests.isPing($0.datagram.message)
                }
                #expect(copy.bench.core[victim]?.status == .alive)
            }
            return count
        }
        #expect((1...14).contains(pings(accusing: true) - pings(accusing: false)))
    }

    @Test(arguments: [0, 3_600] as [UInt64], [false, true])
    mutating func `a restored server refutes its departure to a worker that it has greeted`(
        lead: UInt64, isGreeted: Bool
    ) {
        bench = Bench(peers: [])
        let remembered = bench.core.local.incarnation + lead
        if isGreeted { _ = bench.step(.greet(worker, Bench.address("w"))) }
        let effects = say(.member(Bench.member("a", incarnation: remembered, status: .left)))
        let isTold = Bench.sent(effects).contains {
            $0.to == "w" && $0.datagram.rumors.contains(.member(bench.core.local))
        }
        #expect(isTold == isGreeted)
        #expect((bench.core.local.incarnation > remembered) == isGreeted)
    }

    @Test mutating func `a worker is not asked to probe while a server can`() {
        var helpers: Set<String> = []
        for _ in 0..<30 {
            for sent in Bench.sent(bench.wakeWithAnswers(except: "b")) {
                if case .pingRequest = sent.datagram.message { helpers.insert(sent.to) }
            }
        }
        #expect(helpers == ["c"])
    }

    @Test mutating func `a server pushes its news to the workers that it feeds`() {
        _ = bench.step(.feed([worker]))
        _ = bench.hear(from: "b", .gossip, rumors: [.assignment(Samples.service)])
        let pushed = (0..<5).flatMap { _ in bench.wakeWithAnswers(except: "") }.contains {
            guard case .sendReliably(worker, let payload) = $0 else { return false }
            return (try? GossipCodec.decode(payload))?.rumors == [.assignment(Samples.service)]
        }
        #expect(pushed)
    }

    @Test mutating func `a server's death is told to workers that it does not feed, too`() {
        bench.now = bench.now + .seconds(1)
        let verdict = Rumor.failed(victim, incarnation: 5, accuser: Samples.name("c"))
        let sent = Bench.sent(bench.hear(from: "c", .gossip, rumors: [verdict]))
        #expect(sent.filter { $0.to == "w" }.map(\.datagram.rumors) == [[verdict]])
    }

    @Test func `the role is under the certificate's signature`() throws {
        let authority = GossipAuthority.generate()
        func sealer(_ name: String, isWorker: Bool, claims: Bool) -> DatagramSealer {
            let keys = GossipIdentity.generate()
            let real = authority.certify(
                name: Samples.name(name), publicKey: keys.publicKey, serial: 1,
                expiry: WallTime(seconds: 100), isWorker: isWorker)
            let shown = GossipCertificate(
                name: real.name, publicKey: real.publicKey, serial: 1, expiry: real.expiry,
                signature: real.signature, isWorker: claims)
            return DatagramSealer(
                identity: keys, certificate: shown, authorityKeys: [authority.publicKey])
        }
        let now = WallTime(seconds: 1)
        for claims in [true, false] {
            var server = sealer("a", isWorker: false, claims: false)
            var sender = sealer("w", isWorker: true, claims: claims)
            sender.learn(server.certificate, at: now)
            let opened = sender.seal([1], to: server.certificate.name).compactMap {
                server.open($0, at: now)
            }
            #expect(opened.last?.isFromWorker == (claims ? true : nil))
        }
    }
}
