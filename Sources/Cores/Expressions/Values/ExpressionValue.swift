package import Base
package import JSON

/// A value of an expression.
package enum ExpressionValue: Sendable {
    case null
    case bool(Bool)
    case int(Int64)
    case uint(UInt64)
    case double(Double)
    case string(String)
    case bytes([UInt8])
    case list(ExpressionList)
    case map(ExpressionMap)
    indirect case message(ExpressionMessage)
    case timestamp(WallTime)
    case duration(Span)
    /// A type, by its name.
    case type(String)
    indirect case optional(ExpressionValue?)
    indirect case quantity(ExactQuantity)
    indirect case ip(IPAddress)
    indirect case cidr(IPRange)
    indirect case url(WebAddress)
    indirect case semver(SemanticVersion)
    case format(NamedFormat)
    indirect case access(AccessQuestion)
    indirect case decision(AccessDecision)

    /// A JSON value as its schema has it. Objects and lists stay JSON until something in them is
    /// asked for, so this costs the same for a large document as for a small one.
    package init(_ json: JSON, schema: ExpressionSchema? = nil) {
        let form = schema?.form ?? .plain
        self =
            switch json {
            case .null: .null
            case .bool(let value): .bool(value)
            case .integer(let value): form == .number ? .double(Double(value)) : .int(value)
            case .number(let value): .double(value)
            case .string(let text): Self.value(of: text, form)
            case .array(let elements): .list(ExpressionList(elements, schema: schema))
            case .object(let members): .map(ExpressionMap(members, schema: schema))
            }
    }

    /// A text that does not have its format stays text.
    private static func value(of text: String, _ form: ExpressionSchema.Form) -> ExpressionValue {
        let typed: ExpressionValue? =
            switch form {
            case .bytes: Base64.decode(text).map { .bytes($0) }
            case .date: WallTime(rfc3339: text + "T00:00:00Z").map { .timestamp($0) }
            case .dateTime: WallTime(rfc3339: text).map { .timestamp($0) }
            case .duration: DurationFormat.parse(text).map { .duration($0) }
            case .plain, .object, .number, .set, .map: nil
            }
        return typed ?? .string(text)
    }

    package var bool: Bool? {
        guard case .bool(let value) = self else { return nil }
        return value
    }

    package var string: String? {
        guard case .string(let value) = self else { return nil }
        return value
    }

    package var list: ExpressionList? {
        guard case .list(let value) = self else { return nil }
        return value
    }

    /// What `type()` says.
    package var typeName: String {
        switch self {
        case .null: "null_type"
        case .bool: "bool"
        case .int: "int"
        case .uint: "uint"
        case .double: "double"
        case .string: "string"
        case .bytes: "bytes"
        case .list: "list"
        case .map: "map"
        case .message(let message): message.typeName
        case .timestamp: "google.protobuf.Timestamp"
        case .duration: "google.protobuf.Duration"
        case .type: "type"
        case .optional: "optional_type"
        case .quantity: "kubernetes.Quantity"
        case .ip: "net.IP"
        case .cidr: "net.CIDR"
        case .url: "kubernetes.URL"
        case .semver: "kubernetes.Semver"
        case .format: "kubernetes.NamedFormat"
        case .access: "kubernetes.authorization.Authorizer"
        case .decision: "kubernetes.authorization.Decision"
        }
    }

    /// The names of types that an expression may use as values.
    static let typeNames: Set<String> = [
        "null_type", "bool", "int", "uint", "double", "string", "bytes", "list", "map", "type",
        "google.protobuf.Timestamp", "google.protobuf.Duration", "optional_type",
        "kubernetes.Quantity", "net.IP", "net.CIDR", "kubernetes.URL", "kubernetes.Semver",
        "kubernetes.NamedFormat",
    ]
}

extension ExpressionValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral,
    ExpressibleByFloatLiteral, ExpressibleByBooleanLiteral, ExpressibleByArrayLiteral,
    ExpressibleByDictionaryLiteral
{
    package init(stringLiteral value: String) { self = .string(value) }
    package init(integerLiteral value: Int64) { self = .int(value) }
    package init(floatLiteral value: Double) { self = .double(value) }
    package init(booleanLiteral value: Bool) { self = .bool(value) }
    package init(arrayLiteral elements: ExpressionValue...) {
        self = .list(ExpressionList(elements))
    }
    package init(dictionaryLiteral elements: (String, ExpressionValue)...) {
        var map = ExpressionMap()
        for (name, value) in elements { map.set(.string(name), value) }
        self = .map(map)
    }
}
