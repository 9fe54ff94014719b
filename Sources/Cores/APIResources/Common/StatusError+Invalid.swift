package import APISchema
package import Objects

extension FieldError {
    package var cause: StatusError.Cause {
        StatusError.Cause(reason: kind.rawValue, message: body, field: field)
    }
}

extension StatusError {
    /// The 422 answer for a document with the given faults: `Pod "x" is invalid: [a, b]`.
    package static func invalid(
        _ resource: Resource, name: String, _ errors: [FieldError]
    ) -> StatusError {
        var sentences: [String] = []
        var causes: [StatusError.Cause] = []
        for error in errors where !sentences.contains(error.message) {
            sentences.append(error.message)
            causes.append(error.cause)
        }
        let list = sentences.joined(separator: ", ")
        let text = sentences.count == 1 ? list : "[\(list)]"
        let kind = resource.group.isEmpty ? resource.kind : "\(resource.kind).\(resource.group)"
        return StatusError(
            .invalid, "\(kind) \"\(name)\" is invalid: \(text)", name: name,
            group: resource.group, kind: resource.kind, causes: causes)
    }
}
