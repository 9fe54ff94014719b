extension JSONTape {
    /// Reads one document (RFC 8259, UTF-8 only), in the words of Go's `encoding/json` where it is
    /// none.
    public init(
        _ bytes: ArraySlice<UInt8>, limits: JSONLimits = JSONLimits()
    ) throws(JSONError) {
        self.init(toRead: bytes)
        try bytes.withUnsafeBufferPointer { (buffer) throws(JSONError) in
            var reader = JSONReader(buffer, limits)
            defer { reader.marks.discard() }
            try reader.readDocument(into: &self)
        }
    }
}

/// A recursive-descent parser over bytes that outlive it. Every read is checked against `count`.
private struct JSONReader {
    private let bytes: UnsafeBufferPointer<UInt8>
    private let count: Int
    private let limits: JSONLimits
    private var position = 0
    private var depth = 0
    /// Those of the names read so far of the objects that are open.
    var marks = JSONMarks()

    init(_ bytes: UnsafeBufferPointer<UInt8>, _ limits: JSONLimits) {
        self.bytes = bytes
        self.limits = limits
        count = bytes.count
    }

    mutating func readDocument(into tape: inout JSONTape) throws(JSONError) {
        guard count <= limits.bytesMax else {
            throw JSONError(
                "document of \(count) bytes exceeds the limit of \(limits.bytesMax)",
                offset: limits.bytesMax)
        }
        try readValue(into: &tape)
        skipSpace()
        guard position == count else { throw unexpected("after top-level value") }
    }

    /// Most values are strings that follow their colon at once, and cost no call.
    @inline(__always)
    private mutating func readValue(into tape: inout JSONTape) throws(JSONError) {
        if isAt(UInt8(ascii: "\"")) {
            _ = try readString(into: &tape)
        } else {
            try readAnyValue(into: &tape)
        }
    }

    private mutating func readAnyValue(into tape: inout JSONTape) throws(JSONError) {
        skipSpace()
        guard position < count else { throw unexpectedEnd() }
        switch bytes[position] {
        case UInt8(ascii: "{"): try readObject(into: &tape)
        case UInt8(ascii: "["): try readArray(into: &tape)
        case UInt8(ascii: "\""): _ = try readString(into: &tape)
        case UInt8(ascii: "-"), 48...57: tape.append(try readNumber())
        case UInt8(ascii: "t"): tape.append(try readLiteral("true", .bool, 1))
        case UInt8(ascii: "f"): tape.append(try readLiteral("false", .bool, 0))
        case UInt8(ascii: "n"): tape.append(try readLiteral("null", .null, 0))
        default: throw unexpected("looking for beginning of value")
        }
    }

    /// Begins a container; true when it holds nothing, and is read then.
    @inline(__always)
    private mutating func enter(
        _ kind: JSONTape.Kind, endingWith bracket: UInt8, into tape: inout JSONTape
    ) throws(JSONError) -> Bool {
        guard depth < limits.depthMax else {
            throw JSONError("exceeded max depth", offset: position)
        }
        tape.append(JSONTape.Node(payload: 0, start: 0, kind: kind))
        position += 1
        skipSpace()
        guard isAt(bracket) else {
            depth += 1
            return false
        }
        position += 1
        return true
    }

    private mutating func readObject(into tape: inout JSONTape) throws(JSONError) {
        let own = tape.count
        guard try !enter(.object, endingWith: UInt8(ascii: "}"), into: &tape) else {
            return tape.close(own, holding: 0)
        }
        let start = marks.count
        repeat {
            marks.push(try readName(into: &tape))
            try readValue(into: &tape)
        } while try !endsContainer(UInt8(ascii: "}"), "after object key:value pair")
        depth -= 1
        tape.close(own, holding: marks.count - start, mayRepeat: marks.holdsTwice(from: start))
        marks.drop(to: start)
    }

    private mutating func readArray(into tape: inout JSONTape) throws(JSONError) {
        let own = tape.count
        guard try !enter(.array, endingWith: UInt8(ascii: "]"), into: &tape) else {
            return tape.close(own, holding: 0)
        }
        var length = 0
        repeat {
            try readValue(into: &tape)
            length += 1
        } while try !endsContainer(UInt8(ascii: "]"), "after array element")
        depth -= 1
        tape.close(own, holding: length)
    }

    /// Reads a member's name and the colon behind it. Equal names have equal marks.
    @inline(__always)
    private mutating func readName(into tape: inout JSONTape) throws(JSONError) -> UInt32 {
        guard finds(UInt8(ascii: "\"")) else {
            throw unexpected("looking for beginning of object key string")
        }
        let mark = try readString(into: &tape)
        guard finds(UInt8(ascii: ":")) else { throw unexpected("after object key") }
        position += 1
        return mark
    }

