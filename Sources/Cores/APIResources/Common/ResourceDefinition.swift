package import APISchema
package import Base
package import JSON
package import Objects

/// Everything that the API knows of a resource: the one place that discovery, decoding,
/// defaulting, validation, printing and OpenAPI read. It is plain data with a few functions, so a
/// resource that a user defines can have one too. It never changes but for what it remembers of
/// work that was done; it is a class because it is large and every request hands it on.
package final class ResourceDefinition: Sendable {
    package let resource: Resource
    package let singularName: String
    package let shortNames: [String]
    /// Groups of resources that `kubectl get` knows by one word, such as `all`.
    package let categories: [String]
    package let verbs: [String]
    package let subresources: [Subresource]
    package let schema: ObjectSchema
    package let shape: DocumentShape
    package let columns: [TableColumn]
    /// What a field selector may ask for besides `metadata.name` and `metadata.namespace`.
    package let selectableFields: [SelectableField]
    package let strategy: ResourceStrategy
    /// ``ResourceStrategy/blank``, with all that is on the way there.
    package let blank: FieldSet
    /// Serves the texts that the Store holds.
    package let renderer: DocumentRenderer
    /// What a write to `status` leaves as it is, so that its writer does not own it.
    package let keptByStatus: FieldSet
    /// Set for a version whose objects are kept as objects of another version.
    package let conversion: ResourceConversion?
    /// The objects of a resource that is never written; the Store holds none of them.
    package let constants: [JSON]
    /// What every client is told who uses the resource.
    package let deprecation: String?
    /// What only a resource has that a user defines; nil for those built in.
    package let custom: CustomResourceView.Version?
    /// What the verbs ask of documents: that of ``schema``, but for what users define.
    package let documentSchema: any DocumentSchema
    /// The object that defines the resource; nil for those built in.
    package let origin: DefinitionOrigin?
    /// Specs that were found good.
    let goodSpecs = SpecMemory<Void>()
    /// What clients are told of good specs.
    let specWarnings = SpecMemory<[String]>()
    /// What the maker of a spec owns in it, as `FieldsV1`.
    package let ownedSpecs = SpecMemory<JSON>()

    package init(
        _ resource: Resource, singularName: String? = nil, shortNames: [String] = [],
        categories: [String] = [], verbs: [String] = ResourceDefinition.allVerbs,
        subresources: [Subresource] = [], schema: ObjectSchema, columns: [TableColumn],
        selectableFields: [SelectableField] = [], strategy: ResourceStrategy,
        conversion: ResourceConversion? = nil, constants: [JSON] = [],
        deprecation: String? = nil, custom: CustomResourceView.Version? = nil,
        documentSchema: (any DocumentSchema)? = nil, origin: DefinitionOrigin? = nil
    ) {
        self.resource = resource
        self.singularName = singularName ?? resource.kind.lowercased()
        self.shortNames = shortNames
        self.categories = categories
        self.verbs = verbs
        self.subresources = subresources
        self.schema = schema
        shape = DocumentShape(schema)
        self.columns = columns
        self.selectableFields = selectableFields
        self.strategy = strategy
        blank = FieldSet(
            fields: (strategy.blank + ["metadata"]).flatMap { path in
                let names = path.splitBytes(separator: ".").map(String.init)
                return names.indices.map { Array(names[...$0]) }
            })
        renderer = DocumentRenderer(resource)
        keptByStatus = ServerSideApply.unowned(
            and: FieldSet(
                fields: [["spec"]] + strategy.metadataKeptByStatus.map { ["metadata", $0] }))
        self.conversion = conversion
        self.constants = constants
        self.deprecation = deprecation
        self.custom = custom
        self.documentSchema = documentSchema ?? schema
        self.origin = origin
    }

    static let allVerbs = [
        "create", "delete", "deletecollection", "get", "list", "patch", "update", "watch",
    ]

    package func subresource(_ name: String) -> Subresource? {
        subresources.first { $0.name == name }
    }

    /// Whether the Store holds objects of this resource under its own name.
    package var isStored: Bool {
        conversion == nil && constants.isEmpty && verbs.contains("list")
    }

    package var hasStatusSubresource: Bool { subresource("status") != nil }

    /// Whether the items of a list have `apiVersion` and `kind`. Those of built-in types have not:
    /// the list tells them.
    package var itemsNameType: Bool { custom != nil }
}

/// A path under an object, such as `pods/web/log`.
package struct Subresource: Sendable, Equatable {
    package let name: String
    /// The group and version of its documents where they differ from the resource's own.
    package let group: String?
    package let version: String?
    package let kind: String
    package let verbs: [String]

    init(
        _ name: String, kind: String, group: String? = nil, version: String? = nil,
        verbs: [String]
    ) {
        self.name = name
        self.group = group
        self.version = version
        self.kind = kind
        self.verbs = verbs
    }

    static func status(_ kind: String) -> Subresource {
        Subresource("status", kind: kind, verbs: ["get", "patch", "update"])
    }

    static func proxy(_ kind: String) -> Subresource {
        Subresource("proxy", kind: kind, verbs: ["create", "delete", "get", "patch", "update"])
    }

    static let scale = Subresource(
        "scale", kind: "Scale", group: "autoscaling", version: "v1",
        verbs: ["get", "patch", "update"])
}

/// A field that selectors may name, and what a document holds there.
package struct SelectableField: Sendable {
    package let name: String
    /// The value as selectors compare it; empty when the document has none.
    package let value: @Sendable (JSON) -> String

    /// A field at the path that its name spells.
    init(_ name: String) {
        let path = name.splitBytes(separator: ".").map(String.init)
        self.init(name) { $0[path: path]?.selectorText ?? "" }
    }

    init(_ name: String, _ value: @escaping @Sendable (JSON) -> String) {
        self.name = name
        self.value = value
    }
}

