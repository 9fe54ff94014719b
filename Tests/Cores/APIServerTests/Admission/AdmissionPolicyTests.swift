import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// ValidatingAdmissionPolicies, from their creation to the answers of refused writes.
@Suite struct AdmissionPolicyTests {
    private let base = "/apis/admissionregistration.k8s.io/v1"
    private let deployments = "/apis/apps/v1/namespaces/default/deployments"
    private let configMaps = "/api/v1/namespaces/default/configmaps"

    private func deployment(_ replicas: Int64, name: String = "web") -> JSON {
        let labels: JSON = ["app": "web"]
        return [
            "metadata": ["name": .string(name), "labels": labels],
            "spec": [
                "replicas": .integer(replicas), "selector": ["matchLabels": labels],
                "template": [
                    "metadata": ["labels": labels],
                    "spec": ["containers": [["name": "web", "image": "nginx"]]],
                ],
            ],
        ]
    }

    private func policy(
        _ validations: JSON, _ more: JSON = [:], on resource: String = "configmaps",
        group: String = ""
    ) -> JSON {
        var spec: JSON = [
            "matchConstraints": [
                "resourceRules": [Hook.rule(resource, group: group, ["CREATE", "UPDATE"])]
            ],
            "validations": validations,
        ]
        for (name, value) in more.object ?? [:] { spec[name] = value }
        return ["metadata": ["name": "p"], "spec": spec]
    }

    /// A cluster with a policy that is bound.
    private func harness(_ policy: JSON, _ binding: JSON = [:]) throws -> VerbsHarness {
        var harness = try VerbsHarness()
        try harness.expect(.post, "\(base)/validatingadmissionpolicies", policy, code: 201)
        var spec: JSON = ["policyName": "p", "validationActions": ["Deny"]]
        for (name, value) in binding.object ?? [:] { spec[name] = value }
        try harness.expect(
            .post, "\(base)/validatingadmissionpolicybindings",
            ["metadata": ["name": "b"], "spec": spec], code: 201)
        return harness
    }

    private let denied = "ValidatingAdmissionPolicy 'p' with binding 'b' denied request: "

    // MARK: Verdicts

    @Test func `a policy rejects a create before its name and resourceVersion are checked`() throws
    {
        var harness = try harness(policy([["expression": "!has(object.data)"]]))
        var map: JSON = ["metadata": ["name": "a"]]
        try harness.expect(.post, configMaps, map, code: 201)
        try harness.expect(.post, configMaps, map, code: 409)
        map["data"] = ["k": "v"]
        try harness.expect(.post, configMaps, map, code: 422)
        map["metadata"]?["resourceVersion"] = "7"
        try harness.expect(.post, configMaps, map, code: 422)
    }

