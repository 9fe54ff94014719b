import Foundation
import HostFacts
import HostSystem
import Kubelet
import TestSupport
import Testing

/// What Pods are told of the machine's own resolv.conf.
@Suite struct ResolverFileTests {
    @Test(arguments: [
        ("nameserver\t192.0.2.1 #first\n nameserver 192.0.2.2", ["192.0.2.1", "192.0.2.2"], []),
        ("search a\nsearch b. c", [], ["b", "c"]),
        ("#search a\nsearch . b", [], ["b"]),
        ("search .", [], []),
    ] as [(String, [String], [String])])
    func `servers add up, and the last search path counts`(
        text: String, servers: [String], searches: [String]
    ) {
        let expected = DNSConfiguration(servers: servers, searches: searches)
        #expect(DNSConfiguration(resolvConf: text) == expected)
    }

    @Test func `a resolver that only the machine reaches is passed over`() throws {
        let folder = try TestFolder()
        let files = ["stub", "real"].map { "\(folder.path)/\($0)" }
        try "nameserver 127.0.0.53\n".write(toFile: files[0], atomically: true, encoding: .utf8)
        #expect(DNSConfiguration.machine(files: files).servers == ["127.0.0.53"])
        try "nameserver 192.0.2.1\n".write(toFile: files[1], atomically: true, encoding: .utf8)
        #expect(DNSConfiguration.machine(files: files).servers == ["192.0.2.1"])
    }
}
