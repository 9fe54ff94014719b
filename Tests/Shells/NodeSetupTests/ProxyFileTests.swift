import Foundation
import NodeConfiguration
import Testing

@Suite struct ProxyFileTests {
    private func read(_ text: String) throws -> String {
        let file = NSTemporaryDirectory() + UUID().uuidString
        try Data(text.utf8).write(to: URL(filePath: file))
        defer { unlink(file) }
        return try ProxyEnvironment(contentsOf: file).text
    }

    @Test(arguments: [
        #"HTTPS_PROXY="http://p:1" # the "office""#, "HTTPS_PROXY=http://p:1\t# office",
        "export https_proxy='http://p:1'", "\u{FEFF}HTTPS_PROXY=http://p:1\r\n",
        "  HTTPS_PROXY = http://p:1 ", "HTTP_PROXY= # none\nHTTPS_PROXY=http://p:1",
        "http_proxy=http://p:1\nhttps_proxy=\"${http_proxy}\"\nhttp_proxy=",
        "HTTPS_PROXY=http://p:1\nexport HTTP_PROXY HTTPS_PROXY",
    ])
    func `a proxy is read as it was meant`(text: String) throws {
        #expect(try read(text) == "HTTPS_PROXY=http://p:1\n")
    }

    @Test(arguments: ["export HTTP_PROXY=p:1 HTTPS_PROXY=p:1", "NO_PROXY=a,\\\nb"])
    func `a variable needs one line of its own`(text: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try read(text) }
        #expect(error.description.contains("one line of its own"))
    }

    @Test(arguments: ["a b", "'a, b,'", "a;b # c", "$no_proxy,a\nNO_PROXY=$NO_PROXY,b"])
    func `hosts are separated in any way`(text: String) throws {
        #expect(try read("NO_PROXY=\(text)") == "NO_PROXY=a,b\n")
    }

    @Test(arguments: [
        "HTTP_PROXY=http://u:pa$s'w%23@p:1/\n", "HTTP_PROXY=p:1\n", "HTTP_PROXY=socks5://[::1]:1\n",
        "NO_PROXY=*,*.a,.b,10.0.0.0/8,::1,c-d:80\n",
    ])
    func `what up has written stays as it is`(text: String) throws {
        #expect(try read(text) == text)
    }

    @Test(arguments: [
        "HTTP_PROXY", "HTTP_PROXY: secret", "HTTP_PROXY=\"secret", "HTTP_PROXY=$secret",
        "HTTP_PROXY=secret NO_PROXY=a", "HTTP_PROXY=http://u:secret#@p", "HTTP_PROXY=htp://secret",
        "HTTP_PROXY=“secret”", "NO_PROXY=a,\\", "NO_PROXY=10.*", "NO_PROXY=http://secret",
    ])
    func `any other line is named, without its value`(line: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try read("# a\n\(line)") }
        #expect(error.line == 2 && !error.description.contains("secret"))
    }
}
