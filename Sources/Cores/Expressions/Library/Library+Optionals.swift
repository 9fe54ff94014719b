import Base

extension Library {
    mutating func addOptionals() {
        add("optional.none") { () in ExpressionValue.optional(nil) }
        add("optional.of") { (value: ExpressionValue) in ExpressionValue.optional(value) }
        add("optional.ofNonZeroValue") { (value: ExpressionValue) in
            ExpressionValue.optional(value.isZero ? nil : value)
        }
        add(".hasValue", arguments: 1) { (arguments, _) in
            guard case .optional(let content) = arguments[0] else { return nil }
            return .bool(content != nil)
        }
        add(".value", arguments: 1) { (arguments, _) throws(ExpressionFault) in
            guard case .optional(let content) = arguments[0] else { return nil }
            guard let content else {
                throw ExpressionFault(.failed, "optional.none() dereference")
            }
            return content
        }
        add(".or", arguments: 2) { (arguments, _) in
            guard case .optional(let content) = arguments[0] else { return nil }
            return content == nil ? arguments[1] : arguments[0]
        }
        add(".orValue", arguments: 2) { (arguments, _) in
            guard case .optional(let content) = arguments[0] else { return nil }
            return content ?? arguments[1]
        }
        for name in ["optional.unwrap", ".unwrapOpt"] {
            add(name) { (list: ExpressionList) throws(ExpressionFault) in
                var values: [ExpressionValue] = []
                for element in list {
                    guard case .optional(let content) = element else { throw .noOverload }
                    if let content { values.append(content) }
                }
                return ExpressionList(values)
            }
        }
    }
}

extension ExpressionValue {
    /// Whether it is what its type has where nothing is said.
    fileprivate var isZero: Bool {
        switch self {
        case .null: true
        case .bool(let value): !value
        case .int(let value): value == 0
        case .uint(let value): value == 0
        case .double(let value): value == 0
        case .string, .bytes, .list, .map: length == 0
        case .duration(let span): span == .zero
        case .timestamp(let time): time == WallTime(seconds: WallTime.range.lowerBound)
        default: false
        }
    }
}
