/// Why something is not signed, and never will be.
package struct SigningRefusal: Error, Sendable, Equatable {
    package var message: String

    package init(_ message: String) { self.message = message }
}
