extension UserInfo {
    /// The headers by which a server that extends the API learns who asks
    /// (`client-go/transport`, SetAuthProxyHeaders).
    package var remoteHeaders: [APIResponse.Header] {
        var headers = [APIResponse.Header("X-Remote-User", name)]
        if !uid.isEmpty { headers.append(.init("X-Remote-Uid", uid)) }
        headers += groups.map { .init("X-Remote-Group", $0) }
        for item in extra {
            let name = "X-Remote-Extra-" + Self.escaped(item.name)
            headers += item.values.map { .init(name, $0) }
        }
        return headers
    }

    /// Whether each of them is a line of its own. A certificate may name its owner as it likes, and
    /// what follows a line break would be another header. Blanks at its ends would be dropped.
    package var fitsHeaders: Bool {
        remoteHeaders.allSatisfy { header in
            let bytes = header.value.utf8
            return bytes.allSatisfy { $0 == 9 || $0 >= 32 && $0 != 127 }
                && bytes.first ?? 33 > 32 && bytes.last ?? 33 > 32
        }
    }

    /// Percent-encodes what no header's name may have (RFC 9110 §5.6.2).
    private static func escaped(_ key: String) -> String {
        var text = ""
        for byte in key.utf8 {
            let isLetterOrDigit =
                (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
            if isLetterOrDigit || "!#$&'*+-.^_`|~".utf8.contains(byte) {
                text.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                text += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
            }
        }
        return text
    }
}