    @Test func `a write is refused as Kubernetes refuses it`() throws {
        var harness = try harness(
            policy(
                [["expression": "object.spec.replicas <= 5"]], on: "deployments", group: "apps"))
        try harness.expect(.post, deployments, deployment(5), code: 201)
        let status = try harness.expect(.post, deployments, deployment(6, name: "x"), code: 422)
        let words = denied + "failed expression: object.spec.replicas <= 5"
        #expect(
            status["message"]?.string == "deployments.apps \"x\" is forbidden: \(words)")
        #expect(status["reason"] == "Invalid")
        #expect(status["details"]?["causes"] == [["message": .string(words)]])
        try harness.expect(.put, "\(deployments)/web", deployment(6), code: 422)
        try harness.expect(.put, "\(deployments)/web", deployment(4), code: 200)
        // A Scale is another resource, which the rules do not name.
        try harness.expect(
            .patch, "\(deployments)/web/scale", ["spec": ["replicas": 9]], code: 200,
            contentType: "application/merge-patch+json")
    }

    private struct Case: Sendable, CustomTestStringConvertible {
        var validation: JSON
        var more: JSON = [:]
        /// Nil where the write is allowed.
        var message: String?
        var code = 422
        var testDescription: String { validation.text }
    }

    private static let cases = [
        Case(validation: ["expression": "object.data.key == 'value'"], message: nil),
        Case(
            validation: ["expression": "false", "message": " no ", "reason": "Forbidden"],
            message: "no", code: 403),
        Case(
            validation: [
                "expression": "false", "message": "no",
                "messageExpression": "'not ' + object.metadata.name",
            ], message: "not x"),
        Case(
            validation: [
                "expression": "false", "message": "no", "messageExpression": "'a' + object.count",
            ], message: "no"),
        Case(
            validation: ["expression": "object.data.other == 'value'"],
            message: "expression 'object.data.other == 'value'' resulted in error: no such key: "
                + "other"),
        Case(
            validation: ["expression": "object.data.other == 'value'"],
            more: ["failurePolicy": "Ignore"], message: nil),
        Case(
            validation: ["expression": "lists.range(9000000).size() > 0"],
            message: "expression 'lists.range(9000000).size() > 0' resulted in error: operation "
                + "cancelled: actual cost limit exceeded"),
        Case(
            validation: ["expression": "variables.name == 'y'"],
            more: [
                "variables": [
                    ["name": "meta", "expression": "object.metadata"],
                    ["name": "name", "expression": "variables.meta.name"],
                ]
            ], message: "failed expression: variables.name == 'y'"),
        Case(
            validation: ["expression": "object.metadata.name == 'x' || variables.bad"],
            more: ["variables": [["name": "bad", "expression": "object.bad"]]], message: nil),
        Case(
            validation: ["expression": "!variables.bad"],
            more: ["variables": [["name": "bad", "expression": "object.bad"]]],
            message: "expression '!variables.bad' resulted in error: composited variable \"bad\" "
                + "fails to evaluate: no such key: bad"),
        Case(
            validation: ["expression": "false"],
            more: ["matchConditions": [["name": "c", "expression": "request.name != 'x'"]]],
            message: nil),
        Case(
            validation: ["expression": "false"],
            more: ["matchConditions": [["name": "c", "expression": "object.nothing == 'x'"]]],
            message: "expression 'object.nothing == 'x'' resulted in error: no such key: nothing"),
        Case(
            validation: [
                "expression": """
                    oldObject == null && request.operation == 'CREATE'
                    && request.userInfo.username == 'admin' && !request.dryRun
                    && namespaceObject.metadata.name == 'default'
                    && authorizer.group('').resource('pods').namespace('a').check('get').allowed()
                    && authorizer.requestResource.check('create').allowed()
                    && !authorizer.serviceAccount('a', 'b').path('/x').check('get').allowed()
                    """
            ], message: nil),
    ]

    @Test(arguments: cases) private func `a validation decides`(_ sample: Case) throws {
        var harness = try harness(policy([sample.validation], sample.more))
        let response = try harness.run(
            harness.request(.post, configMaps, Sample.configMap("x")))
        let message = try JSON(parsing: response.body)["message"]?.string
        #expect(response.code == (sample.message == nil ? 201 : sample.code))
        #expect(
            message == sample.message.map { "configmaps \"x\" is forbidden: \(denied)\($0)" })
    }

    @Test func `a policy that is not bound decides nothing`() throws {
        var harness = try harness(policy([["expression": "false"]]), ["policyName": "q"])
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        // Nor does one decide about itself.
        try harness.expect(.delete, "\(base)/validatingadmissionpolicies/p", code: 200)
    }

    @Test func `bindings choose among the writes`() throws {
        let chosen: JSON = ["objectSelector": ["matchLabels": ["judged": "yes"]]]
        var harness = try harness(
            policy([["expression": "false"]]), ["matchResources": chosen])
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        try harness.expect(
            .post, configMaps, Sample.configMap("y", labels: ["judged": "yes"]), code: 422)
    }

    @Test func `a policy and a binding may leave out some writes`() throws {
        var rule = Hook.rule("configmaps")
        rule["resourceNames"] = ["x"]
        let all: JSON = ["resourceRules": [Hook.rule("configmaps")], "excludeResourceRules": [rule]]
        let refused: JSON = [["expression": "false"]]
        let cases: [(policy: JSON, binding: JSON)] = [
            (policy(refused, ["matchConstraints": all]), [:]),
            (policy(refused), ["matchResources": ["excludeResourceRules": [rule]]]),
        ]
        for (policy, binding) in cases {
            var harness = try harness(policy, binding)
            try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
            try harness.expect(.post, configMaps, Sample.configMap("y"), code: 422)
        }
    }

    @Test func `a policy may keep Pods from a Node`() throws {
        var harness = try harness(
            policy([["expression": "object.target.name != 'a'"]], on: "pods/binding"))
        let pods = "/api/v1/namespaces/default/pods"
        try harness.expect(.post, pods, Sample.pod("x"), code: 201)
        for (node, code) in [("a", 422), ("b", 201)] {
            let target: JSON = ["kind": "Node", "name": .string(node)]
            try harness.expect(.post, "\(pods)/x/binding", ["target": target], code: code)
        }
    }

    @Test func `controllers are judged, too`() throws {
        var harness = try harness(policy([["expression": "false"]]))
        var wanted = Sample.configMap("x")
        wanted[path: ["metadata", "namespace"]] = "default"
        guard case .failure(let error) = try harness.write(.create(.configMaps, wanted)) else {
            throw HarnessError(what: "the write was allowed")
        }
        #expect(error.reason == .invalid)
    }

    @Test func `a failure may be a warning or a note in the audit log`() throws {
        var harness = try harness(
            policy(
                [["expression": "false", "message": "no"]],
                ["auditAnnotations": [["key": "k", "valueExpression": "request.name"]]]),
            ["validationActions": ["Warn", "Audit"]])
        let request = harness.request(.post, configMaps, Sample.configMap("x"))
        let log = try AuditPolicy([
            "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [["level": "Metadata"]],
        ])
        let trail = try #require(
            harness.api.auditTrail(
                of: request, by: log, from: AuditTrail.Origin(id: "1"),
                snapshot: harness.store.snapshot, at: harness.wall))
        let response = try harness.run(request)
        let warning = "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': no"
        #expect(response.headers.map(\.value) == ["299 - \"\(warning)\""])
        let line = try #require(trail.completed(response, at: harness.wall))
        let notes = try JSON(parsing: line)["annotations"]
        #expect(notes?["p/k"] == "x")
        let failures = notes?["validation.policy.admission.k8s.io/validation_failure"]?.string
        #expect(
            try JSON(parsing: failures ?? "") == [
                [
                    "message": "no", "policy": "p", "binding": "b", "expressionIndex": 0,
                    "validationActions": ["Warn", "Audit"],
                ]
            ])
    }

    // MARK: Parameters

    private func withParams(_ reference: JSON) throws -> VerbsHarness {
        try harness(
            policy(
                [["expression": "object.spec.replicas <= int(params.data.max)"]],
                ["paramKind": ["apiVersion": "v1", "kind": "ConfigMap"]],
                on: "deployments", group: "apps"),
            ["paramRef": reference])
    }

    @Test func `parameters are objects that a binding names or selects`() throws {
        for reference: JSON in [
            ["name": "limits", "parameterNotFoundAction": "Deny"],
            ["selector": ["matchLabels": ["a": "b"]], "parameterNotFoundAction": "Deny"],
        ] {
            var harness = try withParams(reference)
            let missing = try harness.expect(.post, deployments, deployment(1), code: 422)
            #expect(
                missing["message"]?.string
                    == "deployments.apps \"web\" is forbidden: \(denied)failed to configure "
                    + "binding: no params found for policy binding with `Deny` "
                    + "parameterNotFoundAction")
            var limits = Sample.configMap("limits", labels: ["a": "b"])
            limits["data"] = ["max": "2"]
            try harness.expect(.post, configMaps, limits, code: 201)
            try harness.expect(.post, deployments, deployment(2), code: 201)
            try harness.expect(.post, deployments, deployment(3, name: "x"), code: 422)
        }
    }

    @Test func `missing parameters may be no matter`() throws {
        var harness = try withParams(["name": "limits", "parameterNotFoundAction": "Allow"])
        try harness.expect(.post, deployments, deployment(9), code: 201)
    }

    @Test func `who may not read parameters may not use them`() throws {
        var harness = try VerbsHarness()
        let user = UserInfo(name: "eve", groups: [UserInfo.authenticated])
        let rules: JSON = [
            ["apiGroups": ["admissionregistration.k8s.io"], "resources": ["*"], "verbs": ["*"]]
        ]
        let roles = "/apis/rbac.authorization.k8s.io/v1"
        try harness.expect(
            .post, "\(roles)/clusterroles", ["metadata": ["name": "r"], "rules": rules], code: 201)
        try harness.expect(
            .post, "\(roles)/clusterrolebindings",
            [
                "metadata": ["name": "r"],
                "roleRef": [
                    "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "r",
                ],
                "subjects": [
                    ["apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "eve"]
                ],
            ], code: 201)
        let path = "\(base)/validatingadmissionpolicies"
        let curious = policy(
            [["expression": "params.data.a == 'b'"]],
            ["paramKind": ["apiVersion": "v1", "kind": "Secret"]])
        let status = try harness.expect(.post, path, curious, code: 422, user: user)
        #expect(
            status["message"]?.string?.contains(
                "must have \"get\" permission on all objects of the referenced paramKind "
                    + "(kind=Secret, apiVersion=v1)") == true)
        try harness.expect(.post, path, policy([["expression": "true"]]), code: 201, user: user)
    }

    // MARK: Documents

    @Test func `a policy is completed and has a status at once`() throws {
        var harness = try harness(policy([["expression": "true"]]))
        let path = "\(base)/validatingadmissionpolicies/p"
        var stored = try harness.expect(.get, path, code: 200)
        #expect(stored["spec"]?["failurePolicy"] == "Fail")
        let writes = stored["spec"]?["matchConstraints"]
        #expect(writes?["matchPolicy"] == "Equivalent" && writes?["namespaceSelector"] == [:])
        #expect(stored["status"] == ["observedGeneration": 1, "typeChecking": [:]])
        stored[path: ["spec", "failurePolicy"]] = "Ignore"
        let changed = try harness.expect(.put, path, stored, code: 200)
        #expect(changed["status"]?["observedGeneration"] == 2)
    }

    @Test func `expressions that do not fit their type are told in the status`() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(
            .post, "\(base)/validatingadmissionpolicies",
            policy(
                [
                    [
                        "expression": "object.spec.replicas > '1'",
                        "messageExpression": "'wants more, got ' + object.spec.replicas",
                    ],
                    ["expression": "object.spec.selector.matchLabels.a == 'b'"],
                    ["expression": "object.spec.replica > 1"],
                ], on: "deployments", group: "apps"), code: 201)
        let warnings = made["status"]?["typeChecking"]?["expressionWarnings"]?.array ?? []
        #expect(
            warnings.map { $0["fieldRef"] } == [
                "spec.validations[0].expression", "spec.validations[0].messageExpression",
                "spec.validations[2].expression",
            ])
        #expect(
            warnings.first?["warning"]?.string == """
                apps/v1, Kind=Deployment: ERROR: <input>:1:22: found no matching overload for \
                '_>_' applied to '(int, string)'
                 | object.spec.replicas > '1'
                 | .....................^

                """)
        let words = warnings.dropFirst().map { $0["warning"]?.string ?? "" }
        #expect(words[0].contains("'_+_' applied to '(string, int)'"))
        #expect(words[1].contains("<input>:1:12: undefined field 'replica'"))
    }

    @Test func `a stored policy that does not compile works as before, and can be changed`() throws
    {
        var harness = try harness(policy([["expression": "true"]]))
        let path = "\(base)/validatingadmissionpolicies/p"
        var stored = try harness.expect(.get, path, code: 200)
        let old: [JSON] = [["expression": "dyn(!has(object.data))"], ["expression": "true || f()"]]
        stored[path: ["spec", "validations"]] = .array(old)
        stored[path: ["metadata", "resourceVersion"]] = nil
        try harness.put(
            stored,
            at: Key(
                group: "admissionregistration.k8s.io", resource: "validatingadmissionpolicies",
                namespace: "", name: "p"))
        stored = try harness.expect(.get, path, code: 200)
        stored[path: ["spec", "failurePolicy"]] = "Ignore"
        stored = try harness.expect(.put, path, stored, code: 200)
        let warning = stored["status"]?["typeChecking"]?["expressionWarnings"]?[0]
        #expect(warning?["warning"]?.string?.contains("undeclared reference to 'f'") == true)
        try harness.expect(.post, configMaps, ["metadata": ["name": "a"]], code: 201)
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 422)
        stored[path: ["spec", "validations"]] = .array(old + [["expression": "g()"]])
        try harness.expect(.put, path, stored, code: 422)
    }

    @Test func `expressions about custom objects are checked by their schema`() throws {
        var harness = try CustomResourceHarness(
            specSchema(["replicas": ["type": "integer"], "image": ["type": "string"]]))
        let made = try harness.verbs.expect(
            .post, "\(base)/validatingadmissionpolicies",
            policy(
                [
                    ["expression": "object.spec.replicas > 1 && object.metadata.name != 'a'"],
                    ["expression": "object.spec.replicas > '1'"],
                    ["expression": "object.spec.maxRetries < 10"],
                ], on: "crontabs", group: "stable.example.com"), code: 201)
        let warnings = made["status"]?["typeChecking"]?["expressionWarnings"]?.array ?? []
        let words = warnings.map { $0["warning"]?.string ?? "" }
        #expect(words.count == 2)
        #expect(words.first?.contains("'_>_' applied to '(int, string)'") == true)
        #expect(words.last?.contains("undefined field 'maxRetries'") == true)
    }

    private struct Fault: Sendable, CustomTestStringConvertible {
        var spec: JSON
        var words: String
        var testDescription: String { words }
    }

    private static let faults = [
        Fault(
            spec: ["validations": [["expression": "object.x =="]]],
            words: "spec.validations[0].expression: Invalid value: \"object.x ==\": compilation "
                + "failed: ERROR: <input>:1:12: Syntax error: "),
        Fault(
            spec: ["validations": [["expression": "params.x == 1"]]],
            words: "undeclared reference to 'params'"),
        Fault(
            spec: ["validations": [["expression": "variables.x == 1"]]],
            words: "undefined field 'x'"),
        Fault(
            spec: ["validations": []],
            words: "validations or auditAnnotations must contain at least one item"),
        Fault(
            spec: ["matchConstraints": [:]], words: "spec.matchConstraints.resourceRules: Required"
        ),
        Fault(
            spec: ["variables": [["name": "a-b", "expression": "1"]]],
            words: "spec.variables[0].name: Invalid value: \"a-b\": name is not a valid CEL "
                + "identifier"),
        Fault(
            spec: ["matchConditions": [["name": "a b", "expression": "true"]]],
            words: "spec.matchConditions[0].name: Invalid value: \"a b\""),
    ]

    @Test(arguments: faults) private func `a bad policy is refused`(_ fault: Fault) throws {
        var harness = try VerbsHarness()
        let status = try harness.expect(
            .post, "\(base)/validatingadmissionpolicies",
            policy([["expression": "true"]], fault.spec), code: 422)
        #expect(status["message"]?.string?.contains(fault.words) == true, "\(status.text)")
    }

    @Test func `what only others can evaluate is allowed with a warning`() throws {
        var harness = try VerbsHarness()
        let wrapped = "google.protobuf.Int64Value{value: 1} == 1"
        let response = try harness.run(
            harness.request(
                .post, "\(base)/validatingadmissionpolicies",
                policy([["expression": .string(wrapped)]])))
        #expect(response.code == 201)
        let warning = response.headers.first { $0.name.lowercased() == "warning" }?.value
        #expect(warning?.contains("spec.validations[0].expression") == true)
    }

    @Test func `a bad binding is refused`() throws {
        var harness = try VerbsHarness()
        let status = try harness.expect(
            .post, "\(base)/validatingadmissionpolicybindings",
            [
                "metadata": ["name": "b"],
                "spec": [
                    "policyName": "p", "validationActions": ["Deny", "Warn"],
                    "paramRef": ["parameterNotFoundAction": "Deny"],
                ],
            ], code: 422)
        let message = status["message"]?.string ?? ""
        #expect(message.contains("must not contain both Deny and Warn"))
        #expect(message.contains("spec.paramRef: Required value: one of name or selector"))
    }
}
