/// A quantity in CEL. The scheduler's `Quantity` counts thousandths in 64 bits, and so cannot tell
/// `1n` from `2n`, or `1Ei` from `2Ei`. This one saturates only beyond 10^29.
package struct ExactQuantity: Sendable {
    private static let one: Int128 = 1_000_000_000
    private static let decimalSuffixes: [String] = [
        "n", "u", "m", "", "k", "M", "G", "T", "P", "E",
    ]
    private static let binarySuffixes: [String] = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]

    private(set) var nanos: Int128
    /// Go's `AsInt64` goes by how a quantity was written: `1000m` and `1.5Gi` are not integers.
    private var hasIntegerForm: Bool = true

    init(whole: Int64) { nanos = Int128(whole) * Self.one }

    /// Reads what `resource.ParseQuantity` does, for which a suffix alone is zero.
    init?(_ text: String) {
        var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
        guard let sign = rest.first else { return nil }
        if "+-".utf8.contains(sign) { rest.removeFirst() }
        let whole: ArraySlice<UInt8> = rest.drop { $0 == 48 }.prefix(while: Scanner.isDigit)
        rest = rest.drop(while: Scanner.isDigit)
        if rest.first == UInt8(ascii: ".") { rest.removeFirst() }
        // Further decimals could overflow the digits.
        let fraction: ArraySlice<UInt8> = rest.prefix(while: Scanner.isDigit).prefix(18)
        guard let (tens, twos) = Self.powers(of: rest.drop(while: Scanner.isDigit)) else {
            return nil
        }
        // Go reads `Pi` and `Ei` in another way, which needs a digit.
        guard twos < 50 || text.utf8.contains(where: Scanner.isDigit) else { return nil }
        var size: Int128 = Int128("0" + String(decoding: whole + fraction, as: UTF8.self)) ?? .max
        size = Self.product(size, 1 << twos)
        let shift: Int = 9 + tens - fraction.count
        for _ in 0..<min(abs(shift), 40) {
            size = shift > 0 ? Self.product(size, 10) : size / 10 + (size % 10).signum()
        }
        if twos > 0 { size = min(size, Int128(Int64.max) * Self.one) }
        nanos = sign == UInt8(ascii: "-") ? -size : size
        let digitsMax: Int = twos > 0 ? 14 - twos * 3 / 10 : 18
        hasIntegerForm = tens >= fraction.count && max(whole.count, 1) + fraction.count <= digitsMax
    }

    private static func powers(of suffix: ArraySlice<UInt8>) -> (tens: Int, twos: Int)? {
        let name: String = String(decoding: suffix, as: UTF8.self)
        guard suffix.allSatisfy({ $0 < 128 }) else { return nil }
        if let index = decimalSuffixes.firstIndex(of: name) { return (3 * index - 9, 0) }
        if let index = binarySuffixes.firstIndex(of: name) { return (0, 10 * index + 10) }
        guard name.first == "e" || name.first == "E" else { return nil }
        return Int32(name.dropFirst()).map { (Int($0), 0) }
    }

    private static func product(_ size: Int128, _ factor: Int128) -> Int128 {
        size > .max / factor ? .max : size * factor
    }

    var integer: Int64? { nanos % Self.one == 0 ? Int64(exactly: nanos / Self.one) : nil }
    var isInteger: Bool { hasIntegerForm && integer != nil }
    var approximation: Double { integer.map { Double($0) } ?? Double(nanos) / 1e9 }

    /// - Parameter sign: 1 to add, and -1 to subtract.
    func adding(_ other: ExactQuantity, sign: Int128) -> ExactQuantity {
        let (sum, overflow): (Int128, Bool) = nanos.addingReportingOverflow(sign * other.nanos)
        var result: ExactQuantity = self
        result.nanos = overflow ? nanos.signum() * .max : max(sum, -.max)
        result.hasIntegerForm = hasIntegerForm && other.hasIntegerForm
        return result
    }
}
