import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// Create: from a body, or from a configuration that server-side apply finds no object for.
extension Evaluation {
    mutating func create(
        _ target: ResourceTarget, _ body: RequestBody
    ) throws(StatusError) -> Planned {
        var (document, warnings) = try target.definition.decode(
            body.value, duplicates: body.duplicates, isFitting: body.isFitting, options.validation)
        warnings += document.dropDoubleOwners()
        if let planned = try replaceDefaultCRD(with: document, target, warnings) { return planned }
        return try create(target, document, warnings: warnings, code: 201)
    }

    /// Who may change an object may not therefore make it.
    func authorizeCreation(of target: ResourceTarget) throws(StatusError) {
        guard options.isOfClient, !user.isMaster else { return }
        let resource = target.resource
        try authorizer.check(
            Action(
                verb: "create", group: resource.group, version: resource.version,
                resource: resource.plural, namespace: target.namespace, name: target.name ?? ""),
            by: user)
    }

    /// - Parameter applied: whether `document` carries its managed fields already.
    mutating func create(
        _ target: ResourceTarget, _ document: JSON, warnings: [String], code: Int,
        isApplied: Bool = false
    ) throws(StatusError) -> Planned {
        decodingWarnings = warnings
        try checkMayBeMade(target)
        if target.definition.origin?.mayHaveRules == true { try beginCostlyWork() }
        var document = document
        try placeInNamespace(&document, target)
        let version = UInt64(document["metadata"]?.text("resourceVersion") ?? "") ?? 0
        setSystemMetadata(&document)
        completeValues(&document, replacing: nil, target)
        let hasLabels: Bool = document["metadata"]?["labels"] != nil
        var target = target
        try draw(nameFor: &document, target)
        target.isNamedByBody = target.name == nil
        target.name = document["metadata"]?["name"]?.string

        var writes = Writes(basedOn: target.definition)
        try checkNamespace(for: target, &writes)
        // Clients hear of it after admission, as from Kubernetes' storage.
        let existing = snapshot[target.key]
        if let existing, !options.isOfClient { throw alreadyExists(existing, target) }
        try admit(\.beforeCreate, &document, replacing: nil, target, &writes)
        guard target.definition.applyDefaults(&document) else { throw .grownByDefaults }
        let tolerated: [FieldError] = restoredErrors(of: document, target)
        let isOwned = try askMutators(&document, target, isApplied: isApplied)
        // What the server adds from here on belongs to nobody.
        if !isOwned, tracksManagers(of: target) { document = owned(document, target) }
        if !hasLabels { dropDefaultedLabels(&document, target) }
        target.definition.prepareForCreate(&document)
        document = target.definition.canonical(document)
        try restrictNode(document, replacing: nil, target)
        try restrictWorker(&document, replacing: nil, target)
        try admit(\.onCreate, &document, replacing: nil, target, &writes)
        let errors = target.definition.validateCreate(document, zones: configuration.zones)
            .filter { !tolerated.contains($0) }
        guard errors.isEmpty else { throw target.definition.invalid(document, errors) }
        let warnings = self.warnings(warnings, of: document, replacing: nil, target)
        try checkAdmission(&document, replacing: nil, target, &writes)
        try askValidators(document, target)
        // Kubernetes' storage refuses it, which knows numbers alone and sees no dry run.
        guard version == 0 || options.isDryRun else {
            throw StatusError(
                .unknown, "resourceVersion should not be set on objects to be created")
        }
        if let existing { throw alreadyExists(existing, target) }
        recordLeaseRenewal(&document, replacing: nil, target)
        document = target.definition.stored(document)
        if options.isDryRun {
            if target.definition.conversion?.webhook != nil {
                _ = try storedBytes(&document, target.definition)
            }
            var response = pending(document, target.definition, code: code, warnings: warnings)
            response.body = .unversioned(document, target.definition)
            return .answer(response, snapshot.revision)
        }
        writes.preconditions.append(.absent(target.key))
        let text = try text(of: &document, target.definition, isApplied: isApplied)
        writes.operations.append(.put(target.key, text))
        return .commit(
            writes.commit(
                pending(
                    document, target.definition, code: code, warnings: warnings, text: text)))
    }

