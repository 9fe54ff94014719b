import Base
import Foundation
import JSON
import NodeConfiguration
import NodeSetup
import Testing
import YAML

/// What `podmesh up` makes of its options, the machine, the user's file and the environment.
@Suite struct NodeDefaultsTests {
    private let links = [
        HostLink(name: "eth0", mtu: 9_000, addresses: ["192.0.2.5", "192.0.2.6"]),
        HostLink(name: "ppp0", mtu: 1_492, addresses: ["198.51.100.7"]),
    ]

    private func node(
        _ defaults: NodeDefaults = NodeDefaults(), host: String = "a",
        routes: String = #"[{"dev":"eth0"}]"#, file: String? = nil,
        _ adjust: (inout NodeDefaults.Surroundings) -> Void = { _ in }
    ) throws -> MachineConfiguration {
        var found = NodeDefaults.Surroundings(hostName: host, links: links, routes: routes)
        found.file = try file.map { ($0, try YAMLBody.json(Array($0.utf8))) }
        adjust(&found)
        return try defaults.plan(in: found).node
    }

    private func failure(_ body: () throws -> Any) -> String {
        do { return "\(try body())" } catch { return "\(error)" }
    }

    @Test(arguments: [
        (#"[{"dev":"eth0"},{"dev":"ppp0"}]"#, "192.0.2.5", 1_500),
        (#"[{"dev":"eth0","prefsrc":"192.0.2.6"}]"#, "192.0.2.6", 1_500),
        (#"[{"nexthops":[{"dev":"ppp0"}]}]"#, "198.51.100.7", 1_492),
    ])
    func `the route gives the address and MTU`(routes: String, address: String, mtu: Int) throws {
        let node = try self.node(host: "Pi-1\n", routes: routes)
        #expect(node.name.text == "pi-1" && node.address == address && node.network.mtu == mtu)
        #expect(node.hasOwnContainerd)
    }

    @Test func `without a default route the address must be given`() throws {
        #expect(
            failure { try self.node(routes: "[]") }.hasSuffix("give the address with --address"))
        let node = try self.node(
            NodeDefaults(address: "198.51.100.7", isPatient: true), routes: "[]")
        #expect(node.network.mtu == 1_492 && node.mesh.suspicionMilliseconds == 5_000)
    }

    @Test(arguments: [false, true])
    func `a node votes unless it is told never to`(neverVotes: Bool) throws {
        var defaults = NodeDefaults(isPatient: true)
        defaults.neverVotes = neverVotes
        let raft = try node(defaults).raft
        #expect(raft.neverVote == neverVotes && raft.electionTimeoutMilliseconds == 2_500)
    }

    @Test func `a partial file gets the defaults, and wins over options`() throws {
        var expected = try node(NodeDefaults(name: "b"))
        expected.network.podCIDR = "10.42.0.0/16"
        var defaults = NodeDefaults(name: "b")
        defaults.podCIDR = "10.50.0.0/16"
        #expect(try node(defaults, file: "network: {podCIDR: 10.42.0.0/16}") == expected)
    }

    @Test func `a file with which a daemon has run keeps its meaning`() throws {
        let text = "{name: b, address: 198.51.100.7}"
        let node = try self.node(file: text) { $0.isEstablished = true }
        #expect(try node == MachineConfiguration(yaml: text, file: "") && !node.hasOwnContainerd)
    }

    @Test func `a joining node takes the cluster's ranges`() throws {
        let ranges = ("10.42.0.0/16", "10.43.0.0/16")
        let network = try node { $0.ranges = ranges }.network
        #expect((network.podCIDR, network.serviceCIDR) == ranges)
        var defaults = NodeDefaults()
        defaults.serviceCIDR = "10.44.0.0/16"
        #expect(
            failure { try node(defaults) { $0.ranges = ranges } }
                == "the cluster uses 10.43.0.0/16; leave out --service-cidr")
    }

    @Test(arguments: [
        ("10.42.0.0", "--cluster-cidr "), ("10.42.0.0/25", "--cluster-cidr must be from /8 to /24"),
        ("10.0.0.0/8", "change --cluster-cidr or --service-cidr"),
    ])
    func `a bad range is blamed on its option`(range: String, message: String) {
        var defaults = NodeDefaults()
        defaults.podCIDR = range
        let text = failure { try node(defaults) }
        #expect(text.contains(message) && !text.contains("yaml"), "\(text)")
    }

    @Test func `a bad name is blamed on where it came from`() {
        let ofHost = failure { try node(host: "my_server") }
        #expect(ofHost.hasPrefix(#"the host name "my_server" "#) && ofHost.hasSuffix("--name"))
        #expect(failure { try node(NodeDefaults(name: "a_b")) }.hasPrefix("--name "))
        #expect(failure { try node(file: "name: a_b") }.hasPrefix("/etc/podmesh/config.yaml:1:7"))
    }

    @Test func `proxy variables are kept, and the cluster is exempt`() throws {
        let given = ProxyEnvironment(["https_proxy": "http://u:a=b@proxy:3128", "NO_PROXY": "a, b"])
        let file = NSTemporaryDirectory() + UUID().uuidString
        try Data(given.text.utf8).write(to: URL(filePath: file))
        defer { unlink(file) }
        let variables = try ProxyEnvironment(contentsOf: file).variables(for: node())
        #expect(variables["HTTPS_PROXY"] == "http://u:a=b@proxy:3128")
        let own = "192.0.2.5,10.244.0.0/16,10.96.0.0/16,.svc,.cluster.local"
        #expect(variables["no_proxy"] == "a,b,localhost,127.0.0.0/8,\(own)")
        #expect(try ProxyEnvironment(["NO_PROXY": "a"]).variables(for: node()).isEmpty)
        try Data("# a\nhttp://u:secret@proxy\n".utf8).write(to: URL(filePath: file))
        let text = failure { try ProxyEnvironment(contentsOf: file) }
        #expect(text.hasPrefix("\(file):2") && !text.contains("secret"))
    }
}
