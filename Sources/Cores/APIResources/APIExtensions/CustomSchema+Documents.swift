import APISchema
import APITypes
import JSON
import Store
import Synchronization

/// The schema of a version's documents, with its rules. It is read when the first of them comes,
/// beside the machine's loop: schemas are long, and most versions are never used.
final class CustomDocumentSchema: DocumentSchema {
    private struct Content: Sendable {
        let root: CustomSchema
        let rules: DocumentRules?
    }

    private let json: JSON
    private let known = Mutex<Content?>(nil)

    /// - Parameter json: `openAPIV3Schema`
    init(_ json: JSON) { self.json = json }

    private var content: Content {
        known.withLock { known in
            let content =
                known
                ?? Content(root: CustomSchema(json, isDocument: true), rules: DocumentRules(json))
            known = content
            return content
        }
    }

    var root: CustomSchema { content.root }

    /// `x-kubernetes-validations`; nil without any.
    var rules: DocumentRules? { content.rules }

    func check(_ document: JSON, duplicates: [String]) -> SchemaReport {
        root.check(document, duplicates: duplicates)
    }

    func normalize(_ document: inout JSON, keepsZeros: Bool) {
        root.normalize(&document, keepsZeros: keepsZeros)
    }

    func complete(_ document: inout JSON) -> Bool { root.complete(&document) }

    func undeclaredFields(in document: JSON) -> [String] { root.undeclaredFields(in: document) }

    var merge: any MergeSchema { root }

    var hasPatchStrategies: Bool { false }
}

/// Pruning and defaulting (`apiextensions-apiserver/pkg/apiserver/schema`).
extension CustomSchema {
    fileprivate func check(_ document: JSON, duplicates: [String]) -> SchemaReport {
        var report = SchemaReport()
        guard document.object != nil else {
            report.typeError = "the document is not an object"
            return report
        }
        report.strictFaults = duplicates.map { "duplicate field \"\($0)\"" }
        guard !holdsOnlyDeclared(document) else { return report }
        var pruner = Pruner()
        _ = pruner.prune(document, self)
        report.isCanonical = false
        report.strictFaults += pruner.unknown.map { "unknown field \"\($0)\"" }
        report.typeError = pruner.typeError
        return report
    }

    fileprivate func normalize(_ document: inout JSON, keepsZeros: Bool) {
        guard !holdsOnlyDeclared(document) else { return }
        var pruner = Pruner()
        pruner.keepsZeros = keepsZeros
        document = pruner.prune(document, self)
    }

    func undeclaredFields(in document: JSON) -> [String] {
        guard !holdsOnlyDeclared(document) else { return [] }
        var pruner = Pruner()
        _ = pruner.prune(document, self)
        return pruner.unknown.map { "." + $0 }
    }

    /// Whether there is nothing to prune and no number to write anew, as in nearly every document.
    ///
    /// - Parameter isKept: whether what is around the value keeps unknown fields, too.
    private func holdsOnlyDeclared(_ value: JSON, isKept: Bool = false) -> Bool {
        let keepsUnknown = keepsUnknown || isKept
        switch value {
        case .object(let members):
            return members.holdsForAll { name, member in
                if isHeader(name) {
                    return name != Self.metadata
                        || MetaV1.objectMeta.check(member).isCanonical
                }
                return schema(of: name)?.holdsOnlyDeclared(member)
                    ?? (keepsUnknown && !member.hasWholeFloat)
            }
        case .array(let elements):
            guard let items else { return keepsUnknown ? !value.hasWholeFloat : elements.isEmpty }
            return elements.allSatisfy { items.holdsOnlyDeclared($0, isKept: keepsUnknown) }
        default:
            return !value.hasWholeFloat
        }
    }

    /// Fills in defaults. False, and the value stays as it is, when they alone would be more than
    /// the Store takes.
    func complete(_ value: inout JSON) -> Bool {
        var room: Int = StoreLimits().documentBytesMax
        let completed: JSON? = completed(value, &room)
        guard room >= 0 else { return false }
        if let completed { value = completed }
        return true
    }

