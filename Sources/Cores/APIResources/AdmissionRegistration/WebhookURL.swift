import Base

/// The parts of the URL that a webhook's configuration names, as far as they are there.
package struct WebhookURL: Sendable, Equatable {
    private(set) var scheme = ""
    private(set) var user = ""
    /// Without the brackets of an IPv6 address.
    package private(set) var host = ""
    package private(set) var port: Int?
    /// With its slash, or empty.
    private(set) var path = ""
    private(set) var query = ""
    private(set) var fragment = ""

    init(_ text: String) {
        var rest = text[...]
        /// Cuts off what follows a mark.
        func cut(behind mark: String) -> String {
            guard let index = rest.firstByteIndex(of: mark) else { return "" }
            defer { rest = rest[..<index] }
            return String(rest[index...].dropFirstBytes())
        }
        fragment = cut(behind: "#")
        query = cut(behind: "?")
        guard let colon = rest.firstByteIndex(of: ":"), rest[colon...].hasBytePrefix("://") else {
            return
        }
        scheme = String(rest[..<colon])
        rest = rest[colon...].dropFirstBytes(3)
        if let slash = rest.firstByteIndex(of: "/") {
            path = String(rest[slash...])
            rest = rest[..<slash]
        }
        if let at = rest.lastByteIndex(of: "@") {
            user = String(rest[..<at])
            rest = rest[at...].dropFirstBytes()
        }
        if let colon = rest.lastByteIndex(of: ":"), !rest[colon...].containsBytes("]") {
            port = Int(rest[colon...].dropFirstBytes())
            rest = rest[..<colon]
        }
        host = rest.filter { !"[]".contains($0) }
    }
}
