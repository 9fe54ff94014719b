extension Evaluation {
    mutating func run(_ loop: Loop) throws(ExpressionFault) -> ExpressionValue {
        let range = try Range(try value(of: loop.range))
        switch loop.kind {
        case .all: return .bool(try decide(loop, range, stopAt: false))
        case .exists: return .bool(try decide(loop, range, stopAt: true))
        case .existsOne:
            var count = 0
            for position in 0..<range.count where try accepts(loop, range, position) { count += 1 }
            return .bool(count == 1)
        case .filter, .map, .transformList: return try collect(loop, range)
        case .transformMap, .transformMapEntry: return try transform(loop, range)
        case .sortBy: return try sort(loop, range)
        }
    }

    /// What a loop runs over.
    private enum Range {
        case list(ExpressionList)
        case map(ExpressionMap, keys: [ExpressionValue])

        init(_ value: ExpressionValue) throws(ExpressionFault) {
            switch value {
            case .list(let list): self = .list(list)
            case .map(let map): self = .map(map, keys: map.keys)
            default: throw .noOverload
            }
        }

        var count: Int {
            switch self {
            case .list(let list): list.count
            case .map(_, let keys): keys.count
            }
        }

        /// The element of a list, or the key of a map.
        func element(_ position: Int) -> ExpressionValue {
            switch self {
            case .list(let list): list[position]
            case .map(_, let keys): keys[position]
            }
        }

        func pair(_ position: Int) -> (ExpressionValue, ExpressionValue) {
            switch self {
            case .list(let list): (.int(Int64(position)), list[position])
            case .map(let map, let keys):
                (keys[position], ExpressionMap.Key(keys[position]).flatMap { map[$0] } ?? .null)
            }
        }
    }

    private mutating func enter(_ loop: Loop, _ range: Range, _ position: Int) {
        if let second = loop.second {
            (slots[loop.first], slots[second]) = range.pair(position)
        } else {
            slots[loop.first] = range.element(position)
        }
    }

    private mutating func accepts(
        _ loop: Loop, _ range: Range, _ position: Int
    ) throws(ExpressionFault) -> Bool {
        try meter.charge(1)
        enter(loop, range, position)
        guard let condition = loop.condition else { return true }
        return try isTrue(condition)
    }

    /// `all` and `exists`. One element may decide, and then a fault of another does not matter.
    private mutating func decide(
        _ loop: Loop, _ range: Range, stopAt decision: Bool
    ) throws(ExpressionFault) -> Bool {
        var fault: ExpressionFault?
        for position in 0..<range.count {
            do {
                if try accepts(loop, range, position) == decision { return decision }
            } catch {
                guard error.kind != .exhausted else { throw error }
                fault = fault ?? error
            }
        }
        if let fault { throw fault }
        return !decision
    }

    private mutating func collect(
        _ loop: Loop, _ range: Range
    ) throws(ExpressionFault) -> ExpressionValue {
        var values: [ExpressionValue] = []
        for position in 0..<range.count where try accepts(loop, range, position) {
            try meter.charge(elements: 1)
            if let result = loop.result {
                values.append(try value(of: result))
            } else {
                values.append(range.element(position))
            }
        }
        return .list(ExpressionList(values))
    }

    private mutating func transform(
        _ loop: Loop, _ range: Range
    ) throws(ExpressionFault) -> ExpressionValue {
        var map = ExpressionMap()
        guard let result = loop.result else { return .map(map) }
        for position in 0..<range.count where try accepts(loop, range, position) {
            try meter.charge(elements: 1)
            let value = try value(of: result)
            guard loop.kind == .transformMapEntry else {
                try map.add(range.pair(position).0, value)
                continue
            }
            guard case .map(let entries) = value else { throw .noOverload }
            try meter.charge(elements: entries.count)
            for key in entries.keys {
                try map.add(key, ExpressionMap.Key(key).flatMap { entries[$0] } ?? .null)
            }
        }
        return .map(map)
    }

    private mutating func sort(
        _ loop: Loop, _ range: Range
    ) throws(ExpressionFault) -> ExpressionValue {
        guard let result = loop.result, case .list(let list) = range else { throw .noOverload }
        var keys: [ExpressionValue] = []
        for position in 0..<range.count where try accepts(loop, range, position) {
            keys.append(try value(of: result))
        }
        return .list(try list.sorted(by: keys, &meter))
    }
}
