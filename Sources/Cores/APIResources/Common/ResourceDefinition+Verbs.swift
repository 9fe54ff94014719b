package import APISchema
package import Base
package import JSON
package import Objects

/// What to do with fields that the schema does not know or that occur twice (the query
/// parameter `fieldValidation`).
package enum FieldValidation: String, Sendable {
    case strict = "Strict"
    case warn = "Warn"
    case ignore = "Ignore"
}

/// Why a document cannot be read.
package struct DecodingFault: Error {
    /// As Go's decoder of JSON says it.
    package var words: String
    /// As Kubernetes' converter of maps says it, which strategic merge patches go through.
    package var wordsOfConversion: String
}

/// The steps of a write, in the order in which a verb takes them: ``decode(_:duplicates:_:)``,
/// ``applyDefaults(_:)``, ``prepareForCreate(_:)`` or ``prepareForUpdate(_:from:subresource:)``,
/// then ``validateCreate(_:)`` or ``validateUpdate(_:from:subresource:)``.
extension ResourceDefinition {
    /// Reads a client's document: the result has only declared fields of the declared types, with
    /// `apiVersion` and `kind` set and in front. Throws 400 for a wrong type, and for an unknown or
    /// duplicate field under strict validation.
    ///
    /// - Parameters:
    ///   - duplicates: fields that occur twice, as the parser reports them.
    ///   - isFitting: whether the document's text was seen to have the ``shape``.
    package func decode(
        _ document: JSON, duplicates: [String] = [], isFitting: Bool = false,
        keepsZeros: Bool = false, _ validation: FieldValidation
    ) throws(StatusError) -> (document: JSON, warnings: [String]) {
        try checkTypeMeta(document)
        do throws(DecodingFault) {
            return try read(
                document, duplicates: duplicates, isFitting: isFitting, keepsZeros: keepsZeros,
                validation)
        } catch {
            throw cannotBeHandled(error.words)
        }
    }

    /// Each gets defaults and is judged, which costs a thousand times its three bytes `{},`. No
    /// document with more fits into the Store unless they are shorter than 48 bytes on average.
    private static let listedObjectsMax = 32_768

    /// As ``decode(_:duplicates:_:)``, for a document of which the type is known.
    ///
    /// - Parameter found: what strict decoding has found in the patch that made the document.
    package func read(
        _ document: JSON, found: [String] = [], duplicates: [String] = [],
        isFitting: Bool = false, keepsZeros: Bool = false, _ validation: FieldValidation
    ) throws(DecodingFault) -> (document: JSON, warnings: [String]) {
        guard document.listedObjectCount <= Self.listedObjectsMax else {
            let words = "its lists hold more than \(Self.listedObjectsMax) objects"
            throw DecodingFault(words: words, wordsOfConversion: words)
        }
        let report =
            isFitting && duplicates.isEmpty
            ? SchemaReport() : documentSchema.check(document, duplicates: duplicates)
        if let typeError = report.typeError {
            throw DecodingFault(
                words: typeError, wordsOfConversion: report.conversionError ?? typeError)
        }
        let warnings = validation == .ignore ? [] : found + report.strictFaults
        if validation == .strict, !warnings.isEmpty {
            let words = "strict decoding error: " + warnings.joined(separator: ", ")
            throw DecodingFault(words: words, wordsOfConversion: words)
        }
        var document = document
        if !report.isCanonical {
            documentSchema.normalize(&document, keepsZeros: keepsZeros)
        }
        return (canonical(document), warnings)
    }

    /// The document with `apiVersion`, `kind` and `metadata` in front, as the Store keeps it.
    package func canonical(_ document: JSON) -> JSON {
        var members = JSONObject.Builder()
        _ = members.append("apiVersion", .string(resource.apiVersion))
        _ = members.append("kind", .string(resource.kind))
        _ = members.append("metadata", document["metadata"] ?? [:])
        if let object = document.object {
            for (name, value) in object
            where name != "apiVersion" && name != "kind" && name != "metadata" {
                _ = members.append(name, value)
            }
        }
        return .object(members.object)
    }

