import Base
import JSON

/// The text of a quantity (`resource.Quantity`).
enum QuantityText {
    static let refusal =
        "quantities must match the regular expression "
        + "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"

    static func isValid(_ text: String) -> Bool { Quantity(tidied(text)) != nil }

    /// Go's decoder ignores spaces at the ends, and reads a suffix without a number as zero. A
    /// template such as `{{ .size }}Gi` renders one.
    private static func tidied(_ text: String) -> String {
        var rest: Substring.UnicodeScalarView = text[...].unicodeScalars
        while rest.first?.properties.generalCategory == .spaceSeparator { rest = rest.dropFirst() }
        while rest.last?.properties.generalCategory == .spaceSeparator { rest = rest.dropLast() }
        let trimmed: String = String(rest)
        return bareSuffixes.contains(where: trimmed.isExactly) ? "0" : trimmed
    }

    /// `Pi` and `Ei` take another path in Go, which needs a number.
    private static let bareSuffixes: [String] = [
        "n", "u", "m", "k", "M", "G", "T", "P", "E", "Ki", "Mi", "Gi", "Ti",
    ]

    /// Whether the text is that which Kubernetes would show for the amount.
    static func isCanonical(_ text: String) -> Bool {
        isPlain(text.utf8) || isValid(text) && canonical(text) == text
    }

    /// Whether a look at the bytes shows it: up to three digits before a usual suffix.
    private static func isPlain(_ bytes: String.UTF8View) -> Bool {
        guard let first = bytes.first, (49...57).contains(first) else { return false }
        let suffix = bytes.drop { (48...57).contains($0) }
        guard bytes.count - suffix.count <= 3 else { return false }
        return suffix.isEmpty || suffix.elementsEqual("m".utf8) || suffix.elementsEqual("Mi".utf8)
            || suffix.elementsEqual("Gi".utf8)
    }

    /// The shortest text for the same amount and kind of suffix (`Quantity.CanonicalizeBytes`).
    static func canonical(_ text: String) -> String {
        let text: String = tidied(text)
        return QuantityDigits(text)?.text ?? text
    }

    /// Nil if a canonical text has nothing below a thousandth.
    static func roundedToMilli(_ text: String) -> String? {
        isPlain(text.utf8) ? nil : QuantityDigits(text)?.roundedToMilli?.text
    }
}

/// The text of a timestamp.
package enum TimeText {
    package static func isValid(_ text: String) -> Bool { WallTime(rfc3339: text) != nil }

    static func isCanonical(_ text: String, isMicro: Bool) -> Bool {
        let count = isMicro ? 27 : 20
        return text.utf8.count == count && text.utf8.last == UInt8(ascii: "Z") && isValid(text)
    }

    static func canonical(_ text: String, isMicro: Bool) -> String {
        guard let time = WallTime(rfc3339: text) else { return text }
        return isMicro ? time.rfc3339Micro : time.rfc3339
    }

    static func refusal(of text: String, isMicro: Bool) -> String {
        let layout = isMicro ? "2006-01-02T15:04:05.000000Z07:00" : "2006-01-02T15:04:05Z07:00"
        return "parsing time \"\(text)\" as \"\(layout)\": cannot parse \"\(text)\" as \"2006\""
    }
}

extension Substring {
    package var trimmedSpaces: String {
        var rest = self
        while rest.first == " " || rest.first == "\t" { rest = rest.dropFirst() }
        while rest.last == " " || rest.last == "\t" { rest = rest.dropLast() }
        return String(rest)
    }
}
