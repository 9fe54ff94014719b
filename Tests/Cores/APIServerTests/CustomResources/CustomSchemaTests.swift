import APIServer
import JSON
import Testing

/// What schemas that users wrote do to documents.
@Suite struct CustomSchemaTests {
    private typealias Harness = CustomResourceHarness

    private struct Row: Sendable {
        let property: JSON
        let value: JSON
        let faults: [String]

        init(_ property: JSON, _ value: JSON, _ faults: String...) {
            self.property = property
            self.value = value
            self.faults = faults
        }
    }

    private static let scalars = [
        Row(["type": "integer"], 1), Row(["type": "integer"], .number(2)),
        Row(
            ["type": "integer"], "a",
            "spec.x: Invalid value: \"string\": spec.x in body must be of type integer: "
                + "\"string\""),
        Row(
            ["type": "string"], true,
            "spec.x: Invalid value: \"boolean\": spec.x in body must be of type string: "
                + "\"boolean\""),
        Row(
            ["type": "integer", "maximum": 10], 15,
            "spec.x: Invalid value: 15: spec.x in body should be less than or equal to 10"),
        Row(
            ["type": "integer", "minimum": 0, "exclusiveMinimum": true], 0,
            "spec.x: Invalid value: 0: spec.x in body should be greater than 0"),
        Row(["type": "number", "multipleOf": .number(0.1)], .number(0.3)),
        Row(
            ["type": "integer", "multipleOf": 5], 7,
            "spec.x: Invalid value: 7: spec.x in body should be a multiple of 5"),
        Row(
            ["type": "string", "minLength": 2], "é",
            "spec.x: Invalid value: \"é\": spec.x in body should be at least 2 chars long"),
        Row(
            ["type": "string", "maxLength": 2], "abc",
            "spec.x: Too long: may not be more than 2 bytes"),
        Row(
            ["type": "string", "enum": ["a", "b"]], "c",
            "spec.x: Unsupported value: \"c\": supported values: \"a\", \"b\""),
        Row(
            ["type": "string", "pattern": "^a+$"], "ab",
            "spec.x: Invalid value: \"ab\": spec.x in body should match '^a+$'"),
        Row(["type": "string", "format": "date-time"], "2026-01-02T03:04:05+01:00"),
        Row(
            ["type": "string", "format": "date-time"], "yesterday",
            "spec.x: Invalid value: \"yesterday\": spec.x in body must be of type date-time: "
                + "\"yesterday\""),
        Row(["type": "string", "format": "nobody-knows"], "x"),
        Row(["x-kubernetes-int-or-string": true], 80),
        Row(["x-kubernetes-int-or-string": true], "80%"),
        Row(
            [
                "x-kubernetes-int-or-string": true,
                "anyOf": [["type": "integer"], ["type": "string"]],
            ], true,
            "spec.x: Invalid value: \"boolean\": spec.x in body must be of type integer,string: "
                + "\"boolean\""),
        Row(["type": "string", "nullable": true], .null),
        Row(["type": "string"], .null),
    ]

