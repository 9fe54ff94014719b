import Base
import ContainerRuntime
import Kubelet
import NIOCore
import NIOHTTP1
import NIOPosix
import Objects
import OutboundHTTP
import Testing

/// What servers answer that were never held against a standard, as Go's client reads it.
@Suite struct HTTPAnswerReaderTests {
    /// Reads an answer that arrives in two parts, cut anywhere.
    private func answers(_ text: String, endsBySelf: Bool) throws -> [HTTPAnswerReader.Answer] {
        let bytes = Array(text.utf8)
        return try (0...bytes.count).map { cut in
            var reader = HTTPAnswerReader(bodyBytesMax: 10)
            try reader.read(ByteBuffer(bytes: bytes[..<cut]))
            try reader.read(ByteBuffer(bytes: bytes[cut...]))
            #expect(reader.isComplete == endsBySelf)
            reader.readEnd()
            #expect(reader.isComplete)
            return reader.answer
        }
    }

    @Test(arguments: [
        ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi", 200, "hi"),
        ("HTTP/1.1 200 OK\nContent-Length: 2\n\nhi", 200, "hi"),
        ("HTTP/1.1 503\ncontent-length:0\n\n", 503, ""),
        ("HTTP/1.1 204 No Content\r\n\r\n", 204, ""),
        ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\na", 200, "a"),
        ("HTTP/1.1 200 OK\nTransfer-Encoding: Chunked\n\n2;x=y\r\nhi\r\n1 \na\n0\n", 200, "hia"),
        ("HTTP/1.1 200 OK\nContent-Length: 99\n\n0123456789", 200, "0123456789"),
        ("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n63\n0123456789", 200, "0123456789"),
    ])
    func anAnswerWithAnEndIsCompleteThere(text: String, code: Int, body: String) throws {
        for answer in try answers(text, endsBySelf: true) {
            #expect(answer.code == code && answer.body == Array(body.utf8))
        }
    }

    @Test(arguments: [
        "HTTP/1.0 200 OK\r\n\r\nhello", "HTTP/1.0 200 \nTransfer-Encoding: chunked\n\nhello",
        "HTTP/1.1 200 It works\nServer: x\n folded\n\nhello",
    ])
    func anAnswerWithoutOneEndsWithItsConnection(text: String) throws {
        for answer in try answers(text, endsBySelf: false) {
            #expect(answer.code == 200 && answer.body == Array("hello".utf8))
        }
    }

    @Test func aRedirectSaysWhereTo() throws {
        let text = "HTTP/1.1 302 Found\nLocation:  /a b \nContent-Length: 0\n\n"
        #expect(try answers(text, endsBySelf: true).allSatisfy { $0.location == "/a b" })
    }

    @Test(arguments: [
        "hello\n", "SSH-2.0-OpenSSH_9.2 x\n", "HTTP/1.1 20 OK\n", "HTTP/1.1 2x0 OK\n",
        "HTTP/1.1 200 OK\nno colon\n", "HTTP/1.1 200 OK\nContent-Length: many\n",
        "HTTP/1.1 200 OK\nContent-Length: 1\nContent-Length: 2\n",
        "HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\nmany\n",
        String(repeating: "a", count: 100_000),
    ])
    func whatIsNoAnswerIsRefused(text: String) {
        #expect(throws: HTTPAnswerReader.Malformed.self) {
            var reader = HTTPAnswerReader(bodyBytesMax: 10)
            try reader.read(ByteBuffer(string: text))
        }
    }
}

/// Probes of real servers on loopback.
@Suite struct HTTPProbeTests {
    /// A server that says the same to everybody as soon as it was asked, and hangs up or not.
    private func probe(_ text: String, hangsUp: Bool = true) async throws -> RuntimeResponse {
        let server = try await ServerBootstrap(group: NIOSingletons.posixEventLoopGroup)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        ParrotHandler(text: text, hangsUp: hangsUp))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        var action = HTTPAction(url: "http://127.0.0.1:\(server.localAddress?.port ?? 0)/")
        action?.timeout = .milliseconds(hangsUp ? 30_000 : 2_000)
        return try await HTTPProbe.get(try #require(action))
    }

    @Test func `a server that ends its lines with LF alone is understood`() async throws {
        let answer = try await probe("HTTP/1.0 200 OK\nContent-Type: text/plain\n\nfine")
        #expect(answer == .http(statusCode: 200, body: Array("fine".utf8)))
    }

