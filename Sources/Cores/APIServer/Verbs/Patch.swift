import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// A patch as it came, by its media type.
enum PatchBody: Sendable {
    case json(JSONPatch)
    case merge(JSON)
    case strategic(JSON)
    /// Server-side apply; the text is JSON or YAML that the shell has converted.
    case apply(RequestBody)

    private static let mediaTypes = [
        "application/json-patch+json", "application/merge-patch+json",
        "application/strategic-merge-patch+json", "application/apply-patch+yaml",
    ]

    /// Only declared types say how their lists merge in a strategic merge patch.
    static func mediaTypes(for target: ResourceTarget) -> [String] {
        target.definition.documentSchema.hasPatchStrategies
            ? mediaTypes : mediaTypes.filter { !$0.contains("strategic") }
    }

    static func unknownMediaType(_ known: [String]) -> StatusError {
        StatusError(
            .unsupportedMediaType,
            "the body of the request was in an unknown format - accepted media types include: "
                + known.joined(separator: ", "))
    }

    static func unreadable(_ error: JSONError, _ mediaType: String) -> StatusError {
        let beginning =
            switch mediaType {
            case "application/strategic-merge-patch+json": ""
            case "application/apply-patch+yaml": "error decoding YAML: "
            default: "error decoding patch: "
            }
        return StatusError(.badRequest, beginning + error.message)
    }

    /// Kubernetes does not say what is wrong with an operation.
    static let rejected = StatusError(
        .invalid, "the server rejected our request due to an error in our request")

    private static func operations(_ json: JSON) throws(StatusError) -> JSONPatch {
        guard let entries = json.isNull ? [] : json.array else {
            throw StatusError(
                .badRequest, "error decoding patch: " + json.mismatch(to: "[]handlers.jsonPatchOp"))
        }
        if let entry = entries.first(where: { $0.object == nil && !$0.isNull }) {
            throw StatusError(
                .badRequest, "error decoding patch: " + entry.mismatch(to: "handlers.jsonPatchOp"))
        }
        do {
            return try JSONPatch(.array(entries))
        } catch {
            guard entries.count > JSONPatch.operationsMax else { throw rejected }
            throw StatusError(
                .requestEntityTooLarge, "Request entity too large: \(error.message)")
        }
    }

    init(
        _ request: APIRequest, query: QueryParameters, body: RequestBody
    ) throws(StatusError) {
        switch request.mediaType {
        case "application/json-patch+json":
            self = .json(try Self.operations(body.value))
        case "application/merge-patch+json":
            self = .merge(body.value)
        case "application/strategic-merge-patch+json":
            self = .strategic(body.value)
        case "application/apply-patch+yaml":
            guard let manager = query.first("fieldManager"), !manager.isEmpty else {
                throw ReadOptions.invalid(
                    [FieldError(.required, "fieldManager", "is required for apply patch")],
                    kind: "PatchOptions")
            }
            self = .apply(body)
        default:
            throw Self.unknownMediaType(Self.mediaTypes)
        }
        if case .apply = self { return }
        if query.first("force") != nil {
            throw ReadOptions.invalid(
                [FieldError(.forbidden, "force", "may not be specified for non-apply patch")],
                kind: "PatchOptions")
        }
    }
}

extension PatchBody {
    private static let operationFields: Set = ["op", "path", "from", "value"]

    /// What strict decoding finds in the text of a patch, whatever it is laid over.
    func faults(in body: RequestBody) -> [String] {
        switch self {
        case .merge, .strategic: body.duplicates.map { "duplicate field \"\($0)\"" }
        case .json: Self.faults(ofOperations: body)
        case .apply: []
        }
    }

    private static func faults(ofOperations body: RequestBody) -> [String] {
        var faults: [String] = []
        for (index, operation) in (body.value.array ?? []).enumerated() {
            let place = "[\(index)]."
            let unknown = (operation.object ?? [:]).map(\.name)
                .filter { !operationFields.contains($0) }.map { place + $0 }
            faults += unknown.map { "json patch unknown field \"\($0)\"" }
            faults += body.duplicates.filter { $0.hasBytePrefix(place) && !unknown.contains($0) }
                .map { "json patch duplicate field \"\($0)\"" }
        }
        return faults
    }
}

