import Base
package import JSON

/// A list of an expression: made by it, or an array of a document whose elements are read when
/// they are asked for.
package struct ExpressionList: RandomAccessCollection, Sendable {
    private enum Storage: Sendable {
        case values([ExpressionValue])
        indirect case json([JSON], ExpressionSchema?)
    }

    private let storage: Storage

    package init(_ values: [ExpressionValue]) { storage = .values(values) }

    package init(_ elements: [JSON], schema: ExpressionSchema?) {
        storage = .json(elements, schema)
    }

    package var startIndex: Int { 0 }

    package var endIndex: Int {
        switch storage {
        case .values(let values): values.count
        case .json(let elements, _): elements.count
        }
    }

    package subscript(index: Int) -> ExpressionValue {
        switch storage {
        case .values(let values): values[index]
        case .json(let elements, let schema):
            ExpressionValue(elements[index], schema: schema?.element)
        }
    }

    /// The array of a document; nil for a list that an expression has made.
    var json: JSON? {
        guard case .json(let elements, _) = storage else { return nil }
        return .array(elements)
    }

    /// Nil for an array of a document.
    var values: [ExpressionValue]? {
        guard case .values(let values) = storage else { return nil }
        return values
    }

    /// The sum of no elements, in the type that they would have.
    var emptySum: ExpressionValue {
        guard case .json(_, let schema?) = storage else { return 0 }
        return switch schema.element?.form {
        case .duration: .duration(.zero)
        case .number: .double(0)
        default: .int(0)
        }
    }

    /// As the schema says it.
    var form: ExpressionSchema.Form {
        guard case .json(_, let schema?) = storage else { return .plain }
        return schema.form
    }
}
