/// A JSON text that was read and not taken apart: where its values stand, as one flat list in the
/// order of the text. It costs a fraction of the values' tree, which can be made of it.
///
/// A value is named by its place in the list. What an array or an object holds follows it there,
/// of an object each name before its value.
public struct JSONTape: ~Copyable {
    public enum Kind: UInt8, Sendable {
        case null, bool, integer, number, string, array, object
    }

    struct Node {
        /// Of a text its mark and length, of a container its end and count; else the value's bits.
        var payload: UInt64
        /// Where a text begins, or its place in `texts`.
        var start: UInt32
        var kind: Kind
        /// Of a text: it stands in `texts`, because it is not the bytes as they are. Of an object:
        /// two of its members may have one name.
        var isSpecial = false

        var low: Int { Int(truncatingIfNeeded: payload & 0xFFFF_FFFF) }
        var high: UInt32 { UInt32(truncatingIfNeeded: payload >> 32) }
    }

    let bytes: ArraySlice<UInt8>
    /// Strings with escapes, and those that are not plain ASCII.
    private(set) var texts: [String] = []
    /// Whether an object may hold two members of one name.
    private(set) var mayRepeat = false
    private(set) var nodes: UnsafeMutablePointer<Node>
    private(set) var count = 0
    private var capacity: Int

    /// For the values of a text that is about to be read.
    init(toRead bytes: ArraySlice<UInt8>) {
        self.bytes = bytes
        // Documents of Kubernetes have a value or a name in every nine bytes or so.
        capacity = bytes.count / 8 + 8
        nodes = .allocate(capacity: capacity)
    }

    deinit { nodes.deallocate() }

    @inline(__always)
    mutating func append(_ node: Node) {
        if count == capacity { grow() }
        nodes.advanced(by: count).initialize(to: node)
        count += 1
    }

    mutating func append(_ text: String, mark: UInt32) {
        append(
            Node(
                payload: UInt64(mark) << 32, start: UInt32(truncatingIfNeeded: texts.count),
                kind: .string, isSpecial: true))
        texts.append(text)
    }

    /// Tells a container that what was appended since is in it.
    mutating func close(_ container: Int, holding count: Int, mayRepeat: Bool = false) {
        nodes[container].payload = UInt64(self.count) << 32 | UInt64(count)
        nodes[container].isSpecial = mayRepeat
        self.mayRepeat = self.mayRepeat || mayRepeat
    }

    private mutating func grow() {
        let fresh = UnsafeMutablePointer<Node>.allocate(capacity: capacity * 2)
        fresh.moveInitialize(from: nodes, count: count)
        nodes.deallocate()
        nodes = fresh
        capacity *= 2
    }
}

extension JSONTape {
    func string(at place: Int) -> String {
        bytes.withUnsafeBufferPointer { Self.string(nodes[place], $0, texts) }
    }

    static func string(
        _ node: Node, _ bytes: UnsafeBufferPointer<UInt8>, _ texts: [String]
    ) -> String {
        guard !node.isSpecial else { return texts[Int(node.start)] }
        return String(decoding: node.text(in: bytes), as: UTF8.self)
    }
}

extension JSONTape.Node {
    /// The bytes of a plain text.
    func text(in bytes: UnsafeBufferPointer<UInt8>) -> UnsafeBufferPointer<UInt8> {
        UnsafeBufferPointer(rebasing: bytes[Int(start)..<Int(start) + low])
    }
}
