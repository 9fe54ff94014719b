import NodeConfiguration
import Objects
import Testing

@Suite struct HostsFieldTests {
    private func read(_ hosts: String) throws -> MachineConfiguration {
        try MachineConfiguration(
            yaml: "name: a\naddress: 192.0.2.11\ndns: {hosts: {\(hosts)}}", file: "f")
    }

    @Test func `it becomes a cluster setting`() throws {
        let file = try read("nas: 192.0.2.1, '*.lan': nas, b.lan: [192.0.2.2, 192.0.2.3]")
        #expect(
            file.clusterSettings == [
                .dnsHosts: "*.lan nas\nb.lan 192.0.2.2 192.0.2.3\nnas 192.0.2.1"
            ])
        #expect(try read("").clusterSettings == [:])
    }

    @Test(arguments: [
        ("192.0.2.1: nas.lan", "must be a DNS name"),
        ("'a.*.lan': 192.0.2.1", "must be a DNS name"),
        ("'*': 192.0.2.1", "must be a DNS name"),
        ("\(String(repeating: "a", count: 64)).lan: 192.0.2.1", "must be a DNS name"),
        ("a.lan: 192.0.2.300", "dns.hosts.a.lan must have IPv4 addresses"),
        ("a.lan: '2001:db8::1'", "must have IPv4 addresses"),
        ("a.lan: [192.0.2.1, b.lan]", "must have IPv4 addresses"),
        ("a.lan: []", "must have IPv4 addresses"),
        ("a.lan: null", "blank values"),
        ("a.lan b.lan: 192.0.2.1", "no spaces"),
        ("a.lan: 192.0.2.1, A.lan.: 192.0.2.2", "only once"),
        ("'*.lan': proxy.lan", "into a loop"),
        ("a.Cluster.local: 192.0.2.1", "outside of dns.clusterDomain"),
    ])
    func `a wrong entry is rejected at its line`(entry: String, message: String) {
        let error = #expect(throws: ConfigurationError.self) { try read(entry) }
        #expect(error?.line == 3 && error?.message.contains(message) == true)
    }

    @Test func `its size is bounded`() {
        let addresses = String(repeating: "192.0.2.1,", count: 7_000)
        let error = #expect(throws: ConfigurationError.self) { try read("a: [\(addresses)]") }
        #expect(error?.message.contains("at most 65536 bytes") == true)
    }
}
