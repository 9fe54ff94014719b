import APISchema
import APITypes
import Base
import JSON
import Objects
package import Store

/// The object behind a resource that a user defined.
package struct DefinitionOrigin: Sendable {
    /// That the resource is still defined as it was.
    let precondition: Precondition
    /// Whether it is being deleted, so that no more objects may come.
    package let isGoing: Bool
    /// Whether a schema may have CEL rules, which is known without compiling it.
    package let mayHaveRules: Bool
}

/// What one CustomResourceDefinition adds to the API.
package struct CustomDefinitions: Sendable {
    /// One for each version that clients may use.
    package var served: [ResourceDefinition] = []
    /// One for each version, which leaves objects in it; that of new objects first. By these
    /// podmesh's own parts write, so that they need neither a served version nor a webhook.
    package var kept: [ResourceDefinition] = []
}

extension ResourceDefinition {
    /// What must hold for a write by this definition.
    package var preconditions: [Precondition] { origin.map { [$0.precondition] } ?? [] }

    /// What a CustomResourceDefinition adds to the API; nothing before its names are accepted.
    ///
    /// - Parameter memory: where texts are kept that its webhook converts.
    package static func custom(
        _ key: Key, _ document: Document, _ memory: ConversionMemory
    ) -> CustomDefinitions {
        let definition = document.parse()
        guard let resource = CustomResource(definition: definition) else {
            return CustomDefinitions()
        }
        let origin = DefinitionOrigin(
            precondition: .unchanged(key, since: document.modRevision),
            isGoing: definition["metadata"]?["deletionTimestamp"]?.string != nil,
            mayHaveRules: ByteSearch(for: Array("\"x-kubernetes-validations\":".utf8))
                .isFound(in: document.bytes))
        let versions = (definition["spec"]?.list("versions") ?? []).map { version in
            CustomVersion(
                json: version, resource: resource.resource(version: version.text("name")),
                schema: CustomDocumentSchema(version["schema"]?["openAPIV3Schema"] ?? [:]))
        }
        guard let storage = versions.first(where: { $0.json.flag("storage") }) else {
            return CustomDefinitions()
        }
        let conversion = definition["spec"]?["conversion"] ?? [:]
        let hasWebhook = conversion.text("strategy") == "Webhook"
        let webhook = !hasWebhook ? nil : ConversionWebhook(
            conversion["webhook"] ?? [:], since: document.modRevision, memory
        ) { document in
            let version = document["apiVersion"]?.string
            return versions.first { $0.resource.apiVersion == version }?.converted(document)
                ?? document
        }
        func made(
            _ version: CustomVersion, keptBy keeper: ResourceDefinition?, _ kept: CustomVersion
        ) -> ResourceDefinition {
            ResourceDefinition(
                version, names: definition["status"]?["acceptedNames"] ?? [:],
                version.conversion(
                    keptBy: keeper, kept, resource.stored, since: document.modRevision, webhook),
                origin)
        }
        let keeper = made(storage, keptBy: nil, storage)
        let others = versions.filter { $0.resource != storage.resource }
        let served = versions.filter { $0.json.flag("served") }.map { version in
            version.resource == storage.resource
                ? keeper : made(version, keptBy: keeper, storage)
        }
        return CustomDefinitions(
            served: served, kept: [keeper] + others.map { made($0, keptBy: nil, $0) })
    }

    private convenience init(
        _ version: CustomVersion, names: JSON, _ conversion: ResourceConversion,
        _ origin: DefinitionOrigin
    ) {
        let (json, resource) = (version.json, version.resource)
        self.init(
            resource, singularName: names.text("singular"), shortNames: names["shortNames"].strings,
            categories: names["categories"].strings, subresources: version.subresources,
            schema: ObjectSchema(
                .custom(prefix: ""), resource.kind, "A resource that a user defined."
            ) { MetaV1.header },
            columns: CustomResourceView.columns(version: json),
            selectableFields: json.list("selectableFields").map {
                SelectableField(String($0.text("jsonPath").drop { $0 == "." }))
            },
            strategy: version.strategy, conversion: conversion, deprecation: version.deprecation,
            custom: CustomResourceView.Version(json, names: names), documentSchema: version.schema,
            origin: origin)
    }
}

