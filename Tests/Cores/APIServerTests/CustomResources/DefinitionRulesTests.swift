import APIServer
import JSON
import Testing

/// What CustomResourceDefinitions must look like.
@Suite struct DefinitionRulesTests {
    private typealias Harness = CustomResourceHarness

    private struct Row: Sendable {
        let path: [String]
        let value: JSON
        let fault: String

        init(_ path: String..., value: JSON, _ fault: String) {
            self.path = path
            self.value = value
            self.fault = fault
        }
    }

    private static let schemaPath = "spec.versions[0].schema.openAPIV3Schema"

    private static let rows = [
        Row(
            "metadata", "name", value: "tabs.stable.example.com",
            "metadata.name: Invalid value: \"tabs.stable.example.com\": must be "
                + "spec.names.plural+\".\"+spec.group"),
        Row(
            "spec", "scope", value: "Everywhere",
            "spec.scope: Unsupported value: \"Everywhere\": supported values: \"Cluster\", "
                + "\"Namespaced\""),
        Row(
            "spec", "names", "listKind", value: "CronTab",
            "spec.names.listKind: Invalid value: \"CronTab\": kind and listKind may not be the "
                + "same"),
        Row(
            "spec", "conversion", value: ["strategy": "Magic"],
            "spec.conversion.strategy: Unsupported value: \"Magic\": supported values: \"None\", "
                + "\"Webhook\""),
        Row(
            "spec", "conversion",
            value: ["strategy": "Webhook", "webhook": ["conversionReviewVersions": ["v1"]]],
            "spec.conversion.webhookClientConfig: Required value: required when strategy is set to "
                + "Webhook"),
        Row(
            "spec", "conversion",
            value: [
                "strategy": "Webhook",
                "webhook": [
                    "clientConfig": ["url": "https://a.example.com"],
                    "conversionReviewVersions": ["v2"],
                ],
            ],
            "spec.conversion.conversionReviewVersions: Invalid value: [\"v2\"]: must include at "
                + "least one of v1, v1beta1"),
        Row(
            "spec", "conversion",
            value: ["strategy": "None", "webhook": ["conversionReviewVersions": ["v1"]]],
            "spec.conversion.conversionReviewVersions: Forbidden: should not be set when strategy "
                + "is not set to Webhook"),
        Row(
            "spec", "preserveUnknownFields", value: true,
            "spec.preserveUnknownFields: Invalid value: true: cannot set to true, set "
                + "x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema "
                + "instead"),
        Row(
            "schema", value: .null, "\(schemaPath): Required value: schemas are required"),
        Row(
            "schema", "type", value: "string",
            "\(schemaPath).type: Invalid value: \"string\": must be object at the root"),
        Row(
            "schema", "properties", value: ["a": ["description": "x"]],
            "\(schemaPath).properties[a].type: Required value: must not be empty for specified "
                + "object fields"),
        Row(
            "schema", "properties", value: ["a": ["type": "array"]],
            "\(schemaPath).properties[a].items: Required value: must be specified"),
        Row(
            "schema", "properties", value: ["a": ["type": "string", "pattern": "("]],
            "\(schemaPath).properties[a].pattern: Invalid value: \"(\": must be a valid regular "
                + "expression, but isn't: error parsing regexp: missing closing ): `(`"),
        Row(
            "schema", "properties", value: ["a": ["type": "string", "default": 1]],
            "\(schemaPath).properties[a].default: Invalid value: \"integer\":  in body must be of "
                + "type string: \"integer\""),
        Row(
            "schema", "properties", value: ["a": ["type": "object", "default": ["b": 1]]],
            "\(schemaPath).properties[a].default: Invalid value: {\"b\":1}: must not have unknown "
                + "fields"),
        Row(
            "schema", "properties",
            value: [
                "metadata": ["type": "object", "properties": ["labels": ["type": "object"]]]
            ],
            "\(schemaPath).properties[metadata]: Forbidden: must not specify anything other than "
                + "name and generateName, but metadata is implicitly specified"),
        Row(
            "schema", "properties", "b",
            value: ["type": "object", "anyOf": [["properties": ["a": ["type": "string"]]]]],
            "\(schemaPath).properties[b].anyOf[0].properties[a].type: Forbidden: must be empty to "
                + "be structural"),
        Row(
            "schema", "anyOf", value: [["properties": ["a": ["minLength": 1]]]],
            "\(schemaPath).properties[a]: Required value: because it is defined in "
                + "\(schemaPath).anyOf[0].properties[a]"),
        Row(
            "schema", "allOf", value: [["x-kubernetes-validations": [["rule": "true"]]]],
            "\(schemaPath).allOf[0].x-kubernetes-validations: Forbidden: must be empty to be "
                + "structural"),
        Row(
            "schema", "properties", "a",
            value: ["type": "array", "x-kubernetes-list-type": "set", "items": ["type": "object"]],
            "\(schemaPath).properties[a].items.x-kubernetes-map-type: Invalid value: null: must "
                + "be atomic as item of a list with x-kubernetes-list-type=set"),
        Row(
            "schema", "properties", "a",
            value: [
                "type": "array", "items": ["type": "string"], "x-kubernetes-list-type": "map",
                "x-kubernetes-list-map-keys": ["name"],
            ],
            "\(schemaPath).properties[a].items.type: Invalid value: \"string\": must be object if "
                + "parent array's x-kubernetes-list-type is map"),
        Row(
            "schema", "x-kubernetes-validations", value: [["rule": "size(me) > 0"]],
            "\(schemaPath).x-kubernetes-validations[0].rule: Invalid value: \"size(me) > 0\": "
                + "compilation failed: ERROR: <input>:1:6: undeclared reference to 'me' (in "
                + "container '')\n | size(me) > 0\n | .....^"),
        Row(
            "schema", "x-kubernetes-validations", value: [["rule": " "]],
            "\(schemaPath).x-kubernetes-validations[0].rule: Required value: rule is not "
                + "specified"),
        Row(
            "schema", "x-kubernetes-validations", value: [["rule": "has(self.a) &&\nself.a"]],
            "\(schemaPath).x-kubernetes-validations[0].message: Required value: message must be "
                + "specified if rule contains line breaks"),
        Row(
            "schema", "x-kubernetes-validations", value: [["rule": "true", "reason": "Bad"]],
            "\(schemaPath).x-kubernetes-validations[0].reason: Unsupported value: \"Bad\": "
                + "supported values: \"FieldValueDuplicate\", \"FieldValueForbidden\", "
                + "\"FieldValueInvalid\", \"FieldValueRequired\""),
    ]

