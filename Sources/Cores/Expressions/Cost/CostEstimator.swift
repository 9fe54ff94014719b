/// Estimates the worst-case cost of an expression in Kubernetes' units (cel-go's `checker/cost.go`
/// and `k8s.io/apiserver/pkg/cel/library/cost.go`).
///
/// The estimate errs low, so that a CRD which Kubernetes accepts is accepted here. A size that
/// cannot be traced to the schema or a literal counts as zero; Kubernetes takes it as unbounded.
/// The one exception is a call on constants that the parser folded into a list, such as
/// `'a,b'.split(',')`: it counts as a list literal, which can be a few units more.
struct CostEstimator {
    /// What it costs to compute a value, and what is known of the value.
    private struct Estimate {
        var cost: Double = 0
        var kind: SchemaBounds.Kind = .unknown
        var size: Double = 0
        var bounds: SchemaBounds?

        static func of(_ bounds: SchemaBounds?, cost: Double = 0) -> Estimate {
            Estimate(
                cost: cost, kind: bounds?.kind ?? .unknown, size: bounds?.sizeMax ?? 0,
                bounds: bounds)
        }

        static func scalar(cost: Double) -> Estimate {
            Estimate(cost: cost, kind: .scalar, size: 1)
        }

        /// The cost of reading a string of this size once.
        var scan: Double { CostEstimator.scan(size) }
    }

    /// Costs and sizes stop here, so that no product becomes infinite.
    private static let ceiling: Double = 0x1p64

    private let variableCount: Int
    private var slots: [Int: SchemaBounds] = [:]
    /// The slot of each use of a loop variable so far.
    private var localUses: [Int] = []

    /// - Parameter variables: the bounds of the slots from zero on.
    init(variables: [SchemaBounds?]) {
        variableCount = variables.count
        for (slot, bounds) in variables.enumerated() { slots[slot] = bounds }
    }

    mutating func cost(of syntax: Syntax) -> Double { estimate(syntax).cost }

    private static func scan(_ size: Double) -> Double { (size * 0.1).rounded(.up) }

    private mutating func sum(_ parts: [Syntax]) -> Double {
        parts.reduce(0) { $0 + cost(of: $1) }
    }

    private mutating func estimate(_ syntax: Syntax) -> Estimate {
        var result: Estimate = unclamped(syntax)
        result.cost = min(result.cost, Self.ceiling)
        result.size = min(result.size, Self.ceiling)
        return result
    }

    private mutating func unclamped(_ syntax: Syntax) -> Estimate {
        switch syntax {
        case .literal(let value): return Self.literal(value)
        case .variable(let slot):
            if slot >= variableCount { localUses.append(slot) }
            return .of(slots[slot], cost: 1)
        case .member(let owner, let name, isOptional: false):
            return Self.member(name, of: estimate(owner))
        case .member(let owner, _, isOptional: true): return Estimate(cost: cost(of: owner) + 1)
        case .has(let owner, _): return .scalar(cost: cost(of: owner))
        case .element(let owner, let index, let isOptional):
            let owner: Estimate = estimate(owner)
            return .of(
                isOptional ? nil : owner.bounds?.element, cost: owner.cost + cost(of: index) + 1)
        case .call(let name, _, let arguments):
            let operands: [Estimate] = arguments.map { estimate($0) }
            var result: Estimate = Self.call(name, operands)
            result.cost += operands.reduce(0) { $0 + $1.cost }
            return result
        case .unary(.negative, .literal): return .scalar(cost: 0)
        case .unary(_, let operand): return .scalar(cost: cost(of: operand) + 1)
        case .binary(let symbol, let left, let right):
            return Self.binary(symbol, estimate(left), estimate(right))
        case .all(let parts), .any(let parts): return .scalar(cost: sum(parts))
        case .choice(let condition, let then, let otherwise):
            let (first, second): (Estimate, Estimate) = (estimate(then), estimate(otherwise))
            return Estimate(
                cost: cost(of: condition) + max(first.cost, second.cost), kind: first.kind,
                size: max(first.size, second.size))
        case .list(let items):
            return Estimate(
                cost: 10 + sum(items.map(\.value)), kind: .list, size: Double(items.count))
        case .map(let entries), .message(_, _, let entries):
            let parts: [Syntax] = entries.flatMap { [$0.key, $0.value] }
            return Estimate(cost: 30 + sum(parts), kind: .map, size: Double(entries.count))
        case .loop(let loop): return estimate(loop)
        case .binding(_, let value, let result), .optionalMap(let value, _, let result, _):
            return Estimate(cost: sum([value, result]))
        }
    }

