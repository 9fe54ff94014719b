package import JSON

extension ObjectSchema {
    /// Restores the spelling of `old` wherever `document` says the same in another way, so that an
    /// object that is read and written back is unchanged. Protobuf cannot tell an empty list from
    /// none, nor 1.0 from 1, and decoding drops zeros that the server itself may have stored.
    package func keepSpelling(_ document: inout JSON, of old: JSON) {
        guard document != old, document.object != nil, let members = old.object else { return }
        for (name, former) in members {
            guard let field = field(name) else { continue }
            if var value = document[name] {
                field.schema.keepSpelling(&value, of: former)
                document[name] = value
            } else if former.isZero, field.omitsZero || field.schema.isList {
                document[name] = former
            }
        }
    }
}

extension Schema {
    fileprivate var isList: Bool { if case .list = self { true } else { false } }

    fileprivate func keepSpelling(_ value: inout JSON, of old: JSON) {
        switch (self, value, old) {
        case (.object(let type), _, _):
            type.keepSpelling(&value, of: old)
        case (.userSchema(let form), _, _):
            form.shape(of: value).keepSpelling(&value, of: old)
        case (.list(let element, _), .array(var items), .array(let formers))
        where items.count == formers.count && items != formers:
            for index in items.indices { element.keepSpelling(&items[index], of: formers[index]) }
            value = .array(items)
        case (.map(let element, _), .object(let members), .object(let formers))
        where members != formers:
            for (name, var member) in members {
                guard let former = formers[name] else { continue }
                element.keepSpelling(&member, of: former)
                value[name] = member
            }
        case (.number, .integer(let integer), .number(let double)),
            (.number, .number(let double), .integer(let integer)):
            if Double(integer) == double { value = old }
        case (.number, .integer(let integer), .integer(let former)):
            // Go holds a double, which rounds integers beyond 2^53.
            if Double(integer) == Double(former) { value = old }
        default: break
        }
    }
}
