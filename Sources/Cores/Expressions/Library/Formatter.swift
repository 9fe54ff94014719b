import Base
import Objects

/// `"%d of %s".format([1, name])`, in the words and the numbers of American English, which
/// Kubernetes has cel-go speak.
struct Formatter {
    private let form: [Unicode.Scalar]
    private let values: ExpressionList
    private(set) var meter: Meter
    private var position = 0
    private var next = 0

    private static let precisionMax = 1_000

    init(_ form: String, _ values: ExpressionList, _ meter: Meter) {
        self.form = Array(form.unicodeScalars)
        self.values = values
        self.meter = meter
    }

    mutating func text() throws(ExpressionFault) -> String {
        var text = String.UnicodeScalarView()
        while position < form.count {
            let scalar = form[position]
            position += 1
            if scalar != "%" {
                text.append(scalar)
            } else if position < form.count, form[position] == "%" {
                position += 1
                text.append("%")
            } else {
                let part = try clause()
                try meter.charge(bytes: part.utf8.count)
                text.append(contentsOf: part.unicodeScalars)
            }
        }
        return String(text)
    }

    /// What stands for one value, such as `%.3f`.
    private mutating func clause() throws(ExpressionFault) -> String {
        guard next < values.count else {
            throw ExpressionFault(.failed, "index \(next) out of range")
        }
        let value = values[next]
        next += 1
        let precision = try precision()
        guard position < form.count else {
            throw ExpressionFault(.failed, "unexpected end of string")
        }
        let letter = form[position]
        position += 1
        let (text, rule) = try written(value, as: letter, decimals: precision ?? 6)
        guard let text else {
            throw ExpressionFault(
                .failed, "error during formatting: \(rule), was given \(value.typeName)")
        }
        return text
    }

    /// The text is nil for a value that the clause does not take; the rule says which it does.
    private mutating func written(
        _ value: ExpressionValue, as letter: Unicode.Scalar, decimals: Int
    ) throws(ExpressionFault) -> (text: String?, rule: String) {
        switch letter {
        case "s":
            return (
                try plain(value),
                "string clause can only be used on strings, bools, bytes, ints, doubles, maps, "
                    + "lists, types, durations, and timestamps"
            )
        case "d": return (whole(value, radix: 10), "decimal clause can only be used on integers")
        case "b":
            return (
                bool(value) ?? whole(value, radix: 2),
                "only integers and bools can be formatted as binary"
            )
        case "o": return (whole(value, radix: 8), "octal clause can only be used on integers")
        case "x", "X":
            return (
                letter == "x" ? hex(value) : hex(value)?.uppercased(),
                "only integers, byte buffers, and strings can be formatted as hex"
            )
        case "f":
            return (
                number(value)?.local(decimals: decimals),
                "fixed-point clause can only be used on doubles"
            )
        case "e":
            return (number(value)?.scientific, "scientific clause can only be used on doubles")
        default: throw fault("unrecognized formatting clause \"\(letter)\"")
        }
    }

    private func fault(_ message: String) -> ExpressionFault {
        ExpressionFault(.failed, "could not parse formatting clause: \(message)")
    }

    private mutating func precision() throws(ExpressionFault) -> Int? {
        guard position < form.count, form[position] == "." else { return nil }
        position += 1
        var precision = 0
        while position < form.count, ("0"..."9").contains(form[position]) {
            precision = precision * 10 + Int(form[position].value - 48)
            guard precision <= Self.precisionMax else { throw fault("the precision is too large") }
            position += 1
        }
        return precision
    }

    private func whole(_ value: ExpressionValue, radix: Int) -> String? {
        switch value {
        case .int(let number): String(number, radix: radix)
        case .uint(let number): String(number, radix: radix)
        default: nil
        }
    }

    private func bool(_ value: ExpressionValue) -> String? { value.bool.map { $0 ? "1" : "0" } }

    private func hex(_ value: ExpressionValue) -> String? {
        let bytes: [UInt8]
        switch value {
        case .string(let text): bytes = Array(text.utf8)
        case .bytes(let raw): bytes = raw
        default: return whole(value, radix: 16)
        }
        return bytes.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
    }

    private func number(_ value: ExpressionValue) -> Double? {
        switch value {
        case .double(let number): number
        case .string("NaN"): .nan
        case .string("Infinity"): .infinity
        case .string("-Infinity"): -.infinity
        default: nil
        }
    }

