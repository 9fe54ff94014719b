import Base

/// Type-checks an expression as cel-go's `checker` does. The parser hands it each part after that
/// part's operands, so it sees constants before they are folded.
struct TypeChecker {
    typealias Part = Parser.Part

    private let source: [UInt8]
    private let declarations: Declarations
    private var inference: TypeInference
    private var slots: [Int: ExpressionType] = [:]
    /// A variable without a type may have one in Kubernetes, so literals only seem to mix types.
    private let knowsAllVariables: Bool
    /// The elements, keys or values of each literal, which must turn out to have one type.
    private var literals: [(place: Int, elements: [Part])] = []

    /// - Parameter variables: the types of the slots from zero on.
    init(_ source: [UInt8], variables: [ExpressionType?], declarations: Declarations) {
        self.source = source
        self.declarations = declarations
        inference = TypeInference(sourceBytes: source.count)
        knowsAllVariables = !variables.contains(nil)
        for (slot, type) in variables.enumerated() { slots[slot] = type }
    }

    func type(ofSlot slot: Int) -> ExpressionType { slots[slot] ?? .any }

    /// Gives types to the one or two variables of a comprehension.
    mutating func declare(_ first: Int, _ second: Int?, over range: Part) throws(ExpressionFault) {
        let type: ExpressionType = try inference.resolved(range.type)
        guard type.isOpen || type.name == "list" || type.name == "map" else {
            throw fault(
                "expression of type '\(type)' cannot be range of a comprehension "
                    + "(must be list, map, or dynamic)", at: range.place)
        }
        try expect(range, toBe: .any)
        slots[first] = type.name == "list" && second != nil ? .int : type.parameters.first
        if let second { slots[second] = type.parameters.last }
    }

    /// Gives a type to the variable of `optMap` or `optFlatMap`.
    mutating func declare(_ slot: Int, inside optional: Part) throws(ExpressionFault) {
        slots[slot] = try call(".value", [optional.type], at: optional.place)
    }

    /// It is not inlined, so that it adds nothing to the stack frames of the recursive parser.
    @inline(never)
    mutating func type(of syntax: Syntax, _ operands: [Part], at place: Int) throws(ExpressionFault)
        -> ExpressionType
    {
        let types: [ExpressionType] = operands.map(\.type)
        switch syntax {
        case .literal(let value): return .of(literal: value)
        case .variable(let slot): return type(ofSlot: slot)
        case .has: return .bool
        case .message(let type, let name, _): return .object(type, named: name)
        case .binding: throw undeclared("bind", at: place)
        case .member(_, let name, let isOptional):
            let owner: ExpressionType = try inference.resolved(types[0])
            let type: ExpressionType = try field(name, of: owner.content ?? owner, at: place)
            return isOptional || owner.content != nil ? .optional(type) : type
        case .element(_, _, let isOptional):
            return try call(isOptional ? "_[?_]" : "_[_]", types, at: place)
        case .call(let name, _, _):
            let type: ExpressionType = try call(name, types, at: place)
            if name == ".format" { try checkFormat(operands[0], operands[1], at: place) }
            return type
        case .unary(let symbol, _): return try call(symbol == .not ? "!_" : "-_", types, at: place)
        case .binary(let symbol, _, _):
            return try call(symbol == .within ? "@in" : "_\(symbol.rawValue)_", types, at: place)
        case .choice: return try call("_?_:_", types, at: place)
        case .all, .any:
            for operand in operands { try expect(operand, toBe: .bool) }
            return .bool
        case .list(let items):
            return .list(try element(operands, items.map(\.isOptional), at: place))
        case .map(let entries):
            let keys: [Part] = entries.indices.map { operands[2 * $0] }
            let values: [Part] = entries.indices.map { operands[2 * $0 + 1] }
            let key: ExpressionType = try element(keys, [], at: place)
            return .map(try element(values, entries.map(\.isOptional), at: place), by: key)
        case .loop(let loop): return try type(of: loop, operands, at: place)
        case .optionalMap(_, _, _, isFlat: false): return .optional(types[1])
        case .optionalMap(_, _, _, isFlat: true):
            return try call(
                "_?_:_", [.bool, types[1], .optional(inference.newVariable())], at: place)
        }
    }

