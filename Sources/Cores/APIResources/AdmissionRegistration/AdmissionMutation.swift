import APISchema
import Expressions
package import JSON
package import Objects

/// A change that a MutatingAdmissionPolicy makes to what is written
/// (`apiserver/pkg/admission/plugin/policy/mutating/patch`).
package struct AdmissionMutation: Sendable {
    enum Kind: String, Sendable {
        /// The expression makes an object, which is merged as server-side apply merges.
        case configuration = "ApplyConfiguration"
        /// The expression makes a list of operations.
        case patch = "JSONPatch"

        /// The field that holds the expression.
        var field: String { self == .patch ? "jsonPatch" : "applyConfiguration" }

        /// The type of the expression's value.
        var typeName: String { self == .patch ? "list(JSONPatch)" : "Object" }
    }

    /// Why a mutation cannot be made.
    package enum Fault: Error {
        /// The policy's `failurePolicy` says what follows.
        case failed(String)
        /// The write is refused, whatever that says.
        case refused(StatusError)
    }

    let kind: Kind
    let expression: AdmissionExpression

    init(_ json: JSON, naming names: AdmissionExpression.Names) {
        kind = Kind(rawValue: json.text("patchType")) ?? .configuration
        var names = names
        names.hasPatches = true
        expression = AdmissionExpression(json[kind.field]?.text("expression") ?? "", naming: names)
    }

    /// The document as the mutation leaves it.
    ///
    /// - Parameter definition: the version that the document is of.
    package func change(
        _ document: JSON, as definition: ResourceDefinition, in scope: inout AdmissionScope
    ) throws(Fault) -> JSON {
        let value: ExpressionValue
        let json: JSON
        do throws(ExpressionFault) {
            try scope.charge(document)
            value = try scope.value(of: expression)
            json = try value.json(spending: &scope.budget)
        } catch {
            throw .failed(error.message)
        }
        switch kind {
        case .configuration:
            guard value.typeName == kind.typeName else { throw .failed(kind.mismatch(value)) }
            do throws(PatchError) {
                return try Self.merged(json, into: document, definition)
            } catch {
                throw .failed("error applying patch: \(error.message)")
            }
        case .patch:
            guard let list = value.list, list.allSatisfy({ $0.typeName == "JSONPatch" }) else {
                throw .failed(kind.mismatch(value))
            }
            return try Self.patched(document, by: json, definition)
        }
    }

    // MARK: ApplyConfiguration

    private static func merged(
        _ configuration: JSON, into document: JSON, _ definition: ResourceDefinition
    ) throws(PatchError) -> JSON {
        let schema = definition.documentSchema
        let untyped = "failed to convert patch object to typed object: "
        if let fault = schema.faultOfUndeclared(in: configuration) {
            throw PatchError(untyped + fault)
        }
        let applied: JSON
        do throws(DecodingFault) {
            applied = try definition.read(configuration, keepsZeros: true, .ignore).document
        } catch {
            throw PatchError(untyped + error.words)
        }
        do throws(PatchError) {
            _ = try applied.fieldSet(schema: schema.merge)
        } catch {
            throw PatchError(untyped + error.message)
        }
        let atomics = applied.atomicFields(schema: schema.merge)
        guard atomics.isEmpty else {
            throw PatchError(
                "invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: "
                    + atomics.joined(separator: ", "))
        }
        var merged = document.merged(applying: applied, schema: schema.merge)
        schema.normalize(&merged, keepsZeros: false)
        return merged
    }

    // MARK: JSONPatch

    private static func patched(
        _ document: JSON, by operations: JSON, _ definition: ResourceDefinition
    ) throws(Fault) -> JSON {
        let changed: JSON
        do throws(PatchError) {
            changed = try JSONPatch(operations).apply(to: definition.schema.withNulls(document))
        } catch {
            // Who tests a value means only documents that have it.
            guard !error.isFailedTest else { return document }
            throw .failed("JSON Patch: \(error.message)")
        }
        do throws(DecodingFault) {
            // What nobody declares in a custom resource is pruned.
            return try definition.read(changed, definition.origin == nil ? .strict : .ignore)
                .document
        } catch {
            throw .refused(.internalFault(error.words))
        }
    }
}

extension AdmissionMutation.Kind {
    /// What to say of an expression whose value is of another type.
    func mismatch(_ value: ExpressionValue) -> String {
        "must evaluate to \(typeName) but got \(value.typeName)"
    }
}

extension MessageType {
    /// What the expressions of mutations may make: parts of the object, and operations on it.
    static let ofPatches = [
        MessageType("Object"),
        MessageType(
            "JSONPatch", fields: ["op": .string, "path": .string, "from": .string, "value": .any]),
    ]
}
