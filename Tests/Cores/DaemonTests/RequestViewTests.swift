import APIServer
import Base
import Daemon
import JSON
import Liveness
import Raft
import Store
import Testing

@Suite("requests evaluated beside the loop")
struct RequestViewTests {
    private static let wall = WallTime(seconds: 1_700_000_100)
    private static let configMaps = "/api/v1/namespaces/default/configmaps"

    private static var administrator: UserInfo {
        var user = UserInfo.system("kubernetes-admin")
        user.groups.append("system:masters")
        return user
    }

    private static func request(
        _ method: APIRequest.Method, _ path: String, query: String = "", body: String = ""
    ) -> APIRequest {
        APIRequest(
            method, path, query: query, contentType: "application/json", body: Array(body.utf8),
            credential: .user(administrator))
    }

    private static func create(_ name: String, _ ticket: Ticket, _ view: RequestView) throws
        -> (APIRequest, EvaluatedWrite)
    {
        let request = request(.post, configMaps, body: OneMachine.configMap(name))
        let verdict = view.evaluate(ticket, request, flow: nil, at: wall)
        guard case .write(let write) = verdict else {
            throw Failure()
        }
        return (request, write)
    }

    private struct Failure: Error {}

    @Test("what is acknowledged is in the next view")
    func acknowledged() throws {
        var machine = try OneMachine()
        let former = machine.core.view.number
        machine.request(.post, Self.configMaps, body: OneMachine.configMap("a"))
        let view = machine.core.view
        #expect(view.number > former)
        let get = Self.request(.get, Self.configMaps + "/a")
        let verdict = view.evaluate(Ticket(900), get, flow: nil, at: Self.wall)
        guard case .respond(let response) = verdict else {
            Issue.record("undecided")
            return
        }
        #expect(response.code == 200)
    }

    @Test("a machine is ready when it knows who leads")
    func readiness() throws {
        var machine = try OneMachine(isLeading: false)
        let early = machine.request(.get, "/readyz")
        #expect(machine.responses[early]?.code == 500)
        machine = try OneMachine()
        let late = machine.request(.get, "/readyz")
        #expect(machine.responses[late]?.code == 200)
    }

    @Test("a write that was evaluated elsewhere is committed and answered")
    func write() throws {
        var machine = try OneMachine()
        let (request, write) = try Self.create("a", Ticket(900), machine.core.view)
        machine.give(.evaluated(Ticket(900), request, write))
        #expect(machine.responses[Ticket(900)]?.code == 201)
        machine.request(.get, Self.configMaps + "/a")
        #expect(machine.responses.values.contains { $0.code == 200 })
    }

    @Test("two writes of one view that exclude each other: the second is evaluated again")
    func conflict() throws {
        var machine = try OneMachine()
        let view = machine.core.view
        let (request, first) = try Self.create("a", Ticket(900), view)
        let (other, second) = try Self.create("a", Ticket(901), view)
        machine.give(.evaluated(Ticket(900), request, first))
        machine.give(.evaluated(Ticket(901), other, second))
        #expect(machine.responses[Ticket(900)]?.code == 201)
        #expect(machine.responses[Ticket(901)]?.code == 409)
    }

    @Test("UIDs of one view differ by their tickets")
    func identifiers() throws {
        var machine = try OneMachine()
        let view = machine.core.view
        var uids: Set<String> = []
        for (ticket, name) in [(Ticket(900), "a"), (Ticket(901), "b"), (Ticket(902), "c")] {
            let (request, write) = try Self.create(name, ticket, view)
            machine.give(.evaluated(ticket, request, write))
            let body = try #require(machine.responses[ticket]?.body)
            uids.insert(try JSON(parsing: body)["metadata"]?["uid"]?.string ?? "")
        }
        #expect(uids.count == 3)
    }

    @Test("watches, upgrades, health and other revisions are the loop's")
    func undecided() throws {
        let machine = try OneMachine()
        let revision = machine.core.store.revision.number
        let requests = [
            Self.request(.get, Self.configMaps, query: "watch=true"),
            Self.request(.get, "/livez"), Self.request(.get, "/readyz/ping"),
            Self.request(.get, "/metrics"),
            Self.request(
                .get, Self.configMaps,
                query: "resourceVersionMatch=Exact&resourceVersion=\(revision - 1)"),
        ]
        for request in requests {
            let verdict = machine.core.view.evaluate(
                Ticket(1), request, flow: nil, at: Self.wall)
            guard case .undecided = verdict else {
                Issue.record("\(request.path)?\(request.query) was decided")
                continue
            }
        }
    }

