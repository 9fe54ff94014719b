package import APIServer
import Base
import HostSystem
import JSON
import NIOConcurrencyHelpers
package import NIOCore
package import NodeMetrics
import Objects

/// The answer to one request: complete, streamed, or an upgrade to a byte stream.
///
/// Every method may be called from any thread; the work happens on the connection's event loop
/// in the order of the calls.
package final class HTTPExchange: Sendable {
    package let channel: any Channel
    /// Names the request in the audit log and in the header `Audit-Id`.
    package let auditID: String
    /// The same as the channel, or that of which it is a stream.
    private let connection: any Channel
    private let pipeline: HTTPPipeline
    private var limits: HTTPLimits { pipeline.limits }
    /// A stream of HTTP/2 carries this exchange only, and never anything but HTTP.
    package let isStream: Bool
    /// Answers to HEAD tell the length of a body that they do not have (RFC 9110 §9.3.2).
    private let isHead: Bool
    let acceptsGzip: Bool
    private let writer: NIOLoopBoundBox<any HTTPAnswerWriter>
    private let state: NIOLockedValueBox<State>

    private struct State {
        var outstandingBytes = 0
        /// The longest piece since the reader had everything.
        var longestPiece = 0
        var isClosed = false
        var onClose: (@Sendable () -> Void)?
        /// What the answer carries whatever it is.
        var headers: [(String, String)]
        var observer: Observer?
        var visit: RequestMeter.Visit?
        /// The code of the answer, once it has begun.
        var code: Int?
        var isReadByPerson = false
        var prefersProtobuf: Bool = false
        var credential: Credential = .none
        /// Called when nothing waits for the reader any more.
        var onRead: (@Sendable () -> Void)?
    }

    /// Whose share of the scan threads the exchange uses.
    package var credential: Credential {
        get { state.withLockedValue { $0.credential } }
        set { state.withLockedValue { $0.credential = newValue } }
    }

    /// The same for all exchanges of a connection.
    package var connectionNumber: Int { Int(bitPattern: ObjectIdentifier(connection)) }

    /// Whether a person reads the answer, who wants JSON over several lines.
    package var isReadByPerson: Bool {
        get { state.withLockedValue { $0.isReadByPerson } }
        set { state.withLockedValue { $0.isReadByPerson = newValue } }
    }

    /// Whether responses of the Kubernetes API are converted to protobuf.
    package var prefersProtobuf: Bool {
        get { state.withLockedValue { $0.prefersProtobuf } }
        set { state.withLockedValue { $0.prefersProtobuf = newValue } }
    }

    /// Headers that the answer will carry whatever it is.
    package func announce(_ headers: [(String, String)]) {
        state.withLockedValue { $0.headers += headers }
    }

    /// Told the code of an answer when it begins, and again when it is over.
    package typealias Observer = @Sendable (_ code: Int, _ isOver: Bool) -> Void

    init(
        channel: any Channel, of connection: any Channel, _ pipeline: HTTPPipeline, isStream: Bool,
        isHead: Bool, acceptsGzip: Bool, auditID: String,
        writer: NIOLoopBoundBox<any HTTPAnswerWriter>
    ) {
        self.auditID = auditID
        self.channel = channel
        self.connection = connection
        self.pipeline = pipeline
        self.isStream = isStream
        self.isHead = isHead
        self.acceptsGzip = acceptsGzip
        self.writer = writer
        state = NIOLockedValueBox(State(headers: [("Audit-Id", auditID)]))
    }

    /// Called at most once, when the connection goes away before the answer is complete; at
    /// once if it already has.
    package func onClose(_ action: @escaping @Sendable () -> Void) {
        let isClosed = state.withLockedValue { state in
            if !state.isClosed { state.onClose = action }
            return state.isClosed
        }
        if isClosed { action() }
    }

    func connectionDidClose() {
        let action = state.withLockedValue { state in
            defer { state.onClose = nil }
            state.isClosed = true
            return state.onClose
        }
        action?()
        state.withLockedValue { $0.onRead.take() }?()
        reportEnd()
    }

    /// Whether the answer has begun.
    package var hasBegun: Bool { state.withLockedValue { $0.code != nil } }

    /// Who is told of the answer; set before it begins.
    package func observe(_ observer: @escaping Observer) {
        state.withLockedValue { $0.observer = observer }
    }

    /// What ends with the answer; set before that begins.
    package func count(_ visit: RequestMeter.Visit) { state.withLockedValue { $0.visit = visit } }

    /// The answer begins; whoever writes it himself says so.
    package func reportBeginning(_ code: Int) {
        let observer = state.withLockedValue { state in
            state.code = code
            return state.observer
        }
        observer?(code, false)
    }

    private func reportEnd() {
        let (observer, visit, code) = state.withLockedValue { state in
            defer {
                state.observer = nil
                state.visit = nil
            }
            return (state.observer, state.visit, state.code)
        }
        visit?.end(code: code, at: .now)
        if let code { observer?(code, true) }
    }

    /// Sends a complete answer; a long one compressed, for a client that takes that.
    package func respond(code: Int, headers: [(String, String)], body: [UInt8]) {
        // Most answers are given on the connection's own loop.
        if channel.eventLoop.inEventLoop {
            send(encode(code: code, headers: headers, body: body))
        } else {
            channel.eventLoop.execute { [self] in
                send(encode(code: code, headers: headers, body: body))
            }
        }
    }

    /// On the connection's event loop.
    func send(_ answer: HTTPAnswer) {
        reportEnd()
        // Of HTTP/1.1, no request is taken while answers wait.
        let mayPileUp = isStream || answer.body.count > Self.uncountedBytes
        let count = answer.body.count + HTTPLimits.streamBytes
        writer.value.answer(answer, promise: mayPileUp ? claimRoom(count) : nil)
    }

    private static let uncountedBytes = 32 * 1024

    /// Holds room among the unread answers until ``release(claim:)``.
    func claim(_ count: Int) -> MemoryBudget.Claim { pipeline.answers.claim(count, on: connection) }

    func release(claim: MemoryBudget.Claim) { pipeline.answers.release(claim) }

    /// Holds room among the unread answers until the promise is kept or broken.
    private func claimRoom(_ count: Int) -> EventLoopPromise<Void> {
        let claim = pipeline.answers.claim(count, on: connection)
        let promise = channel.eventLoop.makePromise(of: Void.self)
        promise.futureResult.whenComplete { [answers = pipeline.answers] _ in
            answers.release(claim)
        }
        return promise
    }

    /// Gives an answer the form that the client wants, which takes long for a long one.
    func encode(code: Int, headers: [(String, String)], body: [UInt8]) -> HTTPAnswer {
        var head = head(code: code, headers, without: "content-length")
        var body = body
        if isReadByPerson, head.isJSON { body = JSON.indented(body) }
        if acceptsGzip, body.count >= limits.gzipBytesMin, !head.has("content-encoding"),
            let compressed = head.has("etag") ? pipeline.tagged.compress(body) : Gzip.compress(body)
        {
            body = compressed
            head.fields.append(("content-encoding", "gzip"))
            head.fields.append(("vary", "Accept-Encoding"))
        }
        if head.mayHaveBody { head.fields.append(("content-length", String(body.count))) }
        if isHead || !head.mayHaveBody { body = [] }
        return HTTPAnswer(head: head, body: body)
    }

    /// Starts an answer in pieces; in chunks, unless a header tells its length.
    package func beginStream(code: Int, headers: [(String, String)], hasBody: Bool = true) {
        var head = head(code: code, headers, without: "transfer-encoding")
        if !head.mayHaveBody { head.fields.removeAll { $0.name.isHeader("content-length") } }
        let isChunked = hasBody && head.mayHaveBody && !head.has("content-length")
        channel.eventLoop.execute { [self, head] in
            writer.value.begin(head, isChunked: isChunked)
        }
    }

    /// Sends a piece of a streamed answer. A reader that leaves more than the limit unread is
    /// disconnected: it can resume a watch or a log where it stopped.
    package func write(_ bytes: [UInt8]) {
        guard !bytes.isEmpty, admit(bytes.count) else { return }
        channel.eventLoop.execute { [self] in send(StreamPiece(bytes)) }
    }

    /// The same without that limit, for a relay that stops reading while ``outstandingBytes`` is
    /// large. When its backend closes, it gets the socket's whole receive buffer at once.
    package func relay(_ bytes: [UInt8]) {
        guard !bytes.isEmpty else { return }
        state.withLockedValue { $0.outstandingBytes += bytes.count }
        channel.eventLoop.execute { [self] in send(StreamPiece(bytes)) }
    }

    /// Counts what is about to wait for the reader; closes the connection when it is too much. One
    /// piece may be as long as it is: a watch begins with all objects, or with all that its client
    /// has missed, and would begin so again and again.
    func admit(_ count: Int) -> Bool {
        let isOverdue = state.withLockedValue { state in
            state.outstandingBytes += count
            state.longestPiece = max(state.longestPiece, count)
            return state.outstandingBytes - state.longestPiece > limits.outstandingBytes
        }
        if isOverdue { channel.close(promise: nil) }
        return !isOverdue
    }

    /// Sends a piece that was admitted. On the connection's event loop.
    func send(_ piece: StreamPiece) {
        // What waits in a channel that takes more is bounded by the channel's own mark, so nobody
        // need be told when it is out; that costs several times as much as the writing.
        if channel.isWritable, piece.count <= Self.uncountedBytes {
            writer.value.write(piece, promise: nil)
            release(piece.count)
            return
        }
        let promise = claimRoom(piece.count)
        promise.futureResult.whenComplete { [self] _ in release(piece.count) }
        writer.value.write(piece, promise: promise)
    }

    private func release(_ count: Int) {
        let onRead: (@Sendable () -> Void)? = state.withLockedValue { state in
            state.outstandingBytes -= count
            if count == state.longestPiece { state.longestPiece = 0 }
            return state.outstandingBytes == 0 ? state.onRead.take() : nil
        }
        onRead?()
    }

    /// Calls back once, when the connection has taken all pieces or is closed. The caller holds an
    /// old state of the Store, so a client that reads nothing for long is disconnected.
    package func whenRead(_ action: @escaping @Sendable () -> Void) {
        channel.eventLoop.execute { [self] in
            guard outstandingBytes > 0, channel.isActive else { return action() }
            let timer: Scheduled<Void> = channel.eventLoop.scheduleTask(in: limits.readTimeout) {
                [self] in
                if isStream { channel.close(promise: nil) } else { TLSRecordPacker.abort(channel) }
            }
            state.withLockedValue { state in
                state.onRead = {
                    timer.cancel()
                    action()
                }
            }
        }
    }

    /// Bytes that wait for the reader; a producer that can pause should, while it is large.
    package var outstandingBytes: Int { state.withLockedValue { $0.outstandingBytes } }

    package func endStream() {
        channel.eventLoop.execute { [self] in
            reportEnd()
            writer.value.end()
        }
    }

    /// Answers 101 and hands the connection's bytes to the handlers that `configure` adds.
    func upgrade(
        headers: [(String, String)], configure: @escaping @Sendable (any Channel) throws -> Void
    ) {
        let fields = headers + [("connection", "Upgrade"), ("Audit-Id", auditID)]
        reportBeginning(101)
        channel.eventLoop.execute { [self] in
            writer.value.begin(HTTPAnswerHead(code: 101, fields: fields), isChunked: false)
            becomeByteStream(configure)
        }
    }

    /// Answers 101 and gives what `configure` made of the connection; throws when the client has
    /// left.
    package func upgraded<Value: Sendable>(
        headers: [(String, String)],
        configure: @escaping @Sendable (any Channel) throws -> Value
    ) async throws -> Value {
        let promise = channel.eventLoop.makePromise(of: Value.self)
        // Nothing is configured then, and whoever waits here holds a session with the runtime.
        channel.closeFuture.whenComplete { _ in promise.fail(ChannelError.ioOnClosedChannel) }
        upgrade(headers: headers) { channel in
            do {
                promise.succeed(try configure(channel))
            } catch {
                promise.fail(error)
                throw error
            }
        }
        return try await promise.futureResult.get()
    }

    /// From now on an answer that comes in pieces comes as messages of a WebSocket.
    package func speak(
        _ agreement: WebSocketConnection.Agreement, _ form: WebSocketAnswerWriter.Form
    ) {
        guard !isStream else { return }
        channel.eventLoop.execute { [self] in
            writer.value = WebSocketAnswerWriter(writer.value, channel, agreement, form)
        }
        // Nothing of HTTP is left then that would notice.
        channel.closeFuture.whenComplete { _ in self.connectionDidClose() }
    }

    /// Hands the connection's bytes to handlers that also write the answer's head. On the
    /// connection's event loop.
    package func tunnel(configure: (any Channel) throws -> Void) { becomeByteStream(configure) }

    private func becomeByteStream(_ configure: (any Channel) throws -> Void) {
        state.withLockedValue { $0.onClose = nil }
        writer.value.becomeByteStream(configure)
        channel.closeFuture.whenComplete { _ in self.reportEnd() }
    }

    func refuseHead() {
        let answer = HTTPAnswer.refusing(code: 431)
        respond(code: answer.head.code, headers: answer.head.fields, body: answer.body)
    }

    func refuseBody() {
        refuse(
            StatusError(
                .requestEntityTooLarge, "Request entity too large: limit is \(limits.bodyBytes)"))
    }

    /// What every answer carries stands for what its author may have put there.
    private func head(
        code: Int, _ headers: [(String, String)], without omitted: String
    ) -> HTTPAnswerHead {
        let own = state.withLockedValue { $0.headers }
        var head = HTTPAnswerHead(code: code, fields: [])
        head.fields.reserveCapacity(headers.count + own.count + 2)
        for (name, value) in headers where !name.isHeader(omitted) {
            if !own.contains(where: { $0.0.isHeader(name) }) { head.fields.append((name, value)) }
        }
        for field in own { head.fields.append(field) }
        if !head.has("date") { head.fields.append(("Date", HTTPDate.text(at: .now))) }
        reportBeginning(code)
        return head
    }
}