/// Patch: the document is changed as the client says and then takes the road of an update.
extension Evaluation {
    /// - Parameter faults: what ``PatchBody/faults(in:)`` found.
    mutating func patch(
        _ target: ResourceTarget, _ patch: PatchBody, faults: [String] = []
    ) throws(StatusError) -> Planned {
        if case .apply(let body) = patch { return try apply(target, body) }
        let current = try existing(target)
        let old = current.parse()
        if target.subresource?.name == "scale" {
            let scale = try scale(of: old, target)
                .withResourceVersion(current.modRevision)
            return try updateScale(target, try patched(scale, patch, schema: nil, target))
        }
        let schema = target.definition.documentSchema.merge
        let served = old.withResourceVersion(current.modRevision)
        let changed = try patched(served, patch, schema: schema, target)
        var (document, warnings) = try decodePatched(changed, from: old, patch, faults, target)
        warnings += document.dropDoubleOwners(" after mutating admission happens")
        try checkName(of: document, target)
        try checkVersion(of: document, current, target)
        try checkUIDStays(in: document, old, target)
        return try replace(current, old, with: document, target, warnings: warnings)
    }

    /// A patched document that the schema refuses is the patch's fault: 422, as in Kubernetes.
    private func decodePatched(
        _ changed: JSON, from old: JSON, _ patch: PatchBody, _ faults: [String],
        _ target: ResourceTarget
    ) throws(StatusError) -> (document: JSON, warnings: [String]) {
        try target.definition.checkTypeMeta(changed)
        // Who writes a status leaves the spec as it was read before; it need not be read again.
        let isSpecKept = target.subresource?.name == "status" && changed["spec"] == old["spec"]
        var part = changed
        if isSpecKept { part["spec"] = nil }
        do throws(DecodingFault) {
            var result = try target.definition.read(part, found: faults, options.validation)
            if isSpecKept { result.document["spec"] = old["spec"] }
            return result
        } catch {
            let fault =
                if case .strategic(let patch) = patch {
                    FieldError(
                        .invalid, "patch", value: .string(patch.goText), error.wordsOfConversion)
                } else {
                    FieldError(.invalid, "patch", value: .string(changed.text), error.words)
                }
            throw StatusError(
                .invalid, " \"\" is invalid: \(fault.message)", causes: [fault.cause])
        }
    }

    private func checkName(of document: JSON, _ target: ResourceTarget) throws(StatusError) {
        let name = document["metadata"]?["name"]?.string ?? ""
        guard name == target.name else {
            throw StatusError(
                .badRequest,
                "the name of the object (\(name)) does not match the name on the URL "
                    + "(\(target.name ?? ""))")
        }
    }

    /// A client that puts an object says by the UID which one it means; one that patches it would
    /// change the UID.
    func checkUIDStays(
        in document: JSON, _ old: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let uid = document["metadata"]?.text("uid") ?? ""
        guard options.isOfClient, !uid.isEmpty, uid != old["metadata"]?.text("uid") else {
            return
        }
        throw target.definition.invalid(
            document,
            [FieldError(.invalid, "metadata.uid", value: .string(uid), "field is immutable")])
    }

    private static let map = "map[string]interface {}"

    private func patched(
        _ document: JSON, _ patch: PatchBody, schema: (any MergeSchema)?, _ target: ResourceTarget
    ) throws(StatusError) -> JSON {
        switch patch {
        case .json(let patch):
            do {
                return try patch.apply(to: document)
            } catch {
                let isTooLarge: Bool = error.message.hasBytePrefix("Unable to copy")
                throw isTooLarge ? .grown(by: "the patch's copy operations") : PatchBody.rejected
            }
        case .merge(let changes):
            guard changes.object != nil else {
                throw StatusError(
                    .badRequest, "error decoding patch: " + changes.mismatch(to: Self.map))
            }
            return document.merged(with: changes)
        case .strategic(.null):
            return document
        case .strategic(let changes):
            guard changes.object != nil else {
                throw StatusError(.badRequest, changes.mismatch(to: Self.map))
            }
            do {
                return try document.strategicallyMerged(with: changes, schema: schema)
            } catch {
                // Kubernetes takes no more than a bad form for the client's fault.
                let isForm = error.message.hasBytePrefix("invalid patch format")
                throw StatusError(isForm ? .badRequest : .unknown, error.message)
            }
        case .apply(let body):
            return body.value
        }
    }
}

extension JSON {
    /// What Go's decoder says of a body that is of another type than the one that it reads.
    fileprivate func mismatch(to type: String) -> String {
        "json: cannot unmarshal \(goDescription(for: type)) into Go value of type \(type)"
    }
}
