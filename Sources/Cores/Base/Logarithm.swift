/// Logarithms to about 2⁻²⁰; the standard library has none without a C library.
public enum Logarithm {
    /// To base 2 of a number ≥ 1, by repeated squaring.
    public static func binary(_ value: Double) -> Double {
        guard value > 1, value.isFinite else { return 0 }
        var result = Double(value.exponent)
        var rest = value.significand
        var bit = 0.5
        for _ in 0..<20 {
            rest *= rest
            if rest >= 2 {
                rest /= 2
                result += bit
            }
            bit /= 2
        }
        return result
    }

    public static func decimal(_ value: Double) -> Double {
        binary(value) / 3.321_928_094_887_362
    }

    public static func natural(_ value: Double) -> Double {
        binary(value) * 0.693_147_180_559_945_3
    }
}
