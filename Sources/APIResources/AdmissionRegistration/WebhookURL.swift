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
        func cut(behind mark: Character) -> String {
            guard let index = rest.firstIndex(of: mark) else { return "" }
            defer { rest = rest[..<index] }
            return String(rest[rest.index(after: index)...])
        }
        fragment = cut(behind: "#")
        query = cut(behind: "?")
        guard let colon = rest.firstIndex(of: ":"), rest[colon...].hasPrefix("://") else { return }
        scheme = String(rest[..<colon])
        rest = rest[colon...].dropFirst(3)
        if let slash = rest.firstIndex(of: "/") {
            path = String(rest[slash...])
            rest = rest[..<slash]
        }
        if let at = rest.lastIndex(of: "@") {
            user = String(rest[..<at])
            rest = rest[at...].dropFirst()
        }
        if let colon = rest.lastIndex(of: ":"), !rest[colon...].contains("]") {
            port = Int(rest[colon...].dropFirst())
            rest = rest[..<colon]
        }
        host = rest.filter { !"[]".contains($0) }
    }
}