    package func checkTypeMeta(_ document: JSON) throws(StatusError) {
        guard let object = document.object else {
            throw cannotBeHandled(
                schema.check(document).typeError ?? "the document is not an object")
        }
        // Some join a group to its version where the group has no name: `/v1`.
        if let version = object["apiVersion"]?.string, !version.isEmpty,
            version != resource.apiVersion,
            version != "\(resource.group)/\(resource.version)"
        {
            throw StatusError(
                .badRequest,
                "the API version in the data (\(version)) does not match the expected API version "
                    + "(\(resource.apiVersion))")
        }
        if let kind = object["kind"]?.string, !kind.isEmpty, kind != resource.kind {
            throw StatusError(
                .badRequest,
                "\(kind) in version \"\(resource.version)\" cannot be handled as a "
                    + "\(resource.kind): converting (\(resource.version).\(kind)) to "
                    + "(\(resource.goType)): unknown conversion")
        }
    }

    private func cannotBeHandled(_ why: String) -> StatusError {
        StatusError(
            .badRequest,
            "\(resource.kind) in version \"\(resource.version)\" cannot be handled as a "
                + "\(resource.kind): \(why)")
    }

    /// Fills in what the client left out. Applying it twice changes nothing.
    ///
    /// - Returns: false, and nothing changes, when the defaults would make it too large to store.
    @discardableResult
    package func applyDefaults(_ document: inout JSON) -> Bool {
        guard documentSchema.complete(&document) else { return false }
        strategy.defaults(&document)
        return true
    }

    /// Makes a new document as the server wants it: first generation, status reset where it is
    /// the server's to write.
    package func prepareForCreate(_ document: inout JSON) {
        if strategy.hasGeneration { document[path: ["metadata", "generation"]] = 1 }
        strategy.prepareForCreate(&document)
    }

    /// Keeps from the old document what the request may not change, and counts the generation.
    /// A write to the resource keeps the status; a write to `status` keeps all but the status.
    package func prepareForUpdate(
        _ document: inout JSON, from old: JSON, subresource: String? = nil
    ) {
        for name in Self.serverFields where document["metadata"]?[name] == nil {
            guard let value = old["metadata"]?[name] else { continue }
            document[path: ["metadata", name]] = value
        }
        if subresource == "status" {
            var kept = old
            // Go cannot leave out the status of a built-in type, so it would write back another.
            kept["status"] = document["status"] ?? (custom == nil ? [:] : JSON?.none)
            kept["metadata"] = document["metadata"]
            for name in strategy.metadataKeptByStatus.union(["generation"]) {
                kept[path: ["metadata", name]] = old["metadata"]?[name]
            }
            document = canonical(kept)
        } else if hasStatusSubresource, !strategy.statusWriters.contains(subresource ?? "") {
            document["status"] = old["status"]
        }
        strategy.prepareForUpdate(&document, old, subresource)
        guard strategy.hasGeneration else { return }
        let generation = old["metadata"]?["generation"]?.integer ?? 1
        let isChanged = subresource != "status" && strategy.isNewGeneration(document, old)
        document[path: ["metadata", "generation"]] = .integer(
            isChanged ? generation &+ 1 : generation)
    }

    /// Metadata that the server sets; an update that leaves it out means what is there.
    static let serverFields = [
        "name", "namespace", "uid", "creationTimestamp", "deletionTimestamp",
        "deletionGracePeriodSeconds",
    ]

    /// Judges a new document; empty when it is good.
    package func validateCreate(
        _ document: JSON, zones: TimeZones = .utc
    ) -> [FieldError] {
        var validation = Validation(zones: zones)
        validateMetadata(document["metadata"] ?? [:], &validation)
        strategy.validateNewMetadata(document, &validation)
        let spec = strategy.judgesSpecAlone ? document["spec"] : nil
        if let spec, goodSpecs[spec] != nil { return validation.errors }
        let count = validation.errors.count
        validateContent(document, &validation)
        strategy.validateNew(document, &validation)
        if let spec, validation.errors.count == count { goodSpecs.remember((), of: spec) }
        return validation.errors
    }

    /// What a client should know of a new document that is good.
    package func warningsOfNew(_ document: JSON) -> [String] {
        strategy.nameWarnings(document["metadata"]?.text("name") ?? "") + warningsOfRest(document)
    }

