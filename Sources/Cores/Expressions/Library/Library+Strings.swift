/// Functions of texts, whose positions count code points.
extension Library {
    private static let escapes: [Unicode.Scalar: String] = [
        "\u{7}": "\\a", "\u{8}": "\\b", "\t": "\\t", "\n": "\\n", "\u{B}": "\\v", "\u{C}": "\\f",
        "\r": "\\r", "\\": "\\\\", "\"": "\\\"",
    ]

    mutating func addStrings() {
        add(".startsWith") { (text: String, start: String) in
            text.utf8.starts(with: start.utf8)
        }
        add(".endsWith") { (text: String, end: String) in
            text.utf8.count >= end.utf8.count
                && text.utf8.suffix(end.utf8.count).elementsEqual(end.utf8)
        }
        add(".lowerAscii") { (text: String) in
            String(
                decoding: text.utf8.map { (65...90).contains($0) ? $0 | 0x20 : $0 }, as: UTF8.self)
        }
        add(".upperAscii") { (text: String) in
            String(
                decoding: text.utf8.map { (97...122).contains($0) ? $0 & ~0x20 : $0 }, as: UTF8.self
            )
        }
        add(".trim") { (text: String) in
            let scalars = text.unicodeScalars
            let start = scalars.drop { $0.properties.isWhitespace }
            let end = start.reversed().drop { $0.properties.isWhitespace }
            return String(String.UnicodeScalarView(end.reversed()))
        }
        add("strings.quote") { (text: String) in
            // Unlike Go's `%q`, it leaves other control characters as they are.
            let parts: [String] = text.unicodeScalars.map { Self.escapes[$0] ?? String($0) }
            return "\"" + parts.joined() + "\""
        }
        add(".charAt") { (text: String, position: Int64) throws(ExpressionFault) in
            let scalars = Array(text.unicodeScalars)
            guard (0...Int64(scalars.count)).contains(position) else {
                throw .outOfRange(position)
            }
            return position < scalars.count ? String(scalars[Int(position)]) : ""
        }
        add(".substring") { (text: String, start: Int64) throws(ExpressionFault) in
            try text.substring(from: start, to: nil)
        }
        add(".substring") { (text: String, start: Int64, end: Int64) throws(ExpressionFault) in
            try text.substring(from: start, to: end)
        }
        add(".join", arguments: 1) { (arguments, meter) throws(ExpressionFault) in
            try Self.joined(arguments[0], by: "", &meter)
        }
        add(".join", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard case .string(let separator) = arguments[1] else { return nil }
            return try Self.joined(arguments[0], by: separator, &meter)
        }
        add(".format", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard case .string(let form) = arguments[0], case .list(let values) = arguments[1]
            else { return nil }
            var formatter = Formatter(form, values, meter)
            defer { meter = formatter.meter }
            return .string(try formatter.text())
        }
    }

    private static func joined(
        _ value: ExpressionValue, by separator: String, _ meter: inout Meter
    ) throws(ExpressionFault) -> ExpressionValue? {
        guard case .list(let list) = value else { return nil }
        var text = ""
        for (position, element) in list.enumerated() {
            guard case .string(let part) = element else { throw .noOverload }
            try meter.charge(1 + (separator.utf8.count + part.utf8.count) / 10)
            text += position == 0 ? part : separator + part
        }
        return .string(text)
    }
}

extension ExpressionFault {
    static func outOfRange(_ position: Int64) -> ExpressionFault {
        ExpressionFault(.failed, "index out of range: \(position)")
    }
}

extension String {
    fileprivate func substring(
        from start: Int64, to end: Int64?
    ) throws(ExpressionFault) -> String {
        let count = Int64(unicodeScalars.count)
        let end = end ?? count
        guard start <= end else {
            guard end != count || start <= count else { throw .outOfRange(start) }
            throw ExpressionFault(
                .failed, "invalid substring range. start: \(start), end: \(end)")
        }
        for position in [start, end] where !(0...count).contains(position) {
            throw .outOfRange(position)
        }
        return String(unicodeScalars.dropFirst(Int(start)).prefix(Int(end - start)))
    }
}
