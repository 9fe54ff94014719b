import APIServer
import JSON
import Testing

/// Admission sees the nulls that Go writes for some unset fields, and none of them is stored.
@Suite struct NullFieldTests {
    private let roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles"
    private let role: JSON = ["metadata": ["name": "a"]]
    private let rule = Hook.rule("roles", group: "rbac.authorization.k8s.io", ["*"])
    private var harness: VerbsHarness

    init() throws { harness = try VerbsHarness() }

    @Test mutating func `a webhook receives them in both objects`() throws {
        try harness.expect(.post, roles, role, code: 201)
        try harness.configure("validating", "hooks", Hook.webhook("a.example.com", rule))
        harness.webhook = { Hook.answer(to: $0) }
        try harness.expect(.put, roles + "/a", role, code: 200)
        for name in ["object", "oldObject"] {
            #expect(harness.reviews.first?[name]?["rules"]?.isNull == true)
        }
    }

    @Test mutating func `a webhook's patch finds them`() throws {
        try harness.configure("mutating", "hooks", Hook.webhook("a.example.com", Hook.rule("pods")))
        let sources: JSON = [["configMap": ["name": "c"]]]
        let path: JSON = "/spec/volumes/0/projected/sources"
        harness.webhook = {
            Hook.answer(
                to: $0,
                patch: [
                    ["op": "remove", "path": path], ["op": "add", "path": path, "value": sources],
                ])
        }
        var pod = Sample.pod("a")
        pod[path: ["spec", "volumes"]] = [
            ["name": "v", "projected": [:]], ["name": "w", "projected": [:]],
        ]
        pod = try harness.expect(.post, "/api/v1/namespaces/default/pods", pod, code: 201)
        #expect(pod["spec"]?["volumes"]?[0]?["projected"]?["sources"] == sources)
        #expect(pod["spec"]?["volumes"]?[1]?["projected"] == ["defaultMode": 420])
    }

    @Test mutating func `a policy's patch finds them`() throws {
        try harness.mutate(
            by: "op: 'remove', path: '/rules'",
            on: Hook.rule("roles", group: "rbac.authorization.k8s.io"))
        try harness.expect(.post, roles, role, code: 201)
    }

    @Test(arguments: [("params.rules == null", 201), ("params.rules != null", 422)])
    mutating func `parameters have them`(expression: String, code: Int) throws {
        try harness.expect(.post, roles, role, code: 201)
        let policy: JSON = [
            "paramKind": ["apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role"],
            "matchConstraints": ["resourceRules": [rule]],
            "validations": [["expression": .string(expression)]],
        ]
        let binding: JSON = [
            "policyName": "p", "validationActions": ["Deny"],
            "paramRef": ["name": "a", "parameterNotFoundAction": "Deny"],
        ]
        for (plural, spec) in [("policies", policy), ("policybindings", binding)] {
            try harness.expect(
                .post, "\(Hook.base)/validatingadmission\(plural)",
                ["metadata": ["name": "p"], "spec": spec], code: 201)
        }
        try harness.expect(.post, roles, ["metadata": ["name": "b"]], code: code)
    }
}
