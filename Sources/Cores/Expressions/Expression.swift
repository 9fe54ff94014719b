package import Base

/// An expression of the Common Expression Language, as rules of custom resources and admission
/// policies have them. It is read once and evaluated for every write.
package struct Expression: Sendable {
    /// The variables that it names. A rule that names `oldSelf` is one about changes.
    package let variables: Set<String>
    /// The fields that it names directly behind a variable, such as `limit` in `params.limit`.
    package let fields: [String: Set<String>]
    /// What is known of its value before there is one.
    package let type: ExpressionType
    private let syntax: Syntax
    /// All variables that it might name, in the order of their slots.
    private let names: [String]
    private let usedSlots: [Int]
    private let slotCount: Int

    /// - Parameters:
    ///   - variables: the names that the expression may use, such as `self`.
    ///   - types: what is known of the variables. An expression that does not fit is refused;
    ///     without any, evaluation finds out.
    ///   - messages: the types of messages that it may make.
    package init(
        _ source: String, variables: Set<String>, types: [String: ExpressionType] = [:],
        messages: [MessageType] = []
    ) throws(ExpressionFault) {
        let count = source.unicodeScalars.count
        guard count <= ExpressionLimits.sourceMax else {
            throw ExpressionFault(
                .refused,
                "expression code point size exceeds limit: size: \(count), "
                    + "limit \(ExpressionLimits.sourceMax)")
        }
        names = variables.sorted()
        var parser = try Parser(
            Array(source.utf8), variables: names, types: types, messages: messages)
        let whole = try parser.parse()
        syntax = whole.syntax
        type = whole.type
        usedSlots = names.indices.filter(parser.usedSlots.contains)
        slotCount = parser.slotCount
        self.variables = Set(usedSlots.map { [names] in names[$0] })
        var fields: [String: Set<String>] = [:]
        for slot in usedSlots { fields[names[slot]] = parser.usedFields[slot] }
        self.fields = fields
    }

    /// Words that can name no variable.
    package static var reservedWords: Set<String> { FieldName.reserved }

    /// Such as `string`; nil where the type is not known.
    package var typeName: String? { type.isOpen ? nil : type.description }

    /// The worst-case cost of one evaluation in Kubernetes' units, at most 2^64.
    package func estimatedCost(_ variables: [String: SchemaBounds]) -> Double {
        var estimator: CostEstimator = CostEstimator(variables: names.map { variables[$0] })
        return estimator.cost(of: syntax)
    }

    /// The value for some values of the variables. One that is missing is a fault only where the
    /// expression needs it.
    ///
    /// - Parameter budget: the steps that it may take.
    package func evaluate(
        _ variables: [String: ExpressionValue], budget: Int = ExpressionLimits.budget
    ) throws(ExpressionFault) -> ExpressionValue {
        var budget = budget
        return try evaluate(variables, spending: &budget)
    }

    /// - Parameter budget: the steps that this expression and those after it may take; what is left
    ///   of them when this returns. Something is when the expression alone would take too many.
    package func evaluate(
        _ variables: [String: ExpressionValue], spending budget: inout Int, zones: TimeZones = .utc
    ) throws(ExpressionFault) -> ExpressionValue {
        var slots = [ExpressionValue?](repeating: nil, count: slotCount)
        for slot in usedSlots { slots[slot] = variables[names[slot]] }
        let granted = min(budget, ExpressionLimits.budgetOfOne)
        var evaluation = Evaluation(slots: slots, names: names, budget: granted, zones: zones)
        defer { budget -= granted - evaluation.meter.remaining }
        let value = try evaluation.value(of: syntax)
        try value.expectDepth(atMost: ExpressionLimits.depthMax, &evaluation.meter)
        return value
    }
}