    private func warningsOfRest(_ document: JSON) -> [String] {
        guard strategy.judgesSpecAlone, let spec = document["spec"],
            !Self.hasAlphaAnnotation(document)
        else { return strategy.warnings(document, nil) }
        if let known = specWarnings[spec] { return known }
        let warnings = strategy.warnings(document, nil)
        specWarnings.remember(warnings, of: spec)
        return warnings
    }

    /// Whether a document has one of the annotations that fields have taken the place of; no other
    /// annotation is worth a warning.
    private static func hasAlphaAnnotation(_ document: JSON) -> Bool {
        let annotations = document["metadata"]?["annotations"]?.object ?? [:]
        return !annotations.holdsForAll { name, _ in
            !name.prefix(beforeByte: "/").hasByteSuffix(".alpha.kubernetes.io")
        }
    }

    /// Judges a changed document against the one it replaces.
    package func validateUpdate(
        _ document: JSON, from old: JSON, subresource: String? = nil, zones: TimeZones = .utc
    ) -> [FieldError] {
        var validation = Validation(zones: zones)
        validateMetadata(document["metadata"] ?? [:], &validation)
        validateMetadataUpdate(document["metadata"] ?? [:], old["metadata"] ?? [:], &validation)
        if subresource != "status" { validation.append(newFaults(of: document, old, zones)) }
        strategy.validateUpdate(document, old, subresource, &validation)
        return validation.errors
    }

    /// An object may be older than a rule, and must still be able to lose its finalizers. So a
    /// fault that it has had before is none (KEP-4008).
    private func newFaults(of document: JSON, _ old: JSON, _ zones: TimeZones) -> [FieldError] {
        var (now, before) = (Validation(zones: zones), Validation(zones: zones))
        validateContent(document, &now)
        guard !now.errors.isEmpty else { return [] }
        validateContent(old, &before)
        // A list that is cut short may hide new faults behind old ones.
        guard now.errors.count < Validation.errorsMax else { return now.errors }
        return now.errors.filter { !before.errors.contains($0) }
    }

    /// Judges what a document holds besides its metadata.
    private func validateContent(_ document: JSON, _ validation: inout Validation) {
        let count = validation.errors.count
        schema.validateFields(of: document, &validation)
        strategy.validate(document, &validation)
        validation.sort(from: count) { FieldOrder.sorted($0, of: schema) }
    }

    /// Judges the status that a client has written; podmesh's own parts write good ones.
    package func validateStatus(_ document: JSON, from old: JSON) -> [FieldError] {
        var validation = Validation()
        strategy.validateStatus(document, old, &validation)
        return validation.errors
    }

    /// The 422 answer for the faults found.
    package func invalid(_ document: JSON, _ errors: [FieldError]) -> StatusError {
        let name = document["metadata"]?["name"]?.string ?? ""
        let generateName = document["metadata"]?["generateName"]?.string ?? ""
        return .invalid(resource, name: name.isEmpty ? generateName : name, errors)
    }

    /// What a document holds in a field that selectors may name; nil when they may not.
    package func selectableValue(_ name: String, of document: JSON) -> String? {
        switch name {
        case "metadata.name": return document["metadata"]?["name"]?.string ?? ""
        case "metadata.namespace" where resource.isNamespaced:
            return document["metadata"]?["namespace"]?.string ?? ""
        default: return selectableFields.first { $0.name == name }?.value(document)
        }
    }

    /// One row's cells, in the order of ``columns``.
    package func cells(_ document: JSON, now: WallTime) -> [JSON] {
        strategy.cells(document, now)
    }
}

extension JSON {
    /// How many elements of its lists are objects, at any depth.
    fileprivate var listedObjectCount: Int {
        var count = 0
        switch self {
        case .array(let elements):
            for element in elements {
                if case .object = element { count += 1 }
                count += element.listedObjectCount
            }
        case .object(let members):
            for (_, value) in members { count += value.listedObjectCount }
        default: break
        }
        return count
    }
}

extension Resource {
    /// The type of Kubernetes that stands for all versions of the resource: `apps.Deployment`.
    package var goType: String {
        "\(group.isEmpty ? "core" : group.prefix(beforeByte: ".")).\(kind)"
    }
}
