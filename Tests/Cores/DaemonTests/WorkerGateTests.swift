import APIServer
import Base
import Daemon
import Identity
import Objects
import Testing

/// Clients of a worker's own ports.
@Suite struct WorkerGateTests {
    private var gate = WorkerGate()
    private let scrape = KubeletAccess(.token("prometheus"), subresource: "metrics")

    init() { _ = gate.onReview(of: scrape, .success(.done), at: .zero) }

    @Test mutating func `a grant is for one token and one page, and lasts a minute`() {
        let others = [
            KubeletAccess(.token("other"), subresource: "metrics"),
            KubeletAccess(.token("prometheus"), subresource: "log"),
            KubeletAccess(.certificate(user: "prometheus", groups: []), subresource: "metrics"),
        ]
        for other in others { #expect(gate.onArrival(other, at: .zero) == .review) }
        #expect(gate.onArrival(scrape, at: .zero + .seconds(59)) == .serve)
        #expect(gate.onArrival(scrape, at: .zero + .seconds(60)) == .review)
    }

    @Test mutating func `it outlasts an outage for an hour, but no denial`() {
        let (lost, denied) = (StatusError(.timeout, ""), StatusError(.forbidden, ""))
        var other = gate
        #expect(gate.onReview(of: scrape, .failure(lost), at: .zero + .minutes(59)) == nil)
        #expect(gate.onReview(of: scrape, .failure(lost), at: .zero + .minutes(60)) == lost)
        #expect(other.onReview(of: scrape, .failure(denied), at: .zero) == denied)
        #expect(other.onReview(of: scrape, .failure(lost), at: .zero) == lost)
    }

    @Test mutating func `a flood of tokens costs few reviews, and locks no scraper out`() {
        let now = Instant.zero + .minutes(2)
        let verdicts = (0..<500).map {
            gate.onArrival(KubeletAccess(.token("\($0)"), subresource: "metrics"), at: now)
        }
        #expect(verdicts.count { $0 == .review } == 20 && !verdicts.contains(.serve))
        #expect(gate.onArrival(scrape, at: now) == .review)
        #expect(gate.onReview(of: scrape, .success(.done), at: now) == nil)
        #expect((0..<500).count { _ in gate.onArrival(scrape, at: now) == .serve } == 100)
    }

    @Test func `a worker throttles a flood, but not what servers forward`() throws {
        var worker = try OneMachine(isLeading: false) { $0.isWorker = true }
        func code(as user: String?) -> Int? {
            let ticket = worker.request(.get, "/livez", as: user)
            return worker.responses[ticket]?.code
        }
        let codes = (0..<300).map { _ in code(as: "stranger") }
        #expect(codes.first == 200 && codes.last == 429)
        #expect(code(as: nil) == 200)
        worker.wake(after: .milliseconds(100))
        #expect(code(as: "stranger") == 200)
    }

    /// Without a server, a request that needs a review gets 503.
    @Test(arguments: [
        ("machine-1/proxy/metrics/cadvisor", 503), ("machine-2/proxy/metrics", 403),
        ("machine-1:22/proxy/metrics", 403), ("machine-1/proxy/containerLogs/a/b/c", 403),
        ("machine-1", 403),
    ])
    func `only the pages of its own kubelet are reviewed`(path: String, code: Int) throws {
        var worker = try OneMachine(isLeading: false) { $0.isWorker = true }
        var request = APIRequest(.get, "/api/v1/nodes/\(path)", credential: .none)
        request.unreviewedClient = scrape.client
        worker.give(.request(Ticket(1), request))
        #expect(worker.responses[Ticket(1)]?.code == code)
    }

    @Test func `a server reviews by RBAC, for the worker that asks`() throws {
        var server = try OneMachine()
        let rbac = "/apis/rbac.authorization.k8s.io/v1"
        server.request(
            .post, "\(rbac)/clusterroles",
            body: """
                {"metadata":{"name":"r"},"rules":[{"apiGroups":[""],"verbs":["get"],
                 "resources":["nodes/metrics"],"resourceNames":["edge"]}]}
                """)
        server.request(
            .post, "\(rbac)/clusterrolebindings",
            body: """
                {"metadata":{"name":"r"},"subjects":[{"kind":"User","name":"jane"}],
                 "roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"r"}}
                """)
        func code(_ client: KubeletAccess.Client, _ page: String, on worker: String) -> Int {
            let result = server.core.view.review(
                KubeletAccess(client, subresource: page), claims: nil,
                for: Identities.name(worker), at: WallTime(seconds: 0))
            guard case .failure(let error) = result else { return 200 }
            return error.code
        }
        let jane = KubeletAccess.Client.certificate(user: "jane", groups: [])
        #expect(code(jane, "metrics", on: "edge") == 200)
        #expect(code(jane, "log", on: "edge") == 403)
        #expect(code(jane, "metrics", on: "other") == 403)
        #expect(code(.token("jane"), "metrics", on: "edge") == 401)
    }
}