extension JSON {
    fileprivate var selectorText: String {
        switch self {
        case .string(let text): text
        case .bool(let value): value ? "true" : "false"
        case .integer(let number): String(number)
        default: ""
        }
    }
}

/// What is particular to a resource beyond its schema: how its documents are completed, judged
/// and printed.
package struct ResourceStrategy: Sendable {
    package var deletion = DeletionStrategy()
    /// What Go's zero value of the type has besides `metadata`, as paths with dots. Who makes an
    /// object owns what he puts there, not the places themselves.
    var blank = ["spec"]
    /// Whether podmesh's own parts write so many that their owners are not worth the bytes.
    package var isFleeting = false
    /// Whether the mesh renews objects for whoever reads them; see ``MachineContacts``.
    package var isRenewedOnRead = false
    /// Whether mutating webhooks see what the built-in plugins add to a new object.
    package var isAdmittedBeforeWebhooks = false
    /// What `metadata.name` must look like.
    var nameFormat: StringFormat = .dnsSubdomain
    /// Whether a finalizer that is no standard one must be a path in a domain.
    var finalizersNeedDomains = true
    /// Whether the server counts changes in `metadata.generation`.
    var hasGeneration = false
    /// Whether a change counts: new, old.
    var isNewGeneration: @Sendable (JSON, JSON) -> Bool = { $0["spec"] != $1["spec"] }
    /// Whether what is judged of a new document is its metadata and its spec, each by itself.
    var judgesSpecAlone = false
    /// Whether an update may create the object (`PUT` of a name that is not there).
    package var allowsCreateOnUpdate = false
    /// Whether a client's update must name the version that it is based on.
    package var needsVersion = false
    /// Whether `spec.selector` is a map of labels, and no label selector.
    package var hasPlainSelector = false
    /// Defaults that depend on other fields; those that do not are in the schema.
    var defaults: @Sendable (inout JSON) -> Void = { _ in }
    /// Completes a new document, after defaults.
    var prepareForCreate: @Sendable (inout JSON) -> Void = { _ in }
    /// Completes a changed document: new, old, subresource.
    var prepareForUpdate: @Sendable (inout JSON, JSON, String?) -> Void = { _, _, _ in }
    /// Metadata that a write to `status` leaves as it is; other labels and annotations may change
    /// with it.
    var metadataKeptByStatus: Set<String> = []
    /// Subresources besides `status` that write a part of the status.
    var statusWriters: Set<String> = []
    /// Judges the part of a document that is the resource's own; metadata and what the schema says
    /// have been judged before.
    var validate: @Sendable (JSON, inout Validation) -> Void = { _, _ in }
    /// Judges what is particular to the metadata of a new document, which is given as a whole.
    var validateNewMetadata: @Sendable (JSON, inout Validation) -> Void = { _, _ in }
    /// Judges what only a new document may not have.
    var validateNew: @Sendable (JSON, inout Validation) -> Void = { _, _ in }
    /// Judges a change: new, old, subresource.
    var validateUpdate: @Sendable (JSON, JSON, String?, inout Validation) -> Void = {
        _, _, _, _ in
    }
    /// Judges the status that a client writes: new, old.
    var validateStatus: @Sendable (JSON, JSON, inout Validation) -> Void = { _, _, _ in }
    /// What a client should know of a new document's name where its spec is looked at by itself.
    var nameWarnings: @Sendable (String) -> [String] = { _ in [] }
    /// What a client should know of a document that is good: new, old.
    package var warnings: @Sendable (JSON, JSON?) -> [String] = { _, _ in [] }
    /// The cells of a table, one a column.
    package var cells: @Sendable (JSON, WallTime) -> [JSON] = { _, _ in [] }
    /// What is true of a document's row in a table.
    var rowConditions: @Sendable (JSON) -> [JSON] = { _ in [] }
    /// What the rows of a table are sorted by before their names.
    var rowNumber: (@Sendable (JSON) -> Int64)?
}

extension ResourceStrategy {
    /// For what is only read or reviewed, and never stored.
    package static func unstored(
        cells: @escaping @Sendable (JSON, WallTime) -> [JSON] = { _, _ in [] }
    ) -> ResourceStrategy {
        ResourceStrategy(cells: cells)
    }

    /// The ``blank`` of a type that has a template of Pods at that path.
    static func blank(template path: String) -> [String] {
        [path + ".metadata", path + ".spec.containers"]
    }
}

/// What is particular to the end of a resource's objects.
package struct DeletionStrategy: Sendable {
    /// Whether the answer is the object rather than a Status.
    package var returnsObject = false
    /// Whether anybody looks for what the objects own.
    package var hasDependents = true
    /// Whether a client's deletion that says nothing of dependents leaves them, as the first
    /// versions of the resource did.
    package var orphansDependents = false
    /// What that client is told.
    package var orphanWarning: String?
    /// Names that the cluster itself needs.
    package var immortal: [String] = []
    /// What an object gets when it is first deleted.
    package var finalizer: String?
    /// Seconds that an object has to end, given those that were asked for; nil where there is no
    /// grace.
    package var gracePeriod: (@Sendable (JSON, Int64?) -> Int64)?
    /// Whether something besides `metadata.finalizers` holds an object back.
    package var isHeld: @Sendable (JSON) -> Bool = { _ in false }
    /// Completes an object that begins to wait for its finalizers.
    package var prepareForWaiting: @Sendable (inout JSON) -> Void = { _ in }
}

/// More are of no use to anybody, and each is a header.
package let warningsMax = 100
