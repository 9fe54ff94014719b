import APIServer
import Base
import Daemon
import Objects
import Raft
import Testing

@Suite struct NodeLimitTests {
    @Test(arguments: [(1, 403), (2, nil)])
    func `a node beyond the limit cannot join`(limit: Int, code: Int?) throws {
        var machine = try OneMachine { $0.raft.limits.membersMax = limit }
        for _ in 0..<10 { machine.wake(after: .milliseconds(20)) }
        let token = """
            {"metadata":{"name":"bootstrap-token-abcdef"},"type":"bootstrap.kubernetes.io/token",
             "stringData":{"token-id":"abcdef","token-secret":"0123456789abcdef"}}
            """
        machine.request(.post, "/api/v1/namespaces/kube-system/secrets", body: token)
        let name = try #require(MachineName("machine-2"))
        let rejection = machine.core.refusal(ofNewcomer: name, tokenID: "abcdef") { _ in true }
        #expect(rejection?.code == code)
    }
}
