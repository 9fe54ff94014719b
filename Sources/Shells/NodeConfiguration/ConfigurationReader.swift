import Base
import Foundation
import JSON
import YAML
import Yams

/// What is wrong in a configuration file, and where: `FILE:LINE:COLUMN: message`.
package struct ConfigurationError: Error, CustomStringConvertible, Equatable {
    package let file: String
    package let line: Int?
    package let column: Int?
    package let message: String

    package var description: String {
        switch (line, column) {
        case (let line?, let column?): "\(file):\(line):\(column): \(message)"
        case (let line?, nil): "\(file):\(line): \(message)"
        default: "\(file): \(message)"
        }
    }
}

/// Walks one YAML mapping and remembers which of its fields were asked for, so that a field
/// that nobody knows is refused with its place and the nearest known name.
final class ConfigurationReader {
    let file: String
    private let path: String
    private let mapping: Node.Mapping?
    private var known: [String] = []
    /// Those that ``finish()`` has found, here and in the sections.
    private(set) var retiredFields: [String] = []

    /// Fields that an earlier version documented. They are ignored, so that its file still starts
    /// the daemon.
    private static let retired: [(path: String, name: String)] = [
        ("control.", "resetConnections"), ("control.", "releaseLeases"),
    ]

    init(file: String, path: String = "", node: Node?) throws(ConfigurationError) {
        self.file = file
        self.path = path
        switch node {
        case nil:
            mapping = nil
        case .mapping(let mapping):
            self.mapping = mapping
        case .scalar(let scalar) where scalar.string.isEmpty || scalar.string == "null":
            mapping = nil
        case let node?:
            let name = path.isEmpty ? "the file" : String(path.dropLast())
            throw Self.error(file, node, "\(name) must be a mapping")
        }
    }

    /// Of a mapping whose keys the user chooses.
    var keys: [String] { mapping?.compactMap(\.key.string) ?? [] }

    func string(_ name: String, or fallback: String) throws(ConfigurationError) -> String {
        guard let node = node(name) else { return fallback }
        guard case .scalar(let scalar) = node, !scalar.string.isEmpty else {
            throw Self.error(file, node, "\(path)\(name) must be a string")
        }
        return scalar.string
    }

    /// Whether a field is there without a value, as templates leave it.
    func isBlank(_ name: String) -> Bool {
        guard case .scalar(let scalar) = node(name) else { return false }
        return scalar.string.isEmpty
    }

    func stringOrBlank(_ name: String) throws(ConfigurationError) -> String {
        isBlank(name) ? "" : try string(name, or: "")
    }

    /// An absolute path, without a trailing slash.
    func path(_ name: String, or fallback: String) throws(ConfigurationError) -> String {
        let text: String = try string(name, or: fallback)
        let parts: [Substring] = text.splitBytes(separator: "/")
        try check(
            name, text.hasBytePrefix("/") && !parts.isEmpty && !parts.contains(".."),
            "must be an absolute path below /, without \"..\"")
        return parts.map { "/\($0)" }.joined()
    }

    func required(_ name: String) throws(ConfigurationError) -> String {
        let value = try string(name, or: "")
        guard !value.isEmpty else {
            // Two edits would also turn `name` into `node`.
            func isTypo(_ key: String) -> Bool {
                editDistance(key, name) <= 1 || key.sorted() == name.sorted()
            }
            if let typo = mapping?.first(where: { isTypo($0.key.string ?? "") }) {
                throw unknown(typo.key, nearest: name)
            }
            let place = mapping.flatMap(\.mark)
            throw ConfigurationError(
                file: file, line: place?.line, column: place?.column,
                message: "\(path)\(name) is required")
        }
        return value
    }

