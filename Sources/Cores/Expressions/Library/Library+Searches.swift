/// Functions that look for one text in another.
extension Library {
    mutating func addStringSearches() {
        add(".contains", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard let (text, wanted) = try Self.texts(arguments, &meter) else { return nil }
            return .bool(text.position(of: wanted, from: 0) != nil)
        }
        for count in 2...3 {
            add(".indexOf", arguments: count) { (arguments, meter) throws(ExpressionFault) in
                guard let (text, wanted) = try Self.texts(arguments, &meter),
                    let start = Self.int(arguments, at: 2, or: 0)
                else { return nil }
                guard !wanted.isEmpty else { return .int(start) }
                guard start >= 0 else { throw .outOfRange(start) }
                guard start < text.count else { return -1 }
                return .int(Int64(text.position(of: wanted, from: Int(start)) ?? -1))
            }
            add(".lastIndexOf", arguments: count) { (arguments, meter) throws(ExpressionFault) in
                guard let (text, wanted) = try Self.texts(arguments, &meter),
                    let start = Self.int(arguments, at: 2, or: Int64(text.count))
                else { return nil }
                guard !wanted.isEmpty else { return .int(start) }
                guard start >= 0 else { throw .outOfRange(start) }
                guard count == 2 || start < text.count else { return -1 }
                return .int(Int64(text.lastPosition(of: wanted, from: Int(start)) ?? -1))
            }
            add(".split", arguments: count) { (arguments, meter) throws(ExpressionFault) in
                guard let (text, separator) = try Self.texts(arguments, &meter),
                    let limit = Self.int(arguments, at: 2, or: -1)
                else { return nil }
                guard limit != 0 else { return [] }
                let parts = text.split(by: separator, limit: limit < 0 ? .max : Int(limit))
                try meter.charge(elements: parts.count)
                return .list(ExpressionList(parts.map { .string(String(scalars: $0)) }))
            }
            add(".replace", arguments: count + 1) { (arguments, meter) throws(ExpressionFault) in
                guard let (text, old) = try Self.texts(arguments, &meter),
                    case .string(let new) = arguments[2],
                    let limit = Self.int(arguments, at: 3, or: -1)
                else { return nil }
                return .string(try text.replacing(old, with: new, limit: limit, &meter))
            }
        }
    }

    /// The text to look in and the one to look for; nil when they are none.
    private static func texts(
        _ arguments: [ExpressionValue], _ meter: inout Meter
    ) throws(ExpressionFault) -> (text: [Unicode.Scalar], wanted: [Unicode.Scalar])? {
        guard case .string(let text) = arguments[0], case .string(let wanted) = arguments[1]
        else { return nil }
        try meter.charge(search: wanted.utf8.count, in: text.utf8.count)
        return (Array(text.unicodeScalars), Array(wanted.unicodeScalars))
    }

    private static func int(
        _ arguments: [ExpressionValue], at position: Int, or absent: Int64
    ) -> Int64? {
        position < arguments.count ? Int64(arguments[position]) : absent
    }
}

extension String {
    init(scalars: some Sequence<Unicode.Scalar>) {
        self.init(String.UnicodeScalarView(scalars))
    }
}

extension [Unicode.Scalar] {
    private func sees(_ wanted: [Unicode.Scalar], at start: Int) -> Bool {
        for offset in wanted.indices where self[start + offset] != wanted[offset] { return false }
        return true
    }

    func position(of wanted: [Unicode.Scalar], from start: Int) -> Int? {
        guard start + wanted.count <= count else { return nil }
        return (start...count - wanted.count).first { sees(wanted, at: $0) }
    }

    func lastPosition(of wanted: [Unicode.Scalar], from start: Int) -> Int? {
        guard wanted.count <= count else { return nil }
        return (0...Swift.min(start, count - wanted.count)).last { sees(wanted, at: $0) }
    }

    /// The parts between separators, the last one with all that is left; an empty separator
    /// stands between all code points.
    func split(by separator: [Unicode.Scalar], limit: Int) -> [ArraySlice<Unicode.Scalar>] {
        var parts: [ArraySlice<Unicode.Scalar>] = []
        var start = 0
        while parts.count + 1 < limit {
            guard !separator.isEmpty else {
                guard start + 1 < count else { break }
                parts.append(self[start..<start + 1])
                start += 1
                continue
            }
            guard let end = position(of: separator, from: start) else { break }
            parts.append(self[start..<end])
            start = end + separator.count
        }
        return separator.isEmpty && isEmpty ? [] : parts + [self[start...]]
    }

    fileprivate func replacing(
        _ old: [Unicode.Scalar], with new: String, limit: Int64, _ meter: inout Meter
    ) throws(ExpressionFault) -> String {
        let limit = limit < 0 ? Int.max : Int(limit)
        guard limit > 0 else { return String(scalars: self) }
        var parts = split(by: old, limit: limit == .max ? .max : limit + 1)
        if old.isEmpty {
            // It also stands before the first code point and behind the last.
            let parting = split(by: [], limit: Swift.min(limit, count + 1))
            parts = [[]] + parting + (limit > count ? [[]] : [])
        }
        let (size, overflow) = parts.count.multipliedReportingOverflow(by: new.utf8.count + 1)
        try meter.charge(bytes: overflow ? .max : size)
        return parts.map { String(scalars: $0) }.joined(separator: new)
    }
}