    @Test("what may be old is answered with what there is, also before others are asked")
    func oldReads() throws {
        let machine = try OneMachine()
        for query in ["resourceVersion=0", "resourceVersion=1"] {
            let request = Self.request(.get, Self.configMaps, query: query)
            let verdict = machine.core.view.evaluate(
                Ticket(1), request, flow: nil, at: Self.wall)
            guard case .respond(let response) = verdict else {
                Issue.record("\(query) was not decided")
                continue
            }
            #expect(response.code == 200)
        }
        let newest = machine.core.store.revision.number
        let newer = Self.request(.get, Self.configMaps, query: "resourceVersion=\(newest + 1)")
        let verdict = machine.core.view.evaluate(Ticket(1), newer, flow: nil, at: Self.wall)
        guard case .undecided = verdict else {
            Issue.record("decided about what is not there yet")
            return
        }
    }

    @Test("a machine that does not lead knows nothing for sure")
    func follower() throws {
        var machine = try OneMachine()
        machine.wake(after: .milliseconds(50))
        let leader = try #require(MachineName("machine-2"))
        let term = machine.raft.term + 1
        machine.give(.raft(from: leader, .heartbeat(term: term, commit: 0, round: 1)))
        #expect(!Self.isDecided("", machine))
        #expect(Self.isDecided("resourceVersion=0", machine), "what may be old")
    }

    @Test("one of three voters that leads evaluates writes at once, and answers nothing")
    func leader() throws {
        var machine = try OneMachine()
        let other = try machine.restartAndWinElection()
        #expect(throws: Failure.self) { try Self.create("a", Ticket(900), machine.core.view) }
        let match = machine.raft.lastIndex
        machine.give(.raft(from: other, .appendResponse(term: 2, match: match)))
        _ = try Self.create("a", Ticket(900), machine.core.view)
        for request in [
            Self.request(.delete, Self.configMaps),
            Self.request(.put, Self.configMaps + "/b", body: OneMachine.configMap("b")),
        ] {
            let verdict = machine.core.view.evaluate(Ticket(1), request, flow: nil, at: Self.wall)
            guard case .undecided = verdict else {
                Issue.record("\(request.method) was decided")
                continue
            }
        }
    }

    @Test("a leader's barrier passes when a majority has answered a round that began after it")
    func barrier() throws {
        var machine = try OneMachine()
        let other = try machine.restartAndWinElection()
        let match = machine.raft.lastIndex
        machine.give(.raft(from: other, .appendResponse(term: 2, match: match)))
        machine.meet(other)
        #expect(!Self.isDecided("", machine))
        machine.give(.barrier(Ticket(1)))
        machine.give(.barrier(Ticket(2)))
        #expect(machine.barriers.isEmpty)
        machine.answerHeartbeat(from: other)
        #expect(machine.barriers == [Ticket(1): 200])
        #expect(Self.isDecided("", machine, isPastBarrier: true))
        machine.answerHeartbeat(from: other)
        #expect(machine.barriers[Ticket(2)] == 200)
    }

    @Test("without a majority a barrier fails when a request would")
    func failedBarrier() throws {
        var machine = try OneMachine()
        _ = try machine.restartAndWinElection()
        machine.give(.barrier(Ticket(1)))
        machine.wake(after: machine.core.configuration.limits.requestTimeout)
        #expect(machine.barriers == [Ticket(1): 504])
    }

    @Test("a read never shares a barrier that was handed in before it came")
    func batches() throws {
        var reads = WaitingReads<String>(countMax: 3)
        func close() -> Ticket? {
            if case .barrier(let ticket) = reads.close() { ticket } else { nil }
        }
        #expect(close() == nil)
        #expect([reads.add("a"), reads.add("b")] == [true, true])
        let first = try #require(close())
        #expect([reads.add("c"), reads.add("too many")] == [true, false])
        #expect(reads.take(first) == ["a", "b"])
        #expect([reads.add("d")] == [true])
        let second = try #require(close())
        #expect(reads.take(second) == ["c", "d"])
    }

    /// It would show the state of its last snapshot, and a new machine nothing at all.
    @Test("a machine that has started answers nobody before it was current")
    func start() throws {
        let machine = try OneMachine(isLeading: false)
        #expect(!Self.isDecided("", machine))
        #expect(!Self.isDecided("resourceVersion=0", machine))
    }

    /// Whether a list is answered; if not, it must wait for a barrier.
    private static func isDecided(
        _ query: String, _ machine: OneMachine, isPastBarrier: Bool = false
    ) -> Bool {
        let verdict = machine.core.view.evaluate(
            Ticket(1), request(.get, configMaps, query: query), flow: nil, at: wall,
            isPastBarrier: isPastBarrier)
        switch verdict {
        case .respond: return true
        case .awaitsBarrier: return false
        case .write, .undecided:
            Issue.record("a list came to \(verdict)")
            return false
        }
    }
}