    /// The document with the bookkeeping of who set which field: its maker did.
    func owned(_ document: JSON, _ target: ResourceTarget) -> JSON {
        let memory = target.definition.ownedSpecs
        guard let spec = document["spec"], document["metadata"]?["managedFields"] == nil else {
            return ownership(target).update(old: nil, new: document)
        }
        if let known = memory[spec] {
            return ownership(target).owningAll(of: document, known: ("spec", known))
        }
        let owned = ownership(target).owningAll(of: document)
        let fields = owned["metadata"]?["managedFields"]?[0]?["fieldsV1"]?["f:spec"]
        if let fields { memory.remember(fields, of: spec) }
        return owned
    }

    /// The document's text, or 413 when it is longer than the Store takes. A document that has
    /// room without the bookkeeping of who set which field loses that, unless it is applied.
    mutating func text(
        of document: inout JSON, _ definition: ResourceDefinition, isApplied: Bool
    ) throws(StatusError) -> [UInt8] {
        let limit = configuration.limits.documentBytesMax
        var bytes = try storedBytes(&document, definition)
        if bytes.count > limit, !isApplied {
            document[path: ["metadata", "managedFields"]] = nil
            bytes = try storedBytes(&document, definition)
        }
        guard bytes.count <= limit else {
            throw StatusError(
                .requestEntityTooLarge,
                "Request entity too large: the object would have \(bytes.count) bytes, the limit "
                    + "is \(limit)")
        }
        return bytes
    }

    /// A resource that is going away takes no more objects.
    private func checkMayBeMade(_ target: ResourceTarget) throws(StatusError) {
        guard target.definition.origin?.isGoing ?? false else { return }
        throw StatusError(
            .methodNotAllowed,
            "create not allowed while custom resource definition is terminating")
    }

    private func alreadyExists(_ existing: Document, _ target: ResourceTarget) -> StatusError {
        var error = StatusError.alreadyExists(target.resource, target.name ?? "")
        if existing.parse()["metadata"]?["deletionTimestamp"]?.string != nil {
            error.message = "object is being deleted: " + error.message
        }
        return error
    }

    /// The namespace of the path goes into the document; another one in it is refused.
    func placeInNamespace(
        _ document: inout JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let own = document["metadata"]?["namespace"]?.string ?? ""
        guard target.resource.isNamespaced else {
            // Clients send a namespace for cluster-scoped objects too; Kubernetes drops it.
            document[path: ["metadata", "namespace"]] = nil
            return
        }
        guard own.isEmpty || own == target.namespace else {
            throw StatusError(
                .badRequest,
                "the namespace of the provided object does not match the namespace sent on the "
                    + "request")
        }
        document[path: ["metadata", "namespace"]] = .string(target.namespace)
    }

    private mutating func setSystemMetadata(_ document: inout JSON) {
        var metadata = document["metadata"] ?? [:]
        for name in [
            "resourceVersion", "selfLink", "deletionTimestamp", "deletionGracePeriodSeconds",
            "generation",
        ] { metadata[name] = nil }
        metadata["uid"] = .string(uuid())
        metadata["creationTimestamp"] = .string(now)
        document["metadata"] = metadata
    }

    /// Completes `generateName`; a name that is taken is drawn again, as Kubernetes does.
    private mutating func draw(
        nameFor document: inout JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        guard (document["metadata"]?["name"]?.string ?? "").isEmpty,
            let prefix = document["metadata"]?["generateName"]?.string, !prefix.isEmpty
        else { return }
        // A generated name is at most 63 characters, so that it is a label's value too.
        let base = String(prefix.prefix(58))
        var name = ""
        for _ in 0..<max(1, configuration.limits.generatedNameTriesMax) {
            name = base + nameSuffix()
            var probe = target
            probe.name = name
            if snapshot[probe.key] == nil { break }
        }
        document[path: ["metadata", "name"]] = .string(name)
    }
}

/// The writes that a verb gathers.
struct Writes: Sendable {
    var preconditions: [Precondition] = []
    var operations: [Operation] = []

    init() {}

    /// Writes that hold only as long as their resource is defined as it is.
    init(basedOn definition: ResourceDefinition) {
        preconditions = definition.preconditions
    }

    func commit(_ response: PendingResponse) -> Commit {
        Commit(preconditions: preconditions, operations: operations, response: response)
    }
}
