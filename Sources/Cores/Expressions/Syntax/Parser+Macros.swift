extension Loop.Kind {
    /// The macro of that name: two have an older and a newer one.
    init?(macro name: String) {
        self.init(rawValue: name == "exists_one" ? "existsOne" : name)
    }

    fileprivate var takesPair: Bool {
        switch self {
        case .transformList, .transformMap, .transformMapEntry: true
        default: false
        }
    }

    fileprivate var mayTakePair: Bool { [.all, .exists, .existsOne].contains(self) }
}

/// What looks like a call, but gives names to values.
extension Parser {
    private mutating func variableName() throws(ExpressionFault) -> String {
        guard case .identifier(let name) = token.kind, !FieldName.reserved.contains(name),
            [.symbol(","), .symbol(")")].contains(token(ahead: 1).kind)
        else { throw fault("argument must be a simple name") }
        advance()
        return name
    }

    /// `has(map.name)`
    mutating func presence() throws(ExpressionFault) -> Part {
        advance()
        let start = token.range.lowerBound
        let operand = try expression()
        try expect(")")
        guard case .member(let map, let name, let isOptional) = operand.syntax,
            !isOptional || checker == nil
        else {
            throw fault("invalid argument to has() macro", at: start)
        }
        return try part(.has(map, name), of: [operand])
    }

    /// `cel.bind(name, value, result)`
    mutating func binding() throws(ExpressionFault) -> Part {
        advance()
        let name = try variableName()
        try expect(",")
        let value = try expression()
        try expect(",")
        let outer = scope
        defer { scope = outer }
        let slot = declare(name, as: value)
        let result = try expression()
        try expect(")")
        return try part(
            .binding(slot, value.syntax, result: result.syntax), of: [value, result])
    }

    /// `optional.optMap(name, result)`
    mutating func optionalMap(of operand: Part, isFlat: Bool) throws(ExpressionFault) -> Part {
        advance()
        let name = try variableName()
        try expect(",")
        let outer = scope
        defer { scope = outer }
        let slot = declare(name, as: operand)
        try checker?.declare(slot, inside: operand)
        let result = try expression()
        try expect(")")
        return try part(
            .optionalMap(operand.syntax, slot, result: result.syntax, isFlat: isFlat),
            of: [operand, result])
    }

    /// `list.all(name, condition)`, and the others.
    mutating func loop(_ kind: Loop.Kind, over range: Part) throws(ExpressionFault) -> Part {
        let place: Int = token.range.lowerBound
        advance()
        let outer = scope
        defer { scope = outer }
        let first = declare(try variableName(), as: range)
        try expect(",")
        var second: Int?
        if kind.takesPair || kind.mayTakePair && token(ahead: 1).kind == .symbol(",") {
            second = declare(try variableName(), as: range)
            try expect(",")
        }
        try checker?.declare(first, second, over: range)
        var parts = [try expression()]
        if ![.all, .exists, .existsOne, .filter, .sortBy].contains(kind), take(",") {
            parts.append(try expression())
        }
        try expect(")")
        var loop = Loop(kind: kind, range: range.syntax, first: first, second: second)
        switch kind {
        case .all, .exists, .existsOne, .filter: loop.condition = parts[0].syntax
        default:
            loop.result = parts.last?.syntax
            if parts.count == 2 { loop.condition = parts[0].syntax }
        }
        return try part(.loop(loop), of: [range] + parts, at: place)
    }
}
