import APIServer
import Base
import Daemon
import JSON
import Raft
import Store
import Testing

@Suite struct ContendedWriteTests {
    private static let path = "/api/v1/namespaces/default/configmaps"
    private var machine: OneMachine

    init() throws {
        machine = try OneMachine()
        machine.request(.post, Self.path, body: OneMachine.configMap("hot"))
        machine.isDiskAnswering = false
    }

    private mutating func patch(_ number: Int) -> Ticket {
        machine.request(
            .patch, "\(Self.path)/hot", body: #"{"data":{"k\#(number)":"v"}}"#,
            contentType: "application/merge-patch+json")
    }

    private mutating func run(rounds: Int) {
        for _ in 0..<rounds {
            machine.answerDisk()
            machine.isDiskAnswering = false
            machine.wake(after: .milliseconds(5))
        }
    }

    @Test mutating func `concurrent patches all succeed, and each is logged at most twice`() throws
    {
        let start = machine.raft.lastIndex
        var tickets = (0..<32).map { patch($0) }
        for number in 32..<64 {
            run(rounds: 1)
            tickets.append(patch(number))
        }
        run(rounds: 300)
        #expect(tickets.allSatisfy { machine.responses[$0]?.code == 200 })
        #expect(machine.raft.lastIndex - start < 128)
        let read = machine.request(.get, "\(Self.path)/hot")
        let map = try JSON(parsing: #require(machine.responses[read]).body)
        #expect((0..<64).allSatisfy { map["data"]?["k\($0)"] == "v" })
    }

    @Test mutating func `clients that leave hold up nobody`() {
        let tickets = (0..<8).map { patch($0) }
        run(rounds: 1)
        for ticket in tickets.dropLast() { machine.give(DaemonInput.cancelled(ticket)) }
        run(rounds: 10)
        #expect(machine.responses[tickets[7]]?.code == 200)
    }
}
