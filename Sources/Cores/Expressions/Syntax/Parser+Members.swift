/// Operands, and what follows them: fields, indices and calls.
extension Parser {
    private static let operandTokens =
        "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, "
        + "STRING, BYTES, IDENTIFIER}"

    /// Words that are no identifiers, not even behind a dot.
    private static let literals: Set<String> = ["true", "false", "null", "in"]

    mutating func member() throws(ExpressionFault) -> Part { try members(of: try primary()) }

    mutating func members(of operand: Part) throws(ExpressionFault) -> Part {
        var operand = operand
        while true {
            let place = token.range.lowerBound
            if take(".") {
                operand = try selection(from: operand, at: place)
            } else if take("[") {
                let isOptional = take("?")
                let index = try expression()
                try expect("]")
                operand = try part(
                    .element(operand.syntax, index.syntax, isOptional: isOptional),
                    of: [operand, index], at: place)
            } else {
                return operand
            }
        }
    }

    /// What stands behind a dot, which is at a place.
    private mutating func selection(
        from operand: Part, at place: Int
    ) throws(ExpressionFault) -> Part {
        let isOptional = take("?")
        let name = try fieldName()
        guard sees("("), !isOptional else {
            noteField(name, of: operand.syntax)
            let field = FieldName(name)
            return try part(
                .member(operand.syntax, field, isOptional: isOptional), of: [operand], at: place)
        }
        if let kind = Loop.Kind(macro: name) { return try loop(kind, over: operand) }
        if ["optMap", "optFlatMap"].contains(name) {
            return try optionalMap(of: operand, isFlat: name == "optFlatMap")
        }
        return try call("." + name, receiver: operand)
    }

    /// A word that may stand behind a dot, or name a field of a message.
    mutating func fieldName() throws(ExpressionFault) -> String {
        guard case .identifier(let name) = token.kind, !Self.literals.contains(name)
        else {
            throw fault(
                "Syntax error: mismatched input '\(text(of: token))' expecting IDENTIFIER")
        }
        advance()
        return name
    }

    private mutating func primary() throws(ExpressionFault) -> Part {
        let place: Int = token.range.lowerBound
        switch token.kind {
        case .int(let size):
            guard let value = Int64(exactly: size) else { throw fault("invalid int literal") }
            advance()
            return .literal(.int(value), at: place)
        case .literal(let value):
            advance()
            return .literal(value, at: place)
        case .identifier(let name): return try named(name)
        case .symbol("("):
            advance()
            let inner = try expression()
            try expect(")")
            return inner
        case .symbol("["): return try list()
        case .symbol("{"): return try map()
        case .symbol("."):
            advance()
            guard case .identifier(let name) = token.kind else { throw unexpected }
            return try named(name)
        default: throw unexpected
        }
    }

    private var unexpected: ExpressionFault {
        fault(
            "Syntax error: mismatched input '\(text(of: token))' expecting \(Self.operandTokens)")
    }

    private mutating func named(_ name: String) throws(ExpressionFault) -> Part {
        let place: Int = token.range.lowerBound
        switch name {
        case "true", "false":
            advance()
            return .literal(.bool(name == "true"), at: place)
        case "null":
            advance()
            return .literal(.null, at: place)
        case "in": throw unexpected
        default: break
        }
        if let part = try message() { return part }
        if let slot = scope[name], !callsFunction(name) {
            advance()
            return variable(slot, at: place)
        }
        if let part = try qualified() { return part }
        guard !FieldName.reserved.contains(name) else {
            throw fault("Syntax error: reserved identifier: \(name)")
        }
        let fault = fault("undeclared reference to '\(name)' (in container '')")
        // The checker knows all functions of Kubernetes, but not the names of all its types.
        let mayBeType: Bool =
            ["google", "kubernetes"].contains(name) || messages.contains { $0.covers(name) }
        throw mayBeElsewhere && (checker == nil || mayBeType) ? fault.asUnknown : fault
    }

    /// Whether the names that stand here, with dots between them, may be those of a function in
    /// another library, or of a type, which has a capital letter.
    private var mayBeElsewhere: Bool {
        var place = 0
        while case .identifier(let word) = token(ahead: place).kind {
            if place > 0, word.first?.isUppercase ?? false { return true }
            if token(ahead: place + 1).kind == .symbol("(") { return true }
            guard token(ahead: place + 1).kind == .symbol(".") else { return false }
            place += 2
        }
        return false
    }

