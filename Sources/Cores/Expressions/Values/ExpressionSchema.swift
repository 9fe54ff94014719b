import Base
package import JSON

/// What the schema of a custom resource says of a value, as far as it changes what an expression
/// sees of it. It is made once for each definition.
package final class ExpressionSchema: Sendable {
    /// As what a JSON value is read.
    enum Form: Equatable, Sendable {
        /// As what it is: a number without a fraction is an integer.
        case plain
        /// Also a number without a fraction is a double.
        case number
        /// Base64.
        case bytes
        case date, dateTime, duration
        /// A list whose order does not matter to equality.
        case set
        /// Another such list, whose elements are known by some of their members.
        case map(keys: [String])
    }

    let form: Form
    private let members: [String: ExpressionSchema]
    private let additional: ExpressionSchema?
    package let element: ExpressionSchema?

    /// - Parameter schema: an `openAPIV3Schema`, or a part of one. Nil when an expression sees the
    ///   values as they are.
    package init?(_ schema: JSON) {
        var members: [String: ExpressionSchema] = [:]
        for (name, member) in schema["properties"]?.object ?? [:] {
            members[name] = ExpressionSchema(member)
        }
        self.members = members
        additional = schema["additionalProperties"].flatMap(ExpressionSchema.init)
        element = schema["items"].flatMap(ExpressionSchema.init)
        form = Self.form(of: schema)
        guard form != .plain || !members.isEmpty || additional != nil || element != nil else {
            return nil
        }
    }

    private static func form(of schema: JSON) -> Form {
        switch (schema["type"]?.string, schema["format"]?.string) {
        case ("number", _): return .number
        case ("string", "byte"): return .bytes
        case ("string", "date"): return .date
        case ("string", "date-time"): return .dateTime
        case ("string", "duration"): return .duration
        case ("array", _): break
        default: return .plain
        }
        switch schema["x-kubernetes-list-type"]?.string {
        case "set": return .set
        case "map":
            let keys = schema["x-kubernetes-list-map-keys"]?.array ?? []
            return .map(keys: keys.compactMap(\.string))
        default: return .plain
        }
    }

    package func member(_ name: String) -> ExpressionSchema? { members[name] ?? additional }
}
