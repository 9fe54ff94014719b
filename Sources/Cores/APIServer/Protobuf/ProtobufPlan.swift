import APISchema
import Synchronization

/// How the JSON of one type, and of all types in it, becomes protobuf. It is the schemas and their
/// numbers as plain data, which ``ProtobufEncoder`` reads without counting references.
struct ProtobufPlan: Sendable {
    /// What a value becomes. An `Int` is a position in ``shapes``.
    enum Shape: Sendable {
        /// Its members are in these ``slots``, whose count is a power of two.
        case message(slots: Range<Int>)
        /// A field of a message that is embedded in the owner's JSON object. Readers merge the
        /// occurrences of such a message, so each field gets one of its own.
        case embedded(UInt32, Int)
        case list(Int)
        case map(Int)
        /// A message with a flag in field 1, and perhaps a schema in field 2.
        case schemaOrFlag(Int)
        /// A message with a schema in field 1, or a list in field 2.
        case schemaOrList(Int, list: Int)
        case text, boolean, integer, number, bytes, quantity, json, intOrString, time
    }

    struct Member: Sendable {
        /// In ``names``.
        let name: Range<Int>
        let number: UInt32
        let shape: Int
    }

    /// The type's own is the first.
    private(set) var shapes: [Shape] = []
    /// Hash tables that are at most half full.
    private var slots: [Member?] = []
    private var names: [UInt8] = []

    private typealias Known = [ObjectIdentifier: Int]

    private static let made: Mutex<[ObjectIdentifier: ProtobufPlan]> = Mutex([:])

    /// Made on first use. Only for built-in types, which live as long as the process.
    static func of(_ type: ObjectSchema) -> ProtobufPlan {
        made.withLock { made in
            if let plan = made[ObjectIdentifier(type)] { return plan }
            var (plan, known): (ProtobufPlan, Known) = (ProtobufPlan(), [:])
            _ = plan.add(type, &known)
            made[ObjectIdentifier(type)] = plan
            return plan
        }
    }

    /// Nil for a name without a number, which is unknown to Go, too.
    @inline(__always)
    func member(_ name: UnsafeBufferPointer<UInt8>, in range: Range<Int>) -> Member? {
        var place: Int = Self.hash(name)
        while let member = slots[range.lowerBound &+ place & (range.count &- 1)] {
            if member.name.count == name.count, isNamed(member, name) { return member }
            place &+= 1
        }
        return nil
    }

    @inline(__always)
    private func isNamed(_ member: Member, _ name: UnsafeBufferPointer<UInt8>) -> Bool {
        for index in 0..<name.count where names[member.name.lowerBound &+ index] != name[index] {
            return false
        }
        return true
    }

    @inline(__always)
    private static func hash(_ name: some RandomAccessCollection<UInt8>) -> Int {
        name.count &* 31 &+ Int(name.first ?? 0) &* 7 &+ Int(name.last ?? 0) &* 131
    }

    private mutating func add(shape: Shape) -> Int {
        shapes.append(shape)
        return shapes.count - 1
    }

    private mutating func add(_ type: ObjectSchema, _ known: inout Known) -> Int {
        if let position = known[ObjectIdentifier(type)] { return position }
        var size: Int = 1
        while size <= 2 * type.fields.count { size *= 2 }
        let start: Int = slots.count
        slots += repeatElement(nil, count: size)
        let position: Int = add(shape: .message(slots: start..<start + size))
        known[ObjectIdentifier(type)] = position
        for (name, number, shape) in members(of: type, type.numbers, &known) {
            var place: Int = Self.hash(Array(name.utf8))
            while slots[start + place & (size - 1)] != nil { place += 1 }
            slots[start + place & (size - 1)] = Member(
                name: names.count..<names.count + name.utf8.count, number: number, shape: shape)
            names += name.utf8
        }
        return position
    }

    private mutating func members(
        of type: ObjectSchema, _ numbers: MessageNumbers?, _ known: inout Known
    ) -> [(name: String, number: UInt32, shape: Int)] {
        var found: [(name: String, number: UInt32, shape: Int)] = []
        for entry in numbers?.ordered ?? [] {
            if case .embedded(let number, let name) = entry.number {
                for inner in members(of: type, numbers?.embedded(name), &known) {
                    let shape: Int = add(shape: .embedded(inner.number, inner.shape))
                    found.append((inner.name, number, shape))
                }
            } else if let field = type.field(entry.name) {
                found.append((entry.name, entry.number.number, add(field.schema, &known)))
            }
        }
        return found
    }

    private mutating func add(_ schema: Schema, _ known: inout Known) -> Int {
        let shape: Shape
        switch schema {
        case .object(let type): return add(type, &known)
        case .userSchema(.alone): return add(ApiextensionsV1.userSchema, &known)
        case .userSchema(.orFlag): shape = .schemaOrFlag(add(.userSchema(.alone), &known))
        case .userSchema(let form):
            let alone: Int = add(.userSchema(.alone), &known)
            let element: Int = form == .orNames ? add(shape: .text) : alone
            shape = .schemaOrList(alone, list: add(shape: .list(element)))
        case .list(let element, _): shape = .list(add(element, &known))
        case .map(let element, _):
            var value: Int = add(element, &known)
            // A list in a map is a message of its own, with the elements in field 1.
            if case .list = element { value = add(shape: .embedded(1, value)) }
            shape = .map(value)
        case .string, .choice: shape = .text
        case .boolean: shape = .boolean
        case .integer: shape = .integer
        case .number: shape = .number
        case .bytes: shape = .bytes
        case .quantity: shape = .quantity
        case .any: shape = .json
        case .intOrString: shape = .intOrString
        case .time: shape = .time
        }
        return add(shape: shape)
    }
}
