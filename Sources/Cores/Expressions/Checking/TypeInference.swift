/// Infers the type variables of one expression by unification. It must agree with cel-go's
/// `checker/types.go` also where that gives `dyn`, because a rule of that type is rejected.
struct TypeInference {
    private static let typeSizeMax: Int = 2_048
    private static let tooComplex: ExpressionFault = ExpressionFault(
        .unknown, "the types of the expression are too complex")

    private var bindings: [ExpressionType?] = []
    /// The earlier values of the bindings that the current match has changed.
    private var trail: [(variable: Int, binding: ExpressionType?)] = []
    private var stepsLeft: Int
    private var depth: Int = 0

    /// The work is bounded, because each `.map(x, {x: x})` doubles the size of a type.
    init(sourceBytes: Int) { stepsLeft = 2_000 + 20 * sourceBytes }

    mutating func newVariable() -> ExpressionType {
        bindings.append(nil)
        return ExpressionType("dyn", variable: bindings.count - 1)
    }

    /// The type of a call: `dyn` if overloads with different results match, and nil if none does.
    mutating func result(of overloads: [Signature], _ arguments: [ExpressionType])
        throws(ExpressionFault) -> ExpressionType?
    {
        var result: ExpressionType?
        for overload in overloads where overload.parameters.count == arguments.count {
            let signature: Signature =
                overload.isGeneric
                ? overload.instantiated([newVariable(), newVariable()]) : overload
            guard try match(arguments, signature.parameters) else { continue }
            let type: ExpressionType = try resolved(signature.result)
            result = result == nil || result == type ? type : .any
        }
        return result
    }

    /// The type of the elements of a list or map literal.
    mutating func common(_ types: [ExpressionType]) throws(ExpressionFault) -> ExpressionType {
        var common: ExpressionType = types.first ?? newVariable()
        for type in types.dropFirst() {
            guard try match([common], [type]) else { return .any }
            if !Self.covers(common, type) { common = type }
        }
        return common
    }

    /// Unifies the types pair by pair. A failure leaves no variable bound.
    mutating func match(_ given: [ExpressionType], _ wanted: [ExpressionType])
        throws(ExpressionFault) -> Bool
    {
        trail.removeAll(keepingCapacity: true)
        if try unify(given, wanted) { return true }
        for (variable, binding) in trail.reversed() { bindings[variable] = binding }
        return false
    }

    /// The type with all that has been inferred so far.
    mutating func resolved(_ type: ExpressionType) throws(ExpressionFault) -> ExpressionType {
        try descend()
        defer { depth -= 1 }
        if let variable = type.variable, let binding = bindings[variable] {
            return try resolved(binding)
        }
        var parameters: [ExpressionType] = []
        for parameter in type.parameters { parameters.append(try resolved(parameter)) }
        let result: ExpressionType =
            parameters.isEmpty ? type : ExpressionType(type.name, parameters)
        guard result.size <= Self.typeSizeMax else { throw Self.tooComplex }
        return result
    }

    private mutating func descend() throws(ExpressionFault) {
        guard stepsLeft > 0, depth < ExpressionLimits.depthMax else { throw Self.tooComplex }
        stepsLeft -= 1
        depth += 1
    }

    private mutating func unify(_ given: [ExpressionType], _ wanted: [ExpressionType])
        throws(ExpressionFault) -> Bool
    {
        for (left, right) in zip(given, wanted) where try !unify(left, right) { return false }
        return true
    }

    private mutating func unify(_ given: ExpressionType, _ wanted: ExpressionType)
        throws(ExpressionFault) -> Bool
    {
        try descend()
        defer { depth -= 1 }
        if let variable = wanted.variable {
            if try bind(variable, to: given) { return true }
            if bindings[variable] != nil { return false }
        }
        if let variable = given.variable { return try bind(variable, to: wanted) }
        guard wanted.variable == nil else { return false }
        if given == .any || wanted == .any { return true }
        if given == .null || wanted == .null { return given.isNullable && wanted.isNullable }
        guard given.name == wanted.name else { return false }
        // Any two types can be compared as values, as in `type(self) == string`.
        return given.name == "type" ? true : try unify(given.parameters, wanted.parameters)
    }

    /// A variable that is bound already takes the more general of the two types.
    private mutating func bind(_ variable: Int, to type: ExpressionType) throws(ExpressionFault)
        -> Bool
    {
        guard type.variable != variable else { return true }
        let earlier: ExpressionType? = bindings[variable]
        if let earlier {
            guard try unify(type, earlier) else { return false }
            guard Self.covers(type, earlier) else { return true }
        }
        guard try !occurs(variable, in: type) else { return earlier != nil }
        trail.append((variable, bindings[variable]))
        bindings[variable] = type
        return true
    }

    private mutating func occurs(_ variable: Int, in type: ExpressionType) throws(ExpressionFault)
        -> Bool
    {
        try descend()
        defer { depth -= 1 }
        if type.variable == variable { return true }
        if let other = type.variable, let binding = bindings[other] {
            return try occurs(variable, in: binding)
        }
        for parameter in type.parameters where try occurs(variable, in: parameter) { return true }
        return false
    }

    /// Whether the first type is at least as general as the second.
    private static func covers(_ first: ExpressionType, _ second: ExpressionType) -> Bool {
        guard !first.isOpen else { return true }
        guard first.name == second.name else { return false }
        return first.name == "type" || zip(first.parameters, second.parameters).allSatisfy(covers)
    }
}
