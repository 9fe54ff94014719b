/// The static type of a CEL expression. Types are equal when their names and parameters are.
package final class ExpressionType: Sendable, Equatable, CustomStringConvertible {
    let name: String
    let parameters: [ExpressionType]
    /// The fields of an object; nil for every other type.
    let fields: (any ExpressionFields)?
    /// The number of a type variable, which stands for a type that is yet to be inferred.
    let variable: Int?
    /// The bytes of all names in the type.
    let size: Int

    init(
        _ name: String, _ parameters: [ExpressionType] = [], fields: (any ExpressionFields)? = nil,
        variable: Int? = nil
    ) {
        self.name = name
        self.parameters = parameters
        self.fields = fields
        self.variable = variable
        size = parameters.reduce(name.utf8.count) { $0 + $1.size }
    }

    /// The type of a value that is only checked when the expression is evaluated.
    package static let any: ExpressionType = ExpressionType("dyn")
    package static let bool: ExpressionType = ExpressionType("bool")
    package static let int: ExpressionType = ExpressionType("int")
    package static let double: ExpressionType = ExpressionType("double")
    package static let string: ExpressionType = ExpressionType("string")
    package static let bytes: ExpressionType = ExpressionType("bytes")
    package static let timestamp: ExpressionType = ExpressionType("timestamp")
    package static let duration: ExpressionType = ExpressionType("duration")
    static let uint: ExpressionType = ExpressionType("uint")
    static let null: ExpressionType = ExpressionType("null")

    package static func list(_ element: ExpressionType) -> ExpressionType {
        ExpressionType("list", [element])
    }

    package static func map(_ value: ExpressionType, by key: ExpressionType = .string)
        -> ExpressionType
    {
        ExpressionType("map", [key, value])
    }

    package static func optional(_ content: ExpressionType) -> ExpressionType {
        ExpressionType("optional_type", [content])
    }

    package static func object(_ fields: any ExpressionFields, named name: String = "object")
        -> ExpressionType
    {
        ExpressionType(name, fields: fields)
    }

    static func of(literal: ExpressionValue) -> ExpressionType {
        switch literal {
        case .null: .null
        case .type(let name): ExpressionType("type", [ExpressionType(name)])
        default: ExpressionType(literal.typeName)
        }
    }

    /// The type inside an optional; nil for every other type.
    var content: ExpressionType? { name == "optional_type" ? parameters.first : nil }

    /// Whether nothing is known of the type.
    var isOpen: Bool { variable != nil || self == .any }

    /// cel-go lets null stand for messages and library types, but not for its basic types.
    var isNullable: Bool {
        !["bool", "int", "uint", "double", "string", "bytes", "list", "map", "type"].contains(name)
    }

    /// A type variable that was never inferred is shown as `dyn`.
    package var description: String {
        parameters.isEmpty
            ? name : "\(name)(\(parameters.map(\.description).joined(separator: ", ")))"
    }

    package static func == (left: ExpressionType, right: ExpressionType) -> Bool {
        left.name == right.name && left.variable == right.variable
            && left.parameters == right.parameters
    }
}

/// The fields that an object may have.
package protocol ExpressionFields: Sendable {
    /// Nil when there is no such field.
    func type(of field: String) -> ExpressionType?
}