    private mutating func plain(_ value: ExpressionValue) throws(ExpressionFault) -> String? {
        try meter.charge(1)
        switch value {
        case .null: return "null"
        case .list(let list):
            var parts: [String] = []
            for element in list { parts.append(try quoted(element)) }
            return "[" + parts.joined(separator: ", ") + "]"
        case .map(let map):
            var parts: [String] = []
            for key in map.keys {
                let member = ExpressionMap.Key(key).flatMap { map[$0] } ?? .null
                parts.append("\(try quoted(key)):\(try quoted(member))")
            }
            return "{" + parts.sorted().joined(separator: ", ") + "}"
        default: return value.text
        }
    }

    /// As it would stand in an expression.
    private mutating func quoted(_ value: ExpressionValue) throws(ExpressionFault) -> String {
        guard let text = try plain(value) else {
            throw ExpressionFault(
                .failed, "error during formatting: no formatting function for \(value.typeName)")
        }
        try meter.charge(bytes: text.utf8.count)
        return switch value {
        case .string: quotedText(text)
        case .bytes: "b" + quotedText(text)
        case .timestamp: "timestamp(\(quotedText(text)))"
        case .duration: "duration(\(quotedText(text)))"
        case .double(let number): number.isFinite ? number.fixed(decimals: 6) : quotedText(text)
        default: text
        }
    }
}

extension Double {
    /// Exact to as many decimals; the last one is rounded, a half to the even digit.
    fileprivate func fixed(decimals: Int) -> String {
        guard isFinite else { return shortText }
        var whole = magnitude.rounded(.towardZero)
        // Parts of 2^124, so that no bit is lost of what is not tiny, and ten times as much fits.
        let one = UInt128(1) << 124
        var rest = UInt128((magnitude - whole) * 0x1p124)
        var digits: [UInt8] = []
        for _ in 0..<decimals {
            rest *= 10
            digits.append(UInt8(rest / one))
            rest %= one
        }
        let last = digits.last.map(Double.init) ?? whole
        let isOdd = last.truncatingRemainder(dividingBy: 2) == 1
        if rest > one / 2 || rest == one / 2 && isOdd {
            var place = digits.count - 1
            while place >= 0, digits[place] == 9 {
                digits[place] = 0
                place -= 1
            }
            if place >= 0 { digits[place] += 1 } else { whole += 1 }
        }
        let fraction = String(decoding: digits.map { $0 + 48 }, as: UTF8.self)
        return (self < 0 ? "-" : "") + whole.wholeText + (decimals > 0 ? ".\(fraction)" : "")
    }

    /// Of a whole number, without an exponent.
    private var wholeText: String {
        if let value = UInt128(exactly: self) { return String(value) }
        let (digits, point) = decimal
        return digits + String(repeating: "0", count: point - digits.count)
    }

    /// Nil for a number.
    private var nameOfNone: String? {
        isNaN ? "NaN" : isInfinite ? (self < 0 ? "-∞" : "∞") : nil
    }

    /// With a comma before every three digits.
    fileprivate func local(decimals: Int) -> String {
        if let nameOfNone { return nameOfNone }
        let text = fixed(decimals: decimals)
        let digits = text.prefix(beforeByte: ".").drop { $0 == "-" }
        var grouped = self < 0 ? "-" : ""
        for (position, digit) in digits.enumerated() {
            if position > 0, (digits.count - position).isMultiple(of: 3) { grouped += "," }
            grouped.append(digit)
        }
        return grouped + text.suffix(fromByte: ".")
    }

    /// The form is `3.140000×10⁰⁰`. cel-go takes a precision for a width, so there are
    /// always six decimals.
    fileprivate var scientific: String {
        if let nameOfNone { return nameOfNone }
        let (digits, point) = decimal
        // No double has more than 17 digits.
        let all = UInt64(digits + String(repeating: "0", count: 17 - digits.count)) ?? 0
        var (size, rest) = all.quotientAndRemainder(dividingBy: 10_000_000_000)
        var exponent = self == 0 ? 0 : point - 1
        if rest > 5_000_000_000 || rest == 5_000_000_000 && size % 2 == 1 { size += 1 }
        if size == 10_000_000 { (size, exponent) = (1_000_000, exponent + 1) }
        let text = String(size + 10_000_000).dropFirst()
        var written = self < 0 ? "-" : ""
        written += "\(text.prefix(1)).\(text.dropFirst())×10"
        if exponent < 0 { written += "⁻" }
        let raised = Array("⁰¹²³⁴⁵⁶⁷⁸⁹")
        for digit in String(abs(exponent) + 1_000).suffix(abs(exponent) < 100 ? 2 : 3) {
            written.append(raised[digit.wholeNumberValue ?? 0])
        }
        return written
    }
}
