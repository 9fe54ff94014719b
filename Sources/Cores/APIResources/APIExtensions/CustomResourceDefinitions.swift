import APISchema
import APITypes
import JSON
import Objects

extension ResourceDefinition {
    static let customResourceDefinitions = ResourceDefinition(
        .customResourceDefinitions, shortNames: ["crd", "crds"], categories: ["api-extensions"],
        subresources: [.status("CustomResourceDefinition")],
        schema: ApiextensionsV1.customResourceDefinition, columns: [.name, .createdAt],
        strategy: ResourceStrategy(
            // What a definition has brought goes before it does.
            deletion: DeletionStrategy(finalizer: CustomResource.cleanupFinalizer),
            blank: ["spec.names"],
            finalizersNeedDomains: false, hasGeneration: true, needsVersion: true,
            defaults: DefinitionRules.applyDefaults,
            prepareForCreate: { document in
                document["status"] = ["acceptedNames": ["kind": "", "plural": ""]]
                DefinitionRules.noteStorageVersion(&document)
            },
            prepareForUpdate: { document, _, subresource in
                if subresource == nil { DefinitionRules.noteStorageVersion(&document) }
            },
            validate: DefinitionRules.validate,
            validateNewMetadata: DefinitionRules.validateNewMetadata,
            validateNew: DefinitionRules.validateNew,
            validateUpdate: DefinitionRules.validateUpdate,
            validateStatus: DefinitionRules.validateStatus, warnings: DefinitionRules.warnings,
            cells: RoleTable.roleCells))
}

extension DefinitionRules {
    @Sendable static func applyDefaults(_ document: inout JSON) {
        document.update("spec") { spec in
            spec.update("names") { names in
                let kind = names.text("kind")
                if names.text("singular").isEmpty { names["singular"] = .string(kind.lowercased()) }
                if names.text("listKind").isEmpty { names["listKind"] = .string(kind + "List") }
            }
            if (spec["conversion"] ?? .null).isNull { spec["conversion"] = ["strategy": "None"] }
        }
        if document["status"]?["storedVersions"] == nil { noteStorageVersion(&document) }
    }

    /// Documents may be kept in a version until somebody has written all of them again and takes it
    /// off the list.
    static func noteStorageVersion(_ document: inout JSON) {
        let versions = document["spec"]?.list("versions") ?? []
        guard let name = versions.first(where: { $0.flag("storage") })?["name"] else { return }
        let known = document["status"]?.list("storedVersions") ?? []
        guard !known.contains(name) else { return }
        document[path: ["status", "storedVersions"]] = .array(known + [name])
    }
}
