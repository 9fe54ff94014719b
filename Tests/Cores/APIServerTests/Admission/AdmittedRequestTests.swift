import APIResources
import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// Policies see what a request will do, however the client words it.
@Suite struct AdmittedRequestTests {
    private let base = "/api/v1/namespaces/default"
    private var harness: VerbsHarness

    init() throws {
        harness = try VerbsHarness()
        var pod = Sample.pod("p")
        pod[path: ["spec", "nodeName"]] = "a"
        try harness.expect(.post, "\(base)/pods", pod, code: 201)
        try harness.expect(.post, "\(base)/serviceaccounts", ["metadata": ["name": "s"]], code: 201)
        for name: JSON in ["a", "b"] {
            try harness.expect(.post, "/api/v1/nodes", ["metadata": ["name": name]], code: 201)
        }
    }

    private mutating func outcome(_ path: String, _ body: JSON = [:]) -> APIOutcome {
        var request = harness.request(.post, path, body)
        request.isUpgrade = true
        return harness.api.handle(request, snapshot: harness.store.snapshot, at: harness.wall)
    }

    @Test mutating func `a token's lifetime is validated and mutated`() throws {
        let (path, rule) = ("\(base)/serviceaccounts/s/token", Hook.rule("serviceaccounts/token"))
        let year: JSON = ["spec": ["expirationSeconds": 31_536_000]]
        try harness.require("object.spec.expirationSeconds <= 7200", on: rule)
        try harness.expect(.post, path, year, code: 422)
        guard case .issueToken = outcome(path) else { throw HarnessError(what: "no default") }
        try harness.mutate(
            by: "op: 'replace', path: '/spec/expirationSeconds', value: 600", on: rule)
        guard case .issueToken(let issue) = outcome(path, year) else {
            throw HarnessError(what: "not shortened")
        }
        #expect(issue.claims["exp"]?.integer == harness.wall.seconds + 600)
    }

    @Test mutating func `a forced deletion shows in the options`() throws {
        try harness.require(
            "request.options.?gracePeriodSeconds.orValue(1) != 0", on: Hook.rule("pods", ["DELETE"])
        )
        for path in ["\(base)/pods/p", "\(base)/pods"] {
            try harness.expect(.delete, path, ["gracePeriodSeconds": 0], code: 422)
            try harness.expect(.delete, path + "?gracePeriodSeconds=0", code: 422)
            try harness.expect(.delete, path, code: 200)
        }
    }

    @Test mutating func `an Eviction cannot claim another namespace`() throws {
        try harness.require(
            "object.metadata.namespace != 'default'", on: Hook.rule("pods/eviction"))
        for (namespace, code): (JSON, Int) in [("", 422), ("kube-system", 400)] {
            try harness.expect(
                .post, "\(base)/pods/p/eviction",
                ["metadata": ["name": "p", "namespace": namespace]], code: code)
        }
    }

    @Test mutating func `a Namespace cannot leave a selector through a subresource`() throws {
        let selector: JSON = ["matchExpressions": [["key": "free", "operator": "DoesNotExist"]]]
        let rule = Hook.rule("namespaces/*", ["UPDATE"])
        try harness.configure(
            "validating", "hooks",
            Hook.webhook("a.example.com", rule, ["namespaceSelector": selector]))
        let free: JSON = ["metadata": ["name": "default", "labels": ["free": "yes"]]]
        try harness.expect(.put, "\(base)/finalize", free, code: 500)
        #expect(harness.reviews.count == 1)
    }

    @Test(arguments: ["logs/", "%6cogs/", "logs/%ff", "containerLogs/default/p/main"])
    mutating func `a proxied path is admitted as its server reads it`(path: String) throws {
        try harness.require(
            "!object.path.lowerAscii().contains('logs')", on: Hook.rule("nodes/proxy", ["CONNECT"]))
        try harness.expect(.get, "/api/v1/nodes/a/proxy/\(path)", code: 422)
        guard case .proxy(let proxied) = outcome("/api/v1/nodes/a/proxy/a%2Fb") else {
            throw HarnessError(what: "another path is denied")
        }
        #expect(proxied.path == "/a%2Fb" && proxied.admittedURI == nil)
    }

    @Test mutating func `a mutated connection has the URI for a worker`() throws {
        try harness.mutate(
            by: "op: 'add', path: '/command/0', value: 'a&b c'",
            on: Hook.rule("pods/exec", ["CONNECT"]))
        try harness.mutate(
            by: "op: 'add', path: '/path', value: 'a b'", on: Hook.rule("nodes/proxy", ["CONNECT"]),
            name: "q")
        guard case .stream(let stream) = outcome("\(base)/pods/p/exec?stdout=1&command=d"),
            case .proxy(let proxied) = outcome("/api/v1/nodes/a/proxy/pods?x=y")
        else { throw HarnessError(what: "no connection") }
        #expect(stream.admittedURI?.contains("command=a%26b%20c&command=d") == true)
        #expect(proxied.admittedURI == "/api/v1/nodes/a/proxy/a%20b?x=y")
    }

    @Test(arguments: [
        ("pods/exec", "namespaces/default/pods/p/exec?stdout=1&command=a"),
        ("nodes/proxy", "nodes/a/proxy/pods"),
    ])
    mutating func `an allowed connection has audit annotations`(resource: String, path: String)
        throws
    {
        try harness.enforce(
            ["auditAnnotations": [["key": "k", "valueExpression": "'seen'"]]],
            on: Hook.rule(resource, ["CONNECT"]))
        let policy = try AuditPolicy([
            "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [["level": "Metadata"]],
        ])
        var trail = harness.api.auditTrail(
            of: harness.request(.post, "/api/v1/\(path)"), by: policy,
            from: AuditTrail.Origin(id: "1"), snapshot: harness.store.snapshot, at: harness.wall)
        trail?.connectionAnnotations = outcome("/api/v1/\(path)").connectionAnnotations
        let line = try #require(trail?.started(code: 101, at: harness.wall))
        #expect(try JSON(parsing: line)["annotations"]?["p/k"] == "seen")
    }

    @Test mutating func `a node's proxy does not know the Pods of others`() throws {
        let path = "proxy/containerLogs/default/p/main"
        // Its own node says that the container has not started.
        try harness.expect(.get, "/api/v1/nodes/a/\(path)", code: 400)
        let foreign = try harness.expect(.get, "/api/v1/nodes/b/\(path)", code: 404)
        try harness.expect(.delete, "\(base)/pods/p?gracePeriodSeconds=0", code: 200)
        #expect(try harness.expect(.get, "/api/v1/nodes/b/\(path)", code: 404) == foreign)
    }
}
