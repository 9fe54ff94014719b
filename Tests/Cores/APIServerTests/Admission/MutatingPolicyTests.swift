import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// MutatingAdmissionPolicies, from their creation to what becomes of writes.
@Suite struct MutatingPolicyTests {
    private let base = "/apis/admissionregistration.k8s.io/v1"
    private let deployments = "/apis/apps/v1/namespaces/default/deployments"
    private let configMaps = "/api/v1/namespaces/default/configmaps"

    private static func configuration(_ expression: String) -> JSON {
        [
            "patchType": "ApplyConfiguration",
            "applyConfiguration": ["expression": .string(expression)],
        ]
    }

    private static func patch(_ expression: String) -> JSON {
        ["patchType": "JSONPatch", "jsonPatch": ["expression": .string(expression)]]
    }

    private func policy(
        _ mutations: [JSON], _ more: JSON = [:], name: String = "p",
        on resource: String = "configmaps", group: String = ""
    ) -> JSON {
        var spec: JSON = [
            "matchConstraints": [
                "resourceRules": [Hook.rule(resource, group: group, ["CREATE", "UPDATE"])]
            ],
            "mutations": .array(mutations), "reinvocationPolicy": "Never",
        ]
        for (name, value) in more.object ?? [:] { spec[name] = value }
        return ["metadata": ["name": .string(name)], "spec": spec]
    }

    /// Puts policies into force, each by a binding of its own name.
    private func harness(_ policies: JSON..., binding: JSON = [:]) throws -> VerbsHarness {
        var harness = try VerbsHarness()
        for policy in policies { try bind(policy, binding, &harness) }
        return harness
    }

    private func bind(_ policy: JSON, _ more: JSON, _ harness: inout VerbsHarness) throws {
        try harness.expect(.post, "\(base)/mutatingadmissionpolicies", policy, code: 201)
        let name = policy["metadata"]?["name"] ?? ""
        var spec: JSON = ["policyName": name]
        for (name, value) in more.object ?? [:] { spec[name] = value }
        try harness.expect(
            .post, "\(base)/mutatingadmissionpolicybindings",
            ["metadata": ["name": name], "spec": spec], code: 201)
    }

    private func deployment(_ container: JSON = [:]) -> JSON {
        var web: JSON = ["name": "web", "image": "nginx"]
        for (name, value) in container.object ?? [:] { web[name] = value }
        return [
            "metadata": ["name": "web"],
            "spec": [
                "replicas": 1, "selector": ["matchLabels": ["app": "web"]],
                "template": [
                    "metadata": ["labels": ["app": "web"]], "spec": ["containers": [web]],
                ],
            ],
        ]
    }

    // MARK: Changes

    @Test func `a configuration is merged as server-side apply merges`() throws {
        var harness = try harness(
            policy(
                [
                    Self.configuration(
                        """
                        Object{spec: Object.spec{
                          replicas: object.spec.replicas + 2,
                          template: Object.spec.template{spec: Object.spec.template.spec{
                            containers: [
                              Object.spec.template.spec.containers{name: 'proxy', image: 'envoy'},
                              Object.spec.template.spec.containers{name: 'web', env: [
                                Object.spec.template.spec.containers.env{name: 'B', value: 'c'}]}]
                          }}}}
                        """)
                ], on: "deployments", group: "apps"))
        let made = try harness.expect(
            .post, deployments, deployment(["env": [["name": "A", "value": "b"]]]), code: 201)
        #expect(made["spec"]?["replicas"] == 3)
        let containers = made["spec"]?["template"]?["spec"]?["containers"]?.array ?? []
        #expect(Set(containers.map { $0["name"]?.string }) == ["web", "proxy"])
        let web = containers.first { $0["name"] == "web" }
        #expect(web?["image"] == "nginx")
        #expect(web?["env"] == [["name": "A", "value": "b"], ["name": "B", "value": "c"]])
        // What is new gets its defaults, and belongs to nobody.
        #expect(containers.allSatisfy { $0["imagePullPolicy"] == "Always" })
        let owned = made["metadata"]?["managedFields"]?[0]?["fieldsV1"]?.text ?? ""
        #expect(owned.contains("web") && !owned.contains("proxy"))
    }

