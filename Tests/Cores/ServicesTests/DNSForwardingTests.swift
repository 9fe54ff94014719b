import Base
import Gossip
import Services
import Testing

/// Which queries are forwarded, when, and to whom.
@Suite struct DNSForwardingTests {
    @Test(
        arguments: [
            ("198.18.3.4", true, true), ("203.0.113.7", true, true), ("127.0.0.1", true, true),
            ("10.1.2.3", true, false), ("172.31.0.1", true, false), ("192.168.1.1", true, false),
            ("100.64.0.1", true, false), ("172.32.0.1", false, false),
            ("203.0.113.8", false, false), ("192.0.2.9", false, true), (nil, false, false),
        ] as [(String?, Bool, Bool)])
    func `Pods and nodes are always served, and a list replaces the private ranges`(
        client: String?, byDefault: Bool, withList: Bool
    ) throws {
        let list = [try #require(IPv4Network("192.0.2.0/24"))]
        for (others, expected) in [(nil, byDefault), (list, withList)] {
            var clients = ForwardingClients(
                podNetwork: IPv4Network("198.18.0.0/16"), others: others)
            clients.nodes = [try #require(IPv4Address("203.0.113.7"))]
            #expect(clients.contains(client) == expected)
        }
    }

    @Test(
        arguments: [
            ("corp.example", "corp.example"), ("A.Corp.Example", "corp.example"),
            ("a.lab.corp.example", "lab.corp.example"), ("mycorp.example", nil), ("example", nil),
            ("", nil),
        ] as [(String, String?)])
    func `the longest stub domain holds a name`(name: String, domain: String?) {
        let servers = ["corp.example": ["192.0.2.1"], "lab.corp.example": ["192.0.2.2"]]
        let query = DNSQuery(id: 1, question: DNSQuestion(name: name, type: .a))
        let match = StubDomains(servers).match(UpstreamQuery(query))
        #expect(match?.domain == domain && match?.servers == domain.flatMap { servers[$0] })
    }

    @Test(arguments: [
        ("known.default.svc.cluster.local", false), ("unheard.default.svc.cluster.local", true),
        ("unheard.default", true), ("9.0.96.10.in-addr.arpa", true),
    ])
    func `only a success is final while Services are still arriving`(name: String, waits: Bool) {
        var zone = DNSZone(domain: SampleZone.domain)
        zone.update(SampleZone.service("known", .init(clusterIP: "10.96.0.99")))
        let resolution = zone.resolve(DNSQuestion(name: name, type: .a))
        #expect(zone.isPremature(resolution) == waits)
        zone.isComplete = true
        #expect(!zone.isPremature(resolution))
    }

    @Test func `Pods and nodes are redirected, others where no socket has the port`() {
        var script = DNSRedirectScript(address: "192.0.2.1", port: 290, podCIDR: "10.244.0.0/16")
        script.nodes = Set(["192.0.2.3", "192.0.2.2"].compactMap { IPv4Address($0) })
        let text = script.text(servesOthers: true)
        #expect(text.contains("clients { 10.244.0.0/16, 192.0.2.1, 192.0.2.2, 192.0.2.3 }"))
        #expect(text.contains("ip saddr != @clients socket transparent 0 accept"))
        #expect(script.text(servesOthers: false).contains("ip saddr != @clients accept"))
    }
}
