import Base

/// One evaluation of an expression. It recurses as deep as the parser let the expression nest.
struct Evaluation {
    /// The variables. One that is not given has no value.
    var slots: [ExpressionValue?]
    private let names: [String]
    var meter: Meter
    private let zones: TimeZones

    init(slots: [ExpressionValue?], names: [String], budget: Int, zones: TimeZones) {
        self.zones = zones
        self.slots = slots
        self.names = names
        meter = Meter(budget: budget)
    }

    mutating func value(of syntax: Syntax) throws(ExpressionFault) -> ExpressionValue {
        try meter.charge(1)
        switch syntax {
        case .literal(let value): return value
        case .variable(let slot): return try variable(slot)
        case .member(let target, let name, let isOptional):
            return try value(of: target).member(name, isOptional: isOptional)
        case .has(let target, let name): return .bool(try value(of: target).has(name))
        case .element(let target, let index, let isOptional):
            let target = try value(of: target)
            if case .optional(nil) = target { return target }
            return try target.element(try value(of: index), isOptional: isOptional)
        case .call(let name, let functions, let arguments):
            return try call(name, functions, arguments)
        case .unary(let symbol, let operand): return try value(of: operand).applying(symbol)
        case .binary(let symbol, let left, let right): return try binary(symbol, left, right)
        case .all(let operands): return .bool(try decide(operands, stopAt: false))
        case .any(let operands): return .bool(try decide(operands, stopAt: true))
        case .choice(let condition, let then, let otherwise):
            return try value(of: isTrue(condition) ? then : otherwise)
        case .list(let items): return try list(items)
        case .map(let entries): return .map(try map(entries))
        case .message(let type, let name, let fields):
            return .message(try ExpressionMessage(type, named: name, try map(fields)))
        case .loop(let loop): return try run(loop)
        case .binding(let slot, let bound, let result):
            slots[slot] = try value(of: bound)
            return try value(of: result)
        case .optionalMap(let target, let slot, let result, let isFlat):
            return try optionalMap(target, slot, result, isFlat: isFlat)
        }
    }

    private func variable(_ slot: Int) throws(ExpressionFault) -> ExpressionValue {
        if let value = slots[slot] { return value }
        throw ExpressionFault(.failed, "no such attribute(s): \(names[slot])")
    }

    func isTrue(_ value: ExpressionValue) throws(ExpressionFault) -> Bool {
        guard case .bool(let isTrue) = value else { throw .noOverload }
        return isTrue
    }

    mutating func isTrue(_ condition: Syntax) throws(ExpressionFault) -> Bool {
        try isTrue(try value(of: condition))
    }

    /// `&&` and `||`. One operand may decide, and then a fault of another does not matter.
    private mutating func decide(
        _ operands: [Syntax], stopAt decision: Bool
    ) throws(ExpressionFault) -> Bool {
        var fault: ExpressionFault?
        for operand in operands {
            do {
                if try isTrue(operand) == decision { return decision }
            } catch {
                guard error.kind != .exhausted else { throw error }
                fault = fault ?? error
            }
        }
        if let fault { throw fault }
        return !decision
    }

    private mutating func call(
        _ name: String, _ functions: [Function], _ operands: [Syntax]
    ) throws(ExpressionFault) -> ExpressionValue {
        var arguments: [ExpressionValue] = []
        arguments.reserveCapacity(operands.count)
        for operand in operands {
            let argument = try value(of: operand)
            try meter.charge(bytes: argument.length)
            if arguments.isEmpty, name == ".or" || name == ".orValue" {
                // cel-go takes a plain value for one that is present, and then does not evaluate
                // the alternative. Published policies rely on both.
                guard case .optional(let content) = argument else { return argument }
                if let content { return name == ".or" ? argument : content }
            }
            arguments.append(argument)
        }
        try applyNamedZone(&arguments)
        for function in functions {
            if let value = try function.body(arguments, &meter) { return value }
        }
        throw .noOverload
    }

    /// The library knows only fixed offsets, so `time.getHours('Europe/Berlin')` gets local time.
    @inline(never)
    private mutating func applyNamedZone(
        _ arguments: inout [ExpressionValue]
    ) throws(ExpressionFault) {
        guard arguments.count == 2, case .timestamp(let time) = arguments[0],
            case .string(let name) = arguments[1], name != "UTC", !name.containsBytes(":")
        else { return }
        // Each lookup reads a file.
        try meter.charge(1_000)
        guard let rules = name.isEmpty ? .utc : zones[name] else { return }
        arguments = [.timestamp(time + .seconds(rules.period(at: time.seconds).offset)), "UTC"]
    }

    private mutating func optionalMap(
        _ target: Syntax, _ slot: Int, _ result: Syntax, isFlat: Bool
    ) throws(ExpressionFault) -> ExpressionValue {
        guard case .optional(let content) = try value(of: target) else { throw .noOverload }
        guard let content else { return .optional(nil) }
        slots[slot] = content
        let value = try value(of: result)
        return isFlat ? value : .optional(value)
    }

    private mutating func list(_ items: [Syntax.Item]) throws(ExpressionFault) -> ExpressionValue {
        var values: [ExpressionValue] = []
        values.reserveCapacity(items.count)
        for item in items {
            let value = try value(of: item.value)
            guard item.isOptional else {
                values.append(value)
                continue
            }
            guard case .optional(let content) = value else { throw .noOverload }
            if let content { values.append(content) }
        }
        return .list(ExpressionList(values))
    }

    private mutating func map(
        _ entries: [Syntax.Entry]
    ) throws(ExpressionFault) -> ExpressionMap {
        var map = ExpressionMap()
        for entry in entries {
            let key = try value(of: entry.key)
            var value = try value(of: entry.value)
            if entry.isOptional {
                guard case .optional(let content) = value else { throw .noOverload }
                guard let content else { continue }
                value = content
            }
            if !map.replace(key, value) { try map.add(key, value) }
        }
        return map
    }
}