    /// The value with what it leaves out, or nil when nothing is missing. Null counts as left out
    /// where it is no value.
    private func completed(_ value: JSON, _ room: inout Int) -> JSON? {
        guard room >= 0 else { return nil }
        switch value {
        case .object(let members):
            var changes: [(name: String, value: JSON?)] = []
            _ = members.holdsForAll { name, member in
                guard !isHeader(name), let schema = schema(of: name) else { return true }
                if member.isNull {
                    if !schema.isNullable { changes.append((name, JSON?.none)) }
                } else if let change = schema.completed(member, &room) {
                    changes.append((name, change))
                }
                return true
            }
            for (name, given) in defaults {
                let place: Int? =
                    members[name]?.isNull == true ? changes.firstIndex { $0.name == name } : nil
                guard place != nil || members[name] == nil else { continue }
                room -= name.utf8.count + 4
                given.take(from: &room)
                // What a default leaves out may have defaults of its own.
                let value: JSON = properties[name]?.completed(given, &room) ?? given
                if let place { changes[place].value = value } else { changes.append((name, value)) }
            }
            guard !changes.isEmpty else { return nil }
            var result = members
            for (name, value) in changes { result[name] = value }
            return .object(result)
        case .array(let elements):
            guard let items else { return nil }
            var result: [JSON]?
            for (index, element) in elements.enumerated() {
                guard let change = items.completed(element, &room) else { continue }
                var list = result ?? elements
                result = nil  // So that the elements are held once and changed in place.
                list[index] = change
                result = list
            }
            return result.map(JSON.array)
        default:
            return nil
        }
    }
}

/// Takes away what a schema does not know, and tells what that was.
private struct Pruner {
    var keepsZeros = false
    private(set) var unknown: [String] = []
    /// Why metadata cannot be read, in the words of Go's decoder.
    private(set) var typeError: String?
    private var path = FieldPath()

    /// - Parameter isKept: whether what is around the value keeps unknown fields, too.
    mutating func prune(
        _ value: JSON, _ schema: CustomSchema?, isKept: Bool = false
    ) -> JSON {
        let keepsUnknown = schema?.keepsUnknown ?? false || isKept
        switch value {
        case .object(let members):
            var kept = JSONObject.Builder()
            for (name, member) in members {
                path.push(name)
                defer { path.pop() }
                if schema?.isHeader(name) ?? false {
                    let isMetadata = name == CustomSchema.metadata
                    _ = kept.append(name, isMetadata ? pruneMetadata(member) : member)
                } else if let inner = schema?.schema(of: name) {
                    _ = kept.append(name, prune(member, inner))
                } else if keepsUnknown {
                    _ = kept.append(name, member.withIntegers)
                } else {
                    note(path.dotted)
                }
            }
            return .object(kept.object)
        case .array(let elements):
            if schema?.items == nil, keepsUnknown { return value.withIntegers }
            var kept: [JSON] = []
            for (index, element) in elements.enumerated() {
                path.push(index)
                kept.append(prune(element, schema?.items, isKept: keepsUnknown))
                path.pop()
            }
            return .array(kept)
        default:
            return value.withIntegers
        }
    }

    private static let unknownMax = 100

    private mutating func note(_ field: String) {
        if unknown.count < Self.unknownMax { unknown.append(field) }
    }

    private mutating func pruneMetadata(_ metadata: JSON) -> JSON {
        // Go reads null into an empty ObjectMeta.
        guard !metadata.isNull else { return keepsZeros ? metadata : [:] }
        let report = MetaV1.objectMeta.check(metadata)
        if let error = report.typeError { typeError = typeError ?? error }
        let place = path.dotted
        for field in Schema.object(MetaV1.objectMeta).undeclaredFields(in: metadata) {
            note(place + field)
        }
        var metadata = metadata
        MetaV1.objectMeta.normalize(&metadata, keepsZeros: keepsZeros)
        return metadata
    }
}

/// Go writes `2.0` as `2`, so clients read it into integers, which take no fraction.
extension JSON {
    fileprivate var hasWholeFloat: Bool {
        switch self {
        case .number(let number): Int64(exactly: number) != nil
        case .array(let elements): elements.contains { $0.hasWholeFloat }
        case .object(let members): !members.holdsForAll { !$1.hasWholeFloat }
        default: false
        }
    }

    fileprivate var withIntegers: JSON {
        switch self {
        case .number(let number): Int64(exactly: number).map(JSON.integer) ?? self
        case .array(let elements): .array(elements.map(\.withIntegers))
        case .object(let members):
            .object(JSONObject(members.map { ($0.name, $0.value.withIntegers) }))
        default: self
        }
    }
}
