import Base

extension Library {
    mutating func addLists() {
        add(".isSorted", arguments: 1) { (arguments, _) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else { return nil }
            for (left, right) in zip(list, list.dropFirst())
            where try left.comparison(to: right) == .greater { return false }
            return true
        }
        add(".sum", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else { return nil }
            guard var sum = list.first else { return list.emptySum }
            for element in list.dropFirst() { sum = try sum.sum(with: element, &meter) }
            return sum
        }
        for (name, order) in [(".min", ValueOrder.less), (".max", .greater)] {
            add(name) { (list: ExpressionList) throws(ExpressionFault) in
                guard var best = list.first else {
                    throw ExpressionFault(.failed, "\(name.dropFirst()) called on empty list")
                }
                for element in list where try element.comparison(to: best) == order {
                    best = element
                }
                return best
            }
        }
        for (name, isLast) in [(".indexOf", false), (".lastIndexOf", true)] {
            add(name, arguments: 2) { (arguments, meter) throws(ExpressionFault) in
                guard case .list(let list) = arguments[0] else { return nil }
                for offset in 0..<list.count {
                    let position = isLast ? list.count - 1 - offset : offset
                    if try list[position].isEqual(to: arguments[1], &meter) {
                        return .int(Int64(position))
                    }
                }
                return -1
            }
        }
        add(".includes", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else {
                return .bool(try arguments[0].isEqual(to: arguments[1], &meter))
            }
            return .bool(try list.contains(arguments[1], &meter))
        }
        add(".first") { (list: ExpressionList) in ExpressionValue.optional(list.first) }
        add(".last") { (list: ExpressionList) in ExpressionValue.optional(list.last) }
        addNewLists()
    }

    private mutating func addNewLists() {
        add("lists.range", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            guard case .int(let count) = arguments[0] else { return nil }
            guard count >= 0 else {
                throw ExpressionFault(
                    .failed, "lists.range: size must be non-negative, got \(count)")
            }
            guard count <= ExpressionLimits.rangeMax else {
                throw ExpressionFault(
                    .failed,
                    "lists.range: size \(count) exceeds maximum allowed "
                        + "(\(ExpressionLimits.rangeMax))")
            }
            try meter.charge(elements: Int(count))
            return .list(ExpressionList((0..<count).map { .int($0) }))
        }
        add(".reverse", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else { return nil }
            try meter.charge(elements: list.count)
            return .list(ExpressionList(list.reversed()))
        }
        add(".slice", arguments: 3) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0], case .int(let start) = arguments[1],
                case .int(let end) = arguments[2]
            else { return nil }
            let range = try list.range(from: start, to: end)
            try meter.charge(elements: range.count)
            return .list(ExpressionList(Array(list[range])))
        }
        add(".flatten", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else { return nil }
            return .list(ExpressionList(try list.flattened(depth: 1, &meter)))
        }
        add(".flatten", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0], case .int(let depth) = arguments[1]
            else { return nil }
            guard depth >= 0 else {
                throw ExpressionFault(.failed, "level must be non-negative")
            }
            return .list(ExpressionList(try list.flattened(depth: depth, &meter)))
        }
        add(".distinct", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else { return nil }
            var values: [ExpressionValue] = []
            for element in list
            where try !ExpressionList(values).contains(element, &meter) { values.append(element) }
            return .list(ExpressionList(values))
        }
        add(".sort", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            guard case .list(let list) = arguments[0] else { return nil }
            return .list(try list.sorted(by: Array(list), &meter))
        }
    }
}

extension ExpressionValue {
    func comparison(to other: ExpressionValue) throws(ExpressionFault) -> ValueOrder {
        guard let order = order(to: other) else { throw .noOverload }
        return order
    }
}

extension ExpressionList {
    fileprivate func range(from start: Int64, to end: Int64) throws(ExpressionFault) -> Range<Int> {
        func fault(_ reason: String) -> ExpressionFault {
            ExpressionFault(.failed, "cannot slice(\(start), \(end)), \(reason)")
        }
        guard start >= 0, end >= 0 else { throw fault("negative indexes not supported") }
        guard start <= end else {
            throw fault("start index must be less than or equal to end index")
        }
        guard end <= count else { throw fault("list is length \(count)") }
        return Int(start)..<Int(end)
    }

    fileprivate func flattened(
        depth: Int64, _ meter: inout Meter
    ) throws(ExpressionFault) -> [ExpressionValue] {
        var values: [ExpressionValue] = []
        for element in self {
            try meter.charge(elements: 1)
            if depth > 0, case .list(let list) = element {
                values += try list.flattened(depth: depth - 1, &meter)
            } else {
                values.append(element)
            }
        }
        return values
    }

    /// In the order of some keys, of which there is one for each element.
    func sorted(
        by keys: [ExpressionValue], _ meter: inout Meter
    ) throws(ExpressionFault) -> ExpressionList {
        guard let first = keys.first else { return self }
        guard keys.allSatisfy({ $0.typeName == first.typeName }) else {
            throw ExpressionFault(.failed, "list elements must have the same type")
        }
        guard first.order(to: first) != nil else {
            throw ExpressionFault(.failed, "list elements must be comparable")
        }
        let bytes = keys.reduce(0) { $0 + $1.length }
        try meter.charge(elements: count)
        try meter.charge(count * (Int.bitWidth - count.leadingZeroBitCount) + bytes)
        let places = keys.indices.sorted { keys[$0].order(to: keys[$1]) == .less }
        return ExpressionList(places.map { self[$0] })
    }
}
