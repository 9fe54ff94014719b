import Base

/// One document of a YAML or JSON text. Every reader of such text starts here, so that all take
/// what kubectl takes: byte order marks, UTF-16, any line ending, and several documents.
package struct YAMLDocument {
    /// With line feeds, and without the markers and comments before it.
    let text: String
    /// Where the text begins, counted from 1.
    let line: Int

    private typealias Bytes = ArraySlice<UInt8>
    private static let lineFeed: UInt8 = UInt8(ascii: "\n")

    /// The documents that are not empty. Invalid UTF-8 becomes U+FFFD, as in kubectl.
    static func all(in bytes: [UInt8]) -> [YAMLDocument] { documents(of: lines(of: bytes)) }

    /// The text of the only document, in the lines where it stood; empty if there is none.
    package static func only(in bytes: [UInt8]) throws(YAMLBody.Malformed) -> String {
        let lines: [Bytes] = lines(of: bytes)
        // A comment in another encoding does no harm; a value would be changed without a word.
        let invalid: Int? = lines.firstIndex { line in
            String(validating: line.prefix { $0 != UInt8(ascii: "#") }, as: UTF8.self) == nil
        }
        if let invalid { throw .init("invalid UTF-8; save the text as UTF-8", line: invalid + 1) }
        let documents: [YAMLDocument] = documents(of: lines)
        if let second = documents.dropFirst().first {
            throw .init("a second document begins here; only one is allowed", line: second.line)
        }
        return documents.first.map { String(repeating: "\n", count: $0.line - 1) + $0.text } ?? ""
    }

    private static func lines(of bytes: [UInt8]) -> [Bytes] {
        let bytes: [UInt8] = utf8(bytes)
        let carriageReturn: UInt8 = UInt8(ascii: "\r")
        var lines: [Bytes] = []
        var rest: Bytes = bytes[...]
        while true {
            // Files that were concatenated have a mark each.
            rest = rest.withoutByteOrderMark
            let line: Bytes = rest.prefix { $0 != lineFeed && $0 != carriageReturn }
            lines.append(line)
            rest = rest.dropFirst(line.count)
            if rest.isEmpty { return lines }
            rest = rest.dropFirst(rest.starts(with: [carriageReturn, lineFeed]) ? 2 : 1)
        }
    }

    /// Converts UTF-16 that has a byte order mark, as PowerShell writes it.
    private static func utf8(_ bytes: [UInt8]) -> [UInt8] {
        let isBigEndian: Bool = bytes.starts(with: [0xFE, 0xFF])
        guard isBigEndian || bytes.starts(with: [0xFF, 0xFE]) else { return bytes }
        let units: [UInt16] = stride(from: 2, to: bytes.count - 1, by: 2).map { index in
            let unit: UInt16 = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            return isBigEndian ? unit : unit.byteSwapped
        }
        return Array(String(decoding: units, as: UTF16.self).utf8)
    }

    private static func documents(of lines: [Bytes]) -> [YAMLDocument] {
        var documents: [YAMLDocument] = []
        var text: [UInt8] = []
        var firstLine: Int = 1
        for (index, var line) in lines.enumerated() {
            if let content = content(afterMarker: line) {
                documents += values(in: text, from: firstLine)
                text = []
                line = content
            }
            if text.isEmpty {
                // A percent sign begins a directive, such as `%YAML 1.1`.
                if isEmpty(line) || line.first == UInt8(ascii: "%") { continue }
                firstLine = index + 1
            }
            text += line
            if index < lines.count - 1 { text.append(lineFeed) }
        }
        return documents + values(in: text, from: firstLine)
    }

    /// Nil unless the line begins with `---` or `...`. A mapping may follow the marker; anything
    /// else there is a comment or a title.
    private static func content(afterMarker line: Bytes) -> Bytes? {
        guard line.starts(with: "---".utf8) || line.starts(with: "...".utf8) else { return nil }
        let rest: Bytes = line.dropFirst(3)
        if isEmpty(rest) { return [] }
        guard rest.first.map(isSpace) == true else { return nil }
        let isMapping: Bool = rest.prefix { $0 != UInt8(ascii: "#") }.contains(
            where: ":{".utf8.contains)
        return isMapping ? Bytes("   ".utf8) + rest : []
    }

    private static func isEmpty(_ line: Bytes) -> Bool {
        let first: Character? = String(decoding: line, as: UTF8.self).first { !$0.isWhitespace }
        return first == nil || first == "#"
    }

    private static func isSpace(_ byte: UInt8) -> Bool { " \t\n".utf8.contains(byte) }

    /// JSON objects may follow each other without a marker, as jq prints them. Any other text is
    /// one document.
    private static func values(in text: [UInt8], from firstLine: Int) -> [YAMLDocument] {
        var documents: [YAMLDocument] = []
        var line: Int = firstLine
        var rest: Bytes = text[...]
        while !rest.isEmpty {
            let value: Bytes = rest[..<(startOfSecondObject(in: rest) ?? rest.endIndex)]
            documents.append(YAMLDocument(text: String(decoding: value, as: UTF8.self), line: line))
            line += value.count { $0 == lineFeed }
            rest = rest.dropFirst(value.count)
        }
        return documents
    }

    private static func startOfSecondObject(in text: Bytes) -> Int? {
        let (open, quote): (UInt8, UInt8) = (UInt8(ascii: "{"), UInt8(ascii: "\""))
        guard text.lazy.filter({ !isSpace($0) }).starts(with: [open, quote]) else { return nil }
        var depth: Int = 0
        var (isQuoted, isEscaped): (Bool, Bool) = (false, false)
        for (index, byte) in zip(text.indices, text) {
            if isQuoted {
                isQuoted = isEscaped || byte != quote
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
            } else if byte == quote {
                isQuoted = true
            } else if byte == open {
                depth += 1
            } else if byte == UInt8(ascii: "}") {
                depth -= 1
                guard depth == 0 else { continue }
                let rest: Bytes = text[(index + 1)...].drop(while: isSpace)
                return rest.first == open ? rest.startIndex : nil
            }
        }
        return nil
    }
}
