extension Library {
    mutating func addSets() {
        add("sets.contains", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard let (left, right) = Self.lists(arguments) else { return nil }
            return .bool(try left.containsAll(of: right, &meter))
        }
        add("sets.equivalent", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard let (left, right) = Self.lists(arguments) else { return nil }
            guard try left.containsAll(of: right, &meter) else { return false }
            return .bool(try right.containsAll(of: left, &meter))
        }
        add("sets.intersects", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard let (left, right) = Self.lists(arguments) else { return nil }
            for element in left where try right.contains(element, &meter) { return true }
            return false
        }
    }

    private static func lists(
        _ arguments: [ExpressionValue]
    ) -> (ExpressionList, ExpressionList)? {
        guard case .list(let left) = arguments[0], case .list(let right) = arguments[1]
        else { return nil }
        return (left, right)
    }
}

extension ExpressionList {
    fileprivate func containsAll(
        of other: ExpressionList, _ meter: inout Meter
    ) throws(ExpressionFault) -> Bool {
        for element in other where try !contains(element, &meter) { return false }
        return true
    }
}