    private static let containers = [
        Row(
            ["type": "array", "items": ["type": "string"], "maxItems": 1], ["a", "b"],
            "spec.x: Too many: 2: must have at most 1 items"),
        Row(
            ["type": "array", "items": ["type": "string"], "minItems": 1], [],
            "spec.x: Invalid value: 0: spec.x in body should have at least 1 items"),
        Row(
            ["type": "array", "items": ["type": "string"]], ["a", 1],
            "spec.x[1]: Invalid value: \"integer\": spec.x[1] in body must be of type string: "
                + "\"integer\""),
        Row(
            [
                "type": "object", "properties": ["a": ["type": "string"]], "required": ["a"],
            ], [:], "spec.x.a: Required value"),
        Row(
            ["type": "object", "additionalProperties": ["type": "integer"]], ["a": 1, "b": "c"],
            "spec.x.b: Invalid value: \"string\": spec.x.b in body must be of type integer: "
                + "\"string\""),
        Row(
            [
                "type": "array", "x-kubernetes-list-type": "set", "items": ["type": "string"],
            ], ["a", "b", "a"], "spec.x[2]: Duplicate value: \"a\""),
        Row(
            [
                "type": "array", "x-kubernetes-list-type": "map",
                "x-kubernetes-list-map-keys": ["name"],
                "items": [
                    "type": "object", "required": ["name"],
                    "properties": ["name": ["type": "string"], "n": ["type": "integer"]],
                ],
            ], [["name": "a", "n": 1], ["name": "a", "n": 2]],
            "spec.x[1]: Duplicate value: {\"name\":\"a\"}"),
        Row(
            [
                "type": "object",
                "properties": ["a": ["type": "string"], "b": ["type": "string"]],
                "oneOf": [["required": ["a"]], ["required": ["b"]]],
            ], ["a": "1", "b": "2"],
            "<nil>: Invalid value: \"\": \"spec.x\" must validate one and only one schema (oneOf). "
                + "Found 2 valid alternatives"),
        Row(
            [
                "type": "object", "properties": ["a": ["type": "string"]],
                "anyOf": [["required": ["a"]]],
            ], [:],
            "<nil>: Invalid value: \"\": \"spec.x\" must validate at least one schema (anyOf)",
            "spec.x.a: Required value"),
        Row(
            ["type": "string", "not": ["enum": ["a"]]], "a",
            "<nil>: Invalid value: \"\": \"spec.x\" must not validate the schema (not)"),
    ]

    @Test(arguments: scalars + containers)
    private func aValueIsJudgedInTheWordsOfKubernetes(_ row: Row) throws {
        var harness = try Harness(specSchema(["x": row.property]))
        #expect(try harness.faults(of: ["x": row.value]) == row.faults)
    }

