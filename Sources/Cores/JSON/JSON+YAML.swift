import Base

extension JSON {
    /// The value in the block style of YAML, with its names in order. Readers of YAML 1.1 and 1.2
    /// make the same value of it.
    public var yaml: [UInt8] {
        var writer = YAMLWriter()
        writer.write(self, level: 0)
        return writer.bytes
    }
}

private struct YAMLWriter {
    /// What is deeper stays on one line: many deep lines would grow beyond measure.
    private static let levelsMax = 50
    /// A reader looks no further than 1,024 characters for the colon behind a name.
    private static let nameBytesMax = 1_000
    /// Words that are no texts in YAML 1.1.
    private static let reserved: Set<String> = [
        "y", "n", "yes", "no", "on", "off", "true", "false", "null",
    ]

    private(set) var bytes: [UInt8] = []

    /// Begins where the line stands, and ends a line.
    mutating func write(_ value: JSON, level: Int) {
        switch value {
        case .array(let items) where Self.isBlock(value, level: level):
            for (index, item) in items.enumerated() {
                if index > 0 { indent(level) }
                bytes += "- ".utf8
                write(item, level: level + 1)
            }
        case .object(let members) where Self.isBlock(value, level: level):
            let sorted = members.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
            for (index, member) in sorted.enumerated() {
                if index > 0 { indent(level) }
                write(member.value, named: member.name, level: level)
            }
        default:
            bytes += Self.line(value).utf8
            bytes += "\n".utf8
        }
    }

    private mutating func write(_ value: JSON, named name: String, level: Int) {
        let name = Self.line(.string(name))
        if name.utf8.count > Self.nameBytesMax {
            bytes += "? \(name)\n".utf8
            indent(level)
        } else {
            bytes += name.utf8
        }
        // The dashes of a list stand below its name.
        let inner = value.array == nil ? level + 1 : level
        if Self.isBlock(value, level: inner) {
            bytes += ":\n".utf8
            indent(inner)
        } else {
            bytes += ": ".utf8
        }
        write(value, level: inner)
    }

    private mutating func indent(_ level: Int) {
        bytes += repeatElement(UInt8(ascii: " "), count: 2 * level)
    }

    private static func isBlock(_ value: JSON, level: Int) -> Bool {
        level < levelsMax && !(value.array?.isEmpty ?? value.object?.isEmpty ?? true)
    }

    /// A text of JSON is YAML, but for some characters that must be escaped there (YAML 1.2 §5.1).
    private static func line(_ value: JSON) -> String {
        if let text = value.string, isPlain(text) { return text }
        var line = ""
        for scalar in value.text.unicodeScalars {
            switch scalar.value {
            case 0x7F...0x9F, 0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF:
                line += "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst()
            default: line.unicodeScalars.append(scalar)
            }
        }
        return line
    }

    /// Whether a text means itself without quotes. What begins with a letter is no number or time.
    private static func isPlain(_ text: String) -> Bool {
        func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7A).contains(byte | 0x20) }
        guard let first = text.utf8.first, isLetter(first), !text.hasByteSuffix(":") else {
            return false
        }
        return text.utf8.allSatisfy { isLetter($0) || "0123456789-./:_".utf8.contains($0) }
            && !reserved.contains(text.lowercased())
    }
}
