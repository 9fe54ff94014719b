import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// Update of an object or of its status; patches end here too.
extension Evaluation {
    mutating func update(
        _ target: ResourceTarget, _ body: RequestBody
    ) throws(StatusError) -> Planned {
        var (document, warnings) = try target.definition.decode(
            body.value, duplicates: body.duplicates, isFitting: body.isFitting, options.validation)
        warnings += document.dropDoubleOwners()
        let name = document["metadata"]?["name"]?.string ?? ""
        guard !name.isEmpty else { throw StatusError.nameless(target) }
        guard name == target.name else {
            throw StatusError(
                .badRequest,
                "the name of the object (\(name)) does not match the name on the URL "
                    + "(\(target.name ?? ""))")
        }
        try placeInNamespace(&document, target)
        guard let current = try current(target) else {
            if target.definition.strategy.allowsCreateOnUpdate, target.subresource == nil {
                // Who names an object that is gone does not mean a new one.
                try checkUID(of: document, [:], target)
                try authorizeCreation(of: target)
                var fresh = document
                fresh[path: ["metadata", "resourceVersion"]] = nil
                return try create(target, fresh, warnings: warnings, code: 201)
            }
            throw StatusError.notFound(target.resource, name)
        }
        try checkNamesVersion(document, target)
        let old: JSON = current.parse()
        if options.isOfClient, target.definition.custom == nil {
            target.definition.schema.keepSpelling(&document, of: old)
        }
        return try replace(current, old, with: document, target, warnings: warnings)
    }

    /// Writes `document` in place of the current one, after all that an update checks.
    ///
    /// - Parameter isApplied: whether `document` has its managed fields up to date already.
    mutating func replace(
        _ current: Document, _ old: JSON, with document: JSON, _ target: ResourceTarget,
        warnings: [String], isApplied: Bool = false
    ) throws(StatusError) -> Planned {
        var (document, old) = (document, old)
        let definition = target.definition
        if definition.origin?.mayHaveRules == true { try beginCostlyWork() }
        // A default that is younger than the stored object is no change.
        let hadRoom: Bool = definition.applyDefaults(&old)
        decodingWarnings = warnings
        try placeInNamespace(&document, target)
        try checkVersion(of: document, current, target)
        try checkUID(of: document, old, target)
        keepSystemMetadata(&document, old, target)
        completeValues(&document, replacing: old, target)
        // An object that had no room for its defaults before must still lose its finalizers.
        guard definition.applyDefaults(&document) || !hadRoom else { throw .grownByDefaults }
        var writes = Writes(basedOn: definition)
        if target.subresource == nil {
            try admit(\.beforeUpdate, &document, replacing: old, target, &writes)
        }
        try restrictNode(document, replacing: old, target)
        try restrictWorker(&document, replacing: old, target)
        let isOwned = try askMutators(
            &document, replacing: old, since: current.modRevision, target, isApplied: isApplied)
        keepWholeBytes(&document, of: old, target)
        if target.subresource?.name == "finalize" {
            document = finalized(document, old)
        } else {
            definition.prepareForUpdate(&document, from: old, subresource: target.subresource?.name)
            try admit(\.onUpdate, &document, replacing: old, target, &writes)
        }
        document = definition.canonical(document)
        var errors = definition.validateUpdate(
            document, from: old, subresource: target.subresource?.name,
            zones: configuration.zones)
        if options.isOfClient, target.subresource?.name == "status" {
            errors += definition.validateStatus(document, from: old)
        }
        guard errors.isEmpty else { throw definition.invalid(document, errors) }
        let warnings = self.warnings(warnings, of: document, replacing: old, target)
        try checkAdmission(&document, replacing: old, target, &writes)
        try askValidators(document, replacing: old, since: current.modRevision, target)
        if !isOwned, tracksManagers(of: target) {
            document = ownership(target).update(old: old, new: document)
        }
        recordLeaseRenewal(&document, replacing: old, target)
        document = definition.stored(document)

        if options.isDryRun {
            let result: JSON = try dryRunResult(document, replacing: old, definition)
            return .answer(pending(result, definition, warnings: warnings), current.modRevision)
        }
        if isReadyToGo(document, definition) {
            // The last finalizer is gone from an object that waits for deletion.
            let response = pending(document, definition, warnings: warnings)
            return .commit(removal(of: current, old, target, response))
        }
        // Who writes an object again as it is has it kept in the version of today.
        guard isChanged(document, from: old)
            || !(snapshot[target.key].map(definition.isCurrent) ?? true)
        else {
            return .answer(pending(old, definition, warnings: warnings), current.modRevision)
        }
        writes.preconditions.append(.unchanged(target.key, since: current.modRevision))
        let text = try text(of: &document, definition, isApplied: isApplied)
        writes.operations.append(.put(target.key, text))
        return .commit(
            writes.commit(pending(document, definition, warnings: warnings, text: text)))
    }

