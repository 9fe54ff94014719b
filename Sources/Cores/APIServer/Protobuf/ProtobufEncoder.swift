import Base
import JSON

/// The reverse of ``ProtobufDecoder``: turns the JSON text of an object into the message of its
/// type, in one pass and without a tree of values.
///
/// Only the members that the object has are written. Go also writes the zero of every field that
/// is no pointer, but reads a missing field as that zero.
struct ProtobufEncoder: ~Copyable {
    var scanner: JSONScanner
    var writer: ProtobufWriter

    init(_ text: UnsafeBufferPointer<UInt8>) {
        scanner = JSONScanner(text)
        writer = ProtobufWriter(capacity: text.count)
    }

    /// Writes the value at the scanner's position as one field, and passes it. A value of another
    /// type is left out; validation admits none but null in a list or map.
    mutating func write(_ number: UInt32, as shape: Int = 0, _ plan: borrowing ProtobufPlan) {
        let first: UInt8 = scanner.next
        switch plan.shapes[shape] {
        case .message(let slots):
            let start: Int = writer.begin(number)
            writeMembers(slots, plan)
            writer.end(start)
        case .embedded(let inner, let shape):
            let start: Int = writer.begin(number)
            write(inner, as: shape, plan)
            writer.end(start)
        case .list(let element) where first == UInt8(ascii: "["):
            while scanner.nextElement() { write(number, as: element, plan) }
        case .map(let value) where first == UInt8(ascii: "{"):
            while let key = scanner.nextMember() {
                let start: Int = writer.begin(number)
                write(1, key)
                write(2, as: value, plan)
                writer.end(start)
            }
        case .schemaOrFlag(let schema):
            let start: Int = writer.begin(number)
            writer.write(1, integer: first == UInt8(ascii: "f") ? 0 : 1)
            if first == UInt8(ascii: "{") {
                write(2, as: schema, plan)
            } else {
                scanner.skipValue()
            }
            writer.end(start)
        case .schemaOrList(let schema, let list):
            let start: Int = writer.begin(number)
            let isList: Bool = first == UInt8(ascii: "[")
            write(isList ? 2 : 1, as: isList ? list : schema, plan)
            writer.end(start)
        case .json:
            let start: Int = writer.begin(number)
            let value: Range<Int> = scanner.skipValue()
            writer.write(1, bytes: scanner[value])
            writer.end(start)
        case let shape where first == UInt8(ascii: "\""): write(number, scanner.readText(), shape)
        case let shape: write(number, literal: scanner.skipValue(), shape)
        }
    }

    /// Writes the object at the scanner's position as fields of the message that is open.
    mutating func writeMembers(_ plan: borrowing ProtobufPlan) {
        if case .message(let slots) = plan.shapes[0] { writeMembers(slots, plan) }
    }

    private mutating func writeMembers(_ slots: Range<Int>, _ plan: borrowing ProtobufPlan) {
        guard scanner.next == UInt8(ascii: "{") else {
            _ = scanner.skipValue()
            return
        }
        while let name = scanner.nextMember() {
            if scanner.next != UInt8(ascii: "n"),
                let member = plan.member(scanner[name.range], in: slots)
            {
                write(member.number, as: member.shape, plan)
            } else {
                scanner.skipValue()
            }
        }
    }

    private mutating func write(_ number: UInt32, _ text: JSONScanner.Text) {
        guard text.hasEscapes else { return writer.write(number, bytes: scanner[text.range]) }
        writer.write(number, text: unescaped(text))
    }

    private func unescaped(_ text: JSONScanner.Text) -> String {
        let end: Int = min(text.range.upperBound + 1, scanner.bytes.count)
        return scanner.parse(text.range.lowerBound - 1..<end).string ?? ""
    }

    /// ``ProtobufValues`` describes the messages that JSON writes as one value.
    private mutating func write(
        _ number: UInt32, _ text: JSONScanner.Text, _ shape: ProtobufPlan.Shape
    ) {
        switch shape {
        case .text: write(number, text)
        case .bytes:
            let bytes: [UInt8]? =
                text.hasEscapes
                ? Base64.decode(unescaped(text)) : Base64.decode(bytes: scanner[text.range])
            writer.write(number, bytes: bytes ?? [])
        case .quantity:
            let start: Int = writer.begin(number)
            write(1, text)
            writer.end(start)
        case .intOrString:
            let start: Int = writer.begin(number)
            writer.write(1, integer: 1)
            write(3, text)
            writer.end(start)
        case .time:
            let start: Int = writer.begin(number)
            if let time = WallTime(rfc3339Bytes: scanner[text.range]) {
                writer.write(1, integer: time.seconds)
                writer.write(2, integer: Int64(time.nanoseconds))
            }
            writer.end(start)
        default: break
        }
    }

    private mutating func write(_ number: UInt32, literal: Range<Int>, _ shape: ProtobufPlan.Shape)
    {
        let bytes: UnsafeBufferPointer<UInt8> = scanner[literal]
        var text: String { String(decoding: bytes, as: UTF8.self) }
        let isNull: Bool = bytes.first == UInt8(ascii: "n")
        switch shape {
        case .boolean where !isNull:
            writer.write(number, integer: bytes.first == UInt8(ascii: "t") ? 1 : 0)
        case .integer: if let integer = Int64(text) { writer.write(number, integer: integer) }
        case .number: if let double = Double(text) { writer.write(number, double: double) }
        case .bytes: writer.announce(number, byteCount: 0)
        case .quantity:
            let start: Int = writer.begin(number)
            // Versions before 0.17 stored blanks, and Go rejects a whole list for the text "null".
            writer.write(1, text: isNull ? "0" : text)
            writer.end(start)
        case .intOrString:
            let start: Int = writer.begin(number)
            writer.write(2, integer: Int64(text) ?? 0)
            writer.end(start)
        default: break
        }
    }
}
