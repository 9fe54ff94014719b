import APIServer
import Base
import Daemon
import JSON
import Store
import Testing

/// What leaves the state loop for the scan threads. No scan ends by itself.
@Suite struct CostlyRequestTests {
    private static let maps = "/api/v1/namespaces/default/configmaps"
    private static let secrets = "/api/v1/namespaces/default/secrets"
    private var machine: OneMachine

    init() throws {
        machine = try OneMachine {
            $0.api.limits.scanObjectsMin = 4
            $0.api.limits.watchBacklogMax = 6
            $0.api.limits.deletedAtOnceMax = 2
        }
        for _ in 0..<50 { machine.wake(after: .milliseconds(20)) }
    }

    @discardableResult
    private mutating func create(_ name: String, filling: Int = 0) -> Ticket {
        machine.request(.post, Self.maps, body: OneMachine.configMap(name, filling: filling))
    }

    private mutating func create(_ path: String, _ name: JSON, spec: JSON) {
        let object: JSON = ["metadata": ["name": name], "spec": spec]
        let ticket = machine.request(.post, path, body: object.text)
        #expect(machine.responses[ticket]?.code == 201)
    }

    private mutating func finishScans() {
        while !machine.scans.isEmpty { machine.finishScan() }
    }

    /// The request waits for a scan thread, and a cheap write passes it.
    private mutating func expectScanned(
        _ method: APIRequest.Method, _ path: String, body: String = "", code: Int
    ) {
        machine.isScanning = false
        let ticket = machine.request(method, path, body: body)
        let cheap = machine.request(
            .post, Self.secrets, body: #"{"metadata":{"generateName":"s"}}"#)
        #expect([ticket, cheap].map { machine.responses[$0]?.code } == [nil, 201])
        finishScans()
        #expect(machine.responses[ticket]?.code == code)
    }

    private mutating func addPolicy(on resource: JSON) {
        let base = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
        let rule: JSON = [
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": [resource],
        ]
        create(
            base + "ies", "p",
            spec: [
                "matchConstraints": ["resourceRules": [rule]],
                "validations": [["expression": "request.name != 'bad'"]],
            ])
        create(base + "ybindings", "p", spec: ["policyName": "p", "validationActions": ["Deny"]])
    }

    @Test mutating func `no policy is evaluated on the loop or on a connection's thread`() {
        addPolicy(on: "configmaps")
        expectScanned(.post, Self.maps, body: OneMachine.configMap("good"), code: 201)
        expectScanned(.post, Self.maps, body: OneMachine.configMap("bad"), code: 422)
        expectScanned(.delete, Self.maps + "/good", code: 200)
        let request = APIRequest(
            .post, Self.maps, contentType: "application/json",
            body: Array(OneMachine.configMap("a").utf8), credential: .user(.system("admin")))
        let verdict = machine.core.view.evaluate(
            Ticket(900), request, flow: nil, at: WallTime(seconds: 1_700_000_100))
        if case .undecided = verdict { return }
        Issue.record("the view evaluated a policy")
    }

    @Test mutating func `a controller's write that meets a policy leaves the loop`() {
        addPolicy(on: "serviceaccounts")
        machine.isScanning = false
        create("/api/v1/namespaces", "shop", spec: [:])
        for _ in 0..<5 { machine.wake(after: .milliseconds(20)) }
        let key = Key(group: "", resource: "serviceaccounts", namespace: "shop", name: "default")
        #expect(machine.core.store.snapshot[key] == nil)
        #expect(machine.scans.map(\.scan.isOfClient) == [false])
        finishScans()
        #expect(machine.core.store.snapshot[key] != nil)
    }

    @Test mutating func `a CRD's rules are not evaluated on the loop`() {
        let schema: JSON = ["type": "object", "x-kubernetes-validations": [["rule": "true"]]]
        let version: JSON = [
            "name": "v1", "served": true, "storage": true, "schema": ["openAPIV3Schema": schema],
        ]
        create(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "widgets.acme.io",
            spec: [
                "group": "acme.io", "scope": "Cluster", "versions": [version],
                "names": ["plural": "widgets", "kind": "Widget"],
            ])
        expectScanned(
            .post, "/apis/acme.io/v1/widgets",
            body: #"{"apiVersion":"acme.io/v1","kind":"Widget","metadata":{"name":"a"}}"#,
            code: 201)
    }

    @Test mutating func `large objects and a quota's count leave the loop`() {
        expectScanned(.post, Self.maps, body: OneMachine.configMap("a", filling: 70_000), code: 201)
        expectScanned(.delete, Self.maps + "/a", code: 200)
        expectScanned(
            .post, "/api/v1/namespaces/default/resourcequotas",
            body: #"{"metadata":{"name":"q"},"spec":{"hard":{"pods":"1"}}}"#, code: 201)
    }

    @Test mutating func `one step evaluates a limited number of writes`() {
        machine.isScanning = false
        let count = machine.core.configuration.limits.stepEvaluationsMax
        let tickets = (0..<count + 3).map { create("map-\($0)") }
        #expect(machine.scans.count == 3)
        finishScans()
        #expect(tickets.allSatisfy { machine.responses[$0]?.code == 201 })
    }

    @Test mutating func `a write that times out on a scan thread is not committed`() {
        machine.isScanning = false
        let ticket = create("a", filling: 70_000)
        machine.wake(after: machine.core.configuration.limits.requestTimeout)
        finishScans()
        #expect(machine.responses[ticket]?.code == 504)
        let read = machine.request(.get, Self.maps + "/a")
        #expect(machine.responses[read]?.code == 404)
    }

    @Test mutating func `a collection's deletion goes on behind its last transaction`() throws {
        for name in ["b", "c", "d", "e", "f"] { create(name) }
        machine.isScanning = false
        let ticket = machine.request(
            .delete, Self.maps, query: "fieldSelector=metadata.name!%3Dkube-root-ca.crt")
        machine.finishScan()
        create("a")
        finishScans()
        let list = try JSON(parsing: #require(machine.responses[ticket]).body)
        #expect(list["items"]?.array?.count == 5)
        let left = machine.core.store.snapshot.list(
            .namespace(group: "", resource: "configmaps", namespace: "default"))
        #expect(left.map(\.key.name) == ["a", "kube-root-ca.crt"])
    }

    /// A watch that is owed six ConfigMaps of 200 kB.
    private mutating func longWatch(isResumed: Bool) -> Ticket {
        let revision = machine.core.store.revision.number
        for number in 0..<6 { create("m\(number)", filling: 200_000) }
        machine.isScanning = false
        return machine.request(
            .get, Self.maps,
            query: "watch=1&allowWatchBookmarks=\(isResumed)"
                + (isResumed ? "&resourceVersion=\(revision)" : ""))
    }

    @Test(arguments: [true, false])
    mutating func `a replay comes in pieces, and then what was written meanwhile`(isResumed: Bool)
        throws
    {
        let watch = longWatch(isResumed: isResumed)
        #expect(machine.watchBytes[watch] == nil)
        machine.finishScan()
        create("late")
        // A bookmark would tell the client that it has seen everything.
        machine.wake(after: .seconds(61))
        finishScans()
        create("live")
        let names = (0..<6).map { "m\($0)" } + ["late", "live"]
        #expect(try machine.events(of: watch) == names.map { "ADDED \($0)" })
        #expect(machine.watchBytes[watch]?.allSatisfy { $0.count < 700_000 } == true)
    }

    @Test mutating func `a replay that falls too far behind is told to list again`() throws {
        let watch = longWatch(isResumed: true)
        for number in 0..<7 { create("late-\(number)") }
        finishScans()
        #expect(try machine.events(of: watch) == ["ERROR "])
        #expect(machine.endedWatches == [watch])
    }
}
