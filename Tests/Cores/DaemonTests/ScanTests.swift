import APIServer
import Base
import Daemon
import Store
import Testing

/// Reads of large collections, and the watches of one user: what others do not wait for.
@Suite struct ScanTests {
    private static let path = "/api/v1/namespaces/default/configmaps"
    private var machine: OneMachine

    /// Everybody may read ConfigMaps, of which there are enough for a scan. No scan ends by itself.
    init() throws {
        machine = try OneMachine {
            $0.api.limits.scanObjectsMin = 3
            $0.limits.watchesMax = 5
            $0.limits.watchesPerUserMax = 2
        }
        for _ in 0..<50 { machine.wake(after: .milliseconds(20)) }
        let roles = "/apis/rbac.authorization.k8s.io/v1"
        machine.request(
            .post, "\(roles)/clusterroles",
            body: #"{"metadata":{"name":"r"},"rules":[{"apiGroups":[""],"#
                + #""resources":["configmaps"],"verbs":["get","list","watch"]}]}"#)
        machine.request(
            .post, "\(roles)/clusterrolebindings",
            body: #"{"metadata":{"name":"r"},"roleRef":{"kind":"ClusterRole","name":"r"},"#
                + #""subjects":[{"kind":"Group","name":"system:authenticated"}]}"#)
        for name in ["a", "b", "c"] {
            machine.request(.post, Self.path, body: OneMachine.configMap(name))
        }
        machine.isScanning = false
    }

    private mutating func flood(_ count: Int) -> [Ticket] {
        (0..<count).map { _ in machine.request(.get, Self.path, as: "mallory") }
    }

    @Test mutating func `who lists without pause keeps another waiting for a few lists`() {
        let flood = flood(400)
        #expect(machine.scans.count <= 8)
        #expect(flood.count { machine.responses[$0]?.code == 429 } > 50)
        let one = machine.request(.get, Self.path + "/a", as: "alice")
        #expect(machine.responses[one]?.code == 200)
        let list = machine.request(.get, Self.path, as: "alice")
        for _ in 0..<16 { machine.finishScan() }
        #expect(machine.responses[list]?.code == 200)
    }

    @Test func `a view leaves the scans of users to the core`() {
        let user = UserInfo(name: "alice", groups: [UserInfo.authenticated])
        let decided = [Self.path, Self.path + "/a"].map { path -> Bool in
            let request = APIRequest(.get, path, credential: .user(user))
            let wall = WallTime(seconds: 1_700_000_100)
            let verdict = machine.core.view.evaluate(Ticket(900), request, flow: nil, at: wall)
            return if case .undecided = verdict { false } else { true }
        }
        #expect(decided == [false, true])
    }

    @Test mutating func `a scan that waits too long is told to come again`() throws {
        let last = try #require(flood(20).last)
        machine.wake(after: .seconds(14))
        #expect(machine.responses[last] == nil)
        machine.wake(after: .seconds(2))
        #expect(machine.responses[last]?.code == 429)
    }

    @Test mutating func `clients that are gone give their places to others`() {
        let flood = flood(20)
        let running = machine.scans.count
        let list = machine.request(.get, Self.path, as: "mallory")
        for ticket in flood { machine.give(.cancelled(ticket)) }
        #expect(machine.scans.count == running)
        for _ in 0...running { machine.finishScan() }
        #expect(machine.responses[list]?.code == 200)
        #expect(machine.scans.isEmpty)
    }

    @Test mutating func `a watch misses nothing that is written while it is scanned`() throws {
        let watch = machine.request(.get, Self.path, query: "watch=true", as: "alice")
        let gone = machine.request(.get, Self.path, query: "watch=true")
        machine.request(.delete, Self.path + "/b")
        machine.give(.cancelled(gone))
        while !machine.scans.isEmpty { machine.finishScan() }
        machine.request(.post, Self.path, body: OneMachine.configMap("d"))
        let shown = try machine.events(of: watch)
        #expect(shown == ["ADDED a", "ADDED b", "ADDED c", "DELETED b", "ADDED d"])
        #expect(try machine.events(of: gone) == [])
    }

    @Test mutating func `one user cannot have all watches`() {
        machine.isScanning = true
        func watch(as name: String?) -> Ticket {
            machine.request(.get, Self.path, query: "watch=true", as: name)
        }
        let mallory = (0..<3).map { _ in watch(as: "mallory") }
        #expect(mallory.map { machine.responses[$0]?.code } == [nil, nil, 429])
        let retry = machine.responses[mallory[2]]?.headers.first { $0.name == "Retry-After" }
        #expect(retry?.value == "1")
        machine.give(.cancelled(mallory[0]))
        let others = ["mallory", "alice", nil, nil, nil].map(watch(as:))
        #expect(others.map { machine.responses[$0]?.code } == [nil, nil, nil, nil, 429])
    }

    @Test mutating func `a quiet watch is told each minute how far it is`() throws {
        let revision = machine.core.store.revision.number
        let query = "watch=true&resourceVersion=\(revision)&allowWatchBookmarks="
        let marked = machine.request(.get, Self.path, query: query + "true")
        let plain = machine.request(.get, Self.path, query: query + "false")
        for _ in 0..<125 { machine.wake(after: .seconds(1)) }
        #expect(try machine.events(of: marked) == ["BOOKMARK ", "BOOKMARK "])
        #expect(try machine.events(of: plain) == [])
    }

    @Test mutating func `a watch is told how far it is before its time is over`() throws {
        let revision = machine.core.store.revision.number
        let query = "watch=true&resourceVersion=\(revision)&timeoutSeconds=6&allowWatchBookmarks="
        let marked = machine.request(.get, Self.path, query: query + "true")
        let plain = machine.request(.get, Self.path, query: query + "false")
        for _ in 0..<7 { machine.wake(after: .seconds(1)) }
        #expect(try machine.events(of: marked) == ["BOOKMARK "])
        #expect(try machine.events(of: plain) == [])
        #expect(machine.endedWatches == [marked, plain])
    }
}
