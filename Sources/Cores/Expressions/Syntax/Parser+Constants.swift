import Patterns

/// What is known of an expression before it is evaluated.
extension Parser {
    /// A call of functions that were found by their name and number of arguments.
    ///
    /// - Parameter place: where the first argument in brackets stands.
    mutating func resolved(
        _ name: String, _ functions: [Function], _ arguments: [Syntax], at place: Int
    ) throws(ExpressionFault) -> Syntax {
        if let function = PatternFunction(name), case .string(let source)? = arguments[1].constant {
            let pattern = try pattern(source, of: function, at: place)
            patternSize += pattern.size
            guard patternSize <= ExpressionLimits.patternSizeMax else {
                throw fault("the regular expressions are too large together", at: place).asUnknown
            }
            let overload: Function = function.overload(pattern, argumentCount: arguments.count)
            return .call(name: name, [overload], arguments)
        }
        let values = arguments.compactMap(\.constant)
        if values.count == arguments.count, !values.isEmpty {
            // A large value is better made when it is needed.
            var meter = Meter(budget: 1_000)
            for function in functions {
                if let value = try? function.body(values, &meter) { return .literal(value) }
            }
            // cel-go converts constants when it makes a program, and fails if it cannot.
            let isConversion: Bool = ["bool", "double", "int", "uint"].contains(name)
            if ["duration", "timestamp"].contains(name) || isConversion && checker != nil,
                case .string = values[0]
            {
                throw fault("invalid \(name) argument", at: place)
            }
        }
        return .call(name: name, functions, arguments)
    }

    private func pattern(
        _ source: String, of function: PatternFunction, at place: Int
    ) throws(ExpressionFault) -> Pattern {
        do throws(PatternFault) {
            return try Pattern(source)
        } catch {
            let fault = fault(
                function == .matches ? "invalid matches argument" : error.description, at: place)
            let isTooMuch = error.reason == .tooLarge || error.reason == .tooDeep
            throw isTooMuch ? fault.asUnknown : fault
        }
    }
}

extension Syntax {
    var constant: ExpressionValue? {
        guard case .literal(let value) = self else { return nil }
        return value
    }

    /// A list of constants is one itself, and is not made anew for each evaluation.
    var folded: Syntax {
        guard case .list(let items) = self else { return self }
        let values = items.compactMap { $0.isOptional ? nil : $0.value.constant }
        return values.count == items.count ? .literal(.list(ExpressionList(values))) : self
    }
}
