import Base
package import JSON

/// Rules for the values that a write changes. Before 0.17, podmesh stored blanks as null and
/// rounded `1.2Gi` to whole bytes. Rewriting those would roll out Pods and change immutable fields.
extension ObjectSchema {
    /// Turns a null in a list or map into its type's zero, as Go's decoder does, and rounds
    /// resources up to thousandths (`SetDefaults_ResourceList`). What `old` has already stays.
    package func completeValues(_ document: inout JSON, replacing old: JSON?) {
        rewrite(&document, replacing: old) { change in
            switch (change.schema, change.value) {
            case (.bytes, .null): JSON.string("")
            case (.integer, .null): JSON.integer(0)
            case (.quantity, .null): JSON.string("0")
            case (.quantity, .string(let text)) where change.isInCoreMap:
                QuantityText.roundedToMilli(text).map(JSON.string)
            default: JSON?.none
            }
        }
    }

    /// Keeps the whole bytes of `old` where `document` has a fraction that rounds up to them.
    package func keepWholeBytes(_ document: inout JSON, of old: JSON) {
        rewrite(&document, replacing: old) { change in
            guard case .quantity = change.schema,
                ["memory", "storage", "sizeLimit"].contains(where: { change.name.hasByteSuffix($0) }
                ),
                let new = change.value.string.flatMap({ Quantity($0) }),
                let stored = change.old?.string.flatMap({ Quantity($0) }),
                stored.isWholeBytes(of: new)
            else { return JSON?.none }
            return change.old
        }
    }

    private func rewrite(_ document: inout JSON, replacing old: JSON?, _ rule: (Change) -> JSON?) {
        let change: Change = Change(schema: .object(self), value: document, old: old)
        if let result = change.rewritten(by: rule) { document = result }
    }
}

extension Quantity {
    /// Whether this is what podmesh before 0.17 stored for a fraction with a binary suffix.
    package func isWholeBytes(of fraction: Quantity) -> Bool {
        milli % 1_000 == 0 && value >= 1_024 && fraction != self && fraction.value == value
    }
}

/// A value of a document, and the stored one at the same place.
private struct Change {
    let schema: Schema
    let value: JSON
    let old: JSON?
    /// Its field's name, or its key in a map.
    var name: String = ""
    /// Maps of quantities in the core group are ResourceLists.
    var isInCoreMap: Bool = false

    /// Applies `rule` to each scalar that differs from the stored one. Returns nil if it changes
    /// none, so that most documents are not copied.
    func rewritten(by rule: (Change) -> JSON?) -> JSON? {
        if let old, value == old { return JSON?.none }
        switch (schema, value) {
        case (.object(let type), .object(let members)):
            return rewritten(members, by: rule) { name in
                guard let schema = type.field(name)?.schema else { return nil }
                if case .core = type.package, case .map = schema { return (schema, true) }
                return (schema, false)
            }
        case (.map(let element, _), .object(let members)):
            return rewritten(members, by: rule) { _ in (element, isInCoreMap) }
        case (.list(let element, _), .array(let items)):
            var result: [JSON]?
            for (index, item) in items.enumerated() {
                let change: Change = Change(schema: element, value: item, old: old?[index])
                guard let new = change.rewritten(by: rule) else { continue }
                if result == nil { result = items }
                result?[index] = new
            }
            return result.map(JSON.array)
        default:
            return rule(self)
        }
    }

    private func rewritten(
        _ members: JSONObject, by rule: (Change) -> JSON?,
        place: (String) -> (schema: Schema, isInCoreMap: Bool)?
    ) -> JSON? {
        var result: JSONObject?
        for (name, member) in members {
            guard let place = place(name) else { continue }
            let change: Change = Change(
                schema: place.schema, value: member, old: old?[name], name: name,
                isInCoreMap: place.isInCoreMap)
            guard let new = change.rewritten(by: rule) else { continue }
            if result == nil { result = members }
            result?[name] = new
        }
        return result.map(JSON.object)
    }
}
