import Base

/// A type of messages that an expression may make, such as `Patch{path: "/a", value: 1}`.
package struct MessageType: ExpressionFields {
    let name: String
    /// The types of its fields. Nil for a message with any fields; one that stands in such a field
    /// has a type of its own, which is called by its place: `Object{spec: Object.spec{}}`.
    let fields: [String: ExpressionType]?

    package init(_ name: String, fields: [String: ExpressionType]? = nil) {
        self.name = name
        self.fields = fields
    }

    package func type(of field: String) -> ExpressionType? {
        guard let fields else { return .any }
        return fields[field]
    }

    /// Whether messages of that type are made as this one says.
    func covers(_ name: String) -> Bool {
        name == self.name || fields == nil && name.hasBytePrefix(self.name + ".")
    }
}

/// A message that an expression has made.
package struct ExpressionMessage: Sendable {
    /// As the expression calls it: `Object.spec`.
    package let typeName: String
    let type: MessageType
    let fields: ExpressionMap

    init(
        _ type: MessageType, named name: String, _ fields: ExpressionMap
    ) throws(ExpressionFault) {
        (typeName, self.type, self.fields) = (name, type, fields)
        for (field, declared) in type.fields ?? [:] {
            guard declared == .string, let value = fields[.string(field)],
                value.string == nil
            else { continue }
            throw ExpressionFault(
                .failed, "unexpected type \(value.typeName) for \(name) '\(field)' field")
        }
    }

    /// A declared field that was not set has the value that is none.
    func member(_ name: String) throws(ExpressionFault) -> ExpressionValue {
        if let value = fields[.string(name)] { return value }
        switch type.fields?[name] {
        case nil: throw .noKey(name)
        case let declared?: return declared == .string ? .string("") : .null
        }
    }
}
