import Base

/// A URL of an expression: an absolute one, or an absolute path, as Go's `net/url` reads them.
package struct WebAddress: Hashable, Sendable {
    private let text: String
    private(set) var scheme = ""
    /// With the port, without the user.
    private(set) var host = ""
    /// As it was written.
    private var path = ""
    private(set) var query = ""

    init?(_ text: String) {
        guard Self.isValid(text) else { return nil }
        let parts = text.splitBytes(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.dropFirst().allSatisfy({ Self.unescaped($0) != nil }) else { return nil }
        self.init(parts[0], isRequest: false)
    }

    /// Whether `isURL` holds of a text. It is read as what a request asks for, which has no
    /// fragment and, behind two slashes alone, no host. So there are a few such texts that `url`
    /// cannot read.
    static func isValid(_ text: String) -> Bool { WebAddress(text[...], isRequest: true) != nil }

    private init?(_ text: Substring, isRequest: Bool) {
        self.text = String(text)
        guard !text.utf8.contains(where: { $0 < 32 || $0 == 127 }) else { return nil }
        if text == "*" {
            path = "*"
            return
        }
        var rest = text
        if !text.hasBytePrefix("/") {
            guard let colon = text.firstByteIndex(of: ":"), Self.isScheme(text[..<colon]) else {
                return nil
            }
            scheme = text[..<colon].lowercased()
            rest = text[colon...].dropFirstBytes()
        }
        if let mark = rest.firstByteIndex(of: "?") {
            query = String(rest[mark...].dropFirstBytes())
            rest = rest[..<mark]
        }
        // Such as `mailto:root@example.com`, which has neither host nor path.
        guard rest.hasBytePrefix("/") else { return }
        let mayHaveHost = !scheme.isEmpty || !isRequest && !rest.hasBytePrefix("///")
        if mayHaveHost, rest.hasBytePrefix("//") {
            let authority = rest.dropFirstBytes(2).prefix(beforeByte: "/")
            rest = rest[authority.endIndex...]
            guard let host = Self.host(of: authority, scheme: scheme) else { return nil }
            self.host = host
        }
        path = String(rest)
        guard Self.unescaped(rest) != nil else { return nil }
    }

    private static func isScheme(_ text: Substring) -> Bool {
        !text.isEmpty
            && text.utf8.enumerated().allSatisfy { position, byte in
                Scanner.isLetter(byte) && byte != 95
                    || position > 0 && (Scanner.isDigit(byte) || [43, 45, 46].contains(byte))
            }
    }

    // MARK: - Host

    private static func host(of authority: Substring, scheme: String) -> String? {
        var host = authority
        if let at = authority.lastByteIndex(of: "@") {
            let user = authority[..<at]
            guard user.utf8.allSatisfy({ isPlain($0, or: ":!$&'()*+,;=%@") }),
                unescaped(user) != nil
            else { return nil }
            host = authority[at...].dropFirstBytes()
        }
        guard let bracket = host.lastByteIndex(of: "[") else {
            // Others than these may name several hosts, each with its port.
            let isOne = ["http", "https"].contains(scheme)
            let colon = isOne ? host.firstByteIndex(of: ":") : host.lastByteIndex(of: ":")
            return isPort(host[(colon ?? host.endIndex)...]) ? unescapedHost(host) : nil
        }
        guard bracket == host.startIndex, let end = host.lastByteIndex(of: "]"),
            isPort(host[end...].dropFirstBytes()), let name = unescapedHost(host)
        else { return nil }
        let address = name.dropFirstBytes().prefix { $0 != "]" && $0 != "%" }
        return IPAddress.isIPv6(String(address)) ? name : nil
    }

    /// Nothing, or a colon and digits.
    private static func isPort(_ text: Substring) -> Bool {
        text.isEmpty || text.hasBytePrefix(":") && text.dropFirst().utf8.allSatisfy(Scanner.isDigit)
    }

    /// Only what is no ASCII may be escaped, and the percent sign before a zone.
    private static func unescapedHost(_ text: Substring) -> String? {
        let escapes = text.splitBytes(separator: "%", omittingEmptySubsequences: false).dropFirst()
        guard text.utf8.allSatisfy({ $0 > 127 || isPlain($0, or: "!$&'()*+,;=:[]<>\"%") }),
            escapes.allSatisfy({ $0.hasBytePrefix("25") || $0.first.map { $0 > "7" } ?? false })
        else { return nil }
        return unescaped(text)
    }

    /// Where the colon before the port stands, or the end.
    private var portStart: String.Index {
        guard let colon = host.lastByteIndex(of: ":"), Self.isPort(host[colon...]) else {
            return host.endIndex
        }
        return colon
    }

    var hostname: String {
        let name = host[..<portStart]
        return String(name.hasBytePrefix("[") ? name.dropFirstBytes().dropLastBytes() : name)
    }

    var port: String { String(host[portStart...].dropFirstBytes()) }

    // MARK: - Path and query

    /// As it was written, if nothing in it had to be escaped.
    var escapedPath: String {
        guard !path.utf8.allSatisfy({ Self.isPlain($0, or: "/!$&'()*+,;=:@[]%") }) else {
            return path
        }
        var text = ""
        for byte in (Self.unescaped(path[...]) ?? path).utf8 {
            guard !Self.isPlain(byte, or: "/$&+,:;=@") else {
                text.unicodeScalars.append(Unicode.Scalar(byte))
                continue
            }
            text += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }
        return text
    }

    /// The values of each name, in the order of the text.
    var parameters: [(name: String, values: [String])] {
        var parameters: [(name: String, values: [String])] = []
        var places: [String: Int] = [:]
        for part in query.splitBytes(separator: "&") where !part.containsBytes(";") {
            let words = part.splitBytes(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false
            ).map { Self.unescaped(String($0.map { $0 == "+" ? " " : $0 })[...]) }
            guard let name = words[0], let value = words.count > 1 ? words[1] : "" else {
                continue
            }
            if let place = places[name] {
                parameters[place].values.append(value)
            } else {
                places[name] = parameters.count
                parameters.append((name, [value]))
            }
        }
        return parameters
    }

    /// Letters, digits and what else never needs an escape.
    private static func isPlain(_ byte: UInt8, or others: StaticString) -> Bool {
        Scanner.isLetter(byte) || Scanner.isDigit(byte) || [45, 46, 126].contains(byte)
            || others.withUTF8Buffer { $0.contains(byte) }
    }

    /// Nil when a percent sign begins no escape.
    private static func unescaped(_ text: Substring) -> String? {
        guard text.utf8.contains(UInt8(ascii: "%")) else { return String(text) }
        var bytes: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                bytes.append(byte)
                continue
            }
            guard let high = rest.popFirst().flatMap(Scanner.hexDigit),
                let low = rest.popFirst().flatMap(Scanner.hexDigit)
            else { return nil }
            bytes.append(UInt8(high << 4 | low))
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
