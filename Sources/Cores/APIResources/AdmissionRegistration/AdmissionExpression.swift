package import Expressions

/// An expression about a write. One that cannot be read is a fault when its value is asked for.
package struct AdmissionExpression: Sendable {
    let source: String
    let expression: Result<Expression, ExpressionFault>

    package init(_ source: String, naming names: Names) {
        self.source = source
        expression = Result { () throws(ExpressionFault) in
            try Expression(
                source, variables: names.all,
                messages: names.hasPatches ? MessageType.ofPatches : [])
        }
    }

    /// What expressions may name besides the write itself.
    package struct Names {
        package var hasParams = false
        package var hasVariables = false
        var hasAuthorizer = true
        /// Whether it may make the messages that change documents.
        var hasPatches = false

        package init(
            hasParams: Bool = false, hasVariables: Bool = false, hasAuthorizer: Bool = true,
            hasPatches: Bool = false
        ) {
            self.hasParams = hasParams
            self.hasVariables = hasVariables
            self.hasAuthorizer = hasAuthorizer
            self.hasPatches = hasPatches
        }

        package var all: Set<String> {
            var names: Set = ["object", "oldObject", "request", "namespaceObject"]
            if hasParams { names.insert("params") }
            if hasVariables { names.insert("variables") }
            if hasAuthorizer { names.insert("authorizer") }
            return names
        }
    }

    /// The policy's variables that it names.
    var variables: Set<String> {
        guard case .success(let expression) = expression else { return [] }
        return expression.fields["variables"] ?? []
    }

    /// Set when it exceeds podmesh's limits, or is stored and calls an unknown function.
    var unknownPart: ExpressionFault? {
        guard case .failure(let fault) = expression, fault.kind == .unknown else { return nil }
        return fault
    }
}

/// Expressions that must all be true of a write, or nobody is asked about it (`matchConditions`).
package struct MatchConditions: Sendable {
    private let expressions: [AdmissionExpression]
    /// Whether a condition without a value is taken for a false one.
    private let mayFail: Bool

    package init(_ list: [AdmissionExpression], mayFail: Bool) {
        expressions = list
        self.mayFail = mayFail
    }

    package var isEmpty: Bool { expressions.isEmpty }
    var unknownParts: [ExpressionFault?] { expressions.map(\.unknownPart) }

    /// One false condition decides, whatever the others come to.
    package func hold(in scope: inout AdmissionScope) throws(ExpressionFault) -> Bool {
        var faults: [ExpressionFault] = []
        for expression in expressions {
            do throws(ExpressionFault) {
                if try scope.value(of: expression).bool == false { return false }
            } catch {
                faults.append(error)
                if error.kind == .exhausted { break }
            }
        }
        guard let first = faults.first else { return true }
        guard !mayFail else { return false }
        guard faults.count > 1 else { throw first }
        throw ExpressionFault(
            .failed, "[" + faults.map(\.message).joined(separator: ", ") + "]")
    }
}
