package import Base
package import Expressions
import JSON

/// What expressions see of one write, and what they may still cost.
package struct AdmissionScope: Sendable {
    /// What is seen, by its name.
    var values: [String: ExpressionValue]
    package var budget = ExpressionLimits.budget
    private let variables: [AdmissionPolicy.Variable]
    private let zones: TimeZones
    /// The variables that have been asked for.
    private var settled: Set<Int> = []
    private var composed = ExpressionMap()
    /// What to say instead of that a variable is not there.
    private var faults: [String: String] = [:]

    /// The steps for all validations of one binding (Kubernetes' `RuntimeCELCostBudget`).
    static let bindingBudget: Int = 10_000_000

    package init(
        _ values: [String: ExpressionValue], variables: [AdmissionPolicy.Variable] = [],
        zones: TimeZones
    ) {
        self.zones = zones
        self.values = values
        self.variables = variables
        if !variables.isEmpty { self.values["variables"] = .map(composed) }
    }

    /// The value of an expression. A fault is worded as Kubernetes words it.
    mutating func value(
        of expression: AdmissionExpression
    ) throws(ExpressionFault) -> ExpressionValue {
        let read: Expression
        do throws(ExpressionFault) {
            read = try expression.expression.get()
        } catch {
            throw ExpressionFault(
                error.kind, "compilation error: compilation failed: \(error.message)")
        }
        try settle(expression.variables)
        do throws(ExpressionFault) {
            return try read.evaluate(values, spending: &budget, zones: zones)
        } catch {
            guard error.kind != .exhausted || budget > 0 else { throw Self.exhausted }
            throw ExpressionFault(
                .failed,
                "expression '\(expression.source)' resulted in error: "
                    + (faults[error.message] ?? error.message))
        }
    }

    /// Takes the steps for reading a whole document, changing and comparing it.
    mutating func charge(_ document: JSON) throws(ExpressionFault) {
        budget -= document.valueCount
        guard budget > 0 else { throw Self.exhausted }
    }

    private static let exhausted = ExpressionFault(
        .exhausted,
        "validation failed due to running out of cost budget, no further validation rules will "
            + "be run")

    /// Gives the named variables their values, and those before them that these name. One without
    /// a value is a fault only where an expression comes to need it.
    private mutating func settle(_ names: Set<String>) throws(ExpressionFault) {
        guard !names.isEmpty else { return }
        var names = names
        var open: [Int] = []
        for index in variables.indices.reversed()
        where names.contains(variables[index].name) && settled.insert(index).inserted {
            open.append(index)
            names.formUnion(variables[index].expression.variables)
        }
        for index in open.reversed() {
            let variable = variables[index]
            do throws(ExpressionFault) {
                let value = try variable.expression.expression.get()
                    .evaluate(values, spending: &budget, zones: zones)
                composed.set(.string(variable.name), value)
                values["variables"] = .map(composed)
            } catch {
                guard error.kind != .exhausted || budget > 0 else { throw Self.exhausted }
                let isRead = error.kind == .failed || error.kind == .exhausted
                faults["no such key: \(variable.name)"] =
                    "composited variable \"\(variable.name)\" fails to "
                    + "\(isRead ? "evaluate" : "compile"): "
                    + (faults[error.message] ?? error.message)
            }
        }
    }
}

extension JSON {
    /// How many values it holds, itself included.
    fileprivate var valueCount: Int {
        switch self {
        case .array(let elements): elements.reduce(1) { $0 + $1.valueCount }
        case .object(let members): members.reduce(1) { $0 + $1.value.valueCount }
        default: 1
        }
    }
}
