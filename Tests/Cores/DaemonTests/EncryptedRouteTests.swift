import APIServer
import Base
import Daemon
import Objects
import PodRoutes
import Testing

@Suite struct EncryptedRouteTests {
    private let key = Base64.encode(Array(repeating: 7, count: 32)) + ":51871"

    private func add(_ number: Int, _ endpoint: String, to machine: inout OneMachine) {
        let node = """
            {"apiVersion": "v1", "kind": "Node", "spec": {"podCIDR": "10.244.\(number).0/24"},
             "metadata": {"name": "machine-\(number)",
                          "annotations": {"podmesh.io/wireguard": "\(endpoint)"}},
             "status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.\(number)"}]}}
            """
        let ticket = machine.request(.post, "/api/v1/nodes", body: node)
        machine.wake(after: .milliseconds(20))
        #expect(machine.responses[ticket]?.code == 201)
    }

    @Test func `a pair of nodes encrypts once both have a key, and only a key passes`() throws {
        var machine = try OneMachine()
        add(2, key, to: &machine)
        add(3, key + #"\nAllowedIPs = 0.0.0.0/0"#, to: &machine)
        #expect(machine.routes?.map(\.wireGuard) == [nil, nil])
        add(1, key, to: &machine)
        #expect(machine.routes?.map(\.wireGuard?.description) == [key, nil])
        machine.request(.delete, "/api/v1/nodes/machine-2")
        machine.wake(after: .milliseconds(20))
        #expect(machine.routes?.map(\.gateway) == ["192.0.2.3"])
    }
}
