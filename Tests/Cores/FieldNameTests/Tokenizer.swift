/// A word, punctuation mark or string literal of Swift source. Comments yield no tokens.
struct Token {
    /// A lone quote for every string literal.
    let text: String
    /// The contents of a string literal without interpolations or escapes.
    var literal: String?
    let line: Int
    /// Whether no white space precedes it, which tells a subscript from an array literal.
    let isAttached: Bool
}

/// Splits Swift source into tokens, including the code in string interpolations.
struct Tokenizer {
    private(set) var tokens: [Token] = []
    private let bytes: [UInt8]
    private var position = 0
    private var line = 1

    init(_ source: String) {
        bytes = Array(source.utf8)
        scanCode(isInterpolation: false)
    }

    private mutating func scanCode(isInterpolation: Bool) {
        var depth = 0
        while position < bytes.count, depth > 0 || !isInterpolation || !take(")") {
            let start = position
            if take("//") {
                while position < bytes.count, !take("\n") { position += 1 }
            } else if take("\"\"\"") {
                scanString(until: "\"\"\"")
            } else if take("#\"") {
                scanString(until: "\"#")
            } else if take("\"") {
                scanString(until: "\"")
            } else if !take(" "), !take("\n") {
                while position < bytes.count, isInWord(bytes[position]) { position += 1 }
                position = max(position, start + 1)
                let text = String(decoding: bytes[start..<position], as: UTF8.self)
                depth += text == "(" ? 1 : text == ")" ? -1 : 0
                let isAttached = start > 0 && bytes[start - 1] > UInt8(ascii: " ")
                tokens.append(Token(text: text, line: line, isAttached: isAttached))
            }
        }
    }

    private mutating func scanString(until end: StaticString) {
        let (start, index) = (position, tokens.count)
        tokens.append(Token(text: "\"", line: line, isAttached: false))
        while position < bytes.count, !take(end) {
            if take("\\(") {
                scanCode(isInterpolation: true)
            } else if !take("\\\\"), !take("\\\""), !take("\n") {
                position += 1
            }
        }
        let contents = bytes[start..<position].dropLast(end.utf8CodeUnitCount)
        if contents.contains(UInt8(ascii: "\\")) { return }
        tokens[index].literal = String(decoding: contents, as: UTF8.self)
    }

    /// Advances past the text if it comes next.
    private mutating func take(_ text: StaticString) -> Bool {
        guard bytes[position] == text.utf8Start.pointee,
            text.withUTF8Buffer({ bytes[position...].starts(with: $0) })
        else { return false }
        if bytes[position] == UInt8(ascii: "\n") { line += 1 }
        position += text.utf8CodeUnitCount
        return true
    }

    private func isInWord(_ byte: UInt8) -> Bool {
        let letter = byte | 0x20  // Lowercase.
        return letter >= UInt8(ascii: "a") && letter <= UInt8(ascii: "z")
            || byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9")
    }
}
