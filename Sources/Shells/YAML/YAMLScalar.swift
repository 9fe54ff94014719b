import Base
import JSON

/// What a plain scalar of YAML stands for, as Kubernetes reads it (`sigs.k8s.io/yaml`): the words
/// and numbers of YAML 1.1, but dates and numbers to base 60 such as `8080:80` stay text.
enum YAMLScalar {
    static func json(_ text: String) -> JSON {
        switch text {
        case "", "~", "null", "Null", "NULL":
            return .null
        case "y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON":
            return .bool(true)
        case "n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF":
            return .bool(false)
        default:
            return number(text) ?? .string(text)
        }
    }

    private static func number(_ text: String) -> JSON? {
        guard let first = text.utf8.first, "+-.0123456789".utf8.contains(first) else { return nil }
        let digits = text.filter { $0 != "_" }
        if let integer = integer(digits) { return .integer(integer) }
        guard isDecimal(digits), let value = Double(digits), value.isFinite else { return nil }
        return Int64(exactly: value).map { .integer($0) } ?? .number(value)
    }

    /// A whole number to base 10, or to the base that its first characters name.
    private static func integer(_ text: String) -> Int64? {
        let sign = text.hasBytePrefix("-") ? "-" : ""
        let digits =
            text.hasBytePrefix("-") || text.hasBytePrefix("+") ? text.dropFirstBytes() : text[...]
        // A second sign would be read by the standard library.
        guard digits.first?.isNumber == true else { return nil }
        let radix: Int
        let start: Int
        switch digits.prefix(2).lowercased() {
        case "0x": (radix, start) = (16, 2)
        case "0b": (radix, start) = (2, 2)
        case "0o": (radix, start) = (8, 2)
        case let prefix where prefix.count == 2 && prefix.hasBytePrefix("0"):
            (radix, start) = (8, 1)
        default: (radix, start) = (10, 0)
        }
        let rest = digits.dropFirst(start)
        guard rest.first != "-", rest.first != "+" else { return nil }
        return Int64(sign + rest, radix: radix)
    }

    /// Whether only digits with at most one point and one exponent are there: the standard library
    /// also reads hexadecimal numbers and words such as `infinity`.
    private static func isDecimal(_ text: String) -> Bool {
        text.utf8.allSatisfy { "+-.0123456789eE".utf8.contains($0) }
    }
}
