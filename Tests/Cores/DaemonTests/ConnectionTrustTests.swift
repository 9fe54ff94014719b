import Base
import Daemon
import Identity
import Testing

@Suite struct ConnectionTrustTests {
    private let node: MachineName = Identities.name("c")

    private func certificate(_ serial: UInt64, issuer: String = "1") -> PeerCertificate {
        PeerCertificate(issuer: issuer, node: node, serial: serial)
    }

    @Test func `a revocation rejects serials up to its own, and closes their connections once`() {
        var trust = ConnectionTrust<String>(issuers: ["1"])
        _ = trust.admit("old", certificate(4))
        _ = trust.admit("current", certificate(5))
        _ = trust.admit("rejoined", certificate(6))
        _ = trust.admit("user", PeerCertificate(issuer: "1", node: nil, serial: 0))
        #expect(trust.revoke(upTo: [node: 5]) == ["old", "current"])
        #expect(trust.revoke(upTo: [node: 5]) == [])
        #expect(trust.admit("again", certificate(5)) == nil)
        #expect(trust.accepts(certificate(6)))
    }

    @Test func `dropping a CA closes the connections of its nodes and users`() throws {
        var trust = ConnectionTrust<String>(issuers: ["1", "2"])
        _ = trust.admit("node", certificate(1))
        _ = trust.admit("user", PeerCertificate(issuer: "1", node: nil, serial: 0))
        _ = trust.admit("renewed", certificate(2, issuer: "2"))
        let closed: Ticket? = trust.admit("closed", certificate(1))
        trust.onClosed(try #require(closed))
        #expect(trust.trust(issuers: ["2"]) == ["node", "user"])
        #expect(!trust.accepts(certificate(3)))
    }

    @Test func `only a member's last two certificates outlast their dates`() throws {
        var cluster = try Identities()
        var serials = [try #require(cluster.book.records[node]?.certified.serial)]
        for _ in 1...2 {
            var certified = cluster.certified(node)
            certified.previousSerial = serials.last
            try cluster.decide(.renew(certified), by: "c")
            serials.append(certified.serial)
        }
        func accepted(_ book: IdentityBook, stored: IdentityBook? = nil) -> [Bool] {
            let update = TrustUpdate(book, stored: stored, savedGeneration: 1)
            var trust = ConnectionTrust<Int>(issuers: ["1"])
            trust.currentSerials = update.currentSerials
            _ = trust.revoke(upTo: update.revokedSerials)
            return serials.map {
                trust.acceptsAtAnyTime(PeerCertificate(issuer: "1", node: node, serial: $0))
            }
        }
        let snapshot = cluster.book
        #expect(accepted(snapshot) == [false, true, true])
        #expect(accepted(IdentityBook()) == [false, false, false])
        try cluster.decide(.remove(node, evenIfAlive: true), by: "a")
        #expect(accepted(cluster.book) == [false, false, false])
        #expect(accepted(snapshot, stored: cluster.book) == [false, false, false])
    }

    @Test func `a name that is admitted again keeps its old certificates revoked`() throws {
        var cluster = try Identities()
        let serial: UInt64 = try #require(cluster.book.records[node]?.certified.serial)
        #expect(TrustUpdate(cluster.book, savedGeneration: 1).revokedSerials == [:])
        try cluster.decide(.remove(node, evenIfAlive: true), by: "a")
        let removal = TrustUpdate(cluster.book, savedGeneration: 1)
        #expect(removal.revokedSerials == [node: serial])
        #expect(removal.removedNodes == [node])
        cluster.live.remove(node)
        cluster.voters.removeAll { $0 == node }
        try cluster.admit("c")
        let admission = TrustUpdate(cluster.book, savedGeneration: 1)
        #expect(admission.revokedSerials == [node: serial])
        #expect(admission.removedNodes == [])
    }

    @Test func `a keyring older than the identity file's is not trusted again`() throws {
        let book: IdentityBook = try Identities().book
        #expect(TrustUpdate(book, savedGeneration: 1).keyring?.generation == 1)
        #expect(TrustUpdate(book, savedGeneration: 2).keyring == nil)
    }
}
