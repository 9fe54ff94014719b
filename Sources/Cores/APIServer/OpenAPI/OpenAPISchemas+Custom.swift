import APIResources
import APISchema
import APITypes
import JSON
import Objects

/// Custom resources, as `pkg/controller/openapi` of Kubernetes' apiextensions describes them.
extension OpenAPISchemas {
    /// The type of a custom resource's documents.
    func definition(of custom: CustomResourceView.Version, _ resource: Resource) -> JSON {
        var type: JSON = ["type": "object"]
        // For kubectl, the fields that a Swagger document names are all that there are.
        if let schema = custom.schema, dialect == .v3 || !schema.keepsUnknownFields {
            type = published(schema)
            type.describeHeader(header)
        }
        type["x-kubernetes-group-version-kind"] = [resource.kindJSON]
        return type
    }

    /// The fields that Kubernetes describes in every type; its tests know them by their first
    /// words.
    private var header: [(String, JSON)] {
        [
            (
                "apiVersion",
                [
                    "type": "string",
                    "description": "APIVersion defines the group and version of this document.",
                ]
            ),
            ("kind", ["type": "string", "description": "Kind is the type of this document."]),
            (
                "metadata",
                described(
                    reference(MetaV1.objectMeta.definitionName),
                    "Standard object's metadata: names, labels and history.")
            ),
        ]
    }

    /// What a structural schema may hold and Kubernetes does not publish.
    private static let unpublished: Set<String> = ["$schema", "example", "externalDocs", "id"]
    /// What cannot be said in OpenAPI v2.
    private static let unknownToV2: Set<String> = ["allOf", "anyOf", "not", "nullable", "oneOf"]
    private static let parts: Set<String> = ["items", "properties"]

    private func published(_ schema: JSON) -> JSON {
        // `additionalProperties` may be a flag.
        guard let members = schema.object else { return schema }
        var left = Self.unpublished
        if dialect == .v2 {
            left.formUnion(Self.unknownToV2)
            // Where null is good, kubectl must not look at the type.
            if schema.flag("nullable") { left.insert("type") }
            if schema.flag("nullable") || schema.keepsUnknownFields { left.formUnion(Self.parts) }
        }
        var result = JSONObject()
        for (name, value) in members where !left.contains(name) {
            result[name] =
                switch name {
                case "items", "additionalProperties": published(value)
                case "properties":
                    .object(JSONObject(value.members.map { ($0.name, published($0.value)) }))
                default: value
                }
        }
        var json = JSON.object(result)
        if dialect == .v3, schema.flag("x-kubernetes-int-or-string"), schema["anyOf"] == nil,
            schema["allOf"] == nil
        {
            json["anyOf"] = [["type": "integer"], ["type": "string"]]
        }
        if schema.flag("x-kubernetes-embedded-resource"),
            dialect == .v3 || !schema.keepsUnknownFields
        {
            json.describeHeader(header)
            let required = schema.list("required")
            json["required"] = .array(
                required + ["kind", "apiVersion"].filter { !required.contains($0) })
        }
        return json
    }
}

extension JSON {
    fileprivate var keepsUnknownFields: Bool { flag("x-kubernetes-preserve-unknown-fields") }

    fileprivate mutating func describeHeader(_ header: [(String, JSON)]) {
        for (name, field) in header { self[path: ["properties", name]] = field }
    }
}
