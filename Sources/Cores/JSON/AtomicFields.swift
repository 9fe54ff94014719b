extension JSON {
    /// The lists and maps in an applied configuration that have one owner, and so would be replaced
    /// whole, by their places: `.spec.template.spec.containers[0].command`.
    public func atomicFields(schema: (any MergeSchema)?) -> [String] {
        var found: [String] = []
        collectAtomics(schema, at: "", &found)
        return found
    }

    private func collectAtomics(
        _ schema: (any MergeSchema)?, at place: String, _ found: inout [String]
    ) {
        switch self {
        case .object(let members):
            if schema?.isAtomicMap ?? false { found.append(place) }
            for (name, value) in members {
                guard let member = schema?.member(name) else { continue }
                value.collectAtomics(member, at: "\(place).\(name)", &found)
            }
        case .array(let elements):
            if (schema?.listType ?? .atomic) == .atomic { found.append(place) }
            for (index, value) in elements.enumerated() {
                value.collectAtomics(schema?.element, at: "\(place)[\(index)]", &found)
            }
        default: break
        }
    }
}
