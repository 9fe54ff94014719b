import Base

/// How one value compares to another.
enum ValueOrder: Sendable {
    case less, equal, greater
    /// One of them is no number.
    case unordered

    init<Value: Comparable>(_ left: Value, _ right: Value) {
        self = left < right ? .less : left == right ? .equal : left > right ? .greater : .unordered
    }

    var reversed: ValueOrder {
        switch self {
        case .less: .greater
        case .greater: .less
        case .equal, .unordered: self
        }
    }
}

extension ExpressionValue {
    /// Numbers of all types compare by their size; nil for values that have no order.
    func order(to other: ExpressionValue) -> ValueOrder? {
        switch (self, other) {
        case (.int(let left), .int(let right)): ValueOrder(left, right)
        case (.string(let left), .string(let right)): Self.order(left, right)
        case (.bool(let left), .bool(let right)): ValueOrder(left ? 1 : 0, right ? 1 : 0)
        case (.bytes(let left), .bytes(let right)):
            left == right ? .equal : left.lexicographicallyPrecedes(right) ? .less : .greater
        case (.timestamp(let left), .timestamp(let right)): ValueOrder(left, right)
        case (.duration(let left), .duration(let right)): ValueOrder(left, right)
        default: numericOrder(to: other)
        }
    }

    private func numericOrder(to other: ExpressionValue) -> ValueOrder? {
        switch (self, other) {
        case (.uint(let left), .uint(let right)): ValueOrder(left, right)
        case (.double(let left), .double(let right)): ValueOrder(left, right)
        case (.int(let left), .uint(let right)):
            left < right ? .less : left == right ? .equal : .greater
        // cel-go rounds, too.
        case (.int(let left), .double(let right)): ValueOrder(Double(left), right)
        case (.uint(let left), .double(let right)): ValueOrder(Double(left), right)
        case (.uint, .int), (.double, .int), (.double, .uint):
            other.numericOrder(to: self)?.reversed
        default: nil
        }
    }

    /// By code points, as Go compares strings, and not by what looks the same.
    private static func order(_ left: String, _ right: String) -> ValueOrder {
        if left.utf8.elementsEqual(right.utf8) { return .equal }
        return left.utf8.lexicographicallyPrecedes(right.utf8) ? .less : .greater
    }

    /// Values of different types differ; numbers are equal when their sizes are.
    func isEqual(to other: ExpressionValue, _ meter: inout Meter) throws(ExpressionFault) -> Bool {
        try meter.charge(1)
        switch (self, other) {
        case (.string(let left), .string(let right)):
            try meter.charge(bytes: min(left.utf8.count, right.utf8.count))
            return left.utf8.count == right.utf8.count && left.utf8.elementsEqual(right.utf8)
        case (.bytes(let left), .bytes(let right)):
            try meter.charge(bytes: min(left.count, right.count))
            return left == right
        case (.list(let left), .list(let right)): return try left.isEqual(to: right, &meter)
        case (.map(let left), .map(let right)): return try left.isEqual(to: right, &meter)
        case (.optional(let left), .optional(let right)):
            guard let left, let right else { return left == nil && right == nil }
            return try left.isEqual(to: right, &meter)
        case (.message(let left), .message(let right)):
            guard left.typeName == right.typeName else { return false }
            return try left.fields.isEqual(to: right.fields, &meter)
        case (.null, .null): return true
        case (.type(let left), .type(let right)): return left == right
        case (.quantity(let left), .quantity(let right)): return left.nanos == right.nanos
        case (.ip(let left), .ip(let right)): return left == right
        case (.cidr(let left), .cidr(let right)): return left == right
        case (.url(let left), .url(let right)): return left == right
        case (.semver(let left), .semver(let right)): return left == right
        case (.format(let left), .format(let right)): return left == right
        default: return order(to: other) == .equal
        }
    }
}

extension ExpressionList {
    func isEqual(to other: ExpressionList, _ meter: inout Meter) throws(ExpressionFault) -> Bool {
        guard count == other.count else { return false }
        guard form == .plain, other.form == .plain else {
            // Mostly the order is the same, and then a long list takes no long search.
            for (position, element) in enumerated() {
                if try element.isEqual(to: other[position], &meter) { continue }
                guard try other.contains(element, &meter) else { return false }
            }
            return true
        }
        for position in indices where try !self[position].isEqual(to: other[position], &meter) {
            return false
        }
        return true
    }

    func contains(
        _ value: ExpressionValue, _ meter: inout Meter
    ) throws(ExpressionFault) -> Bool {
        for element in self where try element.isEqual(to: value, &meter) { return true }
        return false
    }
}

extension ExpressionMap {
    func isEqual(to other: ExpressionMap, _ meter: inout Meter) throws(ExpressionFault) -> Bool {
        guard count == other.count else { return false }
        for key in keys {
            guard let place = Key(key), let value = self[place], let match = other[place],
                try value.isEqual(to: match, &meter)
            else { return false }
        }
        return true
    }
}

extension ExpressionValue {
    /// Refuses a value that nests too deep to be a variable of another expression. Documents are
    /// bounded by themselves.
    func expectDepth(atMost depth: Int, _ meter: inout Meter) throws(ExpressionFault) {
        let parts: [ExpressionValue]
        switch self {
        case .list(let list): parts = list.values ?? []
        case .map(let map): parts = map.values ?? []
        case .optional(let content?): parts = [content]
        case .message(let message): parts = message.fields.values ?? []
        default: return
        }
        guard depth > 0 else { throw .tooDeep }
        try meter.charge(parts.count)
        for part in parts { try part.expectDepth(atMost: depth - 1, &meter) }
    }
}

extension ExpressionValue: Equatable {
    package static func == (left: ExpressionValue, right: ExpressionValue) -> Bool {
        var meter = Meter(budget: .max)
        return (try? left.isEqual(to: right, &meter)) ?? false
    }
}
