/// Why an expression is refused or has no value, in the words of cel-go, which users of Kubernetes
/// know.
package struct ExpressionFault: Error, Equatable, Sendable, CustomStringConvertible {
    package enum Kind: Equatable, Sendable {
        /// The text is no expression, or names a variable that is not there.
        case refused
        /// It calls what is not known here, or is larger than this room allows. Kubernetes may
        /// accept it.
        case unknown
        /// It has no value for these variables.
        case failed
        /// It would take more steps than its budget.
        case exhausted
    }

    package let kind: Kind
    /// Such as `no such key: replicas`.
    package let message: String

    package var description: String { message }

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }

    /// A fault at a byte of the source, which is shown below the message.
    init(_ message: String, at offset: Int, of source: [UInt8]) {
        let before = source[..<min(offset, source.count)]
        let line = before.count { $0 == UInt8(ascii: "\n") } + 1
        let start = before.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
        let end = source[start...].firstIndex(of: UInt8(ascii: "\n")) ?? source.count
        let column = String(decoding: source[start..<before.count], as: UTF8.self)
            .unicodeScalars.count
        let text = String(decoding: source[start..<end], as: UTF8.self)
        self.init(
            .refused,
            "ERROR: <input>:\(line):\(column + 1): \(message)\n | \(text)\n | "
                + String(repeating: ".", count: column) + "^")
    }

    /// The same, where it is not certain that Kubernetes finds it, too.
    var asUnknown: ExpressionFault { ExpressionFault(.unknown, message) }

    package static let noOverload = ExpressionFault(.failed, "no such overload")
    static let intOverflow = ExpressionFault(.failed, "integer overflow")
    static let uintOverflow = ExpressionFault(.failed, "unsigned integer overflow")

    static func noKey(_ key: String) -> ExpressionFault {
        ExpressionFault(.failed, "no such key: \(key)")
    }
}
