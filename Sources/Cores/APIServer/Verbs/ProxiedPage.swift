import Base

/// Leads the links of a proxied server back through the proxy, as Kubernetes does
/// (`k8s.io/apimachinery/pkg/util/proxy`).
package struct ProxiedLinks {
    /// The path by which the client reached the server.
    private let prefix: String
    /// What the server may call itself: a host with its port.
    private let authorities: [String]

    package init(prefix: String, authorities: [String]) {
        self.prefix = prefix
        self.authorities = authorities
    }

    /// What is within the server stays below the prefix; any other link stays as it is.
    package func rewritten(_ link: String) -> String {
        var path = link[...]
        for scheme in ["http://", "https://"] where link.hasBytePrefix(scheme) {
            let rest = link.dropFirstBytes(scheme.utf8.count)
            let authority = rest.prefix { $0 != "/" && $0 != "?" }
            guard authorities.contains(String(authority)) else { return link }
            path = rest.dropFirstBytes(authority.utf8.count)
            if path.isEmpty { path = "/" }
        }
        guard path.hasBytePrefix("/"), !path.hasBytePrefix("//"), !path.hasBytePrefix(prefix) else {
            return link
        }
        return prefix + path
    }
}

/// Rewrites the links of an HTML page while it passes.
package struct ProxiedPage {
    private let links: ProxiedLinks
    /// The beginning of a tag whose end is still to come.
    private var pending: [UInt8] = []
    /// What ends the comment or script that the page is in, in lower case; empty outside of them.
    private var terminator: [UInt8] = []

    /// A tag that is longer passes as it is.
    private static let tagMax = 4 * 1024
    private static let linkAttributes: Set<String> = [
        "action", "background", "cite", "codebase", "data", "formaction", "href", "icon",
        "longdesc", "manifest", "poster", "src",
    ]
    /// Elements that hold text only, whatever it looks like.
    private static let textElements: Set<String> = ["script", "style", "textarea", "title"]

    package init(links: ProxiedLinks) {
        self.links = links
    }

    /// Takes the next bytes of the page and returns what can pass.
    package mutating func take(_ bytes: [UInt8]) -> [UInt8] {
        let page = pending + bytes
        var passed: [UInt8] = []
        passed.reserveCapacity(page.count)
        var index = 0
        while index < page.count {
            let sought = terminator.first ?? UInt8(ascii: "<")
            let next = page[index...].firstIndex(of: sought) ?? page.count
            passed += page[index..<next]
            index = next
            guard let token = token(page[next...]) else { break }
            passed += token.text
            index += token.length
        }
        pending = Array(page[index...])
        return pending.count > Self.tagMax ? passed + finish() : passed
    }

    /// What is left when the page ends.
    package mutating func finish() -> [UInt8] {
        defer { pending = [] }
        return pending
    }

    /// A piece of the page, and how many bytes it had before its links were rewritten.
    private struct Token {
        var text: [UInt8]
        var length: Int

        init(_ text: ArraySlice<UInt8>) {
            self.text = Array(text)
            length = text.count
        }
    }

    /// What the page goes on with; nil while that cannot be told.
    private mutating func token(_ page: ArraySlice<UInt8>) -> Token? {
        let isText = !terminator.isEmpty
        let sought = isText ? terminator : Array("<!--".utf8)
        let common = zip(page, sought).prefix { $0.lowercased == $1 }.count
        guard common < sought.count else {
            terminator = isText ? [] : Array("-->".utf8)
            return Token(page.prefix(common))
        }
        guard common < page.count else { return nil }
        let isTag = !isText && page.dropFirst().first?.isLetter == true
        return isTag ? startTag(page) : Token(page.prefix(1))
    }

    private mutating func startTag(_ page: ArraySlice<UInt8>) -> Token? {
        var rest = page.dropFirst()
        let name = rest.take { !$0.isSpace && $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: ">") }
        var found: [ArraySlice<UInt8>] = []
        while let next = rest.first, next != UInt8(ascii: ">") {
            let (attribute, value) = Self.attribute(&rest)
            guard !value.isEmpty else { continue }
            if Self.linkAttributes.contains(attribute.lowercasedText) { found.append(value) }
        }
        guard !rest.isEmpty else { return nil }
        let element = name.lowercasedText
        if Self.textElements.contains(element) { terminator = Array("</\(element)".utf8) }
        var tag = Token(page[...rest.startIndex])
        // From the last one on, so that the places of the others stay.
        for value in found.reversed() {
            guard let link = String(validating: value, as: UTF8.self) else { continue }
            let start = value.startIndex - page.startIndex
            tag.text.replaceSubrange(start..<start + value.count, with: links.rewritten(link).utf8)
        }
        return tag
    }

    /// Takes the next attribute of a tag, with what stands before it.
    private static func attribute(
        _ rest: inout ArraySlice<UInt8>
    ) -> (name: ArraySlice<UInt8>, value: ArraySlice<UInt8>) {
        _ = rest.take { $0.isSpace || $0 == UInt8(ascii: "/") }
        let name = rest.take { !$0.isSpace && !"/>=".utf8.contains($0) }
        _ = rest.take(while: \.isSpace)
        guard rest.first == UInt8(ascii: "=") else { return (name, []) }
        rest.removeFirst()
        _ = rest.take(while: \.isSpace)
        guard let quote = rest.first, "\"'".utf8.contains(quote) else {
            return (name, rest.take { !$0.isSpace && $0 != UInt8(ascii: ">") })
        }
        rest.removeFirst()
        let value = rest.take { $0 != quote }
        rest = rest.dropFirst()
        return (name, value)
    }
}

extension ArraySlice<UInt8> {
    fileprivate mutating func take(while isWanted: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let taken = prefix(while: isWanted)
        self = self[taken.endIndex...]
        return taken
    }

    fileprivate var lowercasedText: String {
        String(decoding: map(\.lowercased), as: UTF8.self)
    }
}

extension UInt8 {
    fileprivate var isSpace: Bool { " \t\n\r\u{c}".utf8.contains(self) }
    fileprivate var isLetter: Bool { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(lowercased) }
    fileprivate var lowercased: UInt8 {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(self) ? self + 32 : self
    }
}