    /// A write that changes nothing shows no new time, which `kubectl diff` would report.
    private mutating func dryRunResult(
        _ document: JSON, replacing old: JSON, _ definition: ResourceDefinition
    ) throws(StatusError) -> JSON {
        var result: JSON = isChanged(document, from: old) ? document : old
        if definition.conversion?.webhook != nil { _ = try storedBytes(&result, definition) }
        return result
    }

    /// Whether more changes than the times of managers, which are set before it is known that a
    /// write says what is there already.
    private func isChanged(_ document: JSON, from old: JSON) -> Bool {
        func withoutTimes(_ document: JSON) -> JSON {
            var document = document
            document.update("metadata") { $0.updateEach("managedFields") { $0["time"] = nil } }
            return document
        }
        return document != old && withoutTimes(document) != withoutTimes(old)
    }

    /// Some resources are not written over by whoever has not read them.
    private func checkNamesVersion(
        _ document: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let version = document["metadata"]?.text("resourceVersion") ?? ""
        guard options.isOfClient, target.definition.strategy.needsVersion,
            version.isEmpty || version == "0"
        else { return }
        let resource = target.resource
        throw StatusError.invalid(
            Resource(
                group: resource.group, version: resource.version, plural: resource.plural,
                kind: resource.plural, isNamespaced: resource.isNamespaced),
            name: target.name ?? "",
            [
                FieldError(
                    .invalid, "metadata.resourceVersion", value: 0,
                    "must be specified for an update")
            ])
    }

    func checkVersion(
        of document: JSON, _ current: Document, _ target: ResourceTarget
    ) throws(StatusError) {
        let text = document["metadata"]?["resourceVersion"]?.string ?? ""
        guard !text.isEmpty, text != "0" else { return }
        guard let number = UInt64(text) else {
            throw target.definition.invalid(
                document,
                [
                    FieldError(
                        .invalid, "metadata.resourceVersion", value: .string(text),
                        "must be a resource version that the server sent")
                ])
        }
        guard Revision(number) == current.modRevision else {
            throw StatusError.conflict(target.resource, target.name ?? "")
        }
    }

    private func checkUID(
        of document: JSON, _ old: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let uid = document["metadata"]?["uid"]?.string ?? ""
        let present = old["metadata"]?["uid"]?.string ?? ""
        guard uid.isEmpty || uid == present else {
            throw StatusError.conflict(
                target.resource, target.name ?? "",
                "Precondition failed: UID in precondition: \(uid), UID in object meta: \(present)")
        }
    }

    /// What the server wrote stays as it is, whatever the client sends.
    private func keepSystemMetadata(
        _ document: inout JSON, _ old: JSON, _ target: ResourceTarget
    ) {
        var metadata = document["metadata"] ?? [:]
        let present = old["metadata"] ?? [:]
        for name in ["uid", "creationTimestamp", "generation"] { metadata[name] = present[name] }
        // Who sets it to delete the object is to hear that this is no way to do it.
        if target.subresource != nil || present["deletionTimestamp"] != nil {
            metadata["deletionTimestamp"] = present["deletionTimestamp"]
        }
        let grace = "deletionGracePeriodSeconds"
        if target.subresource != nil || !options.isOfClient { metadata[grace] = present[grace] }
        metadata["resourceVersion"] = nil
        metadata["selfLink"] = nil
        document["metadata"] = metadata
    }

    /// `namespaces/finalize` changes `spec.finalizers`, and for a client the metadata too.
    private func finalized(_ document: JSON, _ old: JSON) -> JSON {
        var result = old
        if options.isOfClient { result["metadata"] = document["metadata"] }
        result[path: ["spec", "finalizers"]] = document["spec"]?["finalizers"]
        return result
    }

    func tracksManagers(of target: ResourceTarget) -> Bool {
        options.isOfClient || !target.definition.strategy.isFleeting
    }

    /// The bookkeeping of who set which field.
    func ownership(_ target: ResourceTarget) -> ServerSideApply {
        let subresource = target.subresource?.name ?? ""
        let ignored =
            subresource == "status"
            ? target.definition.keptByStatus
            : target.definition.hasStatusSubresource ? Self.allButSpec : Self.everything
        return ServerSideApply(
            schema: target.definition.documentSchema.merge, manager: options.manager,
            apiVersion: target.resource.apiVersion, subresource: subresource, time: now,
            allIgnored: ignored, blank: target.definition.blank)
    }

    // What writes through an endpoint do not own: a status is written apart.
    private static let everything = ServerSideApply.unowned(and: FieldSet())
    private static let allButSpec = ServerSideApply.unowned(and: FieldSet(fields: [["status"]]))
}

extension StatusError {
    /// The refusal of an object that leaves its name to the URL.
    static func nameless(_ target: ResourceTarget) -> StatusError {
        StatusError(
            .badRequest,
            "the name of the object (\(target.name ?? "") based on URL) was undeterminable: "
                + "name must be provided")
    }
}
