import Base
import HostNetwork
import NodeConfiguration
import Objects
import Testing

@Suite struct LoadBalancerShellTests {
    @Test func `an ARP request is answered, and another node's announcement is not`() throws {
        let asker: [UInt8] = [2, 0, 0, 0, 0, 1, 192, 0, 2, 1]
        let own: [UInt8] = [2, 0, 0, 0, 0, 9]
        let head: [UInt8] = [0, 1, 8, 0, 6, 4, 0]
        let question: [UInt8] = [head, [1], asker, [0, 0, 0, 0, 0, 0, 192, 0, 2, 50]].flatMap { $0 }
        let answer: [UInt8] = [head, [2], own, [192, 0, 2, 50], asker].flatMap { $0 }
        #expect(ARPPacket(question)?.response(from: own)?.bytes == answer)
        var announcement = try #require(ARPPacket(question))
        announcement.sender = announcement.target
        #expect(announcement.response(from: own) == nil)
        #expect(ARPPacket(answer)?.response(from: own) == nil)
        #expect(ARPPacket(Array(question.dropLast())) == nil)
    }

    @Test func `ports count where they are open on the node's address`() throws {
        var listening = ListeningPorts()
        func table(_ rows: String...) -> [String] {
            ["  sl  local_address rem_address   st"] + rows.map { "   0: \($0) 00000000:00000000" }
        }
        let tcp = table(
            "00000000:0016 00000000:0000 0A", "0100007F:0019 00000000:0000 0A",
            "0B0200C0:0050 00000000:0000 0A", "0B0200C0:A000 010200C0:0016 01")
        listening.add(tcp, isTCP: true)
        let udp = table(
            "0B0200C0:0400 010200C0:0035 01", "00000000:0035 00000000:0000 07",
            "00000000:A000 00000000:0000 07")
        listening.add(udp, isTCP: false)
        func ports(on address: String) throws -> [String] {
            listening.ports(on: try #require(IPv4Address(address))).map(\.description)
        }
        #expect(try ports(on: "192.0.2.11") == ["22/TCP", "53/UDP", "80/TCP"])
        #expect(try ports(on: "192.0.2.12") == ["22/TCP", "53/UDP"])
    }

    @Test(arguments: [
        ("loadBalancer: {addresses: [192.0.2.9-192.0.2.1]}", "must list at most 4096"),
        ("loadBalancer: {addresses: [10.0.0.0/8]}", "must list at most 4096"),
        ("loadBalancer: {addresses: [192.0.2.0/28]}", "must not include 192.0.2.11"),
        ("network: {encryption: true}", "network.encryption must be none or wireguard"),
        ("dns: {stubDomains: {svc.cluster.local: [192.0.2.1]}}", "outside of dns.clusterDomain"),
        ("dns: {forwardFor: [everyone]}", "dns.forwardFor must be a list of IPv4 networks"),
        ("addons: {directory: addons}", "addons.directory must be an absolute path"),
    ])
    func `a wrong network setting is rejected at its line`(line: String, message: String) {
        let error = #expect(throws: ConfigurationError.self) {
            try MachineConfiguration(yaml: "name: a\naddress: 192.0.2.11\n\(line)", file: "f")
        }
        #expect(error?.line == 3 && error?.message.contains(message) == true)
    }
}