    @Test(arguments: rows)
    private func aBadDefinitionIsRefused(_ row: Row) throws {
        var harness = try VerbsHarness()
        var definition = Harness.definition(["type": "object"])
        if row.path.first == "schema" {
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0][path: ["schema", "openAPIV3Schema"] + row.path.dropFirst()] = row.value
            definition[path: ["spec", "versions"]] = .array(versions)
        } else {
            definition[path: row.path] = row.value
        }
        let refused = try harness.expect(.post, Harness.definitions, definition, code: 422)
        #expect(refused["message"]?.string?.hasSuffix("is invalid: " + row.fault) == true)
    }

    /// A rule sees only declared fields, even where unknown ones are preserved.
    @Test(arguments: [
        ("self.spec.z == 1", "undefined field 'z'"), ("has(self.list[0].b)", "undefined field 'b'"),
        ("self.metadata.name == self.kind", nil), ("self.spec.a__dash__b == 1", nil),
        ("oldSelf.free.any == 1", "undefined field 'any'"),
        ("has(self.metadata.labels)", "undefined field 'labels'"),
        ("self.map.any.a == 1 && self.list.all(x, x.a == 1)", nil),
    ] as [(String, String?)])
    func aRuleNamesFieldsThatThereAre(_ rule: String, _ fault: String?) throws {
        var harness = try VerbsHarness()
        let object: JSON = ["type": "object", "properties": ["a": ["type": "integer"]]]
        let definition = Harness.definition([
            "type": "object", "x-kubernetes-validations": [["rule": .string(rule)]],
            "properties": [
                "spec": ["type": "object", "properties": ["a-b": ["type": "integer"]]],
                "free": ["type": "object", "x-kubernetes-preserve-unknown-fields": true],
                "list": ["type": "array", "items": object],
                "map": ["type": "object", "additionalProperties": object],
            ],
        ])
        let answer = try harness.expect(
            .post, Harness.definitions, definition, code: fault == nil ? 201 : 422)
        if let fault { #expect(answer["message"]?.string?.contains(fault) == true) }
    }

    @Test(arguments: [
        (".spec.a", nil), (".spec.any.b", nil),
        (".spec.b", "is an invalid path: does not refer to a valid field"),
        ("spec.a", "is an invalid path: expected [ or . but got: spec"),
        (".spec.list[0]", "is an invalid path: array notation is not allowed"),
        (".metadata.name", "must not point to fields in metadata"),
        (
            ".spec.list",
            "must point to a field of type string, boolean or integer. Enum string fields and "
                + "strings with formats are allowed."
        ),
    ] as [(String, String?)])
    func selectorsNameFieldsThatThereAre(_ path: String, _ fault: String?) throws {
        var harness = try VerbsHarness()
        let text: JSON = ["type": "string"]
        let spec: JSON = [
            "a": text, "any": ["type": "object", "additionalProperties": text],
            "list": ["type": "array", "items": text],
        ]
        var definition = Harness.definition([
            "type": "object",
            "properties": [
                "metadata": ["type": "object", "properties": ["name": text]],
                "spec": ["type": "object", "properties": spec],
            ],
        ])
        var versions = definition["spec"]?["versions"]?.array ?? []
        versions[0]["selectableFields"] = [["jsonPath": .string(path)]]
        definition[path: ["spec", "versions"]] = .array(versions)
        let answer = try harness.expect(
            .post, Harness.definitions, definition, code: fault == nil ? 201 : 422)
        guard let fault else { return }
        let place = "spec.versions[0].selectableFields[0].jsonPath: Invalid value: \"\(path)\": "
        #expect(answer["message"]?.string?.hasSuffix(place + fault) == true)
    }

    @Test func aProtectedGroupNeedsApproval() throws {
        var harness = try VerbsHarness()
        var definition = Harness.definition(["type": "object"])
        definition[path: ["spec", "group"]] = "gateway.networking.k8s.io"
        definition[path: ["metadata", "name"]] = "crontabs.gateway.networking.k8s.io"
        try harness.expect(.post, Harness.definitions, definition, code: 422)
        definition[path: ["metadata", "annotations"]] = [
            "api-approved.kubernetes.io": "https://github.com/kubernetes-sigs/gateway-api/pull/1"
        ]
        try harness.expect(.post, Harness.definitions, definition, code: 201)
    }

    @Test func whatIsKeptStaysWhereItIs() throws {
        var harness = try Harness(["type": "object"])
        let path = "\(Harness.definitions)/\(Harness.name)"
        let definition = try harness.verbs.expect(.get, path, code: 200)
        var wider = definition
        wider[path: ["spec", "scope"]] = "Cluster"
        let refused = try harness.verbs.expect(.put, path, wider, code: 422)
        #expect(
            refused["message"]?.string?.hasSuffix(
                "spec.scope: Invalid value: \"Cluster\": field is immutable") == true)
        var renamed = definition
        var versions = definition["spec"]?["versions"]?.array ?? []
        versions[0]["name"] = "v2"
        renamed[path: ["spec", "versions"]] = .array(versions)
        let lost = try harness.verbs.expect(.put, path, renamed, code: 422)
        #expect(
            lost["message"]?.string?.hasSuffix(
                "status.storedVersions[0]: Invalid value: \"v1\": must appear in spec.versions")
                == true)
    }
}
