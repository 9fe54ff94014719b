import Base

/// A JSON Patch (RFC 6902). Errors are worded as those of the library behind Kubernetes' API.
public struct JSONPatch: Sendable, Equatable {
    /// One operation with its pointers split and unescaped (RFC 6901).
    public enum Operation: Sendable, Equatable {
        case add(Pointer, JSON)
        case remove(Pointer)
        case replace(Pointer, JSON)
        case move(from: Pointer, to: Pointer)
        case copy(from: Pointer, to: Pointer)
        case test(Pointer, JSON)
    }

    public let operations: [Operation]

    /// As many as Kubernetes allows.
    public static let operationsMax = 10_000
    /// Bounds what `copy` may add, so that a short patch cannot double a document forever.
    public static let copiedBytesMax = 3 * 1_024 * 1_024
    /// Bounds the members and elements beside those that are inserted and removed, because they are
    /// moved each time.
    public static let neighboursMax = 50_000_000

    public init(operations: [Operation]) { self.operations = operations }

    public init(_ json: JSON) throws(PatchError) {
        guard let entries = json.array else {
            throw PatchError("cannot unmarshal a JSON patch: it must be an array of operations")
        }
        guard entries.count <= Self.operationsMax else {
            throw PatchError(
                "The allowed maximum operations in a JSON patch is \(Self.operationsMax), "
                    + "got \(entries.count)")
        }
        var operations: [Operation] = []
        for entry in entries { operations.append(try Self.operation(entry)) }
        self.operations = operations
    }

    private static func operation(_ json: JSON) throws(PatchError) -> Operation {
        let path = try Pointer(json["path"], in: "path")
        let kind = json["op"]?.string ?? "unknown"
        switch kind {
        case "add": return .add(path, json["value"] ?? .null)
        case "remove": return .remove(path)
        case "replace": return .replace(path, json["value"] ?? .null)
        case "move": return .move(from: try Pointer(json["from"], in: "from"), to: path)
        case "copy": return .copy(from: try Pointer(json["from"], in: "from"), to: path)
        case "test": return .test(path, json["value"] ?? .null)
        default: throw PatchError("Unexpected kind: \(kind)")
        }
    }

    /// Applies all operations in order, or none.
    public func apply(to document: JSON) throws(PatchError) -> JSON {
        var document = document
        var depth = document.depth
        var copied = 0
        var neighbours = 0
        for operation in operations {
            neighbours += operation.neighbours(in: document)
            guard neighbours <= Self.neighboursMax else {
                throw PatchError("the operations move too many members and elements")
            }
            // What moves counts as being as deep as anything, until that is too deep.
            if operation.depth(in: depth) > JSONLimits.clientDepthMax { depth = document.depth }
            let reached = operation.depth(in: depth)
            guard reached <= JSONLimits.clientDepthMax else {
                throw PatchError("exceeded max depth")
            }
            depth = max(depth, reached)
            try Self.apply(operation, to: &document, copied: &copied)
        }
        return document
    }

    private static func apply(
        _ operation: Operation, to document: inout JSON, copied: inout Int
    ) throws(PatchError) {
        switch operation {
        case .add(let path, let value):
            try add(value, at: path, to: &document, verb: "add")
        case .remove(let path):
            try remove(at: path, from: &document, verb: "remove")
        case .replace(let path, let value):
            try replace(path, with: value, in: &document)
        case .move(let source, let path):
            guard !path.names.starts(with: source.names) || path == source else {
                throw PatchError("move operation does not apply: cannot move \(source) into itself")
            }
            guard let value = document[pointer: source] else {
                throw PatchError(
                    "move operation does not apply: doc is missing from path: \(source): "
                        + "missing value")
            }
            try remove(at: source, from: &document, verb: "move")
            try add(value, at: path, to: &document, verb: "move")
        case .copy(let source, let path):
            guard let value = document[pointer: source] else {
                throw PatchError(
                    "copy operation does not apply: doc is missing from path: \(source): "
                        + "missing value")
            }
            copied += value.bytes.count
            guard copied <= copiedBytesMax else {
                throw PatchError(
                    "Unable to copy, the accumulated size increase of copy is \(copied), "
                        + "exceeding the limit \(copiedBytesMax)")
            }
            try add(value, at: path, to: &document, verb: "copy")
        case .test(let path, let value):
            // What is missing counts as null only where it could be.
            let hasPlace = path.names.isEmpty || document[pointer: path.parent]?.isContainer == true
            guard hasPlace, (document[pointer: path] ?? .null) == value else {
                throw PatchError(
                    "testing value \(path) failed: test failed", isFailedTest: true)
            }
        }
    }

    /// A member that is missing is made, as in Kubernetes; an element must be there.
    private static func replace(
        _ path: Pointer, with value: JSON, in document: inout JSON
    ) throws(PatchError) {
        guard let name = path.names.last else {
            document = value
            return
        }
        // Nothing may hold the parent while it is changed, or it would be copied.
        let isObject = document[pointer: path.parent].map { $0.object != nil }
        guard let isObject, isObject || document[pointer: path.parent]?.array != nil else {
            throw PatchError(
                "replace operation does not apply: doc is missing path: \(path): missing value")
        }
        if isObject {
            return try document.edit(path.names.dropLast()) { place in place[name] = value }
        }
        guard document[pointer: path] != nil else {
            throw PatchError(
                "replace operation does not apply: doc is missing key: \(path): missing value")
        }
        try document.edit(path.names[...]) { place in place = value }
    }

