package import Base

/// Spans of time as Go reads and writes them, such as `1m30s`.
package enum GoDuration {
    /// Why a text is no span, in the words of Go's `time.ParseDuration`.
    package struct Fault: Error {
        package var message: String
    }

    private static let units: [String: Span] = [
        "ns": .nanoseconds(1), "us": .microseconds(1), "µs": .microseconds(1),
        "μs": .microseconds(1), "ms": .milliseconds(1), "s": .seconds(1), "m": .minutes(1),
        "h": .minutes(60),
    ]

    package static func parse(_ text: String) throws(Fault) -> Span {
        let invalid = Fault(message: "invalid duration \(quotedText(text))")
        var rest = text[...]
        let isNegative = rest.hasBytePrefix("-")
        if isNegative || rest.hasBytePrefix("+") { rest = rest.dropFirstBytes() }
        if rest == "0" { return .zero }
        guard !rest.isEmpty else { throw invalid }
        var total = Span.zero
        while !rest.isEmpty {
            let whole = takeDigits(from: &rest)
            var fraction: Substring = ""
            if rest.hasBytePrefix(".") {
                rest.removeFirst()
                fraction = takeDigits(from: &rest)
            }
            guard !whole.isEmpty || !fraction.isEmpty else { throw invalid }
            let name = String(rest.prefix { $0 != "." && !isDigit($0) })
            guard !name.isEmpty else {
                throw Fault(message: "missing unit in duration \(quotedText(text))")
            }
            guard let unit = units[name] else {
                throw Fault(
                    message: "unknown unit \(quotedText(name)) in duration \(quotedText(text))")
            }
            rest = rest.dropFirst(name.count)
            total = total + unit * (whole.isEmpty ? 0 : Int64(whole) ?? .max)
            var part = unit.nanoseconds
            for digit in fraction {
                part /= 10
                total = total + .nanoseconds(part * Int64(digit.wholeNumberValue ?? 0))
            }
        }
        // Sums stop there, and Go has no more either.
        guard total.nanoseconds < .max else { throw invalid }
        return isNegative ? .zero - total : total
    }

    private static func isDigit(_ character: Character) -> Bool {
        character.isASCII && character.isNumber
    }

    private static func takeDigits(from rest: inout Substring) -> Substring {
        let digits = rest.prefix(while: isDigit)
        rest = rest.dropFirst(digits.count)
        return digits
    }

    /// As Go's `time.Duration.String` writes it.
    package static func text(_ span: Span) -> String {
        let sign = span < .zero ? "-" : ""
        let count = span.nanoseconds.magnitude
        switch count {
        case 0: return "0s"
        case ..<1_000: return "\(sign)\(count)ns"
        case ..<1_000_000: return "\(sign)\(quotient(count, 1_000))µs"
        case ..<1_000_000_000: return "\(sign)\(quotient(count, 1_000_000))ms"
        default: break
        }
        let minutes = count / 60_000_000_000
        let seconds = quotient(count % 60_000_000_000, 1_000_000_000)
        if minutes == 0 { return "\(sign)\(seconds)s" }
        if minutes < 60 { return "\(sign)\(minutes)m\(seconds)s" }
        return "\(sign)\(minutes / 60)h\(minutes % 60)m\(seconds)s"
    }

    /// With as many decimals as it takes; the divisor is a power of ten.
    private static func quotient(_ number: UInt64, _ divisor: UInt64) -> String {
        var fraction = String(number % divisor + divisor).dropFirst()
        while fraction.hasByteSuffix("0") { fraction.removeLast() }
        return "\(number / divisor)" + (fraction.isEmpty ? "" : ".\(fraction)")
    }
}

/// The text in quotes and escaped, as Go's `%q` prints it.
package func quotedText(_ text: String) -> String {
    var quoted = "\""
    for scalar in text.unicodeScalars {
        switch scalar {
        case "\"": quoted += "\\\""
        case "\\": quoted += "\\\\"
        case "\n": quoted += "\\n"
        case "\t": quoted += "\\t"
        case "\r": quoted += "\\r"
        case "\0"..<" ", "\u{7F}":
            let digits = String(scalar.value, radix: 16)
            quoted += "\\x" + (digits.count < 2 ? "0" : "") + digits
        default: quoted.unicodeScalars.append(scalar)
        }
    }
    return quoted + "\""
}
