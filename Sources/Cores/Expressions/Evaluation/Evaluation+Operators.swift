import Base
import Objects

extension Evaluation {
    mutating func binary(
        _ symbol: BinaryOperator, _ left: Syntax, _ right: Syntax
    ) throws(ExpressionFault) -> ExpressionValue {
        // cel-go optimizes this to a constant, so an error on the left does not matter.
        if symbol == .within, right.constant?.list?.isEmpty == true { return false }
        let left = try value(of: left)
        let right = try value(of: right)
        switch symbol {
        case .equal: return .bool(try left.isEqual(to: right, &meter))
        case .unequal: return .bool(try !left.isEqual(to: right, &meter))
        case .within: return .bool(try isElement(left, of: right))
        case .less, .lessOrEqual, .greater, .greaterOrEqual:
            try meter.charge(bytes: min(left.length, right.length))
            guard let order = left.order(to: right) else { throw .noOverload }
            return .bool(symbol.accepts(order))
        case .plus: return try left.sum(with: right, &meter)
        case .minus: return try left.difference(to: right)
        case .times, .divided, .modulo: return try left.product(symbol, right)
        }
    }

    private mutating func isElement(
        _ value: ExpressionValue, of container: ExpressionValue
    ) throws(ExpressionFault) -> Bool {
        switch container {
        case .list(let list): return try list.contains(value, &meter)
        case .map(let map): return ExpressionMap.Key(value).map { map[$0] != nil } ?? false
        default: throw .noOverload
        }
    }
}

extension BinaryOperator {
    fileprivate func accepts(_ order: ValueOrder) -> Bool {
        switch self {
        case .less: order == .less
        case .lessOrEqual: order == .less || order == .equal
        case .greater: order == .greater
        case .greaterOrEqual: order == .greater || order == .equal
        default: false
        }
    }
}

extension ExpressionValue {
    /// Bytes of a text, or elements of a container.
    var length: Int {
        switch self {
        case .string(let text): text.utf8.count
        case .bytes(let bytes): bytes.count
        case .list(let list): list.count
        case .map(let map): map.count
        default: 0
        }
    }

    func applying(_ symbol: UnaryOperator) throws(ExpressionFault) -> ExpressionValue {
        switch (symbol, self) {
        case (.not, .bool(let value)): return .bool(!value)
        case (.negative, .double(let value)): return .double(-value)
        case (.negative, .duration(let span)): return .duration(try span.negated)
        case (.negative, .int(let value)):
            guard value != .min else { throw .intOverflow }
            return .int(-value)
        default: throw .noOverload
        }
    }

    func sum(
        with other: ExpressionValue, _ meter: inout Meter
    ) throws(ExpressionFault) -> ExpressionValue {
        switch (self, other) {
        case (.int(let left), .int(let right)):
            return .int(try whole(left.addingReportingOverflow(right), .intOverflow))
        case (.uint(let left), .uint(let right)):
            return .uint(try whole(left.addingReportingOverflow(right), .uintOverflow))
        case (.double(let left), .double(let right)): return .double(left + right)
        case (.string(let left), .string(let right)):
            try meter.charge(bytes: left.utf8.count + right.utf8.count)
            return .string(left + right)
        case (.bytes(let left), .bytes(let right)):
            try meter.charge(bytes: left.count + right.count)
            return .bytes(left + right)
        case (.list(let left), .list(let right)): return .list(try left.joined(to: right, &meter))
        case (.duration(let left), .duration(let right)): return .duration(try left.adding(right))
        case (.timestamp(let time), .duration(let span)),
            (.duration(let span), .timestamp(let time)):
            return .timestamp(try (time + span).checked)
        default: throw .noOverload
        }
    }

    fileprivate func difference(
        to other: ExpressionValue
    ) throws(ExpressionFault) -> ExpressionValue {
        switch (self, other) {
        case (.int(let left), .int(let right)):
            return .int(try whole(left.subtractingReportingOverflow(right), .intOverflow))
        case (.uint(let left), .uint(let right)):
            return .uint(try whole(left.subtractingReportingOverflow(right), .uintOverflow))
        case (.double(let left), .double(let right)): return .double(left - right)
        case (.duration(let left), .duration(let right)):
            return .duration(try left.adding(try right.negated))
        case (.timestamp(let time), .duration(let span)):
            return .timestamp(try (time + (try span.negated)).checked)
        case (.timestamp(let left), .timestamp(let right)):
            let span = left - right
            guard span.nanoseconds != .max, span.nanoseconds != .min else { throw .spanOverflow }
            return .duration(span)
        default: throw .noOverload
        }
    }

