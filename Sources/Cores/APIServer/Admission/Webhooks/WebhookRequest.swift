import APIResources
import APISchema
import JSON
import Objects

/// A write as webhooks are told of it (`admission.k8s.io`, AdmissionRequest).
struct WebhookRequest: Sendable {
    enum Operation: String, Sendable {
        case create = "CREATE"
        case update = "UPDATE"
        case delete = "DELETE"
        case connect = "CONNECT"

        /// The kind of the options that clients send along; nil where they are the object.
        var options: JSON? {
            switch self {
            case .create: "CreateOptions"
            case .update: "UpdateOptions"
            case .delete: "DeleteOptions"
            case .connect: nil
            }
        }
    }

    let operation: Operation
    let target: ResourceTarget
    /// In the version that the target names, as is ``old``; nil for a deletion.
    var object: JSON?
    let old: JSON?
    /// Other versions of the resource, which show the same objects.
    let equivalents: [ResourceDefinition]
    /// What a webhook made of ``object`` and ``old`` for whoever hears of another version.
    var translation: Translation?

    struct Translation: Sendable {
        var object: JSON?
        var old: JSON?
    }

    init(
        _ operation: Operation, _ target: ResourceTarget, _ object: JSON?, replacing old: JSON?,
        in registry: ResourceRegistry
    ) {
        self.operation = operation
        self.target = target
        self.object = object
        self.old = old
        let definition = target.definition
        equivalents = registry.definitions(storedAs: definition.storage)
            .filter { $0.resource != definition.resource }
    }

    /// Takes the object as a webhook or a policy has left it, in the version that the target names.
    /// What the server wrote stays, and defaults are filled in. Returns whether anything changed.
    ///
    /// - Parameter bytesMax: stops mutators that each add to the object before the next one runs.
    mutating func take(
        _ changed: JSON, from mutator: @autoclosure () -> String, bytesMax: Int
    ) throws(StatusError) -> Bool {
        let before = object
        var changed = changed
        for name in Self.metadataOfServer {
            changed[path: ["metadata", name]] = before?["metadata"]?[name]
        }
        // The options of a connection have none.
        if before?["metadata"] == nil { changed["metadata"] = nil }
        guard !changed.exceeds(bytes: bytesMax), type.applyDefaults(&changed) else {
            throw .grown(by: mutator())
        }
        object = changed
        return changed != before
    }

    private static let metadataOfServer = [
        "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation",
        "name", "namespace", "resourceVersion", "uid",
    ]

    /// The type of ``object``.
    var type: ResourceDefinition {
        isAboutResource ? target.definition : target.subresource?.documents ?? target.definition
    }

    /// The type of ``object`` for a policy or webhook that has asked for this version.
    func type(as version: ResourceDefinition) -> ResourceDefinition {
        isAboutResource ? version : type
    }

    /// Whether the documents are those of the resource itself, and not a Scale or options.
    var isAboutResource: Bool {
        target.subresource.map { $0.kind == target.resource.kind } ?? true
    }

    /// The namespace; that of a Namespace is itself.
    var namespace: String {
        target.resource == .namespaces ? target.name ?? "" : target.namespace
    }

    /// The object as a version of the resource shows it.
    func shownObject(as definition: ResourceDefinition) -> JSON? {
        translation.map(\.object) ?? shown(object, as: definition)
    }

    /// The same of what it replaces.
    func shownOld(as definition: ResourceDefinition) -> JSON? {
        translation.map(\.old) ?? shown(old, as: definition)
    }

    private func shown(_ document: JSON?, as definition: ResourceDefinition) -> JSON? {
        guard isAboutResource else { return document }
        return document.map { target.definition.converted($0, to: definition) }
    }

    /// The request in the words of the API, without its UID.
    func json(
        as definition: ResourceDefinition, by user: UserInfo, _ options: WriteOptions
    ) -> JSON {
        var json: JSON = ["kind": kind(in: definition), "resource": Self.name(definition.resource)]
        let subresource = target.subresource.map { JSON.string($0.name) }
        json["subResource"] = subresource
        json["requestKind"] = kind(in: target.definition)
        json["requestResource"] = Self.name(target.resource)
        json["requestSubResource"] = subresource
        if let name = target.name, !name.isEmpty, !target.isOfCollection {
            json["name"] = .string(name)
        }
        if !namespace.isEmpty { json["namespace"] = .string(namespace) }
        json["operation"] = .string(operation.rawValue)
        json["userInfo"] = user.json
        json["object"] = shownObject(as: definition) ?? .null
        json["oldObject"] = shownOld(as: definition) ?? .null
        json["dryRun"] = .bool(options.isDryRun)
        json["options"] = self.json(of: options)
        return json
    }

    private func json(of options: WriteOptions) -> JSON {
        guard let kind = operation.options else { return .null }
        var json: JSON = ["kind": kind, "apiVersion": "meta.k8s.io/v1"]
        for (name, value) in options.stated.members { json[name] = value }
        if options.isDryRun { json["dryRun"] = ["All"] }
        return json
    }

    private func kind(in definition: ResourceDefinition) -> JSON {
        let (resource, subresource) = (definition.resource, target.subresource)
        return [
            "group": .string(subresource?.group ?? resource.group),
            "version": .string(subresource?.version ?? resource.version),
            "kind": .string(subresource?.kind ?? resource.kind),
        ]
    }

    private static func name(_ resource: Resource) -> JSON {
        [
            "group": .string(resource.group), "version": .string(resource.version),
            "resource": .string(resource.plural),
        ]
    }
}

extension ResourceDefinition {
    /// A document of this version as one of another version of the same resource.
    func converted(_ document: JSON, to other: ResourceDefinition) -> JSON {
        guard other.resource != resource else { return document }
        let stored = conversion?.toStored(document) ?? document
        return other.conversion?.fromStored(stored) ?? stored
    }
}