    /// Passes over the comma between two entries (false) or the closing bracket (true).
    @inline(__always)
    private mutating func endsContainer(
        _ bracket: UInt8, _ context: @autoclosure () -> String
    ) throws(JSONError) -> Bool {
        let isLast = !finds(UInt8(ascii: ","))
        guard !isLast || isAt(bracket) else { throw unexpected(context()) }
        position += 1
        return isLast
    }

    @inline(__always)
    private func isAt(_ byte: UInt8) -> Bool { position < count && bytes[position] == byte }

    /// Whether that byte is the next but for white space, which is passed over.
    @inline(__always)
    private mutating func finds(_ byte: UInt8) -> Bool {
        if isAt(byte) { return true }
        skipSpace()
        return isAt(byte)
    }

    private mutating func readLiteral(
        _ literal: StaticString, _ kind: JSONTape.Kind, _ payload: UInt64
    ) throws(JSONError) -> JSONTape.Node {
        for index in 1..<literal.utf8CodeUnitCount {
            let expected = literal.utf8Start[index]
            position += 1
            guard position < count else { throw unexpectedEnd() }
            guard bytes[position] == expected else {
                let letter = Character(Unicode.Scalar(expected))
                throw unexpected("in literal \(literal) (expecting '\(letter)')")
            }
        }
        position += 1
        return JSONTape.Node(payload: payload, start: 0, kind: kind)
    }

    private mutating func skipSpace() {
        while position < count, bytes[position] <= 0x20 {
            switch bytes[position] {
            case 0x20, 0x0A, 0x0D, 0x09: position += 1
            default: return
            }
        }
    }
}

extension JSONReader {
    private mutating func readNumber() throws(JSONError) -> JSONTape.Node {
        let start = position
        let isNegative = bytes[position] == UInt8(ascii: "-")
        if isNegative { position += 1 }
        guard position < count else { throw unexpectedEnd() }
        var magnitude: UInt64 = 0
        var fits = true
        if bytes[position] == UInt8(ascii: "0") {
            position += 1
        } else {
            guard isDigit else { throw unexpected("in numeric literal") }
            while isDigit {
                let (product, overflow) = magnitude.multipliedReportingOverflow(by: 10)
                let (sum, overflowed) = product.addingReportingOverflow(
                    UInt64(bytes[position] - 48))
                fits = fits && !overflow && !overflowed
                magnitude = sum
                position += 1
            }
        }
        let isWhole = try !readFraction()
        if isWhole, fits, magnitude <= UInt64(Int64.max) + (isNegative ? 1 : 0) {
            return JSONTape.Node(
                payload: isNegative ? 0 &- magnitude : magnitude, start: 0, kind: .integer)
        }
        let text = String(decoding: bytes[start..<position], as: UTF8.self)
        guard let value = Double(text), value.isFinite else {
            throw JSONError("number \(text) is out of range", offset: start)
        }
        return JSONTape.Node(payload: value.bitPattern, start: 0, kind: .number)
    }

    /// Passes over a fraction and an exponent; false when there is neither.
    private mutating func readFraction() throws(JSONError) -> Bool {
        var isPresent = false
        if position < count, bytes[position] == UInt8(ascii: ".") {
            position += 1
            isPresent = true
            try expectDigits("after decimal point in numeric literal")
        }
        if position < count, bytes[position] | 0x20 == UInt8(ascii: "e") {
            position += 1
            isPresent = true
            if position < count, bytes[position] == 43 || bytes[position] == 45 { position += 1 }
            try expectDigits("in exponent of numeric literal")
        }
        return isPresent
    }

    private mutating func expectDigits(_ context: String) throws(JSONError) {
        guard position < count else { throw unexpectedEnd() }
        guard isDigit else { throw unexpected(context) }
        while isDigit { position += 1 }
    }

    private var isDigit: Bool {
        position < count && bytes[position] >= 48 && bytes[position] <= 57
    }
}

extension JSONReader {
    /// Reads a string whose opening quote is at `position`; returns its mark.
    @inline(__always)
    private mutating func readString(into tape: inout JSONTape) throws(JSONError) -> UInt32 {
        let start = position + 1
        let (end, mark) = JSONMarks.plainText(bytes, from: start)
        guard end < count, bytes[end] == UInt8(ascii: "\"") else {
            let text = try readSpecialString(from: start, plainUntil: end)
            let mark = JSONMarks.mark(of: text)
            tape.append(text, mark: mark)
            return mark
        }
        tape.append(
            JSONTape.Node(
                payload: UInt64(mark) << 32 | UInt64(end - start),
                start: UInt32(truncatingIfNeeded: start), kind: .string))
        position = end + 1
        return mark
    }

