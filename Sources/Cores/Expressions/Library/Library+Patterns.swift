import Patterns

/// A function that looks for a regular expression.
enum PatternFunction: String, CaseIterable {
    case matches, find, findAll

    /// - Parameter name: as the library has it.
    init?(_ name: String) { self.init(rawValue: String(name.drop { $0 == "." })) }

    /// The function for an expression that is read already, such as a literal.
    func overload(_ pattern: Pattern, argumentCount: Int) -> Function {
        Function(argumentCount: argumentCount) { (arguments, meter) throws(ExpressionFault) in
            try value(pattern, arguments, &meter)
        }
    }

    fileprivate func value(
        _ pattern: Pattern, _ arguments: [ExpressionValue], _ meter: inout Meter
    ) throws(ExpressionFault) -> ExpressionValue? {
        guard case .string(let text) = arguments[0] else { return nil }
        // An instruction takes longer than to compare a letter.
        func charge(_ bytes: Int) throws(ExpressionFault) {
            try meter.charge(search: pattern.size * 4, in: bytes)
        }
        switch self {
        case .matches:
            try charge(text.utf8.count)
            return .bool(pattern.matches(text))
        case .find:
            try charge(text.utf8.count)
            return .string(pattern.firstMatch(in: text).map(String.init) ?? "")
        case .findAll:
            guard let limit = arguments.count > 2 ? Int64(arguments[2]) : -1 else { return nil }
            let matches = try pattern.allMatches(
                in: text, limit: limit < 0 ? .max : Int(limit), willSearch: charge)
            return .list(ExpressionList(matches.map { .string(String($0)) }))
        }
    }
}

extension Library {
    mutating func addPatterns() {
        addPattern("matches", .matches)
        addPattern(".matches", .matches)
        addPattern(".find", .find)
        addPattern(".findAll", .findAll)
        addPattern(".findAll", .findAll, argumentCount: 3)
    }

    private mutating func addPattern(
        _ name: String, _ function: PatternFunction, argumentCount: Int = 2
    ) {
        add(name, arguments: argumentCount) { (arguments, meter) throws(ExpressionFault) in
            guard case .string(let source) = arguments[1] else { return nil }
            let pattern = try Self.pattern(source, of: function)
            try meter.charge(pattern.size)
            return try function.value(pattern, arguments, &meter)
        }
    }

    private static func pattern(
        _ source: String, of function: PatternFunction
    ) throws(ExpressionFault) -> Pattern {
        do throws(PatternFault) {
            return try Pattern(source)
        } catch {
            throw ExpressionFault(
                .failed, (function == .matches ? "" : "Illegal regex: ") + error.description)
        }
    }
}
