/// A word of an expression.
struct Token: Sendable {
    enum Kind: Sendable, Equatable {
        case identifier(String)
        /// An operator or a bracket.
        case symbol(String)
        /// A whole number without its sign, which decides whether it fits.
        case int(UInt64)
        case literal(ExpressionValue)
        case end
    }

    var kind: Kind
    /// Where it begins and ends in the source, in bytes.
    var range: Range<Int>
}
