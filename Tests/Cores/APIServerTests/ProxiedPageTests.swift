import APIServer
import Testing

@Suite("Links of proxied pages")
struct ProxiedPageTests {
    private static let prefix = "/api/v1/namespaces/default/pods/p/proxy"
    private static let links = ProxiedLinks(
        prefix: prefix, authorities: ["10.244.1.5:80", "podmesh:6443"])

    /// The page as it comes out of pieces of a length; the prefix is shown as `~`.
    private func rewritten(_ page: String, pieces length: Int) -> String {
        var passing = ProxiedPage(links: Self.links)
        var rest = Array(page.utf8)[...]
        var passed: [UInt8] = []
        while !rest.isEmpty {
            passed += passing.take(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        passed += passing.finish()
        return String(decoding: passed, as: UTF8.self)
            .split(separator: Self.prefix, omittingEmptySubsequences: false)
            .joined(separator: "~")
    }

    @Test("Links within the server lead back through the proxy", arguments: [
        (#"<a href="/rewriteme">test</a>"#, #"<a href="~/rewriteme">test</a>"#),
        (#"<a href="a.log">a<a href="/b/">b"#, #"<a href="a.log">a<a href="~/b/">b"#),
        (#"<p><IMG alt='>' SRC = '/a.jpg'/></p>"#, #"<p><IMG alt='>' SRC = '~/a.jpg'/></p>"#),
        ("<a id=b href=/a/b?c=d&amp;e>", "<a id=b href=~/a/b?c=d&amp;e>"),
        (#"<a href="/" title="/">"#, #"<a href="~/" title="/">"#),
        (#"<a href="http://10.244.1.5:80/a">"#, #"<a href="~/a">"#),
        (#"<a href="//example.com/a">"#, #"<a href="//example.com/a">"#),
        (#"<a href="https://example.com/a">"#, #"<a href="https://example.com/a">"#),
        (#"<a href="\#(prefix)/a">"#, #"<a href="~/a">"#),
        (
            #"<script src="/a.js">'<a href="/b">'</SCRIPT><a href="/c">"#,
            #"<script src="~/a.js">'<a href="/b">'</SCRIPT><a href="~/c">"#
        ),
        (
            #"<!doctype html><!-- <a href="/b"> ---><form action="/c">"#,
            #"<!doctype html><!-- <a href="/b"> ---><form action="~/c">"#
        ),
        (#"a < b <a href="" src><a href="/c"#, #"a < b <a href="" src><a href="/c"#),
        ("1 <", "1 <"),
    ])
    func links(_ page: String, _ expected: String) {
        for length in [1, 7, 1_000] {
            #expect(rewritten(page, pieces: length) == expected)
        }
    }
}
