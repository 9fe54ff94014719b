import Base
import Objects

/// What a function takes and returns as itself.
protocol Operand: Sendable {
    /// Nil when the value is of another type.
    init?(_ value: ExpressionValue)
    var value: ExpressionValue { get }
}

extension ExpressionValue: Operand {
    init?(_ value: ExpressionValue) { self = value }
    var value: ExpressionValue { self }
}

extension Bool: Operand {
    init?(_ value: ExpressionValue) {
        guard case .bool(let flag) = value else { return nil }
        self = flag
    }
    var value: ExpressionValue { .bool(self) }
}

extension Int64: Operand {
    init?(_ value: ExpressionValue) {
        guard case .int(let number) = value else { return nil }
        self = number
    }
    var value: ExpressionValue { .int(self) }
}

extension UInt64: Operand {
    init?(_ value: ExpressionValue) {
        guard case .uint(let number) = value else { return nil }
        self = number
    }
    var value: ExpressionValue { .uint(self) }
}

extension Double: Operand {
    init?(_ value: ExpressionValue) {
        guard case .double(let number) = value else { return nil }
        self = number
    }
    var value: ExpressionValue { .double(self) }
}

extension String: Operand {
    init?(_ value: ExpressionValue) {
        guard case .string(let text) = value else { return nil }
        self = text
    }
    var value: ExpressionValue { .string(self) }
}

extension [UInt8]: Operand {
    init?(_ value: ExpressionValue) {
        guard case .bytes(let bytes) = value else { return nil }
        self = bytes
    }
    var value: ExpressionValue { .bytes(self) }
}

extension ExpressionList: Operand {
    init?(_ value: ExpressionValue) {
        guard case .list(let list) = value else { return nil }
        self = list
    }
    var value: ExpressionValue { .list(self) }
}

extension ExpressionMap: Operand {
    init?(_ value: ExpressionValue) {
        guard case .map(let map) = value else { return nil }
        self = map
    }
    var value: ExpressionValue { .map(self) }
}

extension WallTime: Operand {
    init?(_ value: ExpressionValue) {
        guard case .timestamp(let time) = value else { return nil }
        self = time
    }
    var value: ExpressionValue { .timestamp(self) }
}

extension Span: Operand {
    init?(_ value: ExpressionValue) {
        guard case .duration(let span) = value else { return nil }
        self = span
    }
    var value: ExpressionValue { .duration(self) }
}

extension ExactQuantity: Operand {
    init?(_ value: ExpressionValue) {
        guard case .quantity(let quantity) = value else { return nil }
        self = quantity
    }
    var value: ExpressionValue { .quantity(self) }
}
