import APIServer
import Base
import Daemon
import Gossip
import Services
import Store
import Testing

/// What the API accepts of Services resolves, or an Event says why not.
@Suite struct LargeServiceTests {
    private func create(_ path: String, _ body: String, on machine: inout OneMachine) {
        let ticket = machine.request(.post, path, body: body)
        machine.wake(after: .milliseconds(20))
        #expect(machine.responses[ticket]?.code == 201, "\(path)")
    }

    private func createService(_ name: String, _ spec: String, on machine: inout OneMachine) {
        let body = #"{"metadata":{"name":"\#(name)"},"spec":\#(spec)}"#
        create("/api/v1/namespaces/default/services", body, on: &machine)
    }

    private func createThousandEndpoints(on machine: inout OneMachine) {
        createService("outside", #"{"clusterIP":"None"}"#, on: &machine)
        let endpoints = (0..<1_000).map { #"{"addresses":["10.1.\#($0 / 250).\#($0 % 250)"]}"# }
        let slice = """
            {"addressType":"IPv4","endpoints":[\(endpoints.joined(separator: ","))],
             "metadata":{"name":"outside","labels":{"kubernetes.io/service-name":"outside"}}}
            """
        create("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", slice, on: &machine)
    }

    private func addresses(of service: String, _ machine: OneMachine) -> Int {
        let question = DNSQuestion(name: "\(service).default.svc.cluster.local", type: .a)
        guard case .answer(let answer) = machine.core.services.zone.resolve(question)
        else { return 0 }
        return answer.answers.count
    }

    @Test func `many ports and many endpoints get names and rules`() throws {
        var machine = try OneMachine()
        let ports = (21_000..<21_200).map { #"{"name":"passive-\#($0)","port":\#($0)}"# }
        let spec = #"{"externalIPs":["192.0.2.9"],"ports":[\#(ports.joined(separator: ","))]}"#
        createService("ports", spec, on: &machine)
        createThousandEndpoints(on: &machine)
        #expect(addresses(of: "ports", machine) == 1)
        #expect(addresses(of: "outside", machine) == 1_000)
        #expect(machine.proxyRules?.script.contains("192.0.2.9 . tcp . 21199") == true)
        #expect(machine.core.warningCounts.isEmpty)
    }

    @Test func `a node without a quorum reads all Services from its Store, page by page`() throws {
        var machine = try OneMachine { $0.limits.controlLoadMax = 7 }
        for number in 0..<40 {
            createService("s\(number)", #"{"ports":[{"port":80}]}"#, on: &machine)
        }
        createThousandEndpoints(on: &machine)
        try machine.restartAlone(holding: machine.core.store)
        for _ in 0..<70 where machine.areRulesProvisional != false {
            machine.wake(after: .milliseconds(100))
        }
        #expect((0..<40).allSatisfy { addresses(of: "s\($0)", machine) == 1 })
        #expect(addresses(of: "outside", machine) == 1_000)
    }
}
