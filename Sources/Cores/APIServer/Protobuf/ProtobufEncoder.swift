import APISchema
import Base
import JSON

/// The reverse of ``ProtobufDecoder``: writes a JSON object as the message of its type.
///
/// Only the members that the object has are written. Go also writes the zero of every field that
/// is no pointer, but reads a missing field as that zero.
struct ProtobufEncoder {
    private var writer: ByteWriter = ByteWriter()

    /// The message that `build` writes.
    static func message(_ build: (inout ProtobufEncoder) -> Void) -> [UInt8] {
        var encoder: ProtobufEncoder = ProtobufEncoder()
        build(&encoder)
        return encoder.writer.take()
    }

    mutating func write(_ number: UInt32, bytes: [UInt8]) {
        writer.writeVarint(UInt64(number) << 3 | 2)
        writer.writeBytes(bytes)
    }

    /// Begins a field whose bytes the caller appends to the message.
    mutating func begin(_ number: UInt32, bytes count: Int) {
        writer.writeVarint(UInt64(number) << 3 | 2)
        writer.writeVarint(UInt64(count))
    }

    mutating func write(_ number: UInt32, text: String) {
        writer.writeVarint(UInt64(number) << 3 | 2)
        writer.writeString(text)
    }

    mutating func write(_ number: UInt32, message build: (inout ProtobufEncoder) -> Void) {
        write(number, bytes: Self.message(build))
    }

    private mutating func write(_ number: UInt32, integer: Int64) {
        writer.writeVarint(UInt64(number) << 3)
        writer.writeVarint(UInt64(bitPattern: integer))
    }

    private mutating func write(_ number: UInt32, double: Double) {
        writer.writeVarint(UInt64(number) << 3 | 1)
        writer.writeRaw((0..<8).map { UInt8(truncatingIfNeeded: double.bitPattern >> (8 * $0)) })
    }

    /// Writes the members of an object. One without a number is unknown to Go, too.
    mutating func writeFields(of object: JSON, _ type: ObjectSchema) {
        writeFields(of: object, type, type.numbers)
    }

    private mutating func writeFields(
        of object: JSON, _ type: ObjectSchema, _ numbers: MessageNumbers?
    ) {
        guard let numbers else { return }
        for entry in numbers.ordered {
            if case .embedded(let number, let name) = entry.number {
                write(number) { $0.writeFields(of: object, type, numbers.embedded(name)) }
            } else if let value = object[entry.name], !value.isNull,
                let field = type.field(entry.name)
            {
                write(entry.number.number, value, field.schema)
            }
        }
    }

    private mutating func write(_ number: UInt32, _ value: JSON, _ schema: Schema) {
        switch schema {
        case .object(let type):
            write(number) { $0.writeFields(of: value, type) }
        case .list(let element, _):
            for item in value.array ?? [] { write(number, item, element) }
        case .map(let element, _):
            for (key, item) in value.object ?? [:] {
                write(number) { $0.writeEntry(key, item, element) }
            }
        case .userSchema(let form):
            write(number) { $0.writeUserSchema(value, form) }
        default:
            writeScalar(number, value, schema)
        }
    }

    private mutating func writeEntry(_ key: String, _ value: JSON, _ schema: Schema) {
        write(1, text: key)
        // A list in a map is a message of its own, with the elements in field 1.
        guard case .list = schema else { return write(2, value, schema) }
        write(2) { $0.write(1, value, schema) }
    }

    /// A schema that stands in place of something else is one field of a message of two.
    private mutating func writeUserSchema(_ value: JSON, _ form: UserSchemaForm) {
        switch (form, value) {
        case (.alone, _): writeFields(of: value, ApiextensionsV1.userSchema)
        case (.orFlag, .bool): write(1, value, .boolean)
        case (.orFlag, _):
            write(1, true, .boolean)
            write(2, value, .userSchema(.alone))
        case (.orSchemas, .array): write(2, value, .list(of: .userSchema(.alone), .atomic))
        case (.orNames, .array): write(2, value, .strings)
        case (.orSchemas, _), (.orNames, _): write(1, value, .userSchema(.alone))
        }
    }

    /// ``ProtobufValues`` describes the messages that JSON writes as one value.
    private mutating func writeScalar(_ number: UInt32, _ value: JSON, _ schema: Schema) {
        switch (schema, value) {
        case (.string, .string(let text)), (.choice, .string(let text)):
            write(number, text: text)
        case (.boolean, .bool(let flag)): write(number, integer: flag ? 1 : 0)
        case (.integer, .integer(let integer)): write(number, integer: integer)
        case (.number, .integer(let integer)): write(number, double: Double(integer))
        case (.number, .number(let double)): write(number, double: double)
        case (.bytes, _): write(number, bytes: value.string.flatMap(Base.Base64.decode) ?? [])
        // Versions before 0.17 stored blanks, and Go rejects a whole list for the text "null".
        case (.quantity, .null): write(number) { $0.write(1, text: "0") }
        case (.quantity, _): write(number) { $0.write(1, text: value.string ?? value.text) }
        case (.any, _): write(number) { $0.write(1, bytes: value.bytes) }
        case (.intOrString, _):
            write(number) { message in
                message.write(1, integer: value.string == nil ? 0 : 1)
                message.write(2, integer: value.integer ?? 0)
                message.write(3, text: value.string ?? "")
            }
        case (.time, .string(let text)):
            write(number) { message in
                guard let time = WallTime(rfc3339: text) else { return }
                message.write(1, integer: time.seconds)
                message.write(2, integer: Int64(time.nanoseconds))
            }
        // What remains is null in a list or map: validation rejects values of another type.
        default: break
        }
    }
}
