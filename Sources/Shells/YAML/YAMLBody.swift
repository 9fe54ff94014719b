package import JSON
import Yams

/// Reads YAML that a client may send where JSON is expected.
package enum YAMLBody {
    /// A document as JSON.
    package struct Text {
        package let bytes: [UInt8]
        /// What mappings say twice, in the words of Go's reader of YAML.
        package let repetitions: [String]
    }

    /// Aliases may repeat a part of the text; what weighs more than this is an attack.
    private static func weightMax(of text: String) -> Int {
        min(1_000_000, 10_000 + 20 * text.utf8.count)
    }

    private static let depthMax = 512

    /// What was read of a document so far.
    private struct Reading {
        /// What it may still weigh: a node weighs one, and one more for every eight bytes of text.
        var weightLeft: Int
        /// What aliases stand for.
        var anchors: [String: Node] = [:]
    }

    /// The JSON form of the only document. A name that occurs twice in a mapping is refused.
    package static func json(_ bytes: [UInt8]) throws(Malformed) -> JSON {
        try json(YAMLDocument.only(in: bytes))
    }

    /// The only document as a text of JSON. What occurs twice in a mapping does so there too, so
    /// that readers take the last and warn, as they do of JSON.
    package static func jsonText(_ bytes: [UInt8]) throws(Malformed) -> Text {
        try jsonText(YAMLDocument.only(in: bytes))
    }

    static func jsonText(_ yaml: String) throws(Malformed) -> Text {
        var text = RepeatableText(yaml)
        while true {
            do throws(Malformed) {
                let json = text.restore(try json(text.yaml))
                return Text(bytes: json, repetitions: text.repetitions())
            } catch {
                guard text.markName(refusedIn: error.cause) else { throw error }
            }
        }
    }

    private static func json(_ text: String) throws(Malformed) -> JSON {
        let parser: Yams.Parser
        let node: Node?
        do {
            parser = try Yams.Parser(yaml: HiddenAliases.hide(in: text))
            node = try parser.singleRoot()
        } catch {
            let malformed: Malformed = Malformed(error)
            // YAML lacks some of JSON, such as the surrogate pairs in which Python writes emoji.
            if case .scanner = malformed.cause, let json = try? JSON(parsing: text) { return json }
            throw malformed
        }
        // Nodes know their anchors only as long as the parser lives.
        defer { withExtendedLifetime(parser) {} }
        var reading = Reading(weightLeft: weightMax(of: text))
        return try node.map { (node) throws(Malformed) in
            try convert(node, depth: 0, &reading)
        } ?? .null
    }

    private static func convert(
        _ node: Node, depth: Int, _ reading: inout Reading
    ) throws(Malformed) -> JSON {
        reading.weightLeft -= 1
        if case .scalar(let scalar) = node { reading.weightLeft -= scalar.string.utf8.count / 8 }
        guard depth < depthMax, reading.weightLeft > 0 else {
            throw Malformed("document too large", line: node.mark?.line)
        }
        let json: JSON
        switch node {
        case .scalar(let scalar):
            if let name = HiddenAliases.name(of: scalar) {
                guard let target = reading.anchors[name] else {
                    throw Malformed("unknown anchor '\(name)'", line: node.mark?.line)
                }
                return try convert(target, depth: depth + 1, &reading)
            }
            json = value(of: scalar)
        case .sequence(let sequence):
            var elements: [JSON] = []
            for element in sequence {
                elements.append(try convert(element, depth: depth + 1, &reading))
            }
            json = .array(elements)
        case .mapping(let mapping):
            json = .object(try convert(mapping, depth: depth, &reading))
        case .alias:
            throw Malformed("unresolved alias", line: node.mark?.line)
        }
        if let anchor = node.anchor { reading.anchors[anchor.rawValue] = node }
        return json
    }

    private static func convert(
        _ mapping: Node.Mapping, depth: Int, _ reading: inout Reading
    ) throws(Malformed) -> JSONObject {
        var members = JSONObject()
        var merged: [JSON] = []
        for (key, value) in mapping {
            if case .scalar(let scalar) = key, scalar.string == "<<", isPlain(scalar) {
                let value = try convert(value, depth: depth + 1, &reading)
                merged += value.array ?? [value]
            } else {
                let name = try name(of: key, depth: depth + 1, &reading)
                members[name] = try convert(value, depth: depth + 1, &reading)
            }
        }
        return try merge(merged, into: members, line: mapping.mark?.line)
    }

    /// Adds the members of each mapping that `<<` names, unless they are there already.
    private static func merge(
        _ mappings: [JSON], into members: JSONObject, line: Int?
    ) throws(Malformed) -> JSONObject {
        var members = members
        for mapping in mappings {
            guard case .object(let others) = mapping else {
                throw Malformed(
                    "map merge requires map or sequence of maps as the value", line: line)
            }
            for (name, value) in others where members[name] == nil { members[name] = value }
        }
        return members
    }

    /// Names are text in JSON: the key `on` becomes `true`.
    private static func name(
        of key: Node, depth: Int, _ reading: inout Reading
    ) throws(Malformed) -> String {
        if case .scalar(let scalar) = key {
            switch try convert(key, depth: depth, &reading) {
            case .bool(let value): return String(value)
            case .integer(let value): return String(value)
            case .string(let text): return text
            case .null, .number: return HiddenAliases.text(of: scalar)
            case .array, .object: break
            }
        }
        throw Malformed("a key must be a scalar", line: key.mark?.line)
    }

    private static func value(of scalar: Node.Scalar) -> JSON {
        let text = HiddenAliases.text(of: scalar)
        return isPlain(scalar) ? YAMLScalar.json(text) : .string(text)
    }

    /// Whether the text may stand for something else than itself: no quotes, and no `!!str`.
    private static func isPlain(_ scalar: Node.Scalar) -> Bool {
        (scalar.style == .plain || scalar.style == .any)
            && scalar.tag.description != Tag.Name.str.rawValue
    }
}

