import APIServer
import JSON
import Testing

/// Rules that definitions have for their objects, `x-kubernetes-validations`.
@Suite struct ValidationRuleTests {
    private typealias Harness = CustomResourceHarness

    /// A schema of `spec.x` with one rule, a value that fulfils it, and one that does not.
    private struct Row: Sendable {
        let schema: JSON
        let good: JSON
        let bad: JSON
        let fault: String

        init(_ rule: String, _ schema: JSON, _ good: JSON, _ bad: JSON, _ fault: String) {
            self.init(of: ["rule": .string(rule), "message": "no"], schema, good, bad, fault)
        }

        init(of rule: JSON, _ schema: JSON, _ good: JSON, _ bad: JSON, _ fault: String) {
            var schema = schema
            schema["x-kubernetes-validations"] = [rule]
            self.schema = schema
            self.good = good
            self.bad = bad
            self.fault = fault
        }
    }

    private static func object(_ properties: JSON) -> JSON {
        ["type": "object", "properties": properties]
    }

    private static func list(_ properties: JSON) -> JSON {
        ["type": "array", "maxItems": 32, "items": object(properties)]
    }

    private static let text: JSON = ["type": "string", "maxLength": 253]
    private static let number: JSON = ["type": "integer"]

    /// In the form of the Gateway API, Karpenter, Kueue and Cilium.
    private static let known = [
        Row(
            "self.all(p1, self.all(p2, p1.name == p2.name && (((!has(p1.__namespace__) || "
                + "p1.__namespace__ == '') && (!has(p2.__namespace__) || p2.__namespace__ == ''))"
                + " || (has(p1.__namespace__) && has(p2.__namespace__) && p1.__namespace__ == "
                + "p2.__namespace__)) ? ((!has(p1.sectionName) || p1.sectionName == '') == "
                + "(!has(p2.sectionName) || p2.sectionName == '')) : true))",
            list(["name": text, "namespace": text, "sectionName": text]),
            [["name": "a"], ["name": "a", "namespace": "b", "sectionName": "c"]],
            [["name": "a"], ["name": "a", "sectionName": "c"]], "spec.x: Invalid value: no"),
        Row(
            "(self.type in ['Exact','PathPrefix']) ? self.value.startsWith('/') : true",
            object(["type": text, "value": text]), ["type": "Exact", "value": "/a"],
            ["type": "Exact", "value": "a"], "spec.x: Invalid value: no"),
        Row(
            "self.all(l, l.protocol in ['HTTP', 'TCP', 'UDP'] ? !has(l.tls) : true)",
            list(["protocol": text, "tls": object([:])]), [["protocol": "TLS", "tls": [:]]],
            [["protocol": "TCP", "tls": [:]]], "spec.x: Invalid value: no"),
        Row(
            "self.all(x, x.operator == 'In' ? x.values.size() != 0 : true)",
            list(["operator": text, "values": ["type": "array", "items": text]]),
            [["operator": "In", "values": ["a"]]], [["operator": "In", "values": []]],
            "spec.x: Invalid value: no"),
        Row(
            "self.flavors.all(x, size(x.resources) == size(self.coveredResources))",
            object([
                "coveredResources": ["type": "array", "items": text],
                "flavors": list(["resources": ["type": "array", "items": text]]),
            ]),
            ["coveredResources": ["cpu"], "flavors": [["resources": ["cpu"]]]],
            ["coveredResources": ["cpu"], "flavors": [["resources": []]]],
            "spec.x: Invalid value: no"),
        Row(
            "self.advertisementType != 'Service' || has(self.service)",
            object(["advertisementType": text, "service": object([:])]),
            ["advertisementType": "PodCIDR"], ["advertisementType": "Service"],
            "spec.x: Invalid value: no"),
    ]

