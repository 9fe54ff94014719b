/// String and bytes literals: with one or three quotes, raw or with escapes.
extension Scanner {
    struct StringPrefix {
        var length = 0
        var isRaw = false
        var isBytes = false
    }

    /// Nil where no string begins.
    func stringPrefix() -> StringPrefix? {
        var prefix = StringPrefix()
        while prefix.length < 3 {
            switch byte(prefix.length) {
            case UInt8(ascii: "'"), UInt8(ascii: "\""): return prefix
            case UInt8(ascii: "r"), UInt8(ascii: "R"):
                guard !prefix.isRaw else { return nil }
                prefix.isRaw = true
            case UInt8(ascii: "b"), UInt8(ascii: "B"):
                guard !prefix.isBytes, !prefix.isRaw else { return nil }
                prefix.isBytes = true
            default: return nil
            }
            prefix.length += 1
        }
        return nil
    }

    mutating func string(_ prefix: StringPrefix) throws(ExpressionFault) -> ExpressionValue {
        let start = position
        advance(prefix.length)
        let quote = byte()
        let length = byte(1) == quote && byte(2) == quote ? 3 : 1
        advance(length)
        var bytes: [UInt8] = []
        while !(0..<length).allSatisfy({ byte($0) == quote }) {
            guard position < source.count, length == 3 || byte() != 10 && byte() != 13 else {
                advance(start - position)
                throw unrecognised(upTo: source.count)
            }
            if byte() == UInt8(ascii: "\\"), !prefix.isRaw {
                try appendEscape(to: &bytes, isBytes: prefix.isBytes)
            } else {
                bytes.append(byte())
                advance()
            }
        }
        advance(length)
        return prefix.isBytes ? .bytes(bytes) : .string(String(decoding: bytes, as: UTF8.self))
    }

    private mutating func appendEscape(
        to bytes: inout [UInt8], isBytes: Bool
    ) throws(ExpressionFault) {
        let start = position
        let letter = byte(1)
        advance(2)
        switch letter {
        case UInt8(ascii: "a"): bytes.append(7)
        case UInt8(ascii: "b"): bytes.append(8)
        case UInt8(ascii: "t"): bytes.append(9)
        case UInt8(ascii: "n"): bytes.append(10)
        case UInt8(ascii: "v"): bytes.append(11)
        case UInt8(ascii: "f"): bytes.append(12)
        case UInt8(ascii: "r"): bytes.append(13)
        case UInt8(ascii: "\\"), UInt8(ascii: "'"), UInt8(ascii: "\""), UInt8(ascii: "`"),
            UInt8(ascii: "?"):
            bytes.append(letter)
        case UInt8(ascii: "x"), UInt8(ascii: "X"):
            append(try code(digits: 2, radix: 16, from: start), to: &bytes, isBytes: isBytes)
        case UInt8(ascii: "u") where !isBytes:
            append(try code(digits: 4, radix: 16, from: start), to: &bytes, isBytes: false)
        case UInt8(ascii: "U") where !isBytes:
            append(try code(digits: 8, radix: 16, from: start), to: &bytes, isBytes: false)
        case UInt8(ascii: "0")...UInt8(ascii: "3"):
            advance(-1)
            append(try code(digits: 3, radix: 8, from: start), to: &bytes, isBytes: isBytes)
        default: throw invalidEscape(at: start)
        }
    }

    private func invalidEscape(at start: Int) -> ExpressionFault {
        fault("Syntax error: unable to unescape string", at: start)
    }

    private mutating func code(
        digits count: Int, radix: UInt32, from start: Int
    ) throws(ExpressionFault) -> Unicode.Scalar {
        var value: UInt32 = 0
        for _ in 0..<count {
            guard let digit = Self.hexDigit(byte()), digit < radix else {
                throw invalidEscape(at: start)
            }
            value = value << (radix == 8 ? 3 : 4) | digit
            advance()
        }
        guard let scalar = Unicode.Scalar(value) else { throw invalidEscape(at: start) }
        return scalar
    }

    /// In a string the number is a code point, in bytes it is a byte.
    private func append(_ scalar: Unicode.Scalar, to bytes: inout [UInt8], isBytes: Bool) {
        if isBytes {
            bytes.append(UInt8(truncatingIfNeeded: scalar.value))
        } else {
            bytes += Array(String(Character(scalar)).utf8)
        }
    }

    static func hexDigit(_ byte: UInt8) -> UInt32? {
        switch byte {
        case 48...57: UInt32(byte - 48)
        case 65...70, 97...102: UInt32(byte | 0x20) - 87
        default: nil
        }
    }
}
