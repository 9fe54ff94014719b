/// What is known of a value before there is one.
package enum ExpressionType: Sendable {
    /// Nothing: evaluation finds out.
    case any
    case bool, int, double, string
    indirect case list(ExpressionType)
    indirect case map(ExpressionType)
    case object(any ExpressionFields)
    /// One that the expression makes, by the name of its type.
    case message(String)

    fileprivate init(_ constant: ExpressionValue) {
        self =
            switch constant {
            case .bool: .bool
            case .int: .int
            case .double: .double
            case .string: .string
            default: .any
            }
    }

    /// The name of a plain value's type, or of a message's; nil for others, which no operator is
    /// checked with.
    var name: String? {
        switch self {
        case .bool: "bool"
        case .int: "int"
        case .double: "double"
        case .string: "string"
        case .message(let name): name
        case .any, .list, .map, .object: nil
        }
    }

    /// The type of an element.
    var element: ExpressionType {
        switch self {
        case .list(let element), .map(let element): element
        default: .any
        }
    }
}

/// The fields that an object may have.
package protocol ExpressionFields: Sendable {
    /// Nil when there is no such field.
    func type(of field: String) -> ExpressionType?
}

extension BinaryOperator {
    /// The type of the result; nil when there is none for operands of these types.
    fileprivate func result(_ left: String, _ right: String) -> ExpressionType? {
        let numbers = ["int", "double"]
        switch self {
        case .within: return .bool
        case .less, .lessOrEqual, .greater, .greaterOrEqual, .equal, .unequal:
            return left == right || numbers.contains(left) && numbers.contains(right) ? .bool : nil
        case .plus, .minus, .times, .divided, .modulo:
            guard left == right else { return nil }
            switch left {
            case "int": return .int
            case "double" where self != .modulo: return .double
            case "string" where self == .plus: return .string
            default: return nil
            }
        }
    }
}

/// Checks of types, where those of the variables are given.
extension Parser {
    func type(of part: Part) -> ExpressionType {
        part.syntax.constant.map { ExpressionType($0) } ?? part.type
    }

    /// - Parameter place: where the operator stands.
    func type(
        of symbol: BinaryOperator, _ left: Part, _ right: Part, at place: Int
    ) throws(ExpressionFault) -> ExpressionType {
        guard !types.isEmpty, let left = type(of: left).name, let right = type(of: right).name
        else { return .any }
        if let result = symbol.result(left, right) { return result }
        throw fault(
            "found no matching overload for '_\(symbol.rawValue)_' applied to "
                + "'(\(left), \(right))'", at: place)
    }

    /// - Parameter place: where the name of the field stands.
    func check(
        _ field: String, of message: MessageType, is value: Part, at place: Int
    ) throws(ExpressionFault) {
        guard let fields = message.fields else { return }
        guard let declared = fields[field] else {
            throw fault("undefined field '\(field)'", at: place)
        }
        guard let wanted = declared.name, let given = type(of: value).name, given != wanted else {
            return
        }
        throw fault(
            "expected type of field '\(field)' is '\(wanted)' but provided type is '\(given)'",
            at: place)
    }

    /// - Parameter place: where the dot stands.
    func type(
        of field: FieldName, in owner: Part, at place: Int
    ) throws(ExpressionFault) -> ExpressionType {
        guard case .object(let fields) = owner.type else { return owner.type.element }
        if let type = fields.type(of: field.unescaped ?? field.text) { return type }
        throw fault("undefined field '\(field.text)'", at: place)
    }
}
