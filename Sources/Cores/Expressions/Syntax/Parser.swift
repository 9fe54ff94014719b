/// Reads an expression by recursive descent. Names are resolved on the way, so that a variable
/// costs an evaluation no search.
struct Parser {
    /// A part that was read, and how deep it nests.
    struct Part {
        var syntax: Syntax
        var height = 1
        var type = ExpressionType.any
        /// The byte of the source at which an error in this part is shown.
        var place: Int

        static func literal(_ value: ExpressionValue, at place: Int) -> Part {
            Part(syntax: .literal(value), type: .of(literal: value), place: place)
        }
    }

    let source: [UInt8]
    private let tokens: [Token]
    private var position = 0
    private var depth = 0
    /// The variables that may be named here, with their slots.
    var scope: [String: Int]
    /// How deep the value of each slot may nest that an evaluation needs. A name stands for all
    /// that was said of it, so that names cannot make what a bound on brackets forbids.
    private var heights: [Int]
    /// The slots that were named.
    private(set) var usedSlots: Set<Int> = []
    /// The fields of variables that were named, by the slots of these.
    private(set) var usedFields: [Int: Set<String>] = [:]
    /// Nil when no variable has a type, and types are not checked.
    var checker: TypeChecker?
    let messages: [MessageType]
    /// The instructions of all patterns that are literals.
    var patternSize = 0

    /// - Parameter variables: those of the slots from zero on.
    init(
        _ source: [UInt8], variables: [String], types: [String: ExpressionType] = [:],
        messages: [MessageType] = []
    ) throws(ExpressionFault) {
        self.source = source
        self.messages = messages
        tokens = try Scanner.tokens(of: source)
        heights = Array(repeating: 1, count: variables.count)
        scope = [:]
        for (slot, name) in variables.enumerated() { scope[name] = slot }
        guard !types.isEmpty else { return }
        checker = TypeChecker(
            source, variables: variables.map { types[$0] },
            declarations: messages.isEmpty ? .standard : .withPatches)
    }

    /// How many slots an evaluation needs.
    var slotCount: Int { heights.count }

    mutating func parse() throws(ExpressionFault) -> Part {
        var part = try expression()
        guard token.kind == .end else {
            throw fault("Syntax error: extraneous input '\(text(of: token))' expecting <EOF>")
        }
        part.type = try checker?.finish(part) ?? part.type
        return part
    }

    var token: Token { tokens[position] }

    /// The token so far ahead, or the last one.
    func token(ahead distance: Int) -> Token { tokens[min(position + distance, tokens.count - 1)] }

    mutating func advance() { if position < tokens.count - 1 { position += 1 } }

    func sees(_ symbol: String) -> Bool { token.kind == .symbol(symbol) }

    /// Takes a symbol when it stands here.
    mutating func take(_ symbol: String) -> Bool {
        guard sees(symbol) else { return false }
        advance()
        return true
    }

    mutating func expect(_ symbol: String) throws(ExpressionFault) {
        guard take(symbol) else {
            throw fault(
                "Syntax error: mismatched input '\(text(of: token))' expecting '\(symbol)'")
        }
    }

    func text(of token: Token) -> String {
        token.kind == .end ? "<EOF>" : String(decoding: source[token.range], as: UTF8.self)
    }

    /// - Parameter offset: nil for the token that stands here.
    func fault(_ message: String, at offset: Int? = nil) -> ExpressionFault {
        ExpressionFault(message, at: offset ?? token.range.lowerBound, of: source)
    }

    /// - Parameter place: nil for the place of the first operand.
    mutating func part(
        _ syntax: Syntax, of parts: [Part], at place: Int? = nil
    ) throws(ExpressionFault) -> Part {
        let height = 1 + parts.reduce(0) { max($0, $1.height) }
        guard height <= ExpressionLimits.depthMax else { throw tooDeep }
        let place: Int = place ?? parts.first?.place ?? 0
        let type: ExpressionType = try checker?.type(of: syntax, parts, at: place) ?? .any
        return Part(syntax: syntax.folded, height: height, type: type, place: place)
    }

