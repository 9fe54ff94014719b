import Base
import Objects

extension Library {
    mutating func addConversions() {
        for name in ["size", ".size"] {
            add(name) { (text: String) in Int64(text.unicodeScalars.count) }
            add(name) { (bytes: [UInt8]) in Int64(bytes.count) }
            add(name) { (list: ExpressionList) in Int64(list.count) }
            add(name) { (map: ExpressionMap) in Int64(map.count) }
        }
        add("dyn") { (value: ExpressionValue) in value }
        add("type") { (value: ExpressionValue) in ExpressionValue.type(value.typeName) }
        add("bytes") { (bytes: [UInt8]) in bytes }
        add("bytes") { (text: String) in Array(text.utf8) }
        add("string") { (value: ExpressionValue) throws(ExpressionFault) in
            guard let text = value.text else { throw .noConversion(from: value, to: "string") }
            return text
        }
        add("bool") { (value: Bool) in value }
        add("bool") { (text: String) throws(ExpressionFault) in
            switch text {
            case "1", "t", "T", "true", "TRUE", "True": return true
            case "0", "f", "F", "false", "FALSE", "False": return false
            default: throw .noConversion(to: "bool")
            }
        }
        addNumbers()
    }

    private mutating func addNumbers() {
        add("int") { (value: Int64) in value }
        add("int") { (value: UInt64) throws(ExpressionFault) in
            guard let whole = Int64(exactly: value) else { throw .intOverflow }
            return whole
        }
        add("int") { (value: Double) throws(ExpressionFault) in
            guard let whole = Int64(exactly: value.rounded(.towardZero)) else { throw .intOverflow }
            return whole
        }
        add("int") { (text: String) throws(ExpressionFault) in
            guard let whole = Int64(text) else { throw .noConversion(to: "int") }
            return whole
        }
        add("int") { (time: WallTime) in time.seconds }
        add("int") { (span: Span) in span.nanoseconds }
        add("uint") { (value: UInt64) in value }
        add("uint") { (value: Int64) throws(ExpressionFault) in
            guard let whole = UInt64(exactly: value) else { throw .uintOverflow }
            return whole
        }
        add("uint") { (value: Double) throws(ExpressionFault) in
            guard value >= 0, let whole = UInt64(exactly: value.rounded(.towardZero)) else {
                throw .uintOverflow
            }
            return whole
        }
        add("uint") { (text: String) throws(ExpressionFault) in
            guard let whole = UInt64(text) else { throw .noConversion(to: "uint") }
            return whole
        }
        add("double") { (value: Double) in value }
        add("double") { (value: Int64) in Double(value) }
        add("double") { (value: UInt64) in Double(value) }
        add("double") { (text: String) throws(ExpressionFault) in
            guard let value = Double(text) else { throw .noConversion(to: "double") }
            return value
        }
    }
}

extension ExpressionFault {
    static func noConversion(
        from value: ExpressionValue = "", to type: String
    ) -> ExpressionFault {
        ExpressionFault(
            .failed, "type conversion error from '\(value.typeName)' to '\(type)'")
    }
}

extension ExpressionValue {
    /// What `string()` makes of it; nil when it has no text.
    var text: String? {
        switch self {
        case .string(let text): text
        case .int(let value): String(value)
        case .uint(let value): String(value)
        case .bool(let value): String(value)
        case .double(let value): value.shortText
        case .bytes(let bytes): String(validating: bytes, as: UTF8.self)
        case .timestamp(let time): time.shortText
        case .duration(let span): span.secondsText
        case .type(let name): name
        case .ip(let address): address.description
        case .cidr(let range): range.description
        default: nil
        }
    }
}

extension Double {
    /// The shortest text that is read as the same number, as Go's `strconv` writes it (`%g`).
    var shortText: String {
        guard isFinite else { return isNaN ? "NaN" : self < 0 ? "-Inf" : "+Inf" }
        guard self != 0 else { return sign == .minus ? "-0" : "0" }
        let (digits, point) = decimal
        return (self < 0 ? "-" : "") + Self.text(digits, point: point)
    }

    /// The fewest digits that tell a finite number from all others, and where its point stands: the
    /// number is 0.digits × 10^point. Zero has none.
    var decimal: (digits: String, point: Int) {
        let parts = String(describing: magnitude).splitBytes(separator: "e")
        let decimals = parts[0].splitBytes(separator: ".")
        let fraction = decimals.count > 1 && decimals[1] != "0" ? decimals[1] : ""
        var point = decimals[0].count + (parts.count > 1 ? Int(parts[1]) ?? 0 : 0)
        var digits = decimals[0] + fraction
        while digits.first == "0" {
            digits.removeFirst()
            point -= 1
        }
        while digits.last == "0" { digits.removeLast() }
        return (String(digits), point)
    }

    private static func text(_ digits: String, point: Int) -> String {
        let exponent = point - 1
        guard (-4..<6).contains(exponent) else {
            let fraction = digits.dropFirst()
            let size = String(abs(exponent))
            let mantissa: String = "\(digits.prefix(1))\(fraction.isEmpty ? "" : ".")\(fraction)"
            return mantissa + (exponent < 0 ? "e-" : "e+") + (size.count < 2 ? "0" : "") + size
        }
        guard point > 0 else { return "0." + String(repeating: "0", count: -point) + digits }
        guard digits.count > point else {
            return digits + String(repeating: "0", count: point - digits.count)
        }
        return "\(digits.prefix(point)).\(digits.dropFirst(point))"
    }
}

extension WallTime {
    /// RFC 3339 with as many decimals as it takes.
    fileprivate var shortText: String {
        guard nanoseconds != 0 else { return rfc3339 }
        var text = rfc3339Nano.dropLast()
        while text.last == "0" { text.removeLast() }
        return text + "Z"
    }
}

extension Span {
    /// Seconds with as many decimals as it takes.
    fileprivate var secondsText: String {
        let size = nanoseconds.magnitude
        let sign = nanoseconds < 0 ? "-" : ""
        var fraction = String(size % 1_000_000_000 + 1_000_000_000).dropFirst()
        while fraction.last == "0" { fraction.removeLast() }
        return sign + String(size / 1_000_000_000) + (fraction.isEmpty ? "" : ".\(fraction)") + "s"
    }
}
