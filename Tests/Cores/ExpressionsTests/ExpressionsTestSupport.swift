import Expressions
import JSON

/// The value of an expression for variables that a test wrote as JSON.
func evaluated(
    _ source: String, _ variables: [String: String] = [:], budget: Int = 1_000_000
) throws -> ExpressionValue {
    let values = try variables.mapValues { ExpressionValue(try JSON(parsing: $0)) }
    let expression = try Expression(source, variables: Set(variables.keys))
    return try expression.evaluate(values, budget: budget)
}

/// What is wrong with an expression, or with its evaluation; nil when nothing is.
func refusal(
    of source: String, _ variables: [String: String] = [:], budget: Int = 1_000_000
) -> ExpressionFault? {
    do {
        _ = try evaluated(source, variables, budget: budget)
        return nil
    } catch {
        return error as? ExpressionFault
    }
}
