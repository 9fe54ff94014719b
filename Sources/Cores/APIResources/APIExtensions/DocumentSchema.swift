package import APISchema
package import JSON

/// What a resource's documents may hold, as far as the verbs need to know: declared types for what
/// is built in, and a schema as data for what users define.
package protocol DocumentSchema: Sendable {
    /// Compares a document with the declared fields and types; see ``ObjectSchema/check(_:)``.
    func check(_ document: JSON, duplicates: [String]) -> SchemaReport
    /// Leaves only what is declared, in the form in which the Store keeps it.
    func normalize(_ document: inout JSON, keepsZeros: Bool)
    /// Fills in defaults. False, and nothing changes, when they would make the document too large.
    func complete(_ document: inout JSON) -> Bool
    /// Fields that nobody declares, as server-side apply names them.
    func undeclaredFields(in document: JSON) -> [String]
    /// How lists and maps merge.
    var merge: any MergeSchema { get }
    /// Whether clients may send strategic merge patches.
    var hasPatchStrategies: Bool { get }
}

extension DocumentSchema {
    /// Why a configuration cannot be applied that holds fields that nobody declares; nil when it
    /// holds none.
    package func faultOfUndeclared(in configuration: JSON) -> String? {
        let faults = undeclaredFields(in: configuration)
            .map { "\($0): field not declared in schema" }
        return faults.count > 1
            ? "errors:" + faults.map { "\n  " + $0 }.joined() : faults.first
    }
}

extension ObjectSchema: DocumentSchema {
    /// Declared defaults are short, and a request's list items are limited.
    package func complete(_ document: inout JSON) -> Bool {
        applyDefaults(&document)
        return true
    }

    package func undeclaredFields(in document: JSON) -> [String] {
        Schema.object(self).undeclaredFields(in: document)
    }

    package var merge: any MergeSchema { Schema.object(self) }

    package var hasPatchStrategies: Bool { true }
}