    private mutating func estimate(_ loop: Loop) -> Estimate {
        let rangeStart: Int = localUses.count
        let range: Estimate = estimate(loop.range)
        // Keys and indices count as empty.
        if loop.second != nil || range.kind == .list {
            slots[loop.second ?? loop.first] = range.bounds?.element
        }
        let bodyStart: Int = localUses.count
        let body: Double = sum([loop.condition, loop.result].compactMap { $0 })
        // In `a.all(x, x.b.all(y, x.c == y))`, cel-go can take the size of `x.c` for that of `x.b`,
        // because their paths share storage. Kubernetes then accepts what it would not otherwise.
        let isUncertain: Bool =
            bodyStart > rangeStart && localUses[bodyStart...].contains { $0 < loop.first }
        let count: Double = isUncertain ? 0 : range.size
        // The overhead is that of the comprehension to which the macro expands.
        let (once, each, kind): (Double, Double, SchemaBounds.Kind) =
            switch loop.kind {
            case .all: (1, 3, .scalar)
            case .exists: (1, 4, .scalar)
            case .existsOne: (2, 2, .scalar)
            case .filter: (11, 13, .list)
            case .map, .transformList, .sortBy: (11, 12, .list)
            case .transformMap, .transformMapEntry: (31, 2, .map)
            }
        return Estimate(
            cost: range.cost + once + count * (each + body), kind: kind,
            size: kind == .scalar ? 1 : count)
    }

    private static func literal(_ value: ExpressionValue) -> Estimate {
        switch value {
        case .string(let text): Estimate(kind: .string, size: Double(text.unicodeScalars.count))
        case .bytes(let bytes): Estimate(kind: .string, size: Double(bytes.count))
        case .list(let list): Estimate(cost: 10, kind: .list, size: Double(list.count))
        case .bool, .int, .uint, .double, .duration, .timestamp: .scalar(cost: 0)
        default: Estimate()
        }
    }

    private static func member(_ name: FieldName, of owner: Estimate) -> Estimate {
        guard owner.kind == .object || owner.kind == .map else { return Estimate(cost: owner.cost) }
        let field: SchemaBounds? = owner.bounds?.properties[name.unescaped ?? name.text]
        return .of(field ?? owner.bounds?.element, cost: owner.cost + 1)
    }

    private static func binary(_ symbol: BinaryOperator, _ left: Estimate, _ right: Estimate)
        -> Estimate
    {
        let operands: Double = left.cost + right.cost
        let isScalar: Bool = left.kind == .scalar || right.kind == .scalar
        switch symbol {
        case .equal, .unequal: return .scalar(cost: operands + min(left.scan, right.scan))
        case .less, .lessOrEqual, .greater, .greaterOrEqual:
            return .scalar(cost: operands + (isScalar ? 1 : min(left.scan, right.scan)))
        case .within:
            return .scalar(cost: operands + (right.kind == .list ? right.size : min(right.size, 1)))
        case .plus where !isScalar:
            let kind: SchemaBounds.Kind = left.kind == .unknown ? right.kind : left.kind
            let size: Double = left.size + right.size
            return Estimate(
                cost: operands + (kind == .string ? scan(size) : min(size, 1)), kind: kind,
                size: size)
        case .plus, .minus, .times, .divided, .modulo: return .scalar(cost: operands + 1)
        }
    }

    /// The cost of a call without that of its operands, of which a receiver is the first.
    private static func call(_ name: String, _ operands: [Estimate]) -> Estimate {
        let first: Estimate = operands.first ?? Estimate()
        let second: Estimate = operands.dropFirst().first ?? Estimate()
        switch name {
        case "size", ".size": return .scalar(cost: 1)
        case ".startsWith", ".endsWith": return .scalar(cost: second.scan)
        case ".contains": return .scalar(cost: first.scan * second.scan)
        case ".matches", ".find", ".findAll":
            return Estimate(cost: scan(first.size + 1) * (second.size / 4).rounded(.up))
        case ".lowerAscii", ".upperAscii", ".substring", ".trim":
            return Estimate(cost: first.scan, kind: .string, size: first.size)
        case ".replace":
            return Estimate(cost: scan(2 * first.size), kind: .string, size: first.size)
        case ".split":
            let size: Double = operands.count == 2 ? first.size : 0
            return Estimate(cost: scan(2 * first.size), kind: .list, size: size)
        case ".join":
            let elements: Double = first.size * (first.bounds?.element?.sizeMax ?? 0)
            let size: Double = elements + max(first.size - 1, 0) * second.size
            return Estimate(cost: scan(size), kind: .string, size: size)
        case ".isSorted", ".sum", ".min", ".max", ".indexOf", ".lastIndexOf":
            guard first.kind == .list else { return Estimate(cost: first.scan) }
            let element: Estimate = .of(first.bounds?.element)
            return Estimate(cost: first.size * (element.kind == .string ? 1 + element.scan : 1))
        case ".sort", ".distinct":
            return Estimate(cost: 11 + 2 * first.size * first.size, kind: .list, size: first.size)
        case "sets.contains", "sets.intersects": return .scalar(cost: 1 + first.size * second.size)
        case "sets.equivalent": return .scalar(cost: 1 + 2 * first.size * second.size)
        case "url", "ip", "isIP", "ip.isCanonical", "cidr", "isCIDR", "quantity", "isQuantity",
            "semver", "isSemver", "strings.quote", ".format":
            return Estimate(cost: first.scan)
        case ".validate": return Estimate(cost: 32 * second.scan)
        // Between bytes and strings they scan their operand, which is free if it is empty.
        case "bytes", "string": return Estimate(cost: min(first.scan, 1))
        default: return Estimate(cost: 1)
        }
    }
}
