import Base

/// A quantity taken apart without loss, to be written anew: digits, and what they count.
struct QuantityDigits {
    private enum Suffix {
        /// `m`, `k`, `M`, …
        case decimal
        /// `Ki`, `Mi`, …
        case binary
        /// `e3`
        case exponent
    }

    private var digits: Int128 = 0
    /// The power of ten by which the digits are to be multiplied.
    private var exponent = 0
    private var suffix = Suffix.decimal
    private let isNegative: Bool

    private static let decimals: [(name: String, exponent: Int)] = [
        ("n", -9), ("u", -6), ("m", -3), ("", 0), ("k", 3), ("M", 6), ("G", 9), ("T", 12),
        ("P", 15), ("E", 18),
    ]
    private static let binaries = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]

    /// Nil for what is no quantity, or has more digits than anybody counts with.
    init?(_ text: String) {
        let sign = text.first.flatMap { "+-".contains($0) ? $0 : nil }
        isNegative = sign == "-"
        let rest = text.dropFirst(sign == nil ? 0 : 1)
        let number = rest.prefix { $0.isASCII && $0.isNumber || $0 == "." }
        guard (1...20).contains(number.utf8.count) else { return nil }
        for character in number {
            guard let digit = character.wholeNumberValue else { continue }
            digits = digits * 10 + Int128(digit)
        }
        if let point = number.firstByteIndex(of: ".") {
            exponent = -number[point...].dropFirst().utf8.count
        }
        guard take(suffix: String(rest[number.endIndex...])) else { return nil }
    }

    private mutating func take(suffix name: String) -> Bool {
        if let known = Self.decimals.first(where: { $0.name == name }) {
            exponent += known.exponent
        } else if let power = Self.binaries.firstIndex(of: name) {
            suffix = .binary
            let (product, overflow) = digits.multipliedReportingOverflow(
                by: Int128(1) << (10 * (power + 1)))
            guard !overflow else { return false }
            digits = product
        } else {
            guard name.first == "e" || name.first == "E", let power = Int(name.dropFirst()),
                (-30...30).contains(power)
            else { return false }
            suffix = .exponent
            exponent += power
        }
        return true
    }

    var text: String {
        guard digits != 0 else { return "0" }
        let sign = isNegative ? "-" : ""
        if isTooMuch { return sign + Int64.max.description }
        // Less than 1,024 has no binary suffix, nor has a fraction.
        if suffix == .binary, let whole, whole >= 1_024 {
            var (number, power) = (whole, 0)
            while number % 1_024 == 0, power < Self.binaries.count {
                number /= 1_024
                power += 1
            }
            return sign + number.description + (power > 0 ? Self.binaries[power - 1] : "")
        }
        return sign + decimalText
    }

    /// Kubernetes counts as far as 64 bits go, but for a short number with a decimal suffix.
    private var isTooMuch: Bool {
        guard suffix == .binary || digits >= 1_000_000_000_000_000_000 else { return false }
        var (number, power) = (digits, exponent)
        while power < 0 {
            number /= 10
            power += 1
        }
        while power > 0, number <= Int64.max {
            number *= 10
            power -= 1
        }
        return number > Int64.max
    }

    /// An amount with a binary suffix, or nil if it has a fraction.
    private var whole: Int128? {
        var number = digits
        for _ in 0..<max(0, -exponent) {
            guard number % 10 == 0 else { return nil }
            number /= 10
        }
        return number
    }

    /// Rounded away from zero to thousandths, or nil if it has no smaller digits.
    var roundedToMilli: QuantityDigits? {
        guard exponent < -3 else { return nil }
        var result: QuantityDigits = self
        for _ in exponent..<(-3) { result.digits = (result.digits + 9) / 10 }
        result.exponent = -3
        return result
    }

    private var decimalText: String {
        var (number, power) = (digits, exponent)
        func shorten() {
            while number % 10 == 0 {
                number /= 10
                power += 1
            }
        }
        shorten()
        // Nothing is counted that is smaller than a billionth.
        while power < -9 {
            number = (number + 9) / 10
            power += 1
        }
        shorten()
        while power % 3 != 0 || suffix != .exponent && power > 18 {
            number *= 10
            power -= 1
        }
        if suffix == .exponent { return number.description + (power == 0 ? "" : "e\(power)") }
        return number.description + (Self.decimals.first { $0.exponent == power }?.name ?? "")
    }
}