    private static let words = [
        Row("self > 2", number, 3, 2, "spec.x: Invalid value: 2: no"),
        Row(
            of: ["rule": " self > 2 "], number, 3, 2,
            "spec.x: Invalid value: 2: failed rule: self > 2"),
        Row(
            of: ["rule": "self > 2", "messageExpression": "'%d is too few'.format([self])"],
            number, 3, 2, "spec.x: Invalid value: 2: 2 is too few"),
        Row(
            of: ["rule": "self > 2", "message": "no", "messageExpression": "'a\\nb'"], number, 3,
            2, "spec.x: Invalid value: 2: no"),
        Row(
            of: ["rule": "self > 2", "message": "no", "reason": "FieldValueForbidden"], number, 3,
            2, "spec.x: Forbidden: no"),
        Row(
            of: ["rule": "self > 2", "message": "no", "reason": "FieldValueDuplicate"], number, 3,
            2, "spec.x: Duplicate value: 2"),
        Row(
            of: [
                "rule": "has(self.a)", "message": "no", "reason": "FieldValueRequired",
                "fieldPath": ".a",
            ], object(["a": text]), ["a": "b"], [:], "spec.x.a: Required value: no"),
        Row(
            "self.a > 0", object(["a": number]), ["a": 1], [:],
            "spec.x: Invalid value: \"object\": no such key: a evaluating rule: no"),
        Row(
            "self.startsWith('a')", ["x-kubernetes-int-or-string": true], "a", 1,
            "spec.x: Invalid value: \"integer\": 'no such overload': call arguments did not match "
                + "a supported operator, function or macro signature for rule: no"),
        Row(
            "size(self) < 2 || lists.range(9000000).all(i, i >= 0)", text, "a", "ab",
            "spec.x: Invalid value: \"string\": 'operation cancelled: actual cost limit exceeded': "
                + "no further validation rules will be run due to call cost exceeds limit for "
                + "rule: no"),
        Row(
            "self / 2.0 >= 0.5", ["type": "number"], 1, .number(0.5),
            "spec.x: Invalid value: 0.5: no"),
        Row(
            "self <= duration('1h')", ["type": "string", "format": "duration"], "60m", "61m",
            "spec.x: Invalid value: \"61m\": no"),
    ]

    @Test(arguments: known + words)
    private func aRuleIsJudged(_ row: Row) throws {
        var harness = try Harness(specSchema(["x": row.schema]))
        #expect(try harness.faults(of: ["x": row.good]) == [])
        #expect(try harness.faults(of: ["x": row.bad]) == [row.fault])
    }

