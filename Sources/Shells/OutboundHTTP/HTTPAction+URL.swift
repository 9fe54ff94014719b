import Base
import Foundation
package import Objects

extension HTTPAction {
    /// A request for what a URL names; nil when it names nothing that HTTP could bring.
    package init?(url: String) {
        guard let parts = URLComponents(string: url) else { return nil }
        self.init(parts, headers: [], timeout: .seconds(10))
    }

    private init?(_ parts: URLComponents, headers: [HTTPHeader], timeout: Span) {
        // `host` decodes Punycode, which DNS cannot look up, with ICU data that is not linked.
        guard let scheme = parts.scheme?.lowercased(), ["http", "https"].contains(scheme),
            let host = parts.encodedHost, !host.isEmpty
        else { return nil }
        var path = parts.percentEncodedPath.isEmpty ? "/" : parts.percentEncodedPath
        if let query = parts.percentEncodedQuery { path += "?\(query)" }
        let port = parts.port.flatMap(UInt16.init(exactly:)) ?? (scheme == "https" ? 443 : 80)
        self.init(
            scheme: scheme, host: host.trimmingCharacters(in: ["[", "]"]), port: port, path: path,
            headers: headers, timeout: timeout)
    }

    /// Such as `10.244.1.5:80` and `[fd00::5]:80`.
    package var authority: String { Self.authority(host, port) }

    package static func authority(_ host: String, _ port: UInt16) -> String {
        host.containsBytes(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }

    package var url: String { "\(scheme)://\(authority)\(target)" }

    /// The path as a request line can have it. What stands after `#` stays with the client.
    package var target: String {
        let allowed = UInt8(ascii: "!")...UInt8(ascii: "~")
        let bytes = path.utf8.prefix { $0 != UInt8(ascii: "#") }
        return bytes.reduce(into: "") { text, byte in
            guard !allowed.contains(byte) else {
                text.unicodeScalars.append(Unicode.Scalar(byte))
                return
            }
            text += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }
    }

    /// The request that follows from a redirect; nil when it leads to another host, where Go's
    /// client would go and a probe does not. A Host header of the Pod's own is for this server
    /// alone, so it stays with paths only.
    package func redirected(to location: String) -> HTTPAction? {
        guard let next = URL(string: location, relativeTo: URL(string: url)),
            let parts = URLComponents(url: next, resolvingAgainstBaseURL: true)
        else { return nil }
        let isPath = URLComponents(string: location)?.scheme == nil
        let kept = headers.filter { isPath || $0.name.lowercased() != "host" }
        let action = HTTPAction(parts, headers: kept, timeout: timeout)
        return action?.host == host ? action : nil
    }
}
