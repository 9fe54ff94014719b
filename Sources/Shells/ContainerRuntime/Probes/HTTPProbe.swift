import Base
package import Kubelet
import NIOCore
package import NIOHTTP1
import NIOPosix
import NIOSSL
package import Objects
import OutboundHTTP

/// The requests that probes and hooks make from the machine's own network namespace.
package enum HTTPProbe {
    /// As many as Go's client makes for one.
    private static let requestsMax = 10

    /// - Parameter bytesMax: as much of the body is kept.
    package static func get(
        _ action: HTTPAction, bytesMax: Int = RuntimeClient.outputBytesMax
    ) async throws -> RuntimeResponse {
        let deadline = NIODeadline.now() + .nanoseconds(action.timeout.nanoseconds)
        var target = action
        for _ in 0..<requestsMax {
            let answer = try await request(target, by: deadline, bytesMax)
            guard [301, 302, 303, 307, 308].contains(answer.code), let location = answer.location,
                let next = target.redirected(to: location)
            else { return .http(statusCode: answer.code, body: answer.body) }
            target = next
        }
        throw failure(target, "stopped after \(requestsMax) redirects")
    }

    static func connect(host: String, port: UInt16, timeout: Span) async throws {
        do {
            let channel = try await ClientBootstrap(group: NIOSingletons.posixEventLoopGroup)
                .connectTimeout(.nanoseconds(timeout.nanoseconds))
                .connect(host: host, port: Int(port)).get()
            try? await channel.close()
        } catch {
            throw RuntimeError(.connectionFailed, dialFailure(host, port, error))
        }
    }

    private static func request(
        _ action: HTTPAction, by deadline: NIODeadline, _ bytesMax: Int
    ) async throws -> HTTPAnswerReader.Answer {
        let group = NIOSingletons.posixEventLoopGroup
        let promise = group.any().makePromise(of: HTTPAnswerReader.Answer.self)
        let channel: any Channel
        do {
            let timeout: TimeAmount = max(.milliseconds(1), deadline - .now())
            channel = try await ClientBootstrap(timeout: timeout) { channel in
                // Probes do not verify certificates.
                if action.scheme == "https" {
                    try channel.addTLSClient(NIOSSLContext(configuration: .trustingAnybody))
                }
                try channel.pipeline.syncOperations.addHandlers(
                    HTTPRequestEncoder(), NIOHTTPRequestHeadersValidator(),
                    ProbeAnswerCollector(promise: promise, bytesMax: bytesMax))
            }.connect(host: action.host, port: Int(action.port)).get()
        } catch {
            promise.fail(error)
            let reason = reason(error)
            throw failure(
                action,
                reason == timeoutReason ? reason : dialFailure(action.host, action.port, error))
        }
        let overdue = channel.eventLoop.scheduleTask(deadline: deadline) {
            channel.pipeline.fireErrorCaught(
                ChannelError.connectTimeout(.nanoseconds(action.timeout.nanoseconds)))
        }
        defer {
            overdue.cancel()
            channel.close(promise: nil)
        }
        var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: action.target)
        head.headers = headers(of: action)
        channel.send(head)
        do {
            return try await promise.futureResult.get()
        } catch let error as IncompleteAnswer {
            throw RuntimeError(.answerIncomplete, bodyFailure(reason(error.cause)))
        } catch {
            throw failure(action, reason(error))
        }
    }

    /// The Pod's own headers replace those that every probe has; a repeated one stays repeated,
    /// and an empty User-Agent or Accept leaves it out.
    package static func headers(of action: HTTPAction) -> HTTPHeaders {
        var headers = HTTPHeaders(action.headers.map { ($0.name, $0.value) })
        for (name, value) in [
            ("Host", action.authority), ("User-Agent", "kube-probe/1.36"),
            ("Accept", "*/*"),
        ] where !headers.contains(name: name) {
            headers.add(name: name, value: value)
        }
        for name in ["User-Agent", "Accept"] where headers[name] == [""] {
            headers.remove(name: name)
        }
        headers.replaceOrAdd(name: "Connection", value: "close")
        return headers
    }

    private static func failure(_ action: HTTPAction, _ reason: String) -> RuntimeError {
        let isTimeout = reason == timeoutReason
        let stage = isTimeout ? " (Client.Timeout exceeded while awaiting headers)" : ""
        return RuntimeError(
            isTimeout ? .deadline : .connectionFailed,
            "Get \"\(action.url)\": \(reason)\(stage)")
    }

    private static func bodyFailure(_ reason: String) -> String {
        switch reason {
        case timeoutReason:
            "\(reason) (Client.Timeout or context cancellation while reading body)"
        case "EOF": "unexpected EOF"
        default: reason
        }
    }

    /// In the words of Go's dialer, which users search for.
    private static func dialFailure(_ host: String, _ port: UInt16, _ error: any Error) -> String {
        let reason = reason(error)
        let address = HTTPAction.authority(host, port)
        return "dial tcp \(address): \(reason == timeoutReason ? "i/o timeout" : reason)"
    }

    private static let timeoutReason = "context deadline exceeded"

    private static func reason(_ error: any Error) -> String {
        switch error {
        case ChannelError.connectTimeout: return timeoutReason
        case ChannelError.eof: return "EOF"
        case let error as NIOConnectionError:
            return error.connectionErrors.first.map { reason($0.error) } ?? "\(error)"
        case let error as IOError: return error.goText
        case let error as HTTPAnswerReader.Malformed:
            return "net/http: HTTP/1.x transport connection broken: \(error)"
        case NIOSSLError.handshakeFailed(let error) where "\(error)".contains("WRONG_VERSION"):
            return "http: server gave HTTP response to HTTPS client"
        default: return "\(error)"
        }
    }
}

/// The head of an answer came, and not all of its body.
private struct IncompleteAnswer: Error {
    var cause: any Error
}

private final class ProbeAnswerCollector: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let promise: EventLoopPromise<HTTPAnswerReader.Answer>
    private var reader: HTTPAnswerReader

    init(promise: EventLoopPromise<HTTPAnswerReader.Answer>, bytesMax: Int) {
        self.promise = promise
        reader = HTTPAnswerReader(bodyBytesMax: bytesMax)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do throws(HTTPAnswerReader.Malformed) {
            try reader.read(unwrapInboundIn(data))
        } catch {
            fail(error)
        }
        if reader.isComplete { promise.succeed(reader.answer) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        reader.readEnd()
        if reader.isComplete { promise.succeed(reader.answer) } else { fail(ChannelError.eof) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Many servers end a connection without TLS' own farewell; its end follows.
        if case NIOSSLError.uncleanShutdown = error { return }
        fail(error)
    }

    private func fail(_ error: any Error) {
        promise.fail(reader.isInBody ? IncompleteAnswer(cause: error) : error)
    }
}