    func integer(
        _ name: String, or fallback: Int, in range: ClosedRange<Int>
    ) throws(ConfigurationError) -> Int {
        guard let node = node(name) else { return fallback }
        guard case .scalar(let scalar) = node, let value = Int(scalar.string),
            range.contains(value)
        else {
            throw Self.error(
                file, node,
                "\(path)\(name) must be an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return value
    }

    func bool(_ name: String, or fallback: Bool) throws(ConfigurationError) -> Bool {
        try bool(name) ?? fallback
    }

    func bool(_ name: String) throws(ConfigurationError) -> Bool? {
        guard let node = node(name) else { return nil }
        guard let value = node.bool else {
            throw Self.error(file, node, "\(path)\(name) must be true or false")
        }
        return value
    }

    func strings(_ name: String) throws(ConfigurationError) -> [String] {
        guard let node = node(name) else { return [] }
        guard case .sequence(let sequence) = node else {
            throw Self.error(file, node, "\(path)\(name) must be a list of strings")
        }
        var values: [String] = []
        for element in sequence {
            guard case .scalar(let scalar) = element else {
                throw Self.error(file, element, "\(path)\(name) must be a list of strings")
            }
            values.append(scalar.string)
        }
        return values
    }

    func stringOrStrings(_ name: String) throws(ConfigurationError) -> [String] {
        guard case .scalar(let scalar) = node(name) else { return try strings(name) }
        return [scalar.string == "null" ? "" : scalar.string]
    }

    /// Checks the value of a text field and refuses it at its own place in the file.
    func check(
        _ name: String, _ isValid: Bool, _ requirement: String
    ) throws(ConfigurationError) {
        guard !isValid, let node = mapping?[Node(name)] else { return }
        throw Self.error(file, node, "\(path)\(name) \(requirement)")
    }

    /// Reads a nested mapping; an absent one reads as an empty one.
    func section(
        _ name: String, _ read: (ConfigurationReader) throws(ConfigurationError) -> Void
    ) throws(ConfigurationError) {
        let reader = try ConfigurationReader(
            file: file, path: "\(path)\(name).", node: node(name))
        try read(reader)
        try reader.finish()
        retiredFields += reader.retiredFields
    }

    /// Refuses the first field that was never asked for.
    func finish() throws(ConfigurationError) {
        guard let mapping else { return }
        for (key, _) in mapping where !known.contains(key.string ?? "") {
            let name = key.string ?? "?"
            if Self.retired.contains(where: { $0 == (path, name) }) {
                retiredFields.append(path + name)
                continue
            }
            let nearest = known.min { editDistance($0, name) < editDistance($1, name) }
            throw unknown(key, nearest: nearest)
        }
    }

    private func unknown(_ key: Node, nearest: String?) -> ConfigurationError {
        let hint = nearest.map { "; did you mean \"\(path)\($0)\"?" } ?? ""
        return Self.error(file, key, "unknown field \"\(path)\(key.string ?? "?")\"\(hint)")
    }

    private func node(_ name: String) -> Node? {
        known.append(name)
        return mapping?[Node(name)]
    }

    private static func error(_ file: String, _ node: Node, _ message: String)
        -> ConfigurationError
    {
        ConfigurationError(
            file: node.mark == nil ? MachineConfiguration.defaultsPath(for: file) : file,
            line: node.mark?.line, column: node.mark?.column, message: message)
    }
}

/// Levenshtein's distance over characters; names are short, so two rows suffice.
func editDistance(_ left: String, _ right: String) -> Int {
    let left = Array(left.lowercased())
    let right = Array(right.lowercased())
    var previous = Array(0...right.count)
    for (row, character) in left.enumerated() {
        var current = [row + 1]
        for (column, other) in right.enumerated() {
            let substitution = previous[column] + (character == other ? 0 : 1)
            current.append(min(previous[column + 1] + 1, current[column] + 1, substitution))
        }
        previous = current
    }
    return previous[right.count]
}

extension ConfigurationReader {
    convenience init(contentsOf file: String, over defaults: JSON = [:]) throws(ConfigurationError)
    {
        guard let data = try? Data(contentsOf: URL(filePath: file)) else {
            let problem: String =
                access(file, R_OK) == 0 ? "is not a file" : String(cString: strerror(errno))
            throw ConfigurationError(
                file: file, line: nil, column: nil,
                message: "\(problem); use --config to choose a file")
        }
        try self.init(bytes: Array(data), file: file, over: defaults)
    }

    /// - Parameter defaults: for the fields that the text lacks.
    convenience init(bytes: [UInt8], file: String, over defaults: JSON = [:])
        throws(ConfigurationError)
    {
        let root: Node?
        do {
            root = try Yams.compose(yaml: YAMLDocument.only(in: bytes))
        } catch {
            let fault: YAMLBody.Malformed = error as? YAMLBody.Malformed ?? .init(error)
            throw ConfigurationError(
                file: file, line: fault.line, column: fault.column, message: fault.reason)
        }
        try self.init(
            file: file, node: defaults == [:] ? root : Self.complete(root, with: defaults))
    }

    /// What it adds has no mark, by which errors tell where it is from.
    private static func complete(_ node: Node?, with defaults: JSON) -> Node {
        guard let members = defaults.object else {
            let items: [Node]? = defaults.array?.map { complete(nil, with: $0) }
            return node ?? items.map { Node($0) } ?? Node(defaults.string ?? defaults.text)
        }
        if let node, node.mapping == nil, node.null == nil { return node }
        var mapping: Node.Mapping = node?.mapping ?? Node.Mapping([])
        for (name, value) in members { mapping[name] = complete(mapping[name], with: value) }
        return .mapping(mapping)
    }
}
