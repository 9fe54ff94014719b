/// A file of variables in a volume (`env[].valueFrom.fileKeyRef`): `NAME='value'` on each line, or
/// the value over several lines. Blank lines and comments are passed over.
enum EnvironmentFile {
    /// The text is no such file: where, and what is wrong.
    struct Malformed: Error, Equatable {
        let line: Int
        let reason: String
    }

    private struct Entry {
        var name: String
        var value: ArraySlice<UInt8>
        /// What follows its line.
        var rest: ArraySlice<UInt8>
    }

    /// The first value under that name; what stands behind it is not looked at (`ParseEnv`).
    static func value(of name: String, in bytes: [UInt8]) throws(Malformed) -> String? {
        var rest = bytes[...]
        var line = 1
        while !rest.isEmpty {
            rest = rest.drop(while: isBlank)
            let text = rest.prefix { $0 != newline }
            if text.isEmpty || text.first == UInt8(ascii: "#") {
                rest = rest.dropFirst(text.count + 1)
                line += 1
                continue
            }
            let entry = try entry(rest, line)
            if entry.name == name { return String(decoding: entry.value, as: UTF8.self) }
            line += entry.value.count { $0 == newline } + 1
            rest = entry.rest
        }
        return nil
    }

    private static let newline = UInt8(ascii: "\n")

    private static func isBlank(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") || byte == UInt8(ascii: "\r")
    }

    private static func entry(
        _ text: ArraySlice<UInt8>, _ line: Int
    ) throws(Malformed) -> Entry {
        let head = text.prefix { $0 != UInt8(ascii: "=") && $0 != newline }
        guard let last = head.last, !isBlank(last), head.endIndex < text.endIndex,
            text[head.endIndex] != newline
        else { throw Malformed(line: line, reason: "expected NAME='value'") }
        let name = String(decoding: head, as: UTF8.self)
        let quoted = text[(head.endIndex + 1)...]
        // As in a shell, a blank behind the sign ends the value.
        if let first = quoted.first, isBlank(first) {
            return Entry(name: name, value: [], rest: following(quoted))
        }
        guard quoted.first == UInt8(ascii: "'") else {
            throw Malformed(line: line, reason: "the value is not in single quotes")
        }
        let value = quoted.dropFirst().prefix { $0 != UInt8(ascii: "'") }
        guard value.endIndex < text.endIndex else {
            throw Malformed(line: line, reason: "the value has no closing quote")
        }
        let tail = text[(value.endIndex + 1)...].drop(while: isBlank)
        guard tail.isEmpty || tail.first == newline || tail.first == UInt8(ascii: "#") else {
            throw Malformed(line: line, reason: "unexpected text after the closing quote")
        }
        return Entry(name: name, value: value, rest: following(tail))
    }

    private static func following(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        text.drop { $0 != newline }.dropFirst()
    }
}

/// Names a file of variables by its volume and the path in it.
struct EnvironmentFileName: Hashable, Sendable {
    let volume: String
    let path: String
}
