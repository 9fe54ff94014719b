/// The types of one overload. The receiver of a method is its first parameter.
struct Signature: Sendable {
    let parameters: [ExpressionType]
    let result: ExpressionType

    var isGeneric: Bool { Self.isGeneric(result) || parameters.contains(where: Self.isGeneric) }

    private static func isGeneric(_ type: ExpressionType) -> Bool {
        type.variable != nil || type.parameters.contains(where: isGeneric)
    }

    /// The signature with the type variables of one call in place of its own.
    func instantiated(_ variables: [ExpressionType]) -> Signature {
        func replaced(_ type: ExpressionType) -> ExpressionType {
            type.variable.map { variables[$0] }
                ?? ExpressionType(type.name, type.parameters.map(replaced))
        }
        return Signature(parameters: parameters.map(replaced), result: replaced(result))
    }
}
