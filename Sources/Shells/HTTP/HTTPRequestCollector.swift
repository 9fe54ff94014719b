import Base
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import OutboundHTTP

/// Collects one request at a time and hands it on with an exchange: the same for a connection of
/// HTTP/1.1 and for a stream of HTTP/2. A client that takes too long is disconnected.
///
/// Confined to its channel's event loop.
final class HTTPRequestCollector {
    private let pipeline: HTTPPipeline
    private let channel: any Channel
    private let connection: HTTPConnection
    private var head: HTTPRequestHead?
    private var body: IncomingBody
    /// The room of the request that is coming in.
    private var claim: MemoryBudget.Claim?
    /// The request that is being answered.
    private(set) var exchange: HTTPExchange?
    /// When the client has said nothing for too long; nil while it waits for an answer.
    private var deadline: NIODeadline?
    private var timeout: Scheduled<Void>?
    private var awaitsDelivery: Bool = false

    init(_ pipeline: HTTPPipeline, on channel: any Channel, of connection: HTTPConnection) {
        body = IncomingBody(pipeline.limits)
        self.pipeline = pipeline
        self.channel = channel
        self.connection = connection
    }

    var limits: HTTPLimits { pipeline.limits }

    /// True when the client sends its body on a word of ours alone (RFC 9110 §10.1.1).
    func begin(_ head: HTTPRequestHead) -> Bool {
        self.head = head
        let count = HTTPLimits.streamBytes + head.uri.utf8.count + Self.size(of: head.headers)
        claim = pipeline.requests.claim(count, on: connection.channel)
        return head.headers.contains(name: "expect")
            && head.headers[canonicalForm: "expect"].contains("100-continue")
            && !isTooLarge(head)
    }

    /// The client learns what was wrong with its body when it has sent all, if that ever ends.
    func append(_ bytes: ByteBuffer) {
        if !body.append(bytes) { channel.close(promise: nil) }
        guard let claim, !body.isTooLarge else { return }
        pipeline.requests.enlarge(claim, by: bytes.readableBytes)
    }

    /// The request is complete; its answer goes to the writer.
    func finish(answeringTo writer: any HTTPAnswerWriter) {
        guard let head else { return }
        self.head = nil
        deadline = nil
        let (isRefused, bytes) = (body.isTooLarge, takeBody())
        let exchange = HTTPExchange(
            channel: channel, of: connection.channel, pipeline, isStream: writer.isStream,
            isHead: head.method == .HEAD, acceptsGzip: Self.acceptsGzip(head.headers),
            auditID: Self.auditID(head.headers),
            writer: NIOLoopBoundBox(writer, eventLoop: channel.eventLoop))
        self.exchange = exchange
        guard !isTooLarge(head) else {
            exchange.refuseHead()
            return
        }
        guard !isRefused else {
            exchange.refuseBody()
            return
        }
        let request = HTTPRequest(head: head, body: bytes, connection: connection.identity)
        pipeline.receiver.receive(request, exchange)
    }

    @discardableResult
    private func takeBody() -> [UInt8] {
        if let claim = claim.take() { pipeline.requests.release(claim) }
        return body.take()
    }

    /// The answer is complete.
    func exchangeDidEnd() { exchange = nil }

    /// The connection is gone, or other handlers have it now.
    func stop() {
        timeout?.cancel()
        timeout = nil
        deadline = nil
        takeBody()
    }

    func connectionDidClose() {
        stop()
        exchange?.connectionDidClose()
        exchange = nil
    }

    /// The client has so long for its next request. The timer is set once for many requests; it
    /// looks at the deadline when it fires.
    ///
    /// - Parameter afterDelivery: whether the client may first take its time to read the response.
    func expectRequest(afterDelivery: Bool = false) {
        awaitsDelivery = afterDelivery
        deadline = NIODeadline.now() + limits.readTimeout
        if timeout == nil { schedule(in: limits.readTimeout) }
    }

    private func schedule(in span: TimeAmount) {
        let collector = NIOLoopBound(self, eventLoop: channel.eventLoop)
        timeout = channel.eventLoop.scheduleTask(in: span) { collector.value.timeoutDidFire() }
    }

    private func timeoutDidFire() {
        timeout = nil
        guard let deadline else { return }
        if awaitsDelivery, channel.undeliveredBytes > 0 {
            return expectRequest(afterDelivery: true)
        }
        let rest = deadline - NIODeadline.now()
        if rest > .zero { schedule(in: rest) } else { channel.close(promise: nil) }
    }

    private static let auditIDBytesMax = 64
    /// Names need be different, not secret.
    private static let identifiers = NIOLockedValueBox(
        Random(seed: UInt64.random(in: .min ... .max)))

    /// The client's own name for the request, or a new one.
    private static func auditID(_ headers: HTTPHeaders) -> String {
        guard let given = headers.first(name: "audit-id"), !given.isEmpty else {
            return identifiers.withLockedValue { $0.uuid() }
        }
        return String(given.prefix(auditIDBytesMax))
    }

    /// Whether the client lists gzip and does not give it the weight 0 (RFC 9110 §12.5.3).
    private static func acceptsGzip(_ headers: HTTPHeaders) -> Bool {
        guard headers.contains(name: "accept-encoding") else { return false }
        return headers[canonicalForm: "accept-encoding"].contains { coding in
            let parts = coding.lowercased().split { $0 == ";" || $0 == " " }
            return parts.first == "gzip" && !parts.dropFirst().contains("q=0")
        }
    }

    private func isTooLarge(_ head: HTTPRequestHead) -> Bool {
        Self.size(of: head.headers) > limits.headerBytes
    }

    private static func size(of headers: HTTPHeaders) -> Int {
        headers.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count }
    }
}
