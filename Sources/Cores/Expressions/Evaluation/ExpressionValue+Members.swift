/// Fields and elements. What is taken from an optional is an optional again. As in cel-go, null and
/// scalars merely lack every field, so a test for one is no error.
extension ExpressionValue {
    func member(_ name: FieldName, isOptional: Bool) throws(ExpressionFault) -> ExpressionValue {
        switch self {
        case .map(let map):
            guard !isOptional else { return .optional(map.has(name) ? map[name] : nil) }
            guard let value = map[name] else { throw .noKey(name.unescaped ?? name.text) }
            return value
        case .optional(let content):
            return try content?.member(name, isOptional: true) ?? .optional(nil)
        case .message(let message):
            guard isOptional else { return try message.member(name.text) }
            return .optional(message.fields[.string(name.text)])
        case .access(let question) where name.text == "requestResource":
            return .access(question.ofRequest)
        case .list: throw .noOverload
        default:
            guard isOptional else { throw .noKey(name.text) }
            return .optional(nil)
        }
    }

    func has(_ name: FieldName) throws(ExpressionFault) -> Bool {
        switch self {
        case .map(let map): return map.has(name)
        case .optional(let content): return try content?.has(name) ?? false
        case .message(let message): return message.fields.has(name.text)
        case .list: throw .noOverload
        default: return false
        }
    }

    func element(
        _ index: ExpressionValue, isOptional: Bool
    ) throws(ExpressionFault) -> ExpressionValue {
        switch self {
        case .map(let map):
            if let value = ExpressionMap.Key(index).flatMap({ map[$0] }) {
                return isOptional ? .optional(value) : value
            }
            guard !isOptional else { return .optional(nil) }
            throw .noKey(index.text ?? index.typeName)
        case .list(let list):
            guard case .int(let place)? = ExpressionMap.Key(index) else { throw .noOverload }
            if list.indices.contains(Int(place)) {
                return isOptional ? .optional(list[Int(place)]) : list[Int(place)]
            }
            guard !isOptional else { return .optional(nil) }
            throw ExpressionFault(.failed, "index out of bounds: \(place)")
        case .optional(let content):
            return try content?.element(index, isOptional: true) ?? .optional(nil)
        default:
            guard isOptional else { throw .noKey(index.text ?? index.typeName) }
            return .optional(nil)
        }
    }
}

extension ExpressionMap {
    fileprivate subscript(name: FieldName) -> ExpressionValue? {
        self[.string(name.text)] ?? name.unescaped.flatMap { self[.string($0)] }
    }

    fileprivate func has(_ name: FieldName) -> Bool {
        has(name.text) || name.unescaped.map { has($0) } ?? false
    }

    /// Adds an entry as an expression does, which must not name a key twice.
    mutating func add(
        _ key: ExpressionValue, _ value: ExpressionValue
    ) throws(ExpressionFault) {
        guard Key(key) != nil else {
            throw ExpressionFault(.failed, "unsupported key type: \(key.typeName)")
        }
        guard set(key, value) else {
            throw ExpressionFault(.failed, "Failed with repeated key: \(key.text ?? "")")
        }
    }
}
