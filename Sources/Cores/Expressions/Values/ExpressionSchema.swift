package import APISchema
import Base
package import JSON

/// What a schema says of a value, as far as it changes what an expression sees of it. That of a
/// custom resource is made once for each definition.
package final class ExpressionSchema: Sendable {
    /// As what a JSON value is read.
    enum Form: Equatable, Sendable {
        /// As what it is: a number without a fraction is an integer.
        case plain
        /// Also a number without a fraction is a double.
        case number
        /// An object with declared properties, as opposed to a map.
        case object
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
    private let builtIn: ObjectSchema?

    /// The fields that an expression sees as null where the stored object lacks them.
    var nullFields: [String] { builtIn.map(NullFields.of) ?? [] }

    /// The schema of a built-in type. Those of its fields are made when they are selected.
    package init?(builtIn schema: Schema) {
        switch schema {
        case .object(let type): (builtIn, element) = (type, nil)
        case .list(let item, _): (builtIn, element) = (nil, ExpressionSchema(builtIn: item))
        default: return nil
        }
        (form, members, additional) = (.plain, [:], nil)
    }

    /// - Parameter schema: an `openAPIV3Schema`, or a part of one. Nil when an expression sees the
    ///   values as they are.
    package init?(_ schema: JSON) {
        var members: [String: ExpressionSchema] = [:]
        for (name, member) in schema["properties"]?.object ?? [:] {
            members[name] = ExpressionSchema(member)
        }
        self.members = members
        builtIn = nil
        additional = schema["additionalProperties"].flatMap { ExpressionSchema($0) }
        element = schema["items"].flatMap { ExpressionSchema($0) }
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
        case ("object", _) where schema["properties"] != nil: return .object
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

    package func member(_ name: String) -> ExpressionSchema? {
        guard let builtIn else { return members[name] ?? additional }
        return builtIn.field(name).flatMap { ExpressionSchema(builtIn: $0.schema) }
    }
}
