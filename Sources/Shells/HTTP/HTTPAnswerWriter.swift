import Base
import NIOCore
import NIOHTTP1

/// Where the answer of an exchange goes: a connection of HTTP/1.1 or a stream of HTTP/2. Used on
/// the channel's event loop.
protocol HTTPAnswerWriter: AnyObject {
    /// A stream carries one exchange only, and never anything but HTTP.
    var isStream: Bool { get }

    /// Sends a complete answer.
    func answer(_ answer: HTTPAnswer, promise: EventLoopPromise<Void>?)
    /// Begins an answer in pieces; in chunks, where nothing tells its length.
    func begin(_ head: HTTPAnswerHead, isChunked: Bool)
    func write(_ piece: StreamPiece, promise: EventLoopPromise<Void>?)
    /// Ends an answer in pieces.
    func end()
    /// Turns the connection into a bare byte stream for the handlers that `configure` adds.
    func becomeByteStream(_ configure: (any Channel) throws -> Void)
}

/// The first lines of an answer, without what belongs to one connection.
struct HTTPAnswerHead {
    var code: Int
    var fields: [(name: String, value: String)]

    func has(_ name: String) -> Bool { fields.contains { $0.name.isHeader(name) } }

    var isJSON: Bool {
        fields.contains {
            $0.name.isHeader("content-type") && $0.value.hasBytePrefix("application/json")
        }
    }

    /// Answers of the other codes end with their heads (RFC 9110 §6.4.1).
    var mayHaveBody: Bool { code >= 200 && code != 204 && code != 304 }
}

struct HTTPAnswer {
    var head: HTTPAnswerHead
    var body: [UInt8]

    /// Answers what is no request of HTTP, in the words of Go's servers.
    static func refusing(code: Int) -> HTTPAnswer {
        let text = "\(code) \(HTTPResponseStatus(statusCode: code).reasonPhrase)"
        let fields = [
            ("content-type", "text/plain; charset=utf-8"),
            ("content-length", String(text.utf8.count)),
        ]
        return HTTPAnswer(
            head: HTTPAnswerHead(code: code, fields: fields), body: Array(text.utf8))
    }
}

extension String {
    /// Whether this and another are names of the same header.
    func isHeader(_ name: String) -> Bool {
        utf8.count == name.utf8.count
            && (self == name || zip(utf8, name.utf8).allSatisfy { $0 | 0x20 == $1 | 0x20 })
    }
}

extension ByteBuffer {
    /// Writes the head of an answer of HTTP/1.1 (RFC 9112 §4).
    ///
    /// - Parameter ending: the lines that belong to this connection, with the empty one.
    mutating func write(_ head: HTTPAnswerHead, ending: StaticString) {
        let status = Self.statusLine(head.code)
        let count = head.fields.reduce(status.utf8.count + ending.utf8CodeUnitCount) {
            $0 + $1.name.utf8.count + $1.value.utf8.count + 4
        }
        writeWithUnsafeMutableBytes(minimumWritableBytes: count) { target in
            var lines = HeadLines(target)
            lines.append(line: status)
            for field in head.fields {
                lines.append("\r\n")
                lines.append(line: field.name)
                lines.append(": ")
                lines.append(line: field.value)
            }
            lines.append(ending)
            return lines.count
        }
    }

    private static func statusLine(_ code: Int) -> String {
        switch code {
        case 200: "HTTP/1.1 200 OK"
        case 201: "HTTP/1.1 201 Created"
        default: "HTTP/1.1 \(code) \(HTTPResponseStatus(statusCode: code).reasonPhrase)"
        }
    }
}

/// The lines of a head in memory that has room for all of them.
private struct HeadLines {
    private let target: UnsafeMutableRawBufferPointer
    private(set) var count = 0

    init(_ target: UnsafeMutableRawBufferPointer) { self.target = target }

    mutating func append(_ text: StaticString) { text.withUTF8Buffer { append($0) } }

    /// A header cannot hold the end of a line, which would begin another header.
    mutating func append(line text: String) {
        var text = text
        text.withUTF8 { bytes in
            let start = count
            append(bytes)
            guard bytes.reduce(UInt8.max, min) < 0x20 else { return }
            for index in start..<count where target[index] < 0x20 && target[index] != 0x09 {
                target[index] = 0x20
            }
        }
    }

    private mutating func append(_ bytes: UnsafeBufferPointer<UInt8>) {
        UnsafeMutableRawBufferPointer(rebasing: target[count...]).copyMemory(
            from: UnsafeRawBufferPointer(bytes))
        count += bytes.count
    }
}