/// One element of a CustomResourceDefinition's `spec.versions`.
private struct CustomVersion: Sendable {
    let json: JSON
    let resource: Resource
    let schema: CustomDocumentSchema

    private func has(_ subresource: String) -> Bool {
        !(json["subresources"]?[subresource] ?? .null).isNull
    }

    var subresources: [Subresource] {
        (has("status") ? [.status(resource.kind)] : []) + (has("scale") ? [.scale] : [])
    }

    /// What clients are told who use the version; nil when it is a good one.
    var deprecation: String? {
        guard json.flag("deprecated") else { return nil }
        let text = json.text("deprecationWarning")
        return text.isEmpty ? "\(resource.apiVersion) \(resource.kind) is deprecated" : text
    }

    /// `customresource/strategy.go`
    var strategy: ResourceStrategy {
        let schema = schema
        let hasStatus = has("status")
        return ResourceStrategy(
            blank: [], finalizersNeedDomains: false, hasGeneration: true,
            isNewGeneration: { $0.content != $1.content }, needsVersion: true,
            prepareForCreate: { if hasStatus { $0["status"] = nil } },
            metadataKeptByStatus: MetaV1.clientFields,
            validateNew: { document, v in
                v.append(SchemaValidator.faults(of: document, by: schema.root))
                schema.rules?.validate(document, &v)
            },
            validateUpdate: { document, old, subresource, v in
                if subresource != "status" {
                    v.append(SchemaValidator.faults(of: document, by: schema.root, replacing: old))
                } else if let status = document["status"],
                    let statusSchema = schema.root.properties["status"]
                {
                    v.append(
                        SchemaValidator.faults(
                            of: status, by: statusSchema, replacing: old["status"], at: ["status"]))
                }
                schema.rules?.validate(document, replacing: old, &v)
            },
            warnings: { document, old in
                Self.finalizerWarnings(document, old)
                    + (old == nil ? [] : SchemaValidator.warnings(of: document, by: schema.root))
            }, cells: CustomResourceView.cells(version: json))
    }

    /// Many who write operators call their finalizers as they like.
    @Sendable private static func finalizerWarnings(_ document: JSON, _ old: JSON?) -> [String] {
        let known = (old?["metadata"]?["finalizers"]).strings
        let names = (document["metadata"]?["finalizers"]).strings.filter {
            !known.contains($0) && !$0.containsBytes("/")
                && !ResourceDefinition.standardFinalizers.contains($0)
        }
        return names.sorted().map { name in
            "metadata.finalizers: \(quotedText(name)): prefer a domain-qualified finalizer name "
                + (name.containsBytes(".") ? "including a path (/) " : "")
                + "to avoid accidental conflicts with other finalizer writers"
        }
    }

    /// Without a webhook, versions differ in `apiVersion` and in what their schemas know.
    ///
    /// - Parameters:
    ///   - keeper: the definition of the version in which new documents are kept; nil for itself.
    ///   - revision: that in which the definition was written. What was kept later was written by
    ///     it.
    func conversion(
        keptBy keeper: ResourceDefinition?, _ kept: CustomVersion, _ stored: Resource,
        since revision: Revision, _ webhook: ConversionWebhook?
    ) -> ResourceConversion {
        let renderer = DocumentRenderer(resource)
        let isKept = kept.resource == resource
        return ResourceConversion(
            stored: stored, fromStored: converted,
            toStored: { isKept ? $0 : kept.converted($0) }, keepsText: isKept,
            isShown: { isKept && $0.modRevision > revision && renderer.isOwn($0) },
            storedVersion: kept.resource.version, keeper: keeper, webhook: webhook)
    }

    @Sendable func converted(_ document: JSON) -> JSON {
        var document = document.retyped(as: resource)
        schema.normalize(&document, keepsZeros: false)
        // An object that newer defaults would make too large must still be read, to be repaired.
        _ = schema.complete(&document)
        return document
    }
}

extension JSON {
    /// A document without what is said about it.
    fileprivate var content: JSON {
        var content = self
        content["metadata"] = nil
        return content
    }
}
