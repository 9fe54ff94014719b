import APIResources
import APISchema
import APITypes
import Base
import JSON
import Objects
import Synchronization

/// What OpenAPI documents say of some resources, as bytes that are made on first use and kept.
final class OpenAPISection: Sendable {
    /// The OpenAPI v3 document of one group version.
    struct Document: Sendable {
        /// `api/v1`, `apis/apps/v1`.
        let path: String
        let bytes: [UInt8]
        let hash: String
    }

    /// The part of the Swagger document: members of JSON objects, without braces.
    struct Swagger: Sendable {
        let paths: [UInt8]
        let definitions: [UInt8]
        /// Of the definitions.
        let names: Set<String>
    }

    static let info: JSON = ["title": "podmesh", "version": "v1.36.0"]

    private let definitions: [ResourceDefinition]
    /// Whether the section follows that of the resources that are built in, which has the types
    /// that all resources share.
    private let isCustom: Bool
    private let madeDocuments = Mutex<[Document]?>(nil)
    private let madeSwagger = Mutex<Swagger?>(nil)
    private let madeSwaggerProtobuf = Mutex<[UInt8]?>(nil)

    init(_ definitions: [ResourceDefinition], isCustom: Bool) {
        self.definitions = definitions
        self.isCustom = isCustom
    }

    /// Whether it tells of just these resources, as they are defined now.
    func describes(_ definitions: [ResourceDefinition]) -> Bool {
        self.definitions.elementsEqual(definitions, by: ===)
    }

    /// Whether ``documents()`` has one at that path; none need be made to tell.
    func hasDocument(_ path: String) -> Bool {
        definitions.contains { Self.path(of: $0.resource.apiVersion) == path }
    }

    private static func path(of groupVersion: String) -> String {
        (groupVersion.containsBytes("/") ? "apis/" : "api/") + groupVersion
    }

    func documents() -> [Document] {
        madeDocuments.withLock { known in
            let list = known ?? ResourceRegistry(definitions).groupVersions.map(document)
            known = list
            return list
        }
    }

    private func document(_ groupVersion: String) -> Document {
        let (paths, schemas) = Self.content(
            .v3, definitions.filter { $0.resource.apiVersion == groupVersion })
        let json: JSON = [
            "openapi": "3.0.0", "info": Self.info, "paths": .object(paths),
            "components": ["schemas": .object(schemas)],
        ]
        let bytes = json.bytes
        return Document(
            path: Self.path(of: groupVersion), bytes: bytes, hash: OpenAPIDocuments.hash(bytes))
    }

    func swagger() -> Swagger {
        madeSwagger.withLock { known in
            if let known { return known }
            let (paths, types) = swaggerContent
            let swagger = Swagger(
                paths: paths.memberBytes, definitions: types.memberBytes,
                names: Set(types.map(\.name)))
            known = swagger
            return swagger
        }
    }

    func swaggerProtobuf() -> [UInt8] {
        madeSwaggerProtobuf.withLock { known in
            if let known { return known }
            var swagger: JSON = ["definitions": .object(swaggerContent.types)]
            if !isCustom {
                swagger["swagger"] = "2.0"
                swagger["info"] = Self.info
            }
            let bytes = SwaggerProtobuf.bytes(of: swagger)
            known = bytes
            return bytes
        }
    }

    private var swaggerContent: (paths: JSONObject, types: JSONObject) {
        let (paths, types) = Self.content(.v2, definitions)
        guard isCustom else { return (paths, types) }
        let own = Set(definitions.flatMap { [$0.definitionName, $0.listDefinitionName] })
        return (
            paths, JSONObject(types.filter { own.contains($0.name) }.map { ($0.name, $0.value) })
        )
    }

    /// Types of subresources' documents that are no resource themselves.
    static let subresourceTypes: [String: ObjectSchema] = [
        "Scale": AutoscalingV1.scale, "Binding": CoreV1.binding, "Eviction": PolicyV1.eviction,
        "TokenRequest": AnswerTypes.tokenRequest,
    ]

    private static func content(
        _ dialect: OpenAPISchemas.Dialect, _ definitions: [ResourceDefinition]
    ) -> (paths: JSONObject, types: JSONObject) {
        var schemas = OpenAPISchemas(dialect)
        var paths = JSONObject()
        for definition in definitions {
            schemas.add(definition)
            for subresource in definition.subresources {
                if let type = subresourceTypes[subresource.kind] {
                    schemas.add(
                        type,
                        kinds: [
                            Resource(
                                group: subresource.group ?? definition.resource.group,
                                version: subresource.version ?? definition.resource.version,
                                plural: "", kind: subresource.kind, isNamespaced: true)
                        ])
                }
            }
            let list = definition.verbs.contains("list") ? schemas.addList(of: definition) : nil
            let all = OpenAPIPaths(dialect: dialect, definition: definition, listName: list).all()
            for (path, item) in all { paths[path] = item }
        }
        addShared(to: &schemas, for: definitions)
        return (paths, schemas.members)
    }

    /// Adds the types that belong to no resource.
    private static func addShared(
        to schemas: inout OpenAPISchemas, for definitions: [ResourceDefinition]
    ) {
        func kind(_ type: ObjectSchema, group: String = "", version: String = "v1") -> Resource {
            Resource(
                group: group, version: version, plural: "", kind: type.name, isNamespaced: false)
        }
        schemas.add(patch)
        schemas.add(AnswerTypes.status, kinds: [kind(AnswerTypes.status)])
        // Clients write and read these two in the version of the resource that they deal with.
        var known: Set = ["v1"]
        let others = definitions.map(\.resource).filter { known.insert($0.apiVersion).inserted }
        for type in [MetaV1.deleteOptions, AnswerTypes.watchEvent] {
            let kinds = others.map { kind(type, group: $0.group, version: $0.version) }
            schemas.add(type, kinds: [kind(type)] + kinds)
        }
        guard schemas.dialect == .v2 else { return }
        for type in AnswerTypes.discovery { schemas.add(type, kinds: [kind(type)]) }
        schemas.add(AnswerTypes.version)
    }

    /// The body of a patch.
    private static let patch = ObjectSchema(
        .meta, "Patch", "The changes of a patch, in the form that its content type names."
    ) {}
}

extension JSONObject {
    /// The object's text without its braces.
    var memberBytes: [UInt8] { Array(JSON.object(self).bytes.dropFirst().dropLast()) }
}