    @Test func whatWasWrongBeforeDoesNoHarm() throws {
        var harness = try Harness(specSchema(["x": ["type": "integer"], "y": ["type": "integer"]]))
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab(["x": 20, "y": 1]), code: 201)
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0][path: ["schema", "openAPIV3Schema"]] = specSchema([
                "x": ["type": "integer", "maximum": 10], "y": ["type": "integer"],
            ])
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        for (spec, code) in [(["y": 2], 200), (["x": 21], 422)] as [(JSON, Int)] {
            try harness.verbs.expect(
                .patch, Harness.tabs + "/tab", ["spec": spec], code: code,
                contentType: "application/merge-patch+json")
        }
    }

    @Test(arguments: ["atomic", "set"] as [JSON])
    func `an old fault in a list without keys passes only while the list stays`(type: JSON) throws {
        func schema(_ maximum: JSON) -> JSON {
            let items: JSON = ["type": "integer", "maximum": maximum]
            let list: JSON = ["type": "array", "x-kubernetes-list-type": type, "items": items]
            return specSchema(["x": list, "y": ["type": "integer"]])
        }
        var harness = try Harness(schema(99))
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab(["x": [20]]), code: 201)
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0][path: ["schema", "openAPIV3Schema"]] = schema(10)
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        for (spec, code) in [(["y": 2], 200), (["x": [20, 1]], 422)] as [(JSON, Int)] {
            try harness.verbs.expect(
                .patch, Harness.tabs + "/tab", ["spec": spec], code: code,
                contentType: "application/merge-patch+json")
        }
    }

    @Test func unknownFieldsArePrunedUnlessTheyAreToStay() throws {
        var harness = try Harness(
            specSchema([
                "free": ["type": "object", "x-kubernetes-preserve-unknown-fields": true],
                "template": [
                    "type": "object", "x-kubernetes-embedded-resource": true,
                    "properties": ["spec": ["type": "object"]],
                ],
            ]))
        let made = try harness.verbs.expect(
            .post, Harness.tabs,
            Harness.tab([
                "gone": 1, "free": ["a": ["b": 1]],
                "template": [
                    "apiVersion": "v1", "kind": "Pod", "gone": 1,
                    "metadata": ["name": "x", "creationTimestamp": .null, "gone": 1],
                ],
            ]), code: 201)
        #expect(
            made["spec"] == [
                "free": ["a": ["b": 1]],
                "template": ["apiVersion": "v1", "kind": "Pod", "metadata": ["name": "x"]],
            ])
    }

    @Test func unknownFieldsAreToldWhereTheClientWantsToKnow() throws {
        var harness = try Harness(specSchema(["a": ["type": "string"]]))
        let tab = Harness.tab(["b": 1])
        let warned = try harness.verbs.run(harness.verbs.request(.post, Harness.tabs, tab))
        #expect(warned.headers.contains { $0.value == "299 - \"unknown field \\\"spec.b\\\"\"" })
        let refused = try harness.verbs.expect(
            .post, Harness.tabs + "?fieldValidation=Strict", tab, code: 400)
        #expect(
            refused["message"]?.string?.hasSuffix(
                "strict decoding error: unknown field \"spec.b\"") == true)
    }

    @Test func nullIsLeftOutWhereItIsNoValue() throws {
        var harness = try Harness(
            specSchema([
                "a": ["type": "string", "default": "x"],
                "b": ["type": "string", "nullable": true], "c": ["type": "string"],
            ]))
        let made = try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["a": .null, "b": .null, "c": .null]), code: 201)
        #expect(made["spec"] == ["a": "x", "b": .null])
    }

    @Test func serverSideApplyMergesListsByTheirKeys() throws {
        var harness = try Harness(
            specSchema([
                "ports": [
                    "type": "array", "x-kubernetes-list-type": "map",
                    "x-kubernetes-list-map-keys": ["port", "protocol"],
                    "items": [
                        "type": "object", "required": ["port"],
                        "properties": [
                            "port": ["type": "integer"], "name": ["type": "string"],
                            "protocol": ["type": "string", "default": "TCP"],
                        ],
                    ],
                ]
            ]))
        func apply(_ manager: String, _ ports: JSON, _ code: Int) throws -> JSON {
            try harness.verbs.expect(
                .patch, Harness.tabs + "/tab?fieldManager=\(manager)",
                Harness.tab(["ports": ports]), code: code,
                contentType: "application/apply-patch+yaml")
        }
        _ = try apply("one", [["port": 80, "name": "a"]], 201)
        let both = try apply("two", [["port": 81, "protocol": "TCP"]], 200)
        #expect(both["spec"]?["ports"]?.array?.compactMap { $0["port"] } == [80, 81])
        _ = try apply("two", [["port": 80, "name": "b"]], 409)
    }

    @Test func serverSideApplyTellsInWhichLineYAMLRepeatsItself() throws {
        var harness = try Harness(specSchema(["a": ["type": "string"]]))
        var request = harness.verbs.request(
            .patch, Harness.tabs + "/tab?fieldManager=one&fieldValidation=Strict",
            Harness.tab(["a": "b"]), contentType: "application/apply-patch+yaml")
        request.repetitions = [#"line 9: key "a" already set in map"#]
        let refused = try harness.verbs.run(request)
        #expect(refused.code == 400)
        let text = String(decoding: refused.body, as: UTF8.self)
        #expect(text.contains(#"line 9: key \"a\" already set in map"#))
    }

    @Test func serverSideApplyRefusesWhatNobodyDeclares() throws {
        var harness = try Harness(specSchema(["a": ["type": "string"]]))
        var tab = Harness.tab(["a": "b"])
        tab["unknownField"] = "unknown"
        let refused = try harness.verbs.expect(
            .patch, Harness.tabs + "/tab?fieldManager=one", tab, code: 500,
            contentType: "application/apply-patch+yaml")
        #expect(
            refused["message"]?.string?.hasSuffix(
                ".unknownField: field not declared in schema") == true)
    }
}
