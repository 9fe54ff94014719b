import Foundation
import NIOCore
import NIOWebSocket

/// Gives a streamed answer, such as a watch or a log, as messages of the WebSocket that the client
/// asked for. Refusals are plain answers.
package final class WebSocketAnswerWriter: HTTPAnswerWriter {
    /// What a message is made of.
    package enum Form {
        /// Each line is one, as text.
        case lines
        /// Each frame is one, in binary and without the four bytes of its length.
        case frames
        /// Each piece is one, as it is; an empty one says that the log begins.
        case binary
        /// The same in base64, as text.
        case base64

        fileprivate var isText: Bool { self == .lines || self == .base64 }

        /// The forms of logs by the names of their protocols (`wsstream.Reader`).
        package static let ofLogs: KeyValuePairs<String, Form> = [
            "binary.k8s.io": .binary, "base64.binary.k8s.io": .base64,
        ]
    }

    private let connection: any HTTPAnswerWriter
    private let channel: any Channel
    private let agreement: WebSocketConnection.Agreement
    private let form: Form
    private var socket: WebSocketConnection?

    init(
        _ connection: any HTTPAnswerWriter, _ channel: any Channel,
        _ agreement: WebSocketConnection.Agreement, _ form: Form
    ) {
        self.connection = connection
        self.channel = channel
        self.agreement = agreement
        self.form = form
    }

    var isStream: Bool { connection.isStream }

    func answer(_ answer: HTTPAnswer, promise: EventLoopPromise<Void>?) {
        connection.answer(answer, promise: promise)
    }

    func becomeByteStream(_ configure: (any Channel) throws -> Void) {
        connection.becomeByteStream(configure)
    }

    func begin(_ head: HTTPAnswerHead, isChunked: Bool) {
        var upgrade = HTTPAnswerHead(
            code: 101, fields: agreement.headers + [("connection", "Upgrade")])
        upgrade.fields += head.fields.filter { !$0.name.isHeader("content-type") }
        connection.begin(upgrade, isChunked: false)
        connection.becomeByteStream { channel in
            // What the client says is of no interest, but its pings and its goodbye are answered.
            socket = try .open(into: ByteSource(channel: channel), isText: form.isText)
            socket?.source.discard()
        }
        if form == .binary || form == .base64 { send([ByteBuffer()], promise: nil) }
    }

    func write(_ piece: StreamPiece, promise: EventLoopPromise<Void>?) {
        switch form {
        case .lines:
            let lines = piece.body.readableBytesView.split(separator: UInt8(ascii: "\n"))
            send(lines.map { ByteBuffer($0) }, promise: promise)
        case .frames:
            var rest: ByteBuffer = piece.body
            var frames: [ByteBuffer] = []
            while let frame = rest.readLengthPrefixedSlice(as: UInt32.self) { frames.append(frame) }
            send(frames, promise: promise)
        case .binary:
            send([piece.body], promise: promise)
        case .base64:
            let text = Data(piece.body.readableBytesView).base64EncodedString()
            send([ByteBuffer(string: text)], promise: promise)
        }
    }

    private func send(_ messages: [ByteBuffer], promise: EventLoopPromise<Void>?) {
        for (index, message) in messages.enumerated() {
            let frame = WebSocketFrame(
                fin: true, opcode: form.isText ? .text : .binary, data: message)
            channel.write(frame, promise: index == messages.count - 1 ? promise : nil)
        }
        if messages.isEmpty { promise?.succeed() }
        channel.flush()
    }

    func end() { socket?.close() }
}

extension WebSocketFrame {
    /// Closes a connection on which all went well.
    static func goodbye(_ allocator: ByteBufferAllocator) -> WebSocketFrame {
        var data = allocator.buffer(capacity: 2)
        data.write(webSocketErrorCode: .normalClosure)
        return WebSocketFrame(fin: true, opcode: .connectionClose, data: data)
    }
}
