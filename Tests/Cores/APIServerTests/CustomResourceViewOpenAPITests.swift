import APIServer
import JSON
import Testing

/// What kubectl learns of a resource that a user defined (`kubectl explain`, validation).
@Suite struct CustomResourceViewOpenAPITests {
    private static let name = "com.example.stable.v1.CronTab"
    private static let kind: JSON = [
        ["group": "stable.example.com", "kind": "CronTab", "version": "v1"]
    ]
    private static let schema: JSON = [
        "type": "object", "description": "A table of jobs.",
        "properties": [
            "spec": [
                "type": "object", "required": ["cronSpec"],
                "properties": [
                    "cronSpec": ["type": "string", "description": "When it runs."],
                    "port": ["x-kubernetes-int-or-string": true],
                    "owner": ["type": "string", "nullable": true],
                    "free": [
                        "type": "object", "x-kubernetes-preserve-unknown-fields": true,
                        "properties": ["a": ["type": "string"]],
                    ],
                    "template": [
                        "type": "object", "x-kubernetes-embedded-resource": true,
                        "properties": ["spec": ["type": "object"]],
                    ],
                    "jobs": [
                        "type": "array",
                        "items": ["type": "integer", "not": ["enum": [3]], "example": 4],
                    ],
                ],
            ]
        ],
    ]

    private func swagger(_ harness: inout CustomResourceHarness) throws -> JSON {
        try harness.verbs.expect(.get, "/openapi/v2", code: 200)
    }

    private func v3(_ harness: inout CustomResourceHarness) throws -> JSON {
        try harness.verbs.expect(.get, "/openapi/v3/apis/stable.example.com/v1", code: 200)
    }

    @Test func theSwaggerDocumentSaysWhatItCan() throws {
        var harness = try CustomResourceHarness(Self.schema)
        let definitions = try #require(try swagger(&harness)["definitions"])
        let type = try #require(definitions[Self.name])
        #expect(type["description"] == "A table of jobs.")
        #expect(type["x-kubernetes-group-version-kind"] == Self.kind)
        #expect(
            type["properties"]?["metadata"]?["$ref"]
                == "#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta")
        let spec = type["properties"]?["spec"]
        #expect(spec?["required"] == ["cronSpec"])
        let fields = try #require(spec?["properties"])
        #expect(fields["cronSpec"] == ["type": "string", "description": "When it runs."])
        #expect(fields["port"] == ["x-kubernetes-int-or-string": true])
        #expect(fields["owner"] == [:])
        #expect(
            fields["free"] == ["type": "object", "x-kubernetes-preserve-unknown-fields": true])
        #expect(fields["jobs"] == ["type": "array", "items": ["type": "integer"]])
        #expect(fields["template"]?["required"] == ["kind", "apiVersion"])
        #expect(fields["template"]?["properties"]?["metadata"] != nil)
        #expect(
            definitions[Self.name + "List"]?["properties"]?["items"]?["items"]?["$ref"]
                == .string("#/definitions/" + Self.name))
        #expect(definitions["io.k8s.api.core.v1.Pod"] != nil)
    }

    @Test func kubectlForbidsNoFieldsWhereAllAreGood() throws {
        var schema = Self.schema
        schema["x-kubernetes-preserve-unknown-fields"] = true
        var harness = try CustomResourceHarness(schema)
        #expect(
            try swagger(&harness)["definitions"]?[Self.name]
                == ["type": "object", "x-kubernetes-group-version-kind": Self.kind])
        let type = try v3(&harness)["components"]?["schemas"]?[Self.name]
        #expect(type?["properties"]?["spec"] != nil)
    }

    @Test func theDocumentOfAGroupVersionIsWhole() throws {
        var harness = try CustomResourceHarness(Self.schema)
        let document = try v3(&harness)
        let schemas = try #require(document["components"]?["schemas"])
        let type = try #require(schemas[Self.name])
        #expect(type["x-kubernetes-group-version-kind"] == Self.kind)
        let fields = type["properties"]?["spec"]?["properties"]
        #expect(fields?["port"]?["anyOf"] == [["type": "integer"], ["type": "string"]])
        #expect(fields?["owner"] == ["type": "string", "nullable": true])
        #expect(fields?["jobs"]?["items"] == ["type": "integer", "not": ["enum": [3]]])
        #expect(schemas["io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"] != nil)
        let path = "/apis/stable.example.com/v1/namespaces/{namespace}/crontabs/{name}"
        let patch = document["paths"]?[path]?["patch"]
        #expect(patch?["x-kubernetes-group-version-kind"] == Self.kind[0])
        let types = try #require(patch?["requestBody"]?["content"]?.object?.names)
        #expect(!types.contains("application/strategic-merge-patch+json"))
        #expect(document["paths"]?[path + "/status"]?["put"] != nil)
    }

    @Test func theIndexFollowsTheDefinitions() throws {
        var harness = try CustomResourceHarness(Self.schema)
        func entry(_ groupVersion: String) throws -> JSON? {
            let index = try harness.verbs.expect(.get, "/openapi/v3", code: 200)
            return index["paths"]?["apis/\(groupVersion)"]
        }
        let first = try #require(try entry("stable.example.com/v1"))
        let apps = try entry("apps/v1")
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0][path: ["schema", "openAPIV3Schema", "description"]] = "Another one."
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        #expect(try entry("stable.example.com/v1") != first)
        #expect(try entry("apps/v1") == apps)
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0]["served"] = false
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        #expect(try entry("stable.example.com/v1") == nil)
        #expect(try swagger(&harness)["definitions"]?[Self.name] == nil)
    }
}
