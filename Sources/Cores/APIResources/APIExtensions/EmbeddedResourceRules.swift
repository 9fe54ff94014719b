import APISchema
import APITypes
import JSON
import Objects

/// What a value with `x-kubernetes-embedded-resource` must have, whatever its schema says
/// (`apiextensions-apiserver/pkg/apiserver/schema/objectmeta`).
enum EmbeddedResourceRules {
    /// Stands for an unknown kind, whose metadata follows only the rules that all kinds share.
    private static let anyKind: ResourceDefinition = ResourceDefinition(
        .configMaps, schema: CoreV1.configMap, columns: [],
        strategy: ResourceStrategy(nameFormat: .pathSegment, finalizersNeedDomains: false))

    /// Their fields are relative to the resource.
    static func errors(in resource: JSON) -> [FieldError] {
        var v: Validation = Validation()
        for name in ["apiVersion", "kind"] {
            v.at(name) { v in
                guard let value = resource[name] else { return v.required() }
                guard let text = value.string else { return v.invalid(value, "must be a string") }
                if text.isEmpty { v.invalid(value, "must not be empty") }
            }
        }
        let version: String = resource.text("apiVersion")
        if version.utf8.count(where: { $0 == UInt8(ascii: "/") }) > 1 {
            v.at("apiVersion") {
                $0.invalid(.string(version), "unexpected GroupVersion string: \(version)")
            }
        }
        DefinitionRules.validateKind("kind", of: resource, &v)
        if var metadata = resource["metadata"], metadata.object != nil {
            // A template needs neither.
            for name in ["name", "namespace"] where metadata.text(name).isEmpty {
                metadata[name] = "any"
            }
            // These are no names, but names may begin with them.
            if [".", ".."].contains(metadata.text("generateName")) {
                metadata["generateName"] = ""
            }
            anyKind.validateMetadata(metadata, &v)
        }
        return v.errors
    }
}