    /// Whether a name that is also a variable begins a call, as `ip` may in `ip.isCanonical(ip)`.
    private func callsFunction(_ name: String) -> Bool {
        if token(ahead: 1).kind == .symbol("(") { return true }
        guard token(ahead: 1).kind == .symbol("."), token(ahead: 3).kind == .symbol("("),
            case .identifier(let word) = token(ahead: 2).kind
        else { return false }
        return Self.isFunction("\(name).\(word)")
    }

    /// A function or a type, whose name may have dots; nil when there is none of that name.
    private mutating func qualified() throws(ExpressionFault) -> Part? {
        let place: Int = token.range.lowerBound
        var name = ""
        var length = 0
        while case .identifier(let word) = token(ahead: length).kind {
            name += word
            length += 1
            if token(ahead: length).kind == .symbol("(") {
                guard length == 1 || Self.isFunction(name) else { return nil }
                for _ in 0..<length { advance() }
                return try function(name)
            }
            if ExpressionValue.typeNames.contains(name) {
                for _ in 0..<length { advance() }
                return .literal(.type(name), at: place)
            }
            guard token(ahead: length).kind == .symbol("."), length < 4 else { return nil }
            name += "."
            length += 1
        }
        return nil
    }

    private static func isFunction(_ name: String) -> Bool {
        name == "cel.bind" || Library.standard.functions[name] != nil
    }

    private mutating func function(_ name: String) throws(ExpressionFault) -> Part {
        switch name {
        case "has": try presence()
        case "cel.bind": try binding()
        default: try call(name, receiver: nil)
        }
    }

    private mutating func call(_ name: String, receiver: Part?) throws(ExpressionFault) -> Part {
        let start = token.range.lowerBound
        advance()
        let place = token.range.lowerBound
        let given = try parts(until: ")")
        let arguments = (receiver.map { [$0] } ?? []) + given
        var call: Part = try part(.call(name: name, [], []), of: arguments, at: start)
        let plainName = name.drop { $0 == "." }
        guard let overloads = Library.standard.functions[name] else {
            throw fault("undeclared reference to '\(plainName)' (in container '')", at: start)
                .asUnknown
        }
        let functions = overloads.filter { $0.argumentCount == arguments.count }
        guard !functions.isEmpty else {
            let types = "(" + given.map { _ in "dyn" }.joined(separator: ", ") + ")"
            throw fault(
                "found no matching overload for '\(plainName)' applied to "
                    + "'\(receiver == nil ? "" : "dyn.")\(types)'", at: start
            ).asUnknown
        }
        call.syntax = try resolved(name, functions, arguments.map(\.syntax), at: place)
        return call
    }

    /// Parts between commas up to a closing bracket, which is taken.
    private mutating func parts(until end: String) throws(ExpressionFault) -> [Part] {
        var parts: [Part] = []
        guard !take(end) else { return parts }
        repeat { parts.append(try expression()) } while take(",")
        try expect(end)
        return parts
    }

    /// A comma may stand behind the last element.
    private mutating func list() throws(ExpressionFault) -> Part {
        let place: Int = token.range.lowerBound
        advance()
        var parts: [Part] = []
        var items: [Syntax.Item] = []
        while !sees("]") {
            let isOptional = take("?")
            let value = try expression()
            parts.append(value)
            items.append(Syntax.Item(value: value.syntax, isOptional: isOptional))
            guard take(",") else { break }
        }
        try expect("]")
        return try part(.list(items), of: parts, at: place)
    }

    private mutating func map() throws(ExpressionFault) -> Part {
        let place: Int = token.range.lowerBound
        advance()
        var parts: [Part] = []
        var entries: [Syntax.Entry] = []
        while !sees("}") {
            let isOptional = take("?")
            let key = try expression()
            try expect(":")
            let value = try expression()
            parts += [key, value]
            entries.append(
                Syntax.Entry(key: key.syntax, value: value.syntax, isOptional: isOptional))
            guard take(",") else { break }
        }
        try expect("}")
        return try part(.map(entries), of: parts, at: place)
    }
}