    fileprivate func product(
        _ symbol: BinaryOperator, _ other: ExpressionValue
    ) throws(ExpressionFault) -> ExpressionValue {
        switch (self, other) {
        case (.int(let left), .int(let right)):
            return .int(try Self.product(symbol, left, right, .intOverflow))
        case (.uint(let left), .uint(let right)):
            return .uint(try Self.product(symbol, left, right, .uintOverflow))
        case (.double(let left), .double(let right)) where symbol == .times:
            return .double(left * right)
        case (.double(let left), .double(let right)) where symbol == .divided:
            return .double(left / right)
        default: throw .noOverload
        }
    }

    private static func product<Whole: FixedWidthInteger>(
        _ symbol: BinaryOperator, _ left: Whole, _ right: Whole, _ overflow: ExpressionFault
    ) throws(ExpressionFault) -> Whole {
        guard symbol != .times else {
            return try whole(left.multipliedReportingOverflow(by: right), overflow)
        }
        guard right != 0 else {
            throw ExpressionFault(.failed, "\(symbol == .divided ? "division" : "modulus") by zero")
        }
        return try whole(
            symbol == .divided
                ? left.dividedReportingOverflow(by: right)
                : left.remainderReportingOverflow(dividingBy: right), overflow)
    }
}

private func whole<Whole>(
    _ result: (partialValue: Whole, overflow: Bool), _ fault: ExpressionFault
) throws(ExpressionFault) -> Whole {
    guard !result.overflow else { throw fault }
    return result.partialValue
}

extension ExpressionFault {
    static let spanOverflow = ExpressionFault(.failed, "duration overflow")
}

extension Span {
    fileprivate func adding(_ other: Span) throws(ExpressionFault) -> Span {
        let sum = nanoseconds.addingReportingOverflow(other.nanoseconds)
        return Span(nanoseconds: try whole(sum, .spanOverflow))
    }

    fileprivate var negated: Span {
        get throws(ExpressionFault) {
            guard nanoseconds != .min else { throw .spanOverflow }
            return Span(nanoseconds: -nanoseconds)
        }
    }
}

extension WallTime {
    /// The years 1 to 9999.
    static let range: ClosedRange<Int64> = -62_135_596_800...253_402_300_799

    var checked: WallTime {
        get throws(ExpressionFault) {
            guard Self.range.contains(seconds) else {
                throw ExpressionFault(.failed, "timestamp overflow")
            }
            return self
        }
    }
}

extension ExpressionList {
    /// Of a list that is a set only what is new is added; in one that is a map what has the same
    /// keys is replaced.
    fileprivate func joined(
        to other: ExpressionList, _ meter: inout Meter
    ) throws(ExpressionFault) -> ExpressionList {
        try meter.charge(elements: count + other.count)
        var values = Array(self)
        guard form != .plain else { return ExpressionList(values + other) }
        for element in other {
            if let place = try place(of: element, &meter) {
                values[place] = element
            } else {
                values.append(element)
            }
        }
        return ExpressionList(values)
    }

    private func place(
        of element: ExpressionValue, _ meter: inout Meter
    ) throws(ExpressionFault) -> Int? {
        for position in indices where try self[position].isSame(as: element, form, &meter) {
            return position
        }
        return nil
    }
}

extension ExpressionValue {
    fileprivate func isSame(
        as other: ExpressionValue, _ form: ExpressionSchema.Form, _ meter: inout Meter
    ) throws(ExpressionFault) -> Bool {
        guard case .map(let keys) = form, case .map(let left) = self, case .map(let right) = other
        else { return try isEqual(to: other, &meter) }
        for key in keys {
            let values = (left[.string(key)] ?? .null, right[.string(key)] ?? .null)
            guard try values.0.isEqual(to: values.1, &meter) else { return false }
        }
        return true
    }
}
