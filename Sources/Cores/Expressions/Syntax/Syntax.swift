import Base

/// An expression that was read: its names are resolved, its macros are loops.
indirect enum Syntax: Sendable {
    case literal(ExpressionValue)
    /// A variable by its slot.
    case variable(Int)
    /// `map.name`, or `map.?name`.
    case member(Syntax, FieldName, isOptional: Bool)
    /// `has(map.name)`.
    case has(Syntax, FieldName)
    /// `list[index]`, or `list[?index]`.
    case element(Syntax, Syntax, isOptional: Bool)
    /// The functions of that name that take so many arguments; a receiver is the first of them.
    case call(name: String, [Function], [Syntax])
    case unary(UnaryOperator, Syntax)
    case binary(BinaryOperator, Syntax, Syntax)
    /// `a && b && …`
    case all([Syntax])
    /// `a || b || …`
    case any([Syntax])
    case choice(Syntax, then: Syntax, otherwise: Syntax)
    case list([Item])
    case map([Entry])
    /// `Name{field: value}`. The keys of the entries are the names of the fields.
    case message(MessageType, name: String, [Entry])
    case loop(Loop)
    /// `cel.bind(name, value, result)`
    case binding(Int, Syntax, result: Syntax)
    /// `optional.optMap(name, result)`, or `optFlatMap`, whose result is an optional.
    case optionalMap(Syntax, Int, result: Syntax, isFlat: Bool)

    struct Item: Sendable {
        var value: Syntax
        /// `[?value]`: left out when the optional is empty.
        var isOptional = false
    }

    struct Entry: Sendable {
        var key: Syntax
        var value: Syntax
        var isOptional = false
    }
}

enum UnaryOperator: Sendable { case not, negative }

enum BinaryOperator: String, Sendable {
    case less = "<"
    case lessOrEqual = "<="
    case greater = ">"
    case greaterOrEqual = ">="
    case equal = "=="
    case unequal = "!="
    case within = "in"
    case plus = "+"
    case minus = "-"
    case times = "*"
    case divided = "/"
    case modulo = "%"

    /// What binds tighter is higher.
    var precedence: Int {
        switch self {
        case .less, .lessOrEqual, .greater, .greaterOrEqual, .equal, .unequal, .within: 1
        case .plus, .minus: 2
        case .times, .divided, .modulo: 3
        }
    }
}

/// A macro over the elements of a list, or the entries of a map.
struct Loop: Sendable {
    enum Kind: String, Sendable {
        case all, exists, existsOne, map, filter, transformList, transformMap, transformMapEntry
        case sortBy
    }

    var kind: Kind
    var range: Syntax
    /// The slot of the element, or of its index or key when there is a second one.
    var first: Int
    var second: Int?
    /// Elements that do not fulfil it are passed over.
    var condition: Syntax?
    var result: Syntax?
}

/// The name of a field. Kubernetes escapes what is no identifier: `a-b` is `a__dash__b`.
struct FieldName: Sendable {
    let text: String
    /// Nil when the text is no escaped name.
    let unescaped: String?

    private static let escapes = [
        "underscores": "__", "dot": ".", "dash": "-", "slash": "/",
    ]

    static let reserved: Set<String> = [
        "true", "false", "null", "in", "as", "break", "const", "continue", "else", "for",
        "function", "if", "import", "let", "loop", "package", "namespace", "return", "var", "void",
        "while",
    ]

    init(_ text: String) {
        self.text = text
        unescaped = text.utf8.count > 4 ? Self.unescape(text) : nil
    }

    private static func unescape(_ text: String) -> String? {
        var parts = text.splitBytes(separator: "__", omittingEmptySubsequences: false)[...]
        guard parts.count >= 3 else { return nil }
        if parts.count == 3, parts[0].isEmpty, parts[2].isEmpty, reserved.contains(String(parts[1]))
        {
            return String(parts[1])
        }
        var name = String(parts.removeFirst())
        while let part = parts.popFirst() {
            guard let escape = escapes[String(part)], let rest = parts.popFirst() else {
                return nil
            }
            name += escape + rest
        }
        return name
    }
}
