/// The creation of messages: `Object.spec{replicas: 3}`.
extension Parser {
    /// Nil when no message begins here that the expression may make.
    mutating func message() throws(ExpressionFault) -> Part? {
        guard let (name, length) = messageName,
            let type = messages.first(where: { $0.covers(name) })
        else { return nil }
        for _ in 0...length { advance() }
        var parts: [Part] = []
        var fields: [Syntax.Entry] = []
        while !sees("}") {
            let isOptional = take("?")
            let place = token.range.lowerBound
            let field = try fieldName()
            try expect(":")
            let value = try expression()
            if !isOptional { try check(field, of: type, is: value, at: place) }
            parts.append(value)
            fields.append(
                Syntax.Entry(
                    key: .literal(.string(field)), value: value.syntax, isOptional: isOptional))
            guard take(",") else { break }
        }
        try expect("}")
        var message: Part = try part(.message(type, name: name, fields), of: parts)
        message.type = .object(type, named: name)
        return message
    }

    /// - Parameter place: where the name of the field stands.
    private func check(
        _ field: String, of message: MessageType, is value: Part, at place: Int
    ) throws(ExpressionFault) {
        guard let fields = message.fields else { return }
        guard let wanted = fields[field] else {
            throw fault("undefined field '\(field)'", at: place)
        }
        guard !wanted.isOpen, !value.type.isOpen, value.type != wanted else { return }
        throw fault(
            "expected type of field '\(field)' is '\(wanted)' but provided type is '\(value.type)'",
            at: place)
    }

    /// Words with dots between them and a curly bracket behind, and how many tokens they are.
    private var messageName: (name: String, length: Int)? {
        guard !messages.isEmpty else { return nil }
        var name = ""
        var length = 0
        while case .identifier(let word) = token(ahead: length).kind {
            name += word
            length += 1
            if token(ahead: length).kind == .symbol("{") { return (name, length) }
            guard token(ahead: length).kind == .symbol(".") else { return nil }
            name += "."
            length += 1
        }
        return nil
    }
}