/// A text whose mappings may have a name twice, which Yams refuses: all but the last of them get a
/// letter in front, of those that Unicode leaves to private use, for as long as Yams reads.
private struct RepeatableText {
    private(set) var yaml: String
    private var marked: [(name: String, letter: Unicode.Scalar)] = []

    /// The text is read once more for every name that is marked, so a long one has fewer of them.
    private static let bytesReadMax = 4_000_000
    private static let markedMax = 32

    init(_ yaml: String) { self.yaml = yaml }

    /// Marks the first of the names that Yams found to be the same. False when it stopped for
    /// another reason, or when the name is not written as it is read.
    mutating func markName(refusedIn cause: YamlError?) -> Bool {
        guard case .duplicatedKeysInMapping(let names, let context)? = cause,
            let name = names.first, name != "<<", marked.count < Self.markedMax,
            yaml.utf8.count * (marked.count + 1) <= Self.bytesReadMax,
            let letter = Unicode.Scalar(0xE000 + UInt32(marked.count)),
            let place = place(of: name, at: context.mark)
        else { return false }
        yaml.unicodeScalars.insert(letter, at: place)
        marked.append((name, letter))
        return true
    }

    private func place(of name: String, at mark: Mark) -> String.Index? {
        let lines = yaml.unicodeScalars.split(omittingEmptySubsequences: false) { $0 == "\n" }
        guard lines.indices.contains(mark.line - 1) else { return nil }
        var rest = lines[mark.line - 1].dropFirst(mark.column - 1)
        if rest.first == "\"" || rest.first == "'" { rest = rest.dropFirst() }
        return rest.starts(with: name.unicodeScalars) ? rest.startIndex : nil
    }

    /// Says of each name that its mapping had already in which line its value stands.
    func repetitions() -> [String] {
        guard !marked.isEmpty,
            let root = try? Yams.Parser(yaml: HiddenAliases.hide(in: yaml)).singleRoot()
        else { return [] }
        return repetitions(in: root)
    }

    private func repetitions(in node: Node) -> [String] {
        switch node {
        case .scalar, .alias: return []
        case .sequence(let sequence): return sequence.flatMap(repetitions)
        case .mapping(let mapping):
            var seen: Set<String> = []
            return mapping.flatMap { key, value in
                let name = unmarked(key.string ?? "")
                let isNew = key.string == nil || seen.insert(name).inserted
                let (line, key) = (value.mark?.line ?? 0, JSON.string(name).text)
                return (isNew ? [] : ["line \(line): key \(key) already set in map"])
                    + repetitions(in: value)
            }
        }
    }

    private func unmarked(_ name: String) -> String {
        marked.first { "\($0.letter)\($0.name)" == name }?.name ?? name
    }

    /// The document as text, with the names as they were.
    func restore(_ document: JSON) -> [UInt8] {
        guard !marked.isEmpty else { return document.bytes }
        var text = document.text
        for (name, letter) in marked {
            text = text.replacing(
                JSON.string("\(letter)\(name)").text + ":", with: JSON.string(name).text + ":")
        }
        return Array(text.utf8)
    }
}
