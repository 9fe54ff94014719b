import APIServer
import Base
import Daemon
import Services
import Store
import Testing

/// A machine that starts while a majority of the voters is away.
@Suite struct SurvivorTests {
    private static let service = """
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
         "spec": {"ports": [{"port": 80}]}}
        """

    private func code(_ name: String, _ machine: OneMachine) -> DNSResponseCode? {
        let question = DNSQuestion(name: "\(name).svc.cluster.local", type: .a)
        let zone: DNSZone = machine.core.services.zone
        guard case .answer(let answer) = zone.resolve(question) else { return nil }
        return answer.code
    }

    @Test func `names and addresses come from its own Store when nobody tells of any`() throws {
        var machine = try OneMachine()
        machine.request(.post, "/api/v1/namespaces/default/services", body: Self.service)
        machine.wake(after: .milliseconds(20))
        try machine.restartAlone(holding: machine.core.store)
        for _ in 0..<40 { machine.wake(after: .milliseconds(100)) }
        #expect(code("web.default", machine) == .serverFailure)
        for _ in 0..<30 { machine.wake(after: .milliseconds(100)) }
        #expect(code("web.default", machine) == .noError)
        #expect(code("example.com.default", machine) == .nameError)
        #expect(machine.areRulesProvisional == false)
    }

    @Test func `names do not exist when its Store has none either`() throws {
        var machine = try OneMachine(isLeading: false)
        try machine.restartAlone(holding: StoreCore())
        for _ in 0..<70 { machine.wake(after: .milliseconds(100)) }
        #expect(code("web.default", machine) == .nameError)
        #expect(machine.areRulesProvisional == true)
    }
}