    private var tooDeep: ExpressionFault {
        fault("expression recursion limit exceeded: \(ExpressionLimits.depthMax)").asUnknown
    }

    /// The variable that a token names.
    mutating func variable(_ slot: Int, at place: Int) -> Part {
        usedSlots.insert(slot)
        return Part(
            syntax: .variable(slot), height: heights[slot],
            type: checker?.type(ofSlot: slot) ?? .any, place: place)
    }

    mutating func noteField(_ name: String, of operand: Syntax) {
        if case .variable(let slot) = operand { usedFields[slot, default: []].insert(name) }
    }

    /// Gives a variable a slot, and hides one of the same name.
    ///
    /// - Parameter value: what it is, or what it is taken from.
    mutating func declare(_ name: String, as value: Part) -> Int {
        scope[name] = slotCount
        heights.append(value.height)
        return slotCount - 1
    }

    mutating func expression() throws(ExpressionFault) -> Part {
        guard depth < ExpressionLimits.depthMax else { throw tooDeep }
        depth += 1
        defer { depth -= 1 }
        let condition = try disjunction()
        let place: Int = token.range.lowerBound
        guard take("?") else { return condition }
        let then = try disjunction()
        try expect(":")
        let otherwise = try expression()
        return try part(
            .choice(condition.syntax, then: then.syntax, otherwise: otherwise.syntax),
            of: [condition, then, otherwise], at: place)
    }

    private mutating func disjunction() throws(ExpressionFault) -> Part {
        var parts = [try conjunction()]
        while take("||") { parts.append(try conjunction()) }
        return parts.count == 1 ? parts[0] : try part(.any(parts.map(\.syntax)), of: parts)
    }

    private mutating func conjunction() throws(ExpressionFault) -> Part {
        var parts = [try operation(above: 0)]
        while take("&&") { parts.append(try operation(above: 0)) }
        return parts.count == 1 ? parts[0] : try part(.all(parts.map(\.syntax)), of: parts)
    }

    /// Operators that bind tighter than some; those of one kind group from the left.
    private mutating func operation(above precedence: Int) throws(ExpressionFault) -> Part {
        var left = try unary()
        while let symbol = binaryOperator, symbol.precedence > precedence {
            let place = token.range.lowerBound
            advance()
            let right = try operation(above: symbol.precedence)
            left = try part(
                .binary(symbol, left.syntax, right.syntax), of: [left, right], at: place)
        }
        return left
    }

    private var binaryOperator: BinaryOperator? {
        switch token.kind {
        case .symbol(let text): BinaryOperator(rawValue: text)
        case .identifier("in"): .within
        default: nil
        }
    }

    private mutating func unary() throws(ExpressionFault) -> Part {
        if sees("!") { return try repeated("!", .not) }
        guard sees("-") else { return try member() }
        // The sign belongs to the number, or the lowest one could not be written.
        if case .int(let size) = token(ahead: 1).kind {
            guard size <= Int64.min.magnitude else { throw fault("invalid int literal") }
            let place: Int = token.range.lowerBound
            advance()
            advance()
            return try members(of: .literal(.int(Int64(truncatingIfNeeded: 0 &- size)), at: place))
        }
        return try repeated("-", .negative)
    }

    /// Two of the same cancel each other out.
    private mutating func repeated(
        _ symbol: String, _ meaning: UnaryOperator
    ) throws(ExpressionFault) -> Part {
        let place: Int = token.range.lowerBound
        var count = 0
        while take(symbol) { count += 1 }
        let operand = try member()
        return count.isMultiple(of: 2)
            ? operand : try part(.unary(meaning, operand.syntax), of: [operand], at: place)
    }
}
