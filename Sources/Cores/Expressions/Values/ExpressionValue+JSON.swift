import Base
package import JSON

/// Values as documents have them.
extension ExpressionValue {
    /// The value in JSON. Throws when it has none there, or when a message is of another type than
    /// its place says.
    ///
    /// - Parameter budget: the steps that this and what follows may take. What an expression holds
    ///   once may come to stand in a document many times.
    package func json(spending budget: inout Int) throws(ExpressionFault) -> JSON {
        var meter = Meter(budget: budget)
        defer { budget = meter.remaining }
        return try json(at: nil, ExpressionLimits.depthMax, &meter)
    }

    /// - Parameters:
    ///   - place: what a message here must be called; nil for anything.
    ///   - depth: how deep the value may nest.
    fileprivate func json(
        at place: String?, _ depth: Int, _ meter: inout Meter
    ) throws(ExpressionFault) -> JSON {
        guard depth > 0 else { throw .tooDeep }
        try meter.charge(1)
        switch self {
        case .null: return .null
        case .bool(let value): return .bool(value)
        case .int(let value): return .integer(value)
        case .uint(let value):
            return Int64(exactly: value).map { .integer($0) } ?? .number(Double(value))
        case .double(let value) where value.isFinite: return .number(value)
        case .string, .timestamp, .duration:
            let text = text ?? ""
            try meter.charge(bytes: text.utf8.count)
            return .string(text)
        case .bytes(let bytes):
            try meter.charge(bytes: bytes.count)
            return .string(Base64.encode(bytes))
        case .list(let list):
            if let json = list.json {
                try meter.charge(json, depth)
                return json
            }
            var elements: [JSON] = []
            for value in list { elements.append(try value.json(at: place, depth - 1, &meter)) }
            return .array(elements)
        case .map(let map): return try map.json(depth, &meter) { _ in place }
        case .message(let message):
            let name = message.typeName
            guard place == nil || place == name else {
                throw ExpressionFault(
                    .failed,
                    "type mismatch: unexpected type name \"\(name)\", expected "
                        + "\"\(place ?? "")\", which matches field name path from root Object type")
            }
            let isOpen = message.type.fields == nil
            return try message.fields.json(depth, &meter) {
                isOpen ? "\(name).\($0)" : nil
            }
        default: throw ExpressionFault(.failed, "a document has no value of type \(typeName)")
        }
    }
}

extension ExpressionMap {
    /// - Parameter placeOf: what a message in that member must be called.
    fileprivate func json(
        _ depth: Int, _ meter: inout Meter, placeOf: (String) -> String?
    ) throws(ExpressionFault) -> JSON {
        if let json {
            try meter.charge(json, depth)
            return json
        }
        var members = JSONObject()
        for key in keys {
            guard case .string(let name) = key, let value = self[.string(name)] else {
                throw ExpressionFault(
                    .failed, "map key \(key.text ?? "") is of type \(key.typeName), not string")
            }
            try meter.charge(bytes: name.utf8.count)
            members[name] = try value.json(at: placeOf(name), depth - 1, &meter)
        }
        return .object(members)
    }
}

extension ExpressionFault {
    static let tooDeep = ExpressionFault(.failed, "the value nests too deep")
}

extension Meter {
    /// For putting a part of one document into another.
    mutating func charge(_ json: JSON, _ depth: Int) throws(ExpressionFault) {
        guard depth > 0 else { throw .tooDeep }
        try charge(1)
        switch json {
        case .string(let text): try charge(bytes: text.utf8.count)
        case .array(let elements):
            for element in elements { try charge(element, depth - 1) }
        case .object(let members):
            for (name, value) in members {
                try charge(bytes: name.utf8.count)
                try charge(value, depth - 1)
            }
        default: break
        }
    }
}
