import APIResources
import Base
import JSON
import Objects
import Store

/// Server-side apply.
extension Evaluation {
    mutating func apply(
        _ target: ResourceTarget, _ body: RequestBody
    ) throws(StatusError) -> Planned {
        if target.subresource?.name == "scale" { return try applyScale(target, body.value) }
        try checkTypes(of: body.value, target)
        try target.definition.checkTypeMeta(body.value)
        try checkDeclared(body.value, target)
        var (applied, warnings) = try target.definition.decode(
            body.value, duplicates: body.repetitions.isEmpty ? body.duplicates : [],
            keepsZeros: true, options.validation)
        warnings += try judge(body.repetitions)
        guard applied["metadata"]?["managedFields"]?.isNull ?? true else {
            throw StatusError(.badRequest, "metadata.managedFields must be nil")
        }
        let name = applied["metadata"]?["name"]?.string ?? ""
        guard name.isEmpty || name == target.name else {
            throw StatusError(
                .badRequest,
                "the name of the object (\(name)) does not match the name on the URL "
                    + "(\(target.name ?? ""))")
        }
        applied[path: ["metadata", "name"]] = .string(target.name ?? "")
        try placeInNamespace(&applied, target)

        guard let current = try current(target) else {
            if name.isEmpty, target.subresource == nil { throw StatusError.nameless(target) }
            return try create(applying: applied, sent: body.value, target, warnings)
        }
        let old = current.parse()
        if let version = applied["metadata"]?["resourceVersion"]?.string, !version.isEmpty,
            version != current.modRevision.description
        {
            throw StatusError.conflict(target.resource, target.name ?? "")
        }
        let uid = applied["metadata"]?["uid"]?.string ?? ""
        applied[path: ["metadata", "resourceVersion"]] = nil
        var merged = try merged(applied, sent: body.value, into: old, target)
        if !uid.isEmpty { merged[path: ["metadata", "uid"]] = .string(uid) }
        try checkUIDStays(in: merged, old, target)
        return try replace(
            current, old, with: merged, target, warnings: warnings, isApplied: true)
    }

    /// What a client is told of a configuration that says something twice, if it may.
    private func judge(_ repetitions: [String]) throws(StatusError) -> [String] {
        guard !repetitions.isEmpty, options.validation != .ignore else { return [] }
        let text =
            "error converting YAML to JSON: yaml: unmarshal errors:"
            + repetitions.map { "\n  " + $0 }.joined()
        guard options.validation == .strict else { return [text] }
        throw StatusError(.badRequest, "error strict decoding YAML: " + text)
    }

    private mutating func create(
        applying applied: JSON, sent: JSON, _ target: ResourceTarget, _ warnings: [String]
    ) throws(StatusError) -> Planned {
        guard target.subresource == nil else {
            throw StatusError.notFound(target.resource, target.name ?? "")
        }
        let uid = applied["metadata"]?["uid"]?.string ?? ""
        guard uid.isEmpty else {
            throw StatusError.conflict(
                target.resource, target.name ?? "",
                "uid mismatch: the provided object specified uid \(uid), and no existing object "
                    + "was found")
        }
        try authorizeCreation(of: target)
        let fresh = try merged(applied, sent: sent, into: nil, target)
        return try create(target, fresh, warnings: warnings, code: 201, isApplied: true)
    }

    /// An owner needs a place in the schema, so a field without one is refused whatever
    /// `fieldValidation` says.
    private func checkDeclared(_ applied: JSON, _ target: ResourceTarget) throws(StatusError) {
        if let fault = target.definition.documentSchema.faultOfUndeclared(in: applied) {
            throw untyped(fault, target)
        }
    }

    private func untyped(
        _ why: String, _ target: ResourceTarget, kind: String? = nil
    ) -> StatusError {
        let resource = target.resource
        return StatusError(
            .unknown,
            "failed to create typed patch object (\(target.namespace)/\(target.name ?? ""); "
                + "\(resource.group)/\(resource.version), Kind=\(kind ?? resource.kind)): \(why)")
    }

    /// A configuration says itself what it is of: nothing is taken from the URL.
    private func checkTypes(of applied: JSON, _ target: ResourceTarget) throws(StatusError) {
        guard applied.object != nil else { return }
        let resource = target.resource
        let version = applied["apiVersion"]?.string ?? ""
        guard version == resource.apiVersion || version == "\(resource.group)/\(resource.version)"
        else {
            throw StatusError(
                .badRequest,
                "Incorrect version specified in apply patch. Specified patch version: "
                    + "\(version), expected: \(resource.apiVersion)")
        }
        guard !(applied["kind"]?.string ?? "").isEmpty else {
            throw untyped(
                "no corresponding type for \(resource.group)/\(resource.version), Kind=", target,
                kind: "")
        }
    }

    private func merged(
        _ applied: JSON, sent: JSON, into live: JSON?, _ target: ResourceTarget
    ) throws(StatusError) -> JSON {
        do throws(ServerSideApply.Failure) {
            var merged = noting(sent, in: try apply(applied, to: live, target))
            if live != JSON?.none, target.definition.custom == nil {
                merged = merged.removingEmptied(
                    by: applied, schema: target.definition.documentSchema.merge)
            }
            // The last element may have gone from a list.
            target.definition.documentSchema.normalize(&merged, keepsZeros: false)
            return merged
        } catch {
            throw refusal(of: error, target)
        }
    }

    func refusal(of failure: ServerSideApply.Failure, _ target: ResourceTarget) -> StatusError {
        switch failure {
        case .conflicts(let conflicts): Self.refusal(of: conflicts)
        case .invalid(let fault): untyped(fault.message, target)
        }
    }

    /// `kubectl apply --server-side` prints this and names the managers.
    static func refusal(of conflicts: [ServerSideApply.Conflict]) -> StatusError {
        func owner(_ manager: ManagedFields.Manager) -> String {
            var text = quotedText(manager.name)
            if !manager.subresource.isEmpty {
                text += " with subresource " + quotedText(manager.subresource)
            }
            if manager.operation == .update { text += " using \(manager.apiVersion)" }
            return text
        }
        var text = "Apply failed with 1 conflict: "
        if conflicts.count == 1, let only = conflicts.first {
            text += "conflict with \(owner(only.manager)): \(only.path.fieldPath)"
        } else {
            text = "Apply failed with \(conflicts.count) conflicts: "
            var lines: [String] = []
            var last = ""
            // They come sorted by manager.
            for conflict in conflicts {
                let name = owner(conflict.manager)
                if name != last { lines.append("conflicts with \(name):") }
                last = name
                lines.append("- \(conflict.path.fieldPath)")
            }
            text += lines.joined(separator: "\n")
        }
        return StatusError(
            .conflict, text,
            causes: conflicts.map {
                StatusError.Cause(
                    reason: "FieldManagerConflict",
                    message: "conflict with \(owner($0.manager))", field: $0.path.fieldPath)
            })
    }
}
