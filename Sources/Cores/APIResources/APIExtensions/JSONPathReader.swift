import APISchema
import Base
import JSON

/// Reads the steps of a ``JSONPath``, with all that client-go's parser lets pass.
struct JSONPathReader {
    private typealias Step = JSONPath.Step

    private let text: [UInt8]
    private var position = 0

    init(_ text: String) { self.text = Array(text.utf8) }

    private var next: UInt8? { position < text.count ? text[position] : nil }

    /// Nil for a text that is no path.
    mutating func steps() -> [JSONPath.Step]? {
        var steps: [Step] = []
        while let byte = next {
            switch byte {
            case UInt8(ascii: "}"): return steps  // What follows a path's end is never looked at.
            case UInt8(ascii: " "), UInt8(ascii: "@"), UInt8(ascii: "$"): position += 1
            case UInt8(ascii: "."):
                position += 1
                guard next == UInt8(ascii: ".") else {
                    steps.append(field())
                    continue
                }
                position += 1
                if case .descendants? = steps.last { return nil }
                steps.append(.descendants)
                if let next, next.isWordLike { steps.append(field()) }
            case UInt8(ascii: "["):
                position += 1
                guard let found = skip("?(") ? filter().map({ [$0] }) : brackets() else {
                    return nil
                }
                steps += found
            case UInt8(ascii: "'"), UInt8(ascii: "\""):
                guard let text = quoted() else { return nil }
                steps.append(.constant(.string(text)))
            default:
                guard let constant = constant() else { return nil }
                steps.append(constant)
            }
        }
        return steps
    }

    private static func steps(in text: String) -> [Step]? {
        var reader = JSONPathReader(text)
        return reader.steps()
    }

    private mutating func skip(_ word: String) -> Bool {
        guard text[position...].starts(with: word.utf8) else { return false }
        position += word.utf8.count
        return true
    }

    /// The bytes up to the first that satisfies a condition, or to the end.
    private mutating func read(until isEnd: (UInt8) -> Bool) -> String {
        let start = position
        while let next, !isEnd(next) { position += 1 }
        return String(decoding: text[start..<position], as: UTF8.self)
    }

    /// A name, in which a backslash takes the meaning from the byte behind it.
    private mutating func field() -> Step {
        var name: [UInt8] = []
        while let byte = next, !byte.endsWord {
            position += 1
            if byte != UInt8(ascii: "\\") {
                name.append(byte)
            } else if let next {
                name.append(next)
                position += 1
            }
        }
        return name == [UInt8(ascii: "*")]
            ? .children : .field(String(decoding: name, as: UTF8.self))
    }

    /// A text in quotes.
    private mutating func quoted() -> String? {
        guard let quote = next else { return nil }
        position += 1
        var content: [UInt8] = []
        while let byte = next, byte != quote {
            position += byte == UInt8(ascii: "\\") ? 2 : 1
            guard position < text.count else { return nil }
            content.append(byte == UInt8(ascii: "\\") ? text[position - 1] : byte)
        }
        guard next != nil else { return nil }
        position += 1
        return String(decoding: content, as: UTF8.self)
    }

    /// A number, `true` or `false`.
    private mutating func constant() -> Step? {
        guard let next, next.isWordLike || next == UInt8(ascii: "-") || next == UInt8(ascii: "+")
        else { return nil }
        guard next.isWordLike, !next.isDigit else {
            position += 1
            let digits = read { !$0.isDigit && $0 != UInt8(ascii: ".") }
            let text = String(decoding: [next], as: UTF8.self) + digits
            if let number = Int64(text) { return .constant(.integer(number)) }
            return Double(text).map { .constant(.number($0)) }
        }
        switch read(until: \.endsWord) {
        case "true": return .constant(true)
        case "false": return .constant(false)
        default: return .impossible
        }
    }

    /// What stands in brackets: an index, a slice, a quoted name, or several of them.
    private mutating func brackets() -> [Step]? {
        let content = read { $0 == UInt8(ascii: "]") }
        guard next != nil else { return nil }
        position += 1
        let parts = content.splitBytes(separator: ",", omittingEmptySubsequences: false)
        guard parts.count > 1 else { return Self.bracketed(content) }
        var paths: [[Step]] = []
        for part in parts {
            guard let path = Self.bracketed(part.trimmedSpaces) else { return nil }
            paths.append(path)
        }
        return [.union(paths)]
    }

    private static func bracketed(_ content: String) -> [Step]? {
        if content == "*" { return [.slice(start: nil, end: nil, stride: 1)] }
        if content.utf8.count > 1, content.hasBytePrefix("'"), content.hasByteSuffix("'") {
            // The name is read as after a dot, so one that has dots needs backslashes.
            return steps(in: "." + content.dropFirstBytes().dropLastBytes())
        }
        var numbers: [Int?] = []
        for part in content.splitBytes(separator: ":", omittingEmptySubsequences: false) {
            guard part.isEmpty || Int(part) != nil, !part.hasBytePrefix("+") else { return nil }
            numbers.append(Int(part))
        }
        switch numbers.count {
        case 1: return [.element(numbers[0] ?? 0)]
        case 2, 3:
            let stride = numbers.count == 3 ? numbers[2] : nil
            return [.slice(start: numbers[0], end: numbers[1], stride: stride ?? 1)]
        default: return nil
        }
    }

    /// A condition on elements, up to the `)]` behind it.
    private mutating func filter() -> Step? {
        let start = position
        while let byte = next, byte != UInt8(ascii: ")") {
            if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"") {
                guard quoted() != nil else { return nil }
            } else {
                position += 1
            }
        }
        let condition = text[start..<position]
        guard skip(")]") else { return nil }
        return Self.condition(condition)
    }

    private static func condition(_ text: ArraySlice<UInt8>) -> Step? {
        func read(_ part: ArraySlice<UInt8>) -> [Step]? {
            steps(in: String(decoding: part, as: UTF8.self))
        }
        guard let sign = text.firstIndex(where: \.isOfComparison) else {
            return read(text).map { .having($0) }
        }
        let rest = text[sign...].drop(while: \.isOfComparison)
        guard sign > text.startIndex, !rest.isEmpty, let left = read(text[..<sign]),
            let right = read(rest)
        else { return nil }
        let comparison = JSONPath.Comparison(
            rawValue: String(decoding: text[sign..<rest.startIndex], as: UTF8.self))
        return comparison.map { .comparing(left, $0, right) } ?? .impossible
    }
}

extension UInt8 {
    fileprivate var isDigit: Bool { UInt8(ascii: "0")...UInt8(ascii: "9") ~= self }

    /// Whether a word may begin with it; letters beyond ASCII are many bytes of this kind.
    fileprivate var isWordLike: Bool {
        isDigit || self == UInt8(ascii: "_") || self >= 0x80
            || UInt8(ascii: "a")...UInt8(ascii: "z") ~= self | 0x20
    }

    fileprivate var endsWord: Bool { " \t\r\n.,[]$@{}".utf8.contains(self) }

    fileprivate var isOfComparison: Bool { "!<>=".utf8.contains(self) }
}
