/// Why a text is no regular expression. The wording is that of Go's `regexp`, which users of
/// Kubernetes know.
package struct PatternFault: Error, Equatable, Sendable, CustomStringConvertible {
    package enum Reason: String, Sendable {
        case badCaptureName = "invalid named capture"
        case badClassRange = "invalid character class range"
        case badEscape = "invalid escape sequence"
        case badRepetitionCount = "invalid repeat count"
        case missingBracket = "missing closing ]"
        case missingParenthesis = "missing closing )"
        case nestedRepetition = "invalid nested repetition operator"
        case nothingToRepeat = "missing argument to repetition operator"
        case tooDeep = "expression nests too deeply"
        case tooLarge = "expression too large"
        case trailingBackslash = "trailing backslash at end of expression"
        case unexpectedParenthesis = "unexpected )"
        case unsupportedGroup = "invalid or unsupported Perl syntax"
    }

    package let reason: Reason
    /// The offending part of the expression, or all of it.
    package let expression: String

    package var description: String {
        "error parsing regexp: \(reason.rawValue): `\(expression)`"
    }
}

/// What a pattern from outside may cost. What goes beyond is refused as too large or too deep.
package enum PatternLimits {
    /// Of a program. Go allows 3.3 million, with which one short text takes milliseconds.
    package static let instructionsMax = 100_000
    /// Ranges of scalars in all classes together.
    package static let rangesMax = 100_000
    /// Copies that counted repetitions inside each other make of what they repeat.
    package static let copiesMax = 1_000
    /// Groups inside each other.
    package static let depthMax = 1_000
}