    @Test func `a body that breaks off says nothing about the container`() async throws {
        let text = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nfine"
        await #expect(throws: RuntimeError(.answerIncomplete, "unexpected EOF")) {
            try await probe(text)
        }
        let late = "context deadline exceeded "
            + "(Client.Timeout or context cancellation while reading body)"
        await #expect(throws: RuntimeError(.answerIncomplete, late)) {
            try await probe(text, hangsUp: false)
        }
    }

    @Test func `a server that speaks something else has failed`() async {
        do {
            _ = try await probe("220 mail.example.com ESMTP\r\n")
            Issue.record("it was taken for an answer")
        } catch {
            let words = "malformed HTTP version \"220\""
            #expect((error as? RuntimeError)?.code == .connectionFailed)
            #expect((error as? RuntimeError)?.message.hasSuffix(words) == true)
        }
    }
}

private final class ParrotHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let text: String
    private let hangsUp: Bool

    init(text: String, hangsUp: Bool) {
        self.text = text
        self.hangsUp = hangsUp
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: text)), promise: nil)
        if hangsUp { context.close(promise: nil) }
    }
}

@Suite struct HTTPProbeHeaderTests {
    private func headers(_ own: [HTTPHeader]) -> HTTPHeaders {
        HTTPProbe.headers(
            of: HTTPAction(
                scheme: "http", host: "10.0.0.1", port: 80, path: "/", headers: own,
                timeout: .seconds(1)))
    }

    @Test func everyProbeSaysWhoItIs() {
        let headers = headers([])
        #expect(headers["Host"] == ["10.0.0.1:80"])
        #expect(headers["User-Agent"] == ["kube-probe/1.36"])
        #expect(headers["Accept"] == ["*/*"])
    }

    @Test func thePodsOwnHeadersGoBeforeAndMayBeRepeated() {
        let headers = headers([
            HTTPHeader(name: "Host", value: "example.com"),
            HTTPHeader(name: "Accept", value: ""), HTTPHeader(name: "X-A", value: "1"),
            HTTPHeader(name: "X-A", value: "2"),
        ])
        #expect(headers["Host"] == ["example.com"])
        #expect(headers["Accept"].isEmpty)
        #expect(headers["X-A"] == ["1", "2"])
    }
}

@Suite struct HTTPActionTests {
    @Test func aURLIsARequest() {
        let action = HTTPAction(url: "https://example.com:8443/pods?zone=a")
        #expect(action?.scheme == "https")
        #expect(action?.host == "example.com")
        #expect(action?.port == 8_443)
        #expect(action?.path == "/pods?zone=a")
        #expect(HTTPAction(url: "http://xn--bcher-kva.example")?.host == "xn--bcher-kva.example")
        #expect(HTTPAction(url: "http://example.com")?.port == 80)
        #expect(HTTPAction(url: "http://example.com")?.path == "/")
    }

    @Test(arguments: ["", "example.com/pods", "ftp://example.com/", "http://"])
    func otherTextIsNone(url: String) {
        #expect(HTTPAction(url: url) == nil)
    }

    @Test(arguments: [
        ("/ready", "http://10.0.0.1:80/ready"), ("ready?a=b", "http://10.0.0.1:80/live/ready?a=b"),
        ("//10.0.0.1:81/x", "http://10.0.0.1:81/x"),
        ("https://10.0.0.1/x y", "https://10.0.0.1:443/x%20y"),
        ("https://10.0.0.1:8443", "https://10.0.0.1:8443/"),
    ])
    func aRedirectIsFollowedOnItsHost(location: String, url: String) {
        #expect(HTTPAction(url: "http://10.0.0.1/live/")?.redirected(to: location)?.url == url)
    }

    @Test(arguments: ["http://10.0.0.2/", "//example.com/", "ftp://10.0.0.1/"])
    func aRedirectElsewhereIsNot(location: String) {
        #expect(HTTPAction(url: "http://10.0.0.1/live")?.redirected(to: location) == nil)
    }

    @Test func thePodsNameForItsServerIsNotToldToAnother() {
        var action = HTTPAction(url: "http://10.0.0.1/")
        action?.headers = [.init(name: "host", value: "a"), .init(name: "x", value: "b")]
        #expect(action?.redirected(to: "/next")?.headers.count == 2)
        #expect(action?.redirected(to: "https://10.0.0.1/")?.headers.map(\.name) == ["x"])
    }

    @Test func whatNoRequestLineCanHaveIsEscaped() {
        var action = HTTPAction(url: "http://10.0.0.1/")
        action?.path = "/a b%20\r\n?q=\u{e9}#part"
        #expect(action?.url == "http://10.0.0.1:80/a%20b%20%0D%0A?q=%C3%A9")
    }
}
