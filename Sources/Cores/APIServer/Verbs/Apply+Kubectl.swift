import APIResources
import APISchema
import JSON
import Objects

/// What `kubectl apply` wrote from its own side before it came to apply on the server's.
extension Evaluation {
    private static let lastApplied = [
        "metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration",
    ]

    /// Applies a configuration. Fields that hold what kubectl applied earlier go over to kubectl
    /// without conflict.
    func apply(
        _ applied: JSON, to live: JSON?, _ target: ResourceTarget
    ) throws(ServerSideApply.Failure) -> JSON {
        let ownership = ownership(target)
        let schema = target.definition.documentSchema
        let dropped: DroppedBlanks? = live.flatMap { DroppedBlanks(applied, to: $0, target) }
        func normalize(_ document: inout JSON) {
            dropped?.remove(from: &document)
            schema.normalize(&document, keepsZeros: false)
            completeValues(&document, replacing: live, target)
        }
        func merged(force: Bool) throws(ServerSideApply.Failure) -> JSON {
            do throws(ServerSideApply.Failure) {
                return try ownership.apply(applied, to: live, force: force, normalize: normalize)
            } catch {
                guard let live, target.definition.custom == nil else { throw error }
                // A size that an older version has rounded is no conflict with its other owners.
                return try ownership.apply(applied, to: live, force: force) { document in
                    normalize(&document)
                    target.definition.schema.keepWholeBytes(&document, of: live)
                }
            }
        }
        do throws(ServerSideApply.Failure) {
            return try merged(force: options.force)
        } catch {
            guard case .conflicts(let conflicts) = error, let live else { throw error }
            let known: FieldSet =
                options.manager == "kubectl" ? fieldsAppliedBefore(live, target) : FieldSet()
            let others = conflicts.filter {
                !known.contains($0.path) && !isDefault($0.manager, of: target)
            }
            guard others.isEmpty else { throw .conflicts(others) }
            return try merged(force: true)
        }
    }

    /// The fields of the annotation that are still as it says.
    private func fieldsAppliedBefore(_ live: JSON, _ target: ResourceTarget) -> FieldSet {
        let schema = target.definition.documentSchema.merge
        guard let text = live[path: Self.lastApplied]?.string, let last = try? JSON(parsing: text),
            last["apiVersion"]?.string == target.resource.apiVersion,
            let fields = try? last.fieldSet(schema: schema)
        else { return FieldSet() }
        let comparison = last.compared(to: live, schema: schema)
        return fields.subtracting(comparison.modified).subtracting(comparison.removed)
    }

    /// Keeps the annotation true for those who still apply from their own side, as long as there is
    /// room for it.
    ///
    /// - Parameter sent: the configuration before anything was added to it or written anew.
    func noting(_ sent: JSON, in merged: JSON) -> JSON {
        guard options.manager == "kubectl",
            !(merged[path: Self.lastApplied]?.string ?? "").isEmpty
        else { return merged }
        var configuration = sent
        configuration[path: Self.lastApplied] = nil
        var merged = merged
        merged[path: Self.lastApplied] = .string(configuration.marshalled + "\n")
        let size = (merged["metadata"]?["annotations"] ?? [:]).members.reduce(0) {
            $0 + $1.name.utf8.count + ($1.value.string ?? "").utf8.count
        }
        if size > annotationBytesMax { merged[path: Self.lastApplied] = nil }
        return merged
    }
}

extension JSON {
    /// The text as Go writes maps, which is what kubectl compares it with: members by their names,
    /// and the characters of HTML escaped. Those stand nowhere but in strings.
    fileprivate var marshalled: String {
        var text = ""
        for scalar in sortedByNames.text.unicodeScalars {
            switch scalar {
            case "<", ">", "&": text += "\\u00" + String(scalar.value, radix: 16)
            default: text.unicodeScalars.append(scalar)
            }
        }
        return text
    }
}