    @Test func rulesStandAtEveryDepth() throws {
        let rule: JSON = [["rule": "self != 'a'", "message": "no"]]
        let word: JSON = ["type": "string", "x-kubernetes-validations": rule]
        var harness = try Harness(
            specSchema([
                "list": ["type": "array", "items": Self.object(["name": word])],
                "map": ["type": "object", "additionalProperties": word],
                "null": ["type": "string", "nullable": true, "x-kubernetes-validations": rule],
            ]))
        #expect(
            try harness.faults(of: [
                "list": [["name": "b"], ["name": "a"]], "map": ["k": "a"], "null": .null,
            ]) == [
                "spec.list[1].name: Invalid value: \"a\": no",
                "spec.map[k]: Invalid value: \"a\": no",
            ])
    }

    @Test func allRulesShareABudget() throws {
        let word: JSON = [
            "type": "string",
            "x-kubernetes-validations": [["rule": "lists.range(200000).size() > self.size()"]],
        ]
        var harness = try Harness(specSchema(["x": ["type": "array", "items": word]]))
        let words = JSON.array([JSON](repeating: "a", count: 4))
        #expect(
            try harness.faults(of: ["x": words]) == [
                "spec.x[2]: Invalid value: \"string\": validation failed due to running out of "
                    + "cost budget, no further validation rules will be run"
            ])
    }

    @Test func aValueOfAnotherTypeHidesTheRules() throws {
        var harness = try Harness(specSchema(["x": Self.known[1].schema]))
        #expect(
            try harness.faults(of: ["x": ["type": 1]]) == [
                "spec.x.type: Invalid value: \"integer\": spec.x.type in body must be of type "
                    + "string: \"integer\"",
                "<nil>: Invalid value: null: some validation rules were not checked because the "
                    + "object was invalid; correct the existing errors to complete validation",
            ])
    }

    /// What is said of a change of the object `tab`; nil when it is made.
    private func refusal(
        of spec: JSON, _ harness: inout Harness
    ) throws -> String? {
        let answer = try harness.verbs.run(
            harness.verbs.request(
                .patch, Harness.tabs + "/tab", ["spec": spec],
                contentType: "application/merge-patch+json"))
        guard answer.code != 200 else { return nil }
        let message = try JSON(parsing: answer.body)["message"]?.string ?? ""
        return message.split(separator: "is invalid: ").last.map(String.init)
    }

    @Test func aRuleAboutChangesKnowsTheValueBefore() throws {
        let fixed: JSON = [["rule": "self == oldSelf", "message": "fixed"]]
        let value: JSON = ["type": "string", "maxLength": 8, "x-kubernetes-validations": fixed]
        var servers = Self.list(["name": Self.text, "value": value])
        servers["x-kubernetes-list-type"] = "map"
        servers["x-kubernetes-list-map-keys"] = ["name"]
        servers[path: ["items", "required"]] = ["name"]
        let once: JSON = [
            "type": "string",
            "x-kubernetes-validations": [
                [
                    "rule": "oldSelf.hasValue() || self == 'first'", "message": "begin first",
                    "optionalOldSelf": true,
                ]
            ],
        ]
        var harness = try Harness(specSchema(["fixed": value, "servers": servers, "once": once]))
        let before: JSON = [
            "servers": [["name": "a", "value": "1"], ["name": "b", "value": "2"]]
        ]
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab(before), code: 201)
        #expect(try refusal(of: ["fixed": "a"], &harness) == nil)
        #expect(
            try refusal(of: ["fixed": "b"], &harness)
                == "spec.fixed: Invalid value: \"b\": fixed")
        #expect(
            try refusal(of: ["once": "second"], &harness)
                == "spec.once: Invalid value: \"second\": begin first")
        #expect(try refusal(of: ["once": "first"], &harness) == nil)
        #expect(try refusal(of: ["once": "second"], &harness) == nil)
        let turned: JSON = [["name": "b", "value": "2"], ["name": "c", "value": "3"]]
        #expect(try refusal(of: ["servers": turned], &harness) == nil)
        #expect(
            try refusal(of: ["servers": [["name": "c", "value": "4"]]], &harness)
                == "spec.servers[0].value: Invalid value: \"4\": fixed")
    }

    @Test func aNewRuleLeavesAloneWhatStays() throws {
        var harness = try Harness(specSchema(["x": Self.number, "y": Self.number]))
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab(["x": 1, "y": 1]), code: 201)
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0][path: ["schema", "openAPIV3Schema"]] = specSchema([
                "x": Self.words[0].schema, "y": Self.number,
            ])
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        #expect(try refusal(of: ["y": 2], &harness) == nil)
        #expect(try refusal(of: ["x": 2], &harness) == "spec.x: Invalid value: 2: no")
    }

    /// A rule of the whole document, as Kueue has it, is judged when the status is written, too.
    @Test func aStatusIsJudgedBesideItsSpec() throws {
        var schema = specSchema(["max": Self.number])
        schema["x-kubernetes-validations"] = [
            [
                "rule": .string(
                    "has(self.status) ? self.status.replicas <= self.spec.max : "
                        + "self.metadata.name != 'bad'"),
                "message": "too many",
            ]
        ]
        var harness = try Harness(schema)
        try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["max": 1], name: "bad"), code: 422)
        var tab = try harness.verbs.expect(.post, Harness.tabs, Harness.tab(["max": 1]), code: 201)
        tab["status"] = ["replicas": 2]
        let path = Harness.tabs + "/tab/status"
        let refused = try harness.verbs.expect(.put, path, tab, code: 422)
        #expect(
            refused["message"]?.string?.hasSuffix("is invalid: <nil>: Invalid value: too many")
                == true)
        tab["status"] = ["replicas": 1]
        try harness.verbs.expect(.put, path, tab, code: 200)
    }
}