    private struct Case: Sendable, CustomTestStringConvertible {
        var mutation: JSON
        /// The data of the ConfigMap that is stored, or why none is.
        var data: JSON?
        var message = ""
        var code = 403
        var testDescription: String { mutation.text }
    }

    private static let cases = [
        Case(
            mutation: patch(
                """
                [JSONPatch{op: 'test', path: '/data/key', value: 'value'},
                 JSONPatch{op: 'replace', path: '/data/key', value: 'other'},
                 JSONPatch{op: 'add', path: '/data/' + jsonpatch.escapeKey('a.b'), value: 'c'}]
                """), data: ["key": "other", "a.b": "c"]),
        Case(
            mutation: patch(
                """
                [JSONPatch{op: 'test', path: '/data/key', value: 'what'},
                 JSONPatch{op: 'remove', path: '/data/key'}]
                """), data: ["key": "value"]),
        Case(mutation: patch("true ? [] : [JSONPatch{}]"), data: ["key": "value"]),
        Case(
            mutation: configuration("Object{data: {'b': object.metadata.name}}"),
            data: ["key": "value", "b": "x"]),
        Case(
            mutation: patch("[JSONPatch{op: 'remove', path: '/data/what'}]"),
            message: "JSON Patch: error in remove for path: '/data/what': Unable to remove "
                + "nonexistent key: what: missing value"),
        Case(
            mutation: patch("[JSONPatch{op: 'add', path: '/what', value: 1}]"),
            message: "Internal error occurred: strict decoding error: unknown field \"what\"",
            code: 500),
        Case(
            mutation: patch("[JSONPatch{}] + dyn([object])"),
            message: "must evaluate to list(JSONPatch) but got list"),
        Case(
            mutation: configuration("Object{data: {'a': object.data.b}}"),
            message: "expression 'Object{data: {'a': object.data.b}}' resulted in error: no such "
                + "key: b"),
        Case(
            mutation: configuration("Object{what: 1}"),
            message: "error applying patch: failed to convert patch object to typed object: "
                + ".what: field not declared in schema"),
        Case(
            mutation: configuration("Object{metadata: Object.meta{}}"),
            message: "type mismatch: unexpected type name \"Object.meta\", expected "
                + "\"Object.metadata\", which matches field name path from root Object type"),
        Case(
            mutation: configuration("Object{metadata: Object.metadata{ownerReferences: [{}]}}"),
            message: "error applying patch: invalid ApplyConfiguration: may not mutate atomic "
                + "arrays, maps or structs: .metadata.ownerReferences[0]"),
    ]

    @Test(arguments: cases) private func `a mutation changes or refuses`(_ sample: Case) throws {
        var harness = try harness(policy([sample.mutation]))
        let code = sample.data == nil ? sample.code : 201
        let answer = try harness.expect(.post, configMaps, Sample.configMap("x"), code: code)
        #expect(answer["data"] == sample.data)
        guard sample.data == nil else { return }
        let place = code == 403 ? "policy 'p' with binding 'p' denied request: " : ""
        #expect(answer["message"]?.string == place + sample.message)
    }

