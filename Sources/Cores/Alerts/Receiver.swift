import APISchema
package import Base
import JSON
package import Objects

/// Where notifications go. Each is a key of the Secret `podmesh-notify` in `kube-system`.
package struct Receiver: Sendable, Equatable, Codable {
    package enum Format: String, Sendable, Codable, CaseIterable {
        case ntfy, slack, json, heartbeat
    }

    package static let secret: ObjectKey = ObjectKey(
        .secrets, namespace: "kube-system", name: "podmesh-notify")
    package static let countMax: Int = 8

    package let url: String
    package let format: Format
    /// How long a state must last, or for a heartbeat the time between two.
    package let seconds: Int
    package let token: String?

    package init(url: String, format: Format, seconds: Int, token: String?) {
        (self.url, self.format, self.seconds, self.token) = (url, format, seconds, token)
    }

    package static func isName(_ text: String) -> Bool {
        StringFormat.dnsLabel.faults(of: text).isEmpty
    }

    var period: Span { .seconds(Int64(max(format == .heartbeat ? 1 : 0, seconds))) }

    /// The request that tells of a notification.
    package func request(for notice: Notice) -> (headers: [(String, String)], body: [UInt8]) {
        let isFiring: Bool = notice.status == .firing
        let title: String = "\(isFiring ? "" : "Resolved: ")\(notice.kind) \(notice.object)"
        let json: JSON
        switch format {
        case .heartbeat: return ([], [])
        case .ntfy:
            let headers: [(String, String)] = [
                ("content-type", "text/plain"), ("x-title", title),
                ("x-priority", isFiring ? "high" : "default"),
                ("x-tags", isFiring ? "warning" : "white_check_mark"),
            ]
            return (headers, Array(notice.message.utf8))
        case .slack:
            // Slack looks for links even in `text` without markup, but shows the block instead.
            let text: JSON = .string("\(title)\n\(notice.message)")
            json = [
                "text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
                "blocks": [
                    [
                        "type": "section",
                        "text": ["type": "plain_text", "text": text, "emoji": false],
                    ]
                ],
            ]
        case .json:
            json = [
                "id": .string(notice.id), "status": .string(notice.status.rawValue),
                "kind": .string(notice.kind), "object": .string(notice.object),
                "message": .string(notice.message),
            ]
        }
        return ([("content-type", "application/json")], json.bytes)
    }
}

/// One notification. Its texts have only characters that mean nothing in a header, a terminal,
/// Markdown or Slack.
package struct Notice: Sendable, Equatable, Codable {
    package enum Status: String, Sendable, Codable {
        case firing, resolved
    }

    /// ntfy makes an attachment of more than 4,096 bytes, and Slack rejects more than 3,000.
    private static let messageBytesMax: Int = 2_000
    private static let punctuation: [UInt8] = Array(" .,;:/-%\"'()".utf8)

    /// The same when it is repeated, and when it is resolved.
    package let id: String
    package let status: Status
    package let kind: String
    package let object: String
    package let message: String
    var createdAt: WallTime

    package init(
        id: String, _ status: Status, kind: String, object: String, message: String,
        at createdAt: WallTime
    ) {
        (self.id, self.status, self.kind, self.createdAt) = (id, status, kind, createdAt)
        (self.object, self.message) = (Self.plain(object), Self.plain(message))
    }

    private static func plain(_ text: String) -> String {
        let bytes: [UInt8] = text.utf8.prefix(messageBytesMax).map { byte in
            let isPlain: Bool = (48...57).contains(byte) || (97...122).contains(byte | 0x20)
            return isPlain || punctuation.contains(byte) ? byte : UInt8(ascii: "?")
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
