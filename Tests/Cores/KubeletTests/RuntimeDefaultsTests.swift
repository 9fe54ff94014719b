import Base
import JSON
import Kubelet
import Objects
import Testing

/// What the kubelet asks of the runtime where the Pod is silent.
@Suite struct RuntimeDefaultsTests {
    private let ports = "net.ipv4.ip_unprivileged_port_start"
    private let ping = "net.ipv4.ping_group_range"

    private func sandbox(of pod: JSON) throws -> SandboxConfiguration {
        let world = World(hasAPI: true)
        world.machine.runtime.defaultHandler = "runc"
        world.machine.runtime.hasUnprivilegedNetworking = true
        world.machine.runtime.handlers = [
            .init(name: "runc", hasRecursiveReadOnly: false, hasUserNamespaces: true)
        ]
        world.apply(pod)
        world.run(for: .seconds(3))
        return try #require(world.sandboxes.last)
    }

    @Test func `a RuntimeClass overrides the node's handler`() throws {
        #expect(try sandbox(of: makePod()).runtimeHandler == "runc")
        let chosen = try sandbox(of: makePod(spec: ["runtimeClassName": "crun"]))
        #expect(chosen.runtimeHandler == "crun")
    }

    @Test func `low ports and ping are open in the Pod's own network, unless it sets them`() throws
    {
        #expect(try sandbox(of: makePod()).sysctls == [ports: "0", ping: "0 2147483647"])
        #expect(try sandbox(of: makePod(spec: ["hostNetwork": true])).sysctls == [:])
        #expect(try sandbox(of: makePod(spec: ["hostUsers": false])).sysctls == [ports: "0"])
        let own: JSON = ["sysctls": [["name": .string(ports), "value": "1024"]]]
        #expect(try sandbox(of: makePod(spec: ["securityContext": own])).sysctls[ports] == "1024")
    }
}