    /// Checks what depends on the whole expression, and returns its type.
    mutating func finish(_ whole: Part) throws(ExpressionFault) -> ExpressionType {
        for (_, elements) in literals where knowsAllVariables && elements.count > 1 {
            let first: ExpressionType = try inference.resolved(elements[0].type)
            for element in elements
            where try inference.resolved(element.type).description != first.description {
                throw try mismatch(element, first)
            }
        }
        return try inference.resolved(whole.type)
    }

    private mutating func type(of loop: Loop, _ operands: [Part], at place: Int)
        throws(ExpressionFault) -> ExpressionType
    {
        if loop.condition != nil { try expect(operands[1], toBe: .bool) }
        let result: ExpressionType = try inference.resolved(operands[operands.count - 1].type)
        switch loop.kind {
        case .all, .exists, .existsOne: return .bool
        case .filter: return .list(type(ofSlot: loop.first))
        case .map, .transformList: return .list(result)
        case .transformMap: return .map(result, by: type(ofSlot: loop.first))
        case .transformMapEntry: return try call("cel.@mapInsert", [result], at: place)
        case .sortBy:
            return try call(".@sortByAssociatedKeys", [operands[0].type, .list(result)], at: place)
        }
    }

    private mutating func field(_ name: FieldName, of owner: ExpressionType, at place: Int)
        throws(ExpressionFault) -> ExpressionType
    {
        if let fields = owner.fields {
            if let type = fields.type(of: name.unescaped ?? name.text) { return type }
            throw fault("undefined field '\(name.text)'", at: place)
        }
        if owner.name == "map" { return owner.parameters[1] }
        if owner.isOpen, try inference.match([.any], [owner]) { return .any }
        throw fault("type '\(owner)' does not support field selection", at: place)
    }

    private mutating func call(_ name: String, _ arguments: [ExpressionType], at place: Int)
        throws(ExpressionFault) -> ExpressionType
    {
        let isMethod: Bool = name.hasBytePrefix(".")
        let function: String = isMethod ? String(name.dropFirstBytes()) : name
        guard let overloads = declarations.overloads[name] else {
            throw undeclared(function, at: place)
        }
        if let result = try inference.result(of: overloads, arguments) { return result }
        var names: [String] = []
        for argument in arguments.prefix(8) {
            names.append(try inference.resolved(argument).description)
        }
        let receiver: String = isMethod ? names.removeFirst() + "." : ""
        throw fault(
            "found no matching overload for '\(function)' applied to "
                + "'\(receiver)(\(names.joined(separator: ", ")))'", at: place)
    }

    /// - Parameter optionals: for each element, whether it has a question mark.
    private mutating func element(_ parts: [Part], _ optionals: [Bool], at place: Int)
        throws(ExpressionFault) -> ExpressionType
    {
        var elements: [Part] = parts
        for index in optionals.indices where optionals[index] {
            // To match `optional.none()` would bind its content, which other elements determine.
            if parts[index].type.content == nil { try expect(parts[index], toBe: .optional(.any)) }
            elements[index].type = parts[index].type.content ?? .any
        }
        literals.append((place, elements))
        return try inference.common(elements.map(\.type))
    }

    private mutating func checkFormat(_ text: Part, _ arguments: Part, at place: Int)
        throws(ExpressionFault)
    {
        if case .string(let form)? = text.syntax.constant, let list = literals.last,
            list.place == arguments.place
        {
            var types: [ExpressionType] = []
            for element in list.elements { types.append(try inference.resolved(element.type)) }
            if let message = FormatClauses.fault(in: form, for: types) {
                throw fault(message, at: place)
            }
        }
        // The arguments of `format` are the one place where a literal may mix types.
        while let last = literals.last, last.place > place { literals.removeLast() }
    }

    private mutating func expect(_ part: Part, toBe type: ExpressionType) throws(ExpressionFault) {
        guard try inference.match([part.type], [type]) else { throw try mismatch(part, type) }
    }

    private mutating func mismatch(_ part: Part, _ wanted: ExpressionType) throws(ExpressionFault)
        -> ExpressionFault
    {
        let found: ExpressionType = try inference.resolved(part.type)
        return fault("expected type '\(wanted)' but found '\(found)'", at: part.place)
    }

    private func undeclared(_ name: String, at place: Int) -> ExpressionFault {
        fault("undeclared reference to '\(name)' (in container '')", at: place)
    }

    private func fault(_ message: String, at place: Int) -> ExpressionFault {
        ExpressionFault(message, at: place, of: source)
    }
}
