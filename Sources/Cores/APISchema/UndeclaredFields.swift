package import JSON

extension Schema {
    /// The fields of a document that nobody declares, named as server-side apply names them:
    /// `.spec.template.spec.containers[name="web"].imagee`.
    package func undeclaredFields(in value: JSON) -> [String] {
        switch (self, value) {
        case (.object(let type), .object(let members)):
            members.flatMap { name, member in
                guard let field = type.field(name) else { return [".\(name)"] }
                return field.schema.undeclaredFields(in: member).map { ".\(name)\($0)" }
            }
        case (.map(let element, _), .object(let members)):
            members.flatMap { name, member in
                element.undeclaredFields(in: member).map { ".\(name)\($0)" }
            }
        case (.list(let element, _), .array(let elements)):
            elements.enumerated().flatMap { index, member in
                element.undeclaredFields(in: member).map { place(of: member, at: index) + $0 }
            }
        case (.userSchema(let form), _):
            form.shape(of: value).undeclaredFields(in: value)
        default:
            []
        }
    }

    /// An element is known by its keys where the list has some.
    private func place(of element: JSON, at index: Int) -> String {
        guard case .map(let keys) = listType else { return "[\(index)]" }
        let pairs = keys.compactMap { key in
            (element[key] ?? keyDefault(key)).map { (name: key, value: $0) }
        }
        return pairs.count == keys.count
            ? FieldSet.PathElement.key(pairs).description : "[\(index)]"
    }
}