    private static func add(
        _ value: JSON, at path: Pointer, to document: inout JSON, verb: String
    ) throws(PatchError) {
        guard let name = path.names.last else {
            document = value
            return
        }
        guard document[pointer: path.parent]?.isContainer ?? false else {
            throw PatchError(
                "\(verb) operation does not apply: doc is missing path: \"\(path)\": missing value")
        }
        try document.edit(path.names.dropLast()) { (place) throws(PatchError) in
            guard case .array(var elements) = place else {
                place[name] = value
                return
            }
            let count = elements.count
            let index = name == "-" ? count : Pointer.index(name, count: count + 1)
            guard let index else {
                throw PatchError(
                    "error in \(verb) for path: '\(path)': Unable to access invalid index: "
                        + "\(name): invalid index referenced")
            }
            place = .null  // So that the elements are held once and changed in place.
            elements.insert(value, at: index)
            place = .array(elements)
        }
    }

    private static func remove(
        at path: Pointer, from document: inout JSON, verb: String
    ) throws(PatchError) {
        guard let name = path.names.last, document[pointer: path.parent]?.isContainer ?? false
        else {
            throw PatchError(
                "\(verb) operation does not apply: doc is missing path: \"\(path)\": missing value")
        }
        try document.edit(path.names.dropLast()) { (place) throws(PatchError) in
            if case .array(var elements) = place {
                guard let index = Pointer.index(name, count: elements.count) else {
                    throw PatchError(
                        "error in \(verb) for path: '\(path)': Unable to access invalid index: "
                            + "\(name): invalid index referenced")
                }
                place = .null
                elements.remove(at: index)
                place = .array(elements)
            } else {
                guard place[name] != nil else {
                    throw PatchError(
                        "error in \(verb) for path: '\(path)': Unable to remove nonexistent key: "
                            + "\(name): missing value")
                }
                place[name] = nil
            }
        }
    }
}

extension JSONPatch.Operation {
    /// How deep the document nests at most where the operation puts something, when it nested so
    /// deep before.
    fileprivate func depth(in depth: Int) -> Int {
        switch self {
        case .add(let path, let value), .replace(let path, let value):
            path.names.count + value.depth
        case .move(let source, let path), .copy(let source, let path):
            path.names.count + max(0, depth - source.names.count)
        case .remove, .test: 0
        }
    }

    /// What may have to move for the operation.
    fileprivate func neighbours(in document: JSON) -> Int {
        func elements(_ path: JSONPatch.Pointer) -> Int {
            document[pointer: path.parent]?.array?.count ?? 0
        }
        func all(_ path: JSONPatch.Pointer) -> Int {
            document[pointer: path.parent]?.object?.count ?? elements(path)
        }
        return switch self {
        case .add(let path, _), .copy(_, let path): elements(path)
        case .remove(let path): all(path)
        case .move(let source, let path): all(source) + elements(path)
        case .replace, .test: 0
        }
    }
}

extension JSONPatch {
    /// An RFC 6901 pointer; without names it means the whole document.
    public struct Pointer: Sendable, Equatable, CustomStringConvertible {
        public let names: [String]

        public init(names: [String]) { self.names = names }

        public init(_ text: String) throws(PatchError) {
            guard text.isEmpty || text.hasBytePrefix("/") else {
                throw PatchError("JSON pointer must be empty or start with \"/\": \"\(text)\"")
            }
            names = text.splitBytes(separator: "/", omittingEmptySubsequences: false).dropFirst()
                .map { Self.unescaped($0) }
        }

        fileprivate init(_ json: JSON?, in field: String) throws(PatchError) {
            guard let text = json?.string else {
                throw PatchError("operation missing \(field) field: missing value")
            }
            try self.init(text)
        }

        public var parent: Pointer { Pointer(names: names.dropLast()) }

        public var description: String {
            names.map { "/" + Self.replacing(Self.replacing($0, "~", "~0"), "/", "~1") }.joined()
        }

        /// A place among `count`; a negative one counts from the end.
        static func index(_ name: String, count: Int) -> Int? {
            guard let number = Int(name), (-count..<count).contains(number) else { return nil }
            return number < 0 ? number + count : number
        }

        private static func unescaped(_ name: Substring) -> String {
            replacing(replacing(String(name), "~1", "/"), "~0", "~")
        }

        private static func replacing(_ text: String, _ old: String, _ new: String) -> String {
            text.containsBytes(old)
                ? text.splitBytes(separator: old, omittingEmptySubsequences: false)
                .joined(separator: new) : text
        }
    }
}

extension JSON {
    /// How deep arrays and objects nest.
    fileprivate var depth: Int {
        switch self {
        case .array(let elements): 1 + elements.reduce(0) { max($0, $1.depth) }
        case .object(let members): 1 + members.reduce(0) { max($0, $1.value.depth) }
        default: 0
        }
    }

    var isContainer: Bool {
        switch self {
        case .array, .object: true
        default: false
        }
    }

    public subscript(pointer pointer: JSONPatch.Pointer) -> JSON? {
        var value = self
        for name in pointer.names {
            let next =
                if let elements = value.array {
                    JSONPatch.Pointer.index(name, count: elements.count).map { elements[$0] }
                } else {
                    value[name]
                }
            guard let next else { return nil }
            value = next
        }
        return value
    }

    /// Changes the value behind existing names; does nothing when one is missing. After an error
    /// the document is worth nothing.
    fileprivate mutating func edit(
        _ names: ArraySlice<String>, _ change: (inout JSON) throws(PatchError) -> Void
    ) throws(PatchError) {
        guard let name = names.first else { return try change(&self) }
        if case .array(var elements) = self {
            guard let index = JSONPatch.Pointer.index(name, count: elements.count) else { return }
            self = .null  // So that the elements are held once and changed in place.
            try elements[index].edit(names.dropFirst(), change)
            self = .array(elements)
        } else if var member = self[name] {
            self[name] = .null
            try member.edit(names.dropFirst(), change)
            self[name] = member
        }
    }
}
