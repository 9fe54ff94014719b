import Base

/// Domains whose names are resolved by servers of their own instead of the upstream servers.
package struct StubDomains: Sendable {
    private let servers: [String: [String]]

    /// - Parameter servers: by domain, in lower case and without a final dot.
    package init(_ servers: [String: [String]]) { self.servers = servers }

    /// The longest domain that holds the name, with its servers.
    package func match(_ query: UpstreamQuery) -> (domain: String, servers: [String])? {
        var labels: ArraySlice<Substring> = query.question.name.splitBytes(separator: ".")[...]
        while !servers.isEmpty, !labels.isEmpty {
            let domain: String = labels.joined(separator: ".")
            if let found = servers[domain] { return (domain, found) }
            labels = labels.dropFirst()
        }
        return nil
    }
}
