import Base
package import NIOHTTP1
package import Objects

/// All that the browser can ask for. No path of the API comes from the browser; only names do, and
/// they can hold nothing that would change the meaning of a path or query.
package enum Route: Equatable, Sendable {
    case file(String)
    case session
    case clusterFeed
    case podFeed(namespace: String, name: String, uid: String, container: String)
    case dns(node: String, type: String, name: String)
    case failover(node: String)

    /// Rejects requests of other sites, also those whose DNS name leads to the loopback address.
    ///
    /// - Parameter port: where the dashboard listens.
    package init(_ head: HTTPRequestHead, port: Int) throws(StatusError) {
        let suffix: String = port == 80 ? "" : ":\(port)"
        let hosts: [String] = head.headers["host"]
        guard hosts == ["127.0.0.1" + suffix] || hosts == ["localhost" + suffix] else {
            throw StatusError(.forbidden, "wrong Host header; open http://127.0.0.1\(suffix)/")
        }
        // Browsers send no Origin with a GET to the page's own server.
        let origins: [String] = head.headers["origin"]
        guard origins == hosts.map({ "http://\($0)" }) || origins.isEmpty && head.method == .GET
        else { throw StatusError(.forbidden, "wrong Origin header; only the page itself may ask") }
        let parts: [String] = head.uri.splitBytes(separator: "/").map(String.init)
        guard head.method == (parts == ["session"] ? .POST : .GET) else {
            throw StatusError(.methodNotAllowed, "the dashboard is read-only; use kubectl")
        }
        guard parts.allSatisfy(Self.isName), let route = Self.route(parts) else {
            throw StatusError(.notFound, "the dashboard has no such path")
        }
        self = route
    }

    private static func route(_ parts: [String]) -> Route? {
        switch (parts.first, parts.count) {
        case (nil, _): .file("index.html")
        case ("session", 1): .session
        case ("cluster", 1): .clusterFeed
        case ("pod", 5):
            .podFeed(namespace: parts[1], name: parts[2], uid: parts[3], container: parts[4])
        case ("dns", 4): .dns(node: parts[1], type: parts[2], name: parts[3])
        case ("failover", 2): .failover(node: parts[1])
        case (let name?, 1): .file(name)
        default: nil
        }
    }

    static func isName(_ text: String) -> Bool {
        (1...253).contains(text.utf8.count) && !text.hasBytePrefix(".")
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }
    }
}
