import APIServer
import Base
import Daemon
import Identity
import JSON
import Objects
import Store
import Testing

@Suite struct JoinTokenTests {
    @Test(arguments: [
        ("authentication", false, nil), ("signing", false, 401), ("authentication", true, 401),
    ])
    func `a token admits a node only if it is for authentication, and not deleted`(
        usage: String, isDeleted: Bool, code: Int?
    ) throws {
        var machine = try OneMachine()
        for _ in 0..<10 { machine.wake(after: .milliseconds(20)) }
        let secrets = "/api/v1/namespaces/kube-system/secrets"
        let token = """
            {"metadata":{"name":"bootstrap-token-abcdef","finalizers":["example.com/hold"]},
             "type":"bootstrap.kubernetes.io/token","stringData":{"token-id":"abcdef",
             "token-secret":"0123456789abcdef","usage-bootstrap-\(usage)":"true"}}
            """
        machine.request(.post, secrets, body: token)
        if isDeleted { machine.request(.delete, "\(secrets)/bootstrap-token-abcdef") }
        let name = try #require(MachineName("machine-2"))
        let rejection = machine.core.asServer.refusal(ofNewcomer: name, tokenID: "abcdef") { _ in
            true
        }
        #expect(rejection?.code == code)
    }

    @Test(arguments: [false, true], [-86_400, 0, 86_400] as [Int64])
    func `only a token from after its removal admits a node, whatever the clock said`(
        isTokenNewer: Bool, clockError: Int64
    ) throws {
        var machine = try OneMachine()
        let name = try #require(MachineName("machine-2"))
        let wall = WallTime(seconds: 1_700_000_000 + clockError)
        let certified = MachineRecord.Certified(
            serial: 1, authority: "1", issuedAt: wall, expiry: wall + .minutes(60))
        var record = MachineRecord(name: name, certified: certified, vaultKey: [1])
        (record.barredUpTo, record.removedAt) = (certified.serial, wall)
        let removal = DaemonInput.bootstrap([
            .put(MachineRecord.key(of: name), record.document.bytes)
        ])
        let secrets = "/api/v1/namespaces/kube-system/secrets"
        let token = """
            {"metadata":{"name":"bootstrap-token-abcdef"},"type":"bootstrap.kubernetes.io/token",
             "stringData":{"token-id":"abcdef","token-secret":"0123456789abcdef",
              "usage-bootstrap-authentication":"true"}}
            """
        if isTokenNewer { machine.give(removal) }
        machine.request(.post, secrets, body: token)
        if !isTokenNewer { machine.give(removal) }
        try #require(machine.core.identities.isRemoved(name))
        // An edit does not make the token a new one.
        let edited = token.replacing(#""name":"#, with: #""labels":{"a":"b"},"name":"#)
        let edit = machine.request(.put, "\(secrets)/bootstrap-token-abcdef", body: edited)
        try #require(machine.responses[edit]?.code == 200)

        let rejection = machine.core.asServer.refusal(ofNewcomer: name, tokenID: "abcdef") { _ in
            true
        }
        #expect(
            rejection?.message.contains("after this token was created")
                == (isTokenNewer ? nil : true))
    }

    @Test func `a flood of joins waits for seats, and is rejected beyond its queues`() throws {
        var machine = try OneMachine()
        for _ in 0..<10 { machine.wake(after: .milliseconds(20)) }
        var join = APIRequest(.post, "/podmesh/v1/join", credential: .none)
        join.bypassesAuthorizer = true
        var tickets = TicketCounter()
        for _ in 0..<2_000 { machine.give(.request(tickets.next(), join)) }
        let seats = machine.seated.count
        try #require((1...FairnessLimits().seats).contains(seats))
        #expect(Set(machine.responses.values.map(\.code)) == [429])
        machine.give(.cancelled(machine.seated[0]))
        #expect(machine.seated.count == seats + 1)
    }
}
