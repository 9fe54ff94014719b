/// Splits the source of an expression into tokens (CEL language definition, "Syntax").
struct Scanner {
    let source: [UInt8]
    private(set) var position = 0

    private static let symbols = Set("()[]{}.,?:!-+*/%<>".utf8)
    private static let pairs: Set<[UInt8]> = Set(
        ["&&", "||", "==", "!=", "<=", ">="].map { Array($0.utf8) })

    init(_ source: [UInt8]) { self.source = source }

    static func tokens(of source: [UInt8]) throws(ExpressionFault) -> [Token] {
        var scanner = Scanner(source)
        var tokens: [Token] = []
        repeat { tokens.append(try scanner.next()) } while tokens.last?.kind != .end
        return tokens
    }

    func byte(_ distance: Int = 0) -> UInt8 {
        position + distance < source.count ? source[position + distance] : 0
    }

    private mutating func next() throws(ExpressionFault) -> Token {
        skipSpace()
        let start = position
        let kind = try kind()
        return Token(kind: kind, range: start..<position)
    }

    /// White space, and comments to the end of their line.
    private mutating func skipSpace() {
        while position < source.count {
            switch byte() {
            case 9, 10, 12, 13, 32: position += 1
            case UInt8(ascii: "/") where byte(1) == UInt8(ascii: "/"):
                while position < source.count, byte() != 10 { position += 1 }
            default: return
            }
        }
    }

    private mutating func kind() throws(ExpressionFault) -> Token.Kind {
        guard position < source.count else { return .end }
        if let prefix = stringPrefix() {
            return .literal(try string(prefix))
        }
        if Self.isLetter(byte()) { return .identifier(identifier()) }
        if Self.isDigit(byte()) || byte() == UInt8(ascii: ".") && Self.isDigit(byte(1)) {
            return try number()
        }
        let pair = [byte(), byte(1)]
        let length = Self.pairs.contains(pair) ? 2 : 1
        guard length == 2 || Self.symbols.contains(byte()) else {
            throw unrecognised(upTo: position + 1)
        }
        position += length
        return .symbol(String(decoding: pair[..<length], as: UTF8.self))
    }

    func unrecognised(upTo end: Int) -> ExpressionFault {
        var end = min(end, source.count)
        while end < source.count, source[end] & 0xC0 == 0x80 { end += 1 }
        let text = String(decoding: source[position..<end], as: UTF8.self)
        return fault("Syntax error: token recognition error at: '\(text)'", at: position)
    }

    func fault(_ message: String, at offset: Int) -> ExpressionFault {
        ExpressionFault(message, at: offset, of: source)
    }

    mutating func advance(_ count: Int = 1) { position += count }

    static func isDigit(_ byte: UInt8) -> Bool { (48...57).contains(byte) }

    static func isLetter(_ byte: UInt8) -> Bool {
        (97...122).contains(byte | 0x20) || byte == UInt8(ascii: "_")
    }

    private mutating func identifier() -> String {
        let start = position
        while Self.isLetter(byte()) || Self.isDigit(byte()) { position += 1 }
        return String(decoding: source[start..<position], as: UTF8.self)
    }

    private mutating func skipDigits() {
        while Self.isDigit(byte()) { position += 1 }
    }

    private mutating func number() throws(ExpressionFault) -> Token.Kind {
        let start = position
        if byte() == UInt8(ascii: "0"), byte(1) | 0x20 == UInt8(ascii: "x") {
            position += 2
            let digits = position
            while Self.hexDigit(byte()) != nil { position += 1 }
            return try whole(source[digits..<position], radix: 16, at: start)
        }
        skipDigits()
        let hasFraction = byte() == UInt8(ascii: ".") && Self.isDigit(byte(1))
        if hasFraction {
            position += 1
            skipDigits()
        }
        let hasExponent = skipExponent()
        guard hasFraction || hasExponent else {
            return try whole(source[start..<position], radix: 10, at: start)
        }
        let text = String(decoding: source[start..<position], as: UTF8.self)
        guard let value = Double(text), value.isFinite else {
            throw fault("invalid double literal", at: start)
        }
        return .literal(.double(value))
    }

    private mutating func skipExponent() -> Bool {
        guard byte() | 0x20 == UInt8(ascii: "e") else { return false }
        let isSigned = byte(1) == UInt8(ascii: "-") || byte(1) == UInt8(ascii: "+")
        guard Self.isDigit(byte(isSigned ? 2 : 1)) else { return false }
        position += isSigned ? 2 : 1
        skipDigits()
        return true
    }

    private mutating func whole(
        _ digits: ArraySlice<UInt8>, radix: Int, at start: Int
    ) throws(ExpressionFault) -> Token.Kind {
        let isUnsigned = byte() | 0x20 == UInt8(ascii: "u")
        if isUnsigned { position += 1 }
        guard let value = UInt64(String(decoding: digits, as: UTF8.self), radix: radix) else {
            throw fault("invalid \(isUnsigned ? "uint" : "int") literal", at: start)
        }
        return isUnsigned ? .literal(.uint(value)) : .int(value)
    }
}
