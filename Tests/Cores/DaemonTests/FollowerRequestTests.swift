import APIServer
import Base
import Daemon
import Liveness
import Raft
import Store
import Testing

/// Requests of clients whose machine does not lead, or lags behind.
@Suite struct FollowerRequestTests {
    private static let path = "/api/v1/namespaces/default/configmaps"
    private static let key = Key(
        group: "", resource: "configmaps", namespace: "default", name: "map")

    /// A machine, and the one that has begun to lead it.
    private struct Pair {
        var machine: OneMachine
        let leader: MachineName
        var term: UInt64

        init() throws {
            machine = try OneMachine()
            machine.request(
                .post, FollowerRequestTests.path, body: OneMachine.configMap("map"))
            leader = try #require(MachineName("machine-2"))
            term = machine.raft.term + 1
        }

        /// The machine learns of the leader, by the mesh and by the log.
        mutating func follow() {
            machine.meet(leader)
            machine.give(.raft(from: leader, .heartbeat(term: term, commit: 0, round: 1)))
        }

        /// The newest write of the ConfigMap that the leader was sent.
        func sent() throws -> (origin: RaftOrigin, command: [UInt8]) {
            try #require(
                machine.forwarded.last { _, command in
                    let transaction = try? Transaction(decoding: command)
                    return transaction?.operations.first?.key == FollowerRequestTests.key
                })
        }

        /// Lets an update of the ConfigMap go to the leader, where another write comes first.
        ///
        /// - Returns: what was sent, and the command of that other write.
        mutating func updateTooLate(
            _ ticket: Ticket
        ) throws -> (first: (origin: RaftOrigin, command: [UInt8]), other: [UInt8]) {
            var user = UserInfo.system("kubernetes-admin")
            user.groups.append("system:masters")
            let update = APIRequest(
                .put, "\(FollowerRequestTests.path)/map", contentType: "application/json",
                body: Array(OneMachine.configMap("map", filling: 1).utf8), credential: .user(user))
            let verdict = machine.core.view.evaluate(
                ticket, update, flow: nil, at: WallTime(seconds: 1_700_000_100))
            follow()
            if case .write(let write) = verdict { machine.give(.evaluated(ticket, update, write)) }
            let document = try #require(machine.core.store.snapshot[FollowerRequestTests.key])
            let other = Transaction(
                id: CommandID(origin: leader, epoch: 1, sequence: 1), preconditions: [],
                operations: [.put(FollowerRequestTests.key, document.bytes)])
            return (try sent(), other.encode())
        }

        /// The leader has committed these commands.
        mutating func commit(_ commands: [[UInt8]]) throws {
            let last = machine.raft.lastIndex
            let entries = commands.enumerated().map { offset, command in
                RaftEntry(
                    index: last + 1 + UInt64(offset), term: term, payload: .command(command))
            }
            let append = RaftAppend(
                term: term, previousIndex: last,
                previousTerm: try #require(machine.raft.entry(at: last)).term,
                entries: entries, commit: last + UInt64(commands.count))
            machine.give(.raft(from: leader, .append(append)))
        }
    }

    /// A client that is told 429 tries again, and then its write takes effect twice.
    @Test func `the late refusal of a copy does not end what was proposed in its place`() throws {
        var pair = try Pair()
        let (first, other) = try pair.updateTooLate(Ticket(900))
        try pair.commit([other, first.command])
        let second = try pair.sent()
        #expect(second.command != first.command)
        pair.machine.give(
            .raft(from: pair.leader, .proposalRefused(first.origin, .overloaded)))
        #expect(pair.machine.responses[Ticket(900)] == nil)
        try pair.commit([second.command])
        #expect(pair.machine.responses[Ticket(900)]?.code == 200)
    }

    @Test func `two copies of a command that came too late are replaced by one`() throws {
        var pair = try Pair()
        let (first, other) = try pair.updateTooLate(Ticket(900))
        let count = pair.machine.forwarded.count
        try pair.commit([other, first.command, first.command])
        let replacements = try pair.machine.forwarded[count...].filter {
            try Transaction(decoding: $0.command).operations.first?.key == Self.key
        }
        #expect(replacements.count == 1)
        try pair.commit(replacements.map(\.command))
        #expect(pair.machine.responses[Ticket(900)]?.code == 200)
    }

    @Test func `a forwarded write is repeated less and less often, and soon for a new leader`()
        throws
    {
        var pair = try Pair()
        let command = try pair.updateTooLate(Ticket(900)).first.command
        func copiesAfterPeriod() -> Int {
            for _ in 0..<7 {
                pair.follow()
                pair.machine.wake(after: .milliseconds(100))
            }
            return pair.machine.forwarded.count { $0.command == command }
        }
        #expect((0..<8).map { _ in copiesAfterPeriod() } == [2, 2, 3, 3, 3, 3, 4, 4])
        pair.term += 1
        #expect(copiesAfterPeriod() == 5)
    }

    @Test func `what a leader decides as it steps down is not sent to the next one`() throws {
        var pair = try Pair()
        let node = Key(group: "", resource: "nodes", name: "machine-3")
        pair.machine.request(
            .post, "/api/v1/nodes",
            body: #"""
                {"metadata":{"name":"machine-3"},
                 "status":{"conditions":[{"type":"Ready","status":"True"}]}}
                """#)
        let voter = try pair.machine.restartAndWinElection()
        for _ in 0..<5 {
            let match = pair.machine.raft.lastIndex
            pair.machine.give(.raft(from: voter, .appendResponse(term: 2, match: match)))
        }
        // Up to the last moment in which it leads without an answer.
        var ahead = pair.machine
        for _ in 0..<1_000 where ahead.raft.role == .leader {
            pair.machine = ahead
            ahead.wake(after: .milliseconds(10))
        }
        // It sleeps until it is also time to give up on machines of which it never heard.
        pair.machine.wake(after: pair.machine.core.configuration.limits.unheardAfter)
        try #require(pair.machine.raft.role != .leader)
        pair.term = 3
        pair.follow()
        pair.machine.wake(after: .milliseconds(200))
        let written = try pair.machine.forwarded.flatMap {
            try Transaction(decoding: $0.command).operations.map(\.key)
        }
        #expect(!written.contains(node))
    }

    /// The first page may be of a machine that is a moment ahead.
    @Test func `a list of an exact revision waits until the machine is there`() throws {
        var machine = try OneMachine()
        let next = machine.core.store.revision.number + 1
        let list = machine.request(
            .get, Self.path, query: "resourceVersion=\(next)&resourceVersionMatch=Exact")
        #expect(machine.responses[list] == nil)
        machine.request(.post, Self.path, body: OneMachine.configMap("map"))
        #expect(machine.responses[list]?.code == 200)
    }

    /// Only by that cause does an informer know that it must list anew.
    @Test func `a revision that never comes is told, also while others write`() throws {
        var machine = try OneMachine()
        let far = machine.core.store.revision.number + 1_000
        let list = machine.request(.get, Self.path, query: "resourceVersion=\(far)")
        for number in 0..<4 {
            machine.wake(after: .seconds(1))
            machine.request(.post, Self.path, body: OneMachine.configMap("map-\(number)"))
        }
        let response = try #require(machine.responses[list])
        #expect(response.code == 504)
        #expect(String(decoding: response.body, as: UTF8.self).contains("ResourceVersionTooLarge"))
    }
}
