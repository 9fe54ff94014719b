import Base
import Objects

/// OpenAPI's `format: duration`, which is Go's syntax or text such as `3 days`
/// (`kube-openapi/pkg/validation/strfmt`).
enum DurationFormat {
    /// A unit is one of its abbreviations, or any word that begins with its stem.
    private static let units: [(abbreviations: [String], stem: String, nanoseconds: Int64)] = [
        (["ns"], "nano", 1), (["us", "µs"], "micro", 1_000), (["ms"], "milli", 1_000_000),
        (["s"], "sec", 1_000_000_000), (["m"], "min", 60_000_000_000),
        (["h", "hr"], "hour", 3_600_000_000_000), (["d"], "day", 86_400_000_000_000),
        (["w", "wk"], "week", 604_800_000_000_000),
    ]

    /// Like Kubernetes, it adds up the numbers that have a unit, and skips all other text.
    static func parse(_ text: String) -> Span? {
        if let span = try? GoDuration.parse(text) { return span }
        let digits: ClosedRange<Unicode.Scalar> = "0"..."9"
        var rest: ArraySlice<Unicode.Scalar> = Array(text.unicodeScalars)[...]
        var total: Int64?
        while let start = rest.firstIndex(where: digits.contains) {
            let number: ArraySlice<Unicode.Scalar> = rest[start...].prefix(while: digits.contains)
            rest = rest[number.endIndex...].drop { $0.isASCII && $0.properties.isWhitespace }
            let word: String = String(
                scalars: rest.prefix { $0.isASCII && $0.properties.isAlphabetic || $0 == "µ" }
            ).lowercased()
            guard !word.isEmpty else { continue }
            guard let count = Int64(String(scalars: number)) else { return nil }
            for unit in units
            where unit.abbreviations.contains(word) || word.hasBytePrefix(unit.stem) {
                total = (total ?? 0) &+ count &* unit.nanoseconds
            }
        }
        return total.map { Span(nanoseconds: $0) }
    }
}
