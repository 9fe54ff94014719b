import Base
import Gossip
import Services
import Testing

/// Short names that clients other than Pods of `default` ask for.
@Suite struct ShortNameTests {
    private let zone: DNSZone = {
        var zone = DNSZone(domain: SampleZone.domain, podNetwork: IPv4Network("10.244.0.0/16"))
        let extra = [
            SampleZone.service("example", .init(clusterIP: "10.96.0.99"), namespace: "com"),
            SampleZone.service("default-subdomain", .init(), namespace: "staging"),
            SampleZone.pod("tester", ["10.244.9.1"], namespace: "staging"),
            SampleZone.pod("visitor", ["10.244.9.2"], namespace: "com"),
        ]
        for entry in SampleZone.services + SampleZone.pods + extra { zone.update(entry) }
        return zone
    }()

    private func response(_ name: String, _ octets: [UInt8]) -> DNSZone.Resolution {
        .answer(DNSAnswer(answers: [DNSRecord(name: name, timeToLive: 5, data: .a(octets))]))
    }

    private func upstream(code: UInt8) -> [UInt8] { [0, 0, 0x81, 0x80 | code] }

    @Test(
        arguments: ["busybox-2.default-subdomain", "busybox-2.default-subdomain.default"],
        ["192.0.2.1", "127.0.0.1", "10.244.9.2"])
    func `a name that cannot be public resolves without an upstream server`(
        name: String, client: String
    ) {
        let question = DNSQuestion(name: name, type: .a)
        #expect(zone.resolve(question, client: client) == response(name, [10, 244, 2, 6]))
    }

    @Test func `a public name wins over a Service, which resolves if there is none`() {
        let question = DNSQuestion(name: "example.com", type: .a)
        #expect(zone.resolve(question, client: "192.0.2.1") == .forward)
        #expect(zone.resolve(question, client: "192.0.2.1", after: upstream(code: 0)) == nil)
        for failure in [upstream(code: 3), upstream(code: 5), nil] {
            #expect(
                zone.resolve(question, client: "192.0.2.1", after: failure)
                    == response("example.com", [10, 96, 0, 99]))
        }
    }

    @Test func `a tenant of default cannot respond for a public name`() {
        var zone = zone
        zone.update(SampleZone.service("org", .init()))
        zone.update(
            SampleZone.pod(
                "p", ["10.244.9.9"], hostname: "example", subdomain: "org", services: ["org"]))
        let question = DNSQuestion(name: "example.org", type: .a)
        for failure in [upstream(code: 2), upstream(code: 5), nil] {
            #expect(zone.resolve(question, client: "10.244.9.1", after: failure) == nil)
            #expect(zone.resolve(question, client: "192.0.2.1", after: failure) == nil)
        }
        #expect(zone.resolve(question, client: "10.244.9.1", after: upstream(code: 3)) == nil)
        #expect(
            zone.resolve(question, client: "192.0.2.1", after: upstream(code: 3))
                == response("example.org", [10, 244, 9, 9]))
    }

    @Test(arguments: [
        ("busybox-2.default-subdomain", "10.244.9.1"),
        ("busybox-2.default-subdomain", "10.244.9.3"),
        ("web", "10.244.9.1"), ("web", "192.0.2.1"), ("nobody.default-subdomain", "192.0.2.1"),
    ])
    func `no client gets a namesake of what it may mean`(name: String, client: String) {
        let question = DNSQuestion(name: name, type: .a)
        #expect(zone.resolve(question, client: client) == .forward)
        #expect(zone.resolve(question, client: client, after: upstream(code: 3)) == nil)
    }
}