    /// Reads a string that is not plain ASCII.
    private mutating func readSpecialString(
        from start: Int, plainUntil end: Int
    ) throws(JSONError) -> String {
        var index = end
        while index < count {
            let byte = bytes[index]
            if byte == UInt8(ascii: "\"") {
                position = index + 1
                let raw = UnsafeBufferPointer(rebasing: bytes[start..<index])
                guard let text = String(validating: raw, as: UTF8.self) else {
                    throw JSONError("invalid UTF-8 in string literal", offset: start)
                }
                return text
            }
            if byte == UInt8(ascii: "\\") { break }
            if byte < 0x20 {
                position = index
                throw unexpected("in string literal")
            }
            index += 1
        }
        position = index
        return try readEscapedString(from: start)
    }

    /// Goes on at `position`, where the first backslash of the string stands.
    private mutating func readEscapedString(from start: Int) throws(JSONError) -> String {
        var raw = Array(bytes[start..<position])
        while position < count {
            let byte = bytes[position]
            position += 1
            switch byte {
            case UInt8(ascii: "\""):
                guard let text = String(validating: raw, as: UTF8.self) else {
                    throw JSONError("invalid UTF-8 in string literal", offset: start)
                }
                return text
            case UInt8(ascii: "\\"):
                try readEscape(into: &raw)
            case 0..<0x20:
                position -= 1
                throw unexpected("in string literal")
            default:
                raw.append(byte)
            }
        }
        throw unexpectedEnd()
    }

    private mutating func readEscape(into raw: inout [UInt8]) throws(JSONError) {
        guard position < count else { throw unexpectedEnd() }
        switch bytes[position] {
        case UInt8(ascii: "\""): raw.append(UInt8(ascii: "\""))
        case UInt8(ascii: "\\"): raw.append(UInt8(ascii: "\\"))
        case UInt8(ascii: "/"): raw.append(UInt8(ascii: "/"))
        case UInt8(ascii: "b"): raw.append(0x08)
        case UInt8(ascii: "f"): raw.append(0x0C)
        case UInt8(ascii: "n"): raw.append(0x0A)
        case UInt8(ascii: "r"): raw.append(0x0D)
        case UInt8(ascii: "t"): raw.append(0x09)
        case UInt8(ascii: "u"):
            position += 1
            raw.append(contentsOf: String(Character(try readUnicodeEscape())).utf8)
            return
        default: throw unexpected("in string escape code")
        }
        position += 1
    }

    /// Reads the digits of `\uXXXX` and, behind a high surrogate, the low one. A surrogate that
    /// stands alone becomes U+FFFD, as in Go.
    private mutating func readUnicodeEscape() throws(JSONError) -> Unicode.Scalar {
        let unit = try readHexadecimal()
        if let scalar = Unicode.Scalar(unit) { return scalar }
        let resume = position
        guard unit < 0xDC00, position + 1 < count, bytes[position] == UInt8(ascii: "\\"),
            bytes[position + 1] == UInt8(ascii: "u")
        else { return "\u{FFFD}" }
        position += 2
        let low = try readHexadecimal()
        guard (0xDC00...0xDFFF).contains(low) else {
            position = resume
            return "\u{FFFD}"
        }
        let code = 0x10000 + (UInt32(unit - 0xD800) << 10) + UInt32(low - 0xDC00)
        return Unicode.Scalar(code) ?? "\u{FFFD}"
    }

    private mutating func readHexadecimal() throws(JSONError) -> UInt16 {
        var unit: UInt16 = 0
        for _ in 0..<4 {
            guard position < count else { throw unexpectedEnd() }
            let byte = bytes[position]
            let digit: UInt8
            switch byte {
            case 48...57: digit = byte - 48
            case 97...102: digit = byte - 87
            case 65...70: digit = byte - 55
            default: throw unexpected("in \\u hexadecimal character escape")
            }
            unit = unit << 4 | UInt16(digit)
            position += 1
        }
        return unit
    }
}

extension JSONReader {
    private func unexpectedEnd() -> JSONError {
        JSONError("unexpected end of JSON input", offset: count)
    }

    /// The error for the byte at `position`, quoted as Go quotes it.
    private func unexpected(_ context: String) -> JSONError {
        guard position < count else { return unexpectedEnd() }
        let byte = bytes[position]
        let quoted: String
        switch byte {
        case UInt8(ascii: "'"): quoted = "\\'"
        case UInt8(ascii: "\\"): quoted = "\\\\"
        case 0x0A: quoted = "\\n"
        case 0x0D: quoted = "\\r"
        case 0x09: quoted = "\\t"
        case 0..<0x20, 0x7F..<0xA0:
            quoted = (byte < 0x10 ? "\\x0" : "\\x") + String(byte, radix: 16)
        default: quoted = String(Character(Unicode.Scalar(byte)))
        }
        return JSONError("invalid character '\(quoted)' \(context)", offset: position)
    }
}