    @Test func `what has one owner is not changed in part`() throws {
        var harness = try harness(
            policy(
                [
                    Self.configuration(
                        """
                        Object{spec: Object.spec{
                          selector: Object.spec.selector{matchLabels: {'a': 'b'}},
                          template: Object.spec.template{spec: Object.spec.template.spec{
                            containers: [Object.spec.template.spec.containers{
                              name: 'web', command: ['a']}]}}}}
                        """)
                ], on: "deployments", group: "apps"))
        let status = try harness.expect(.post, deployments, deployment(), code: 403)
        #expect(
            status["message"]?.string
                == "policy 'p' with binding 'p' denied request: error applying patch: invalid "
                + "ApplyConfiguration: may not mutate atomic arrays, maps or structs: "
                + ".spec.selector, .spec.template.spec.containers[0].command")
        #expect(status["reason"] == "Invalid")
    }

    @Test func `a policy that may fail changes what it can`() throws {
        var harness = try harness(
            policy(
                [
                    Self.configuration("Object{data: {'a': object.data.b}}"),
                    Self.configuration("Object{data: {'c': 'd'}}"),
                ], ["failurePolicy": "Ignore"]))
        let made = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        #expect(made["data"] == ["key": "value", "c": "d"])
    }

    @Test func `updates are changed, too, and conditions choose among writes`() throws {
        var harness = try harness(
            policy(
                [Self.configuration("Object{data: {'n': variables.n}}")],
                [
                    "matchConditions": [["name": "c", "expression": "oldObject != null"]],
                    "variables": [["name": "n", "expression": "string(object.data.size())"]],
                ]))
        var made = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        #expect(made["data"]?["n"] == nil)
        made[path: ["data", "more"]] = "1"
        let changed = try harness.expect(.put, "\(configMaps)/x", made, code: 200)
        #expect(changed["data"]?["n"] == "2")
        // What the policy would make again is no change.
        let again = try harness.expect(.put, "\(configMaps)/x", changed, code: 200)
        #expect(again["data"]?["n"] == "3")
    }

    @Test func `policies see what those before them made, and again if they want`() throws {
        func append(_ letter: String) -> JSON {
            Self.configuration("Object{data: {'key': object.data.key + '\(letter)'}}")
        }
        var harness = try harness(
            policy([append("a"), append("b")], ["reinvocationPolicy": "IfNeeded"], name: "first"),
            policy([append("c")], name: "second"))
        let made = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        #expect(made["data"]?["key"] == "valueabcab")
    }

    @Test func `parameters are objects that a binding names`() throws {
        let reference: JSON = ["name": "settings", "parameterNotFoundAction": "Deny"]
        var harness = try harness(
            policy(
                [
                    Self.configuration(
                        "Object{spec: Object.spec{replicas: int(params.data.replicas)}}")
                ], ["paramKind": ["apiVersion": "v1", "kind": "ConfigMap"]], on: "deployments",
                group: "apps"),
            binding: ["paramRef": reference])
        let status = try harness.expect(.post, deployments, deployment(), code: 403)
        #expect(
            status["message"]?.string
                == "policy 'p' with binding 'p' denied request: failed to configure binding: no "
                + "params found for policy binding with `Deny` parameterNotFoundAction")
        #expect(status["reason"] == "Forbidden")
        var settings = Sample.configMap("settings")
        settings["data"] = ["replicas": "4"]
        try harness.expect(.post, configMaps, settings, code: 201)
        let made = try harness.expect(.post, deployments, deployment(), code: 201)
        #expect(made["spec"]?["replicas"] == 4)
    }

    @Test func `policies change before others judge`() throws {
        var harness = try harness(policy([Self.configuration("Object{data: {'a': 'b'}}")]))
        let rules: JSON = ["resourceRules": [Hook.rule("configmaps", ["CREATE"])]]
        try harness.expect(
            .post, "\(base)/validatingadmissionpolicies",
            [
                "metadata": ["name": "v"],
                "spec": [
                    "matchConstraints": rules,
                    "validations": [["expression": "object.data.a == 'b'"]],
                ],
            ], code: 201)
        try harness.expect(
            .post, "\(base)/validatingadmissionpolicybindings",
            [
                "metadata": ["name": "v"],
                "spec": ["policyName": "v", "validationActions": ["Deny"]],
            ], code: 201)
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        try harness.expect(.delete, "\(base)/mutatingadmissionpolicybindings/p", code: 200)
        try harness.expect(.post, configMaps, Sample.configMap("y"), code: 422)
    }

    @Test func `webhooks hear of policies, and policies of webhooks`() throws {
        var harness = try harness(
            policy(
                [Self.configuration("Object{data: {'n': string(object.data.size())}}")],
                ["reinvocationPolicy": "IfNeeded"]))
        try harness.configure(
            "mutating", "a",
            Hook.webhook(
                "a.example.com", Hook.rule("configmaps"), ["reinvocationPolicy": "IfNeeded"]))
        harness.webhook = {
            Hook.answer(to: $0, patch: [["op": "add", "path": "/data/late", "value": "yes"]])
        }
        let made = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        #expect(made["data"] == ["key": "value", "n": "3", "late": "yes"])
        #expect(harness.reviews.map { $0["object"]?["data"]?["n"] } == ["1", "3"])
    }

    @Test func `custom objects are changed by their schema`() throws {
        var harness = try CustomResourceHarness(
            specSchema(["image": ["type": "string"], "replicas": ["type": "integer"]]))
        try bind(
            policy(
                [
                    Self.configuration("Object{spec: Object.spec{replicas: 3}}"),
                    Self.patch("[JSONPatch{op: 'add', path: '/spec/what', value: 1}]"),
                ],
                [
                    "matchConstraints": [
                        "resourceRules": [Hook.rule("crontabs", group: "stable.example.com")]
                    ]
                ]), [:], &harness.verbs)
        let made = try harness.verbs.expect(
            .post, CustomResourceHarness.tabs, CustomResourceHarness.tab(["image": "a"]), code: 201)
        #expect(made["spec"] == ["image": "a", "replicas": 3])
    }

    // MARK: Subresources

    private func harness(
        on subresource: String, group: String = "", _ operation: JSON, _ mutation: JSON
    ) throws -> VerbsHarness {
        try harness(
            policy(
                [mutation],
                [
                    "matchConstraints": [
                        "resourceRules": [Hook.rule(subresource, group: group, [operation])]
                    ]
                ]))
    }

    @Test func `a Scale is changed`() throws {
        var harness = try harness(
            on: "deployments/scale", group: "apps", "UPDATE",
            Self.configuration("Object{spec: Object.spec{replicas: object.spec.replicas + 1}}"))
        try harness.expect(.post, deployments, deployment(), code: 201)
        let scale = try harness.expect(
            .patch, deployments + "/web/scale", ["spec": ["replicas": 3]], code: 200,
            contentType: "application/merge-patch+json")
        #expect(scale["spec"] == ["replicas": 4])
        let stored = try harness.expect(.get, deployments + "/web", code: 200)
        #expect(stored["spec"]?["replicas"] == 4)
    }

    @Test func `a Binding is changed`() throws {
        var harness = try harness(
            on: "pods/binding", "CREATE",
            Self.patch("[JSONPatch{op: 'replace', path: '/target/name', value: 'machine-2'}]"))
        let pods = "/api/v1/namespaces/default/pods"
        try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        try harness.expect(
            .post, pods + "/p/binding",
            ["metadata": ["name": "p"], "target": ["kind": "Node", "name": "machine-1"]], code: 201)
        let pod = try harness.expect(.get, pods + "/p", code: 200)
        #expect(pod["spec"]?["nodeName"] == "machine-2")
    }

    @Test func `what runs in a container is changed`() throws {
        var harness = try harness(
            on: "pods/exec", "CONNECT",
            Self.patch(
                """
                [JSONPatch{op: 'replace', path: '/command', value: ['nice'] + object.command},
                 JSONPatch{op: 'add', path: '/container', value: object.command[0]}]
                """))
        var pod = Sample.pod("p")
        pod[path: ["spec", "nodeName"]] = "machine-1"
        pod[path: ["spec", "containers"]] = [
            ["name": "a", "image": "busybox"], ["name": "b", "image": "busybox"],
        ]
        let pods = "/api/v1/namespaces/default/pods"
        try harness.expect(.post, pods, pod, code: 201)
        func outcome(_ command: String) -> APIOutcome {
            var request = harness.request(
                .get, pods + "/p/exec?stdout=true&container=a&command=\(command)&command=c+d")
            request.isUpgrade = true
            return harness.api.handle(
                request, snapshot: harness.store.snapshot, at: harness.wall)
        }
        guard case .stream(let stream) = outcome("b"), case .exec(let options) = stream.kind else {
            Issue.record("no stream")
            return
        }
        #expect(stream.container == "b" && options.command == ["nice", "b", "c d"])
        #expect(options.stdout && !options.stdin)
        // What comes of it is judged like what a client asks for.
        guard case .respond(let refusal) = outcome("what") else {
            Issue.record("no refusal")
            return
        }
        #expect(refusal.code == 400)
    }

    // MARK: Documents

    private struct Fault: Sendable, CustomTestStringConvertible {
        var spec: JSON
        var words: String
        var testDescription: String { words }
    }

    private static let faults = [
        Fault(
            spec: ["mutations": []],
            words: "spec.mutations: Required value: mutations must contain at least one item"),
        Fault(spec: ["reinvocationPolicy": nil], words: "spec.reinvocationPolicy: Required value"),
        Fault(
            spec: ["mutations": [["patchType": "JSONPatch"]]],
            words: "spec.mutations[0].jsonPatch: Required value: must be specified when patchType "
                + "is JSONPatch"),
        Fault(
            spec: [
                "mutations": [
                    [
                        "patchType": "ApplyConfiguration",
                        "applyConfiguration": ["expression": "Object{}"],
                        "jsonPatch": ["expression": "[]"],
                    ]
                ]
            ],
            words: "spec.mutations[0].jsonPatch: Invalid value: \"{jsonPatch}\": must not be "
                + "specified when patchType is ApplyConfiguration"),
        Fault(
            spec: ["mutations": [configuration("'teapot'")]],
            words: "spec.mutations[0].applyConfiguration.expression: Invalid value: \"'teapot'\": "
                + "must evaluate to Object but got string"),
        Fault(
            spec: ["mutations": [patch("Object{}")]],
            words: "must evaluate to list(JSONPatch) but got Object"),
        Fault(
            spec: ["mutations": [patch("[JSONPatch{what: 1}]")]],
            words: "spec.mutations[0].jsonPatch.expression: Invalid value: \"[JSONPatch{what: "
                + "1}]\": compilation failed: ERROR: <input>:1:12: undefined field 'what'"),
        Fault(
            spec: ["variables": [["name": "a", "expression": "Object{}"]]],
            words: "spec.variables[0].expression: Invalid value: \"Object{}\": compilation failed: "
                + "ERROR: <input>:1:1: undeclared reference to 'Object'"),
        Fault(
            spec: [
                "matchConstraints": ["resourceRules": [Hook.rule("configmaps", ["DELETE"])]]
            ],
            words: "spec.matchConstraints.resourceRules.operations: Unsupported value: \"DELETE\": "
                + "supported values: \"*\", \"CONNECT\", \"CREATE\", \"UPDATE\""),
    ]

    @Test(arguments: faults) private func `a bad policy is refused`(_ fault: Fault) throws {
        var harness = try VerbsHarness()
        let status = try harness.expect(
            .post, "\(base)/mutatingadmissionpolicies",
            policy([Self.configuration("Object{}")], fault.spec), code: 422)
        #expect(status["message"]?.string?.contains(fault.words) == true, "\(status.text)")
    }

    @Test func `a policy is completed`() throws {
        var harness = try harness(policy([Self.configuration("Object{}")]))
        let stored = try harness.expect(.get, "\(base)/mutatingadmissionpolicies/p", code: 200)
        #expect(stored["spec"]?["failurePolicy"] == "Fail")
        #expect(stored["spec"]?["matchConstraints"]?["matchPolicy"] == "Equivalent")
        #expect(stored["metadata"]?["generation"] == 1 && stored["status"] == nil)
    }
}
