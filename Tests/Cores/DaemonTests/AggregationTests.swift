import APIResources
import APIServer
import Base
import Control
import Daemon
import JSON
import Objects
import Store
import Testing

/// Servers that extend the API, on a whole machine.
@Suite struct AggregationTests {
    private let apiServices = "/apis/apiregistration.k8s.io/v1/apiservices"

    /// A machine with an APIService whose server is outside of the cluster.
    private func machine() throws -> OneMachine {
        var machine = try OneMachine()
        machine.request(
            .post, "/api/v1/namespaces/default/services",
            body: #"""
                {"metadata":{"name":"fruits"},
                 "spec":{"type":"ExternalName","externalName":"fruits.example.com"}}
                """#)
        machine.request(
            .post, apiServices,
            body: #"""
                {"metadata":{"name":"v1.example.com"},"spec":{"group":"example.com","version":"v1",
                 "groupPriorityMinimum":100,"versionPriority":1,"insecureSkipTLSVerify":true,
                 "service":{"name":"fruits","namespace":"default"}}}
                """#)
        for _ in 0..<100 where machine.probes.isEmpty { machine.wake(after: .milliseconds(20)) }
        return machine
    }

    @Test func `what a server has is kept until its APIService goes`() throws {
        var machine = try machine()
        let asked = try #require(machine.probes.first)
        #expect(asked.probe.addresses == [.init(host: "fruits.example.com", port: 443)])
        let list = #"{"kind":"APIResourceList","resources":[{"name":"fruits","kind":"Fruit"}]}"#
        let discovery = RemoteDiscovery(
            of: "example.com/v1", list: Array(list.utf8), index: nil, swagger: nil)
        machine.give(.extensionAnswered(asked.ticket, name: asked.probe.name, .served(discovery)))
        let key = RemoteDiscovery.key(of: "v1.example.com")
        #expect(machine.core.store.snapshot[key] != nil)

        let fruits = machine.request(.get, "/apis/example.com/v1/fruits")
        #expect(machine.responses[fruits] == nil)
        guard case .address(let proxied, let host, 443, true) = machine.streams[fruits] else {
            Issue.record("passed on to nobody: \(machine.streams)")
            return
        }
        #expect(host == "fruits.example.com")
        #expect(proxied.extensionServer?.user.name == "system:kubernetes-admin")

        machine.request(.delete, apiServices + "/v1.example.com")
        #expect(machine.core.store.snapshot[key] == nil)
        let gone = machine.request(.get, "/apis/example.com/v1/fruits")
        #expect(machine.responses[gone]?.code == 404)
    }

    @Test func `a server that refuses is not available`() throws {
        var machine = try machine()
        let asked = try #require(machine.probes.first)
        machine.give(
            .extensionAnswered(asked.ticket, name: asked.probe.name, .refused("nobody is there")))
        let fruits = machine.request(.get, "/apis/example.com/v1/fruits")
        #expect(machine.responses[fruits]?.code == 503)
        let ticket = machine.request(.get, apiServices + "/v1.example.com")
        let document = try JSON(parsing: machine.responses[ticket]?.body ?? [])
        #expect(document["status"]?["conditions"]?[0]?["message"] == "nobody is there")
    }
}
