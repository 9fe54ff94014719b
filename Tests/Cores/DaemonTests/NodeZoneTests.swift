import APIServer
import Base
import Daemon
import PodRoutes
import Services
import Testing

/// The proxy learns from the Nodes which machine is in which zone, and the kernel its routes.
@Suite struct NodeZoneTests {
    private static let service = """
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
         "spec": {"ports": [{"port": 80}]}}
        """
    private static let slice = """
        {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
         "metadata": {"name": "web", "labels": {"kubernetes.io/service-name": "web"}},
         "endpoints": [
           {"addresses": ["198.51.100.1"], "hints": {"forZones": [{"name": "a"}]}},
           {"addresses": ["198.51.100.2"], "hints": {"forZones": [{"name": "b"}]}}],
         "ports": [{"port": 80}]}
        """
    private static let node = """
        {"apiVersion": "v1", "kind": "Node",
         "metadata": {"name": "machine-1", "labels": {"topology.kubernetes.io/zone": "a"}}}
        """

    @Test func `a Node's zone decides which endpoints its machine prefers`() throws {
        var machine = try OneMachine()
        func create(_ path: String, _ body: String) {
            let ticket = machine.request(.post, path, body: body)
            machine.wake(after: .milliseconds(20))
            #expect(machine.responses[ticket]?.code == 201, "\(path)")
        }
        create("/api/v1/namespaces/default/services", Self.service)
        create("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", Self.slice)
        let before = try #require(machine.proxyRules?.script)
        #expect(before.contains("198.51.100.1") && before.contains("198.51.100.2"))
        create("/api/v1/nodes", Self.node)
        let after = try #require(machine.proxyRules?.script)
        #expect(after.contains("198.51.100.1") && !after.contains("198.51.100.2"))
    }

    @Test func `rules are provisional until the machine has heard of the Services`() throws {
        let stranger = try OneMachine(isLeading: false)
        #expect(stranger.areRulesProvisional == true)
        var machine = try OneMachine()
        machine.request(.post, "/api/v1/namespaces/default/services", body: Self.service)
        machine.wake(after: .milliseconds(20))
        machine.wake(after: .seconds(1))
        #expect(machine.areRulesProvisional == false)
    }

    @Test func `a machine that is alone says so, for routes of an earlier run to go`() throws {
        var machine = try OneMachine()
        machine.request(.post, "/api/v1/nodes", body: Self.node)
        machine.wake(after: .milliseconds(20))
        #expect(machine.routes == [])
    }

    @Test func `Pods behind a router are reached through a tunnel, and no commands pass`() throws {
        var machine = try OneMachine { $0.neighbours = IPv4Network("192.0.2.0/24") }
        let addresses = ["192.0.2.2", "198.51.100.3", #"192.0.2.4\nlink delete eth0"#]
        for (number, address) in addresses.enumerated() {
            let (name, range) = ("machine-\(number + 2)", "10.244.\(number + 1).0/24")
            let node = """
                {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "\(name)"},
                 "spec": {"podCIDR": "\(range)"},
                 "status": {"addresses": [{"type": "InternalIP", "address": "\(address)"}]}}
                """
            let ticket = machine.request(.post, "/api/v1/nodes", body: node)
            machine.wake(after: .milliseconds(20))
            #expect(machine.responses[ticket]?.code == 201)
        }
        #expect(
            machine.routes == [
                PodRoute(podCIDR: "10.244.1.0/24", gateway: "192.0.2.2"),
                PodRoute(podCIDR: "10.244.2.0/24", gateway: "198.51.100.3", isTunnelled: true),
            ])
    }
}
