package import Alerts
import Base
import Foundation
import HostSystem
import NIOHTTP1
import NIOSSL
import Objects
import OutboundHTTP

extension Receiver {
    /// With the scheme and the port. The rest of the URL is a secret.
    package var origin: String? { HTTPAction(url: url).map { "\($0.scheme)://\($0.authority)" } }

    /// Returns why it has failed, in words that hold nothing of the URL's path, the token or the
    /// response, which may repeat them.
    package func send(_ notice: Notice?) async -> String? {
        guard let action = HTTPAction(url: url) else { return "its URL is not valid" }
        var (headers, body): ([(String, String)], [UInt8]) = notice.map(request) ?? ([], [])
        let isDefaultPort: Bool = action.port == (action.scheme == "https" ? 443 : 80)
        let authority: String = action.authority
        headers += [
            (
                "host",
                isDefaultPort
                    ? String(authority.dropLastBytes(":\(action.port)".utf8.count)) : authority
            ),
            ("user-agent", "podmesh/\(Version.text)"),
        ]
        if let credentials { headers.append(("authorization", credentials)) }
        do {
            let client: HTTPClient = HTTPClient(
                target: try Self.target(of: action), answerBytesMax: 1 << 20)
            let code: Int = try await client.request(
                format == .heartbeat ? .GET : .POST, action.target, headers: headers, body: body
            ).code
            let hint: String =
                switch code {
                case 300..<400: "; give the URL that it redirects to"
                case 401, 403: "; check the URL and the token"
                case 400, 404, 405, 410: "; check the URL and the format"
                default: ""
                }
            return (200..<300).contains(code) ? nil : "it responds with HTTP \(code)\(hint)"
        } catch {
            guard error is NIOSSLError || error is NIOSSLExtraError else {
                return HTTPClient.reason(of: error)
            }
            return
                "TLS fails; its certificate must be for \(action.host), by a CA in /etc/ssl/certs"
        }
    }

    private var credentials: String? {
        if let token { return "Bearer \(token)" }
        guard let parts = URLComponents(string: url), let user = parts.user else { return nil }
        return "Basic " + Base64.encode(Array("\(user):\(parts.password ?? "")".utf8))
    }

    private static func target(of action: HTTPAction) throws -> HTTPClient.Target {
        guard action.scheme == "https" else {
            return .plain(host: action.host, port: Int(action.port))
        }
        var tls: TLSConfiguration = .makeClientConfiguration()
        // Of a directory, only the CA that is needed is loaded.
        tls.trustRoots = .file("/etc/ssl/certs")
        let isAddress: Bool = IPv4Address(action.host) != nil || action.host.containsBytes(":")
        return .tls(
            host: action.host, port: Int(action.port),
            context: try NIOSSLContext(configuration: tls),
            serverName: isAddress ? nil : action.host)
    }
}
