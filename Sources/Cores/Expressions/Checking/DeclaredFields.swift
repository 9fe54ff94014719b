/// The fields of an object type that no schema describes.
package struct DeclaredFields: ExpressionFields {
    private var types: [String: ExpressionType] = [:]

    package init(_ types: [String: ExpressionType] = [:]) {
        for (name, type) in types { declare(name, as: type) }
    }

    /// - Parameter name: as an expression writes it.
    package mutating func declare(_ name: String, as type: ExpressionType) {
        types[FieldName(name).unescaped ?? name] = type
    }

    package func type(of field: String) -> ExpressionType? { types[field] }
}

extension ExpressionType {
    package static let authorizer: ExpressionType = .object(
        DeclaredFields([
            "requestResource": ExpressionType("kubernetes.authorization.ResourceCheck")
        ]), named: "kubernetes.authorization.Authorizer")

    /// What other expressions know of a policy's variable of this type. Objects, optionals and the
    /// types of libraries become `dyn` (`convertCelTypeToDeclType`).
    package var asVariable: ExpressionType {
        switch name {
        case "list", "map": ExpressionType(name, parameters.map(\.asVariable))
        case "bool", "bytes", "double", "duration", "int", "null", "string", "timestamp", "uint":
            self
        default: .any
        }
    }
}
