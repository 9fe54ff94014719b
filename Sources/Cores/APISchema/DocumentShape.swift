import Base
package import JSON

/// An ``ObjectSchema`` in the form in which it is compared with a document that is being read. It
/// says of nearly every document that it is good, in a fraction of the time of
/// ``ObjectSchema/check(_:)``, which tells what is wrong with the others.
package struct DocumentShape: Sendable {
    /// Strings whose letters matter to decoding.
    private enum Format: UInt8 {
        case quantity, base64, time, microTime
    }

    private var shape = JSONShape()
    private var root = 0
    private var types: [ObjectIdentifier: Int] = [:]

    package init(_ type: ObjectSchema) { root = rule(for: .object(type)) }

    /// Whether a document has only declared fields, all of their types, and is written as the Store
    /// keeps it.
    package func fits(_ tape: borrowing JSONTape) -> Bool {
        shape.fits(tape, root) { format, text in
            switch Format(rawValue: format) {
            case .quantity: QuantityText.isCanonical(text)
            case .base64: Base64.isCanonical(text)
            case .time: TimeText.isCanonical(text, isMicro: false)
            case .microTime: TimeText.isCanonical(text, isMicro: true)
            case nil: false
            }
        }
    }

    private mutating func rule(for schema: Schema) -> Int {
        switch schema {
        case .object(let type):
            if let known = types[ObjectIdentifier(type)] { return known }
            let place = shape.reserve()
            types[ObjectIdentifier(type)] = place
            shape.set(
                place, .object(type.fields.map { ($0.name, rule(for: $0.schema), $0.omitsZero) }))
            return place
        case .list(let element, _): return shape.add(.list(of: rule(for: element)))
        case .map(let element, _): return shape.add(.map(of: rule(for: element)))
        case .string, .choice: return shape.add(.string)
        case .boolean: return shape.add(.bool)
        case .integer(.int32, _): return shape.add(.int32)
        case .integer(.int64, _): return shape.add(.int64)
        case .number: return shape.add(.number)
        case .any: return shape.add(.any)
        // Nothing that is no empty object fits, so the slower check decides.
        case .userSchema: return shape.add(.object([]))
        case .intOrString: return shape.add(.int32OrString)
        case .quantity: return shape.add(.text(format: Format.quantity.rawValue))
        case .bytes: return shape.add(.text(format: Format.base64.rawValue))
        case .time(let isMicro):
            return shape.add(.text(format: (isMicro ? Format.microTime : .time).rawValue))
        }
    }
}
