extension JSON {
    /// Parses one document (RFC 8259, UTF-8 only). Of duplicate member names the last one wins.
    public init(parsing bytes: [UInt8], limits: JSONLimits = JSONLimits()) throws(JSONError) {
        try self.init(parsing: bytes[...], limits: limits)
    }

    public init(
        parsing bytes: ArraySlice<UInt8>, limits: JSONLimits = JSONLimits()
    ) throws(JSONError) {
        self.init(try JSONTape(bytes, limits: limits))
    }

    public init(parsing text: String, limits: JSONLimits = JSONLimits()) throws(JSONError) {
        try self.init(parsing: Array(text.utf8), limits: limits)
    }

    /// The values of a text.
    public init(_ tape: borrowing JSONTape) {
        self = tape.bytes.withUnsafeBufferPointer { bytes in
            var builder = JSONBuilder(bytes, tape.nodes, tape.texts)
            return builder.value()
        }
    }
}

/// Makes values of a tape, which outlives it.
private struct JSONBuilder {
    private let bytes: UnsafeBufferPointer<UInt8>
    private var node: UnsafePointer<JSONTape.Node>
    private let texts: [String]

    init(
        _ bytes: UnsafeBufferPointer<UInt8>, _ nodes: UnsafePointer<JSONTape.Node>,
        _ texts: [String]
    ) {
        self.bytes = bytes
        node = nodes
        self.texts = texts
    }

    mutating func value() -> JSON {
        let node = node.pointee
        switch node.kind {
        case .string: return .string(string(node))
        case .object: return .object(object(node))
        case .array: return .array(array(node))
        case .integer: pass(); return .integer(Int64(bitPattern: node.payload))
        case .number: pass(); return .number(Double(bitPattern: node.payload))
        case .bool: pass(); return .bool(node.payload != 0)
        case .null: pass(); return .null
        }
    }

    private mutating func pass() { node += 1 }

    private mutating func string(_ node: JSONTape.Node) -> String {
        pass()
        return JSONTape.string(node, bytes, texts)
    }

    private mutating func name() -> String {
        let node = node.pointee
        guard node.low > 15 else { return string(node) }
        let text = node.text(in: bytes)
        guard let known = JSONNames.name(text, node.high) else { return string(node) }
        pass()
        return known
    }

    private mutating func array(_ node: JSONTape.Node) -> [JSON] {
        pass()
        let length = node.low
        guard length > 0 else { return [] }
        // Appended, not written to uninitialised memory: that comes of code that knows no types.
        var elements: [JSON] = []
        elements.reserveCapacity(length)
        for _ in 0..<length { elements.append(value()) }
        return elements
    }

    private mutating func object(_ node: JSONTape.Node) -> JSONObject {
        pass()
        let length = node.low
        guard length > 0 else { return JSONObject() }
        guard !node.isSpecial else {
            var builder = JSONObject.Builder()
            for _ in 0..<length { _ = builder.append(name(), value()) }
            return builder.object
        }
        var members: [JSONObject.Member] = []
        members.reserveCapacity(length)
        for _ in 0..<length { members.append(JSONObject.Member(name(), value())) }
        return JSONObject(distinct: members)
    }
}
