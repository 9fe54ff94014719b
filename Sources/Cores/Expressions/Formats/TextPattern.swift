import Patterns

/// A regular expression that texts must match, as the schema has it.
package struct TextPattern: Sendable {
    package let source: String
    /// Nil when it cannot be read; then it says nothing.
    private let pattern: Pattern?

    package init(_ source: String) {
        self.source = source
        pattern = try? Pattern(source)
    }

    package func matches(_ text: String) -> Bool { pattern?.matches(text) ?? true }
}
