import Base
package import NIOCore

/// Reads the answer to a GET from bytes as they come.
///
/// Servers in containers were tried with Kubernetes' probes, whose client is Go's `net/http`, so
/// what that takes is taken here: lines that end with LF alone, a status without words, interim
/// answers, and a body that ends with the connection.
package struct HTTPAnswerReader {
    package struct Answer: Sendable, Equatable {
        package var code = 0
        package var location: String?
        package var body: [UInt8] = []
    }

    /// What no client can read, in Go's words.
    package struct Malformed: Error, Sendable, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// What the next bytes belong to.
    private enum Part: Equatable {
        case status
        case headers
        case body(left: Int)
        case chunkSize
        case chunk(left: Int)
        case chunkEnd
        /// A body without a length.
        case rest
        case nothing
    }

    package private(set) var answer = Answer()
    private let bodyBytesMax: Int
    private var part = Part.status
    private var pending = ByteBuffer()
    private var version = Substring()
    private var length: Int?
    private var isChunked = false

    private static let lineBytesMax = 64 * 1_024

    /// - Parameter bodyBytesMax: the answer counts as complete when its body has so many bytes.
    package init(bodyBytesMax: Int) { self.bodyBytesMax = bodyBytesMax }

    package var isComplete: Bool { part == .nothing }

    /// The status and the headers are there, and something of the body is missing.
    package var isInBody: Bool { ![.status, .headers, .nothing].contains(part) }

    package mutating func read(_ bytes: ByteBuffer) throws(Malformed) {
        pending.writeImmutableBuffer(bytes)
        while !isComplete, try readPart() {}
        pending.discardReadBytes()
    }

    /// The connection has ended, and with it what has no other end.
    package mutating func readEnd() { if part == .rest { part = .nothing } }

    /// False when more bytes are needed.
    private mutating func readPart() throws(Malformed) -> Bool {
        switch part {
        case .status, .headers, .chunkSize, .chunkEnd:
            guard let line = try line() else { return false }
            switch part {
            case .status: try readStatus(line)
            case .headers: try readHeader(line)
            case .chunkSize: try readChunkSize(line)
            default: part = .chunkSize
            }
        case .body(let left):
            let missing = take(left)
            part = missing == 0 ? .nothing : .body(left: missing)
            return missing == 0
        case .chunk(let left):
            let missing = take(left)
            part = missing == 0 ? .chunkEnd : .chunk(left: missing)
            return missing == 0 && !endAtLimit()
        case .rest:
            _ = take(.max)
            _ = endAtLimit()
            return false
        case .nothing: return false
        }
        return true
    }

    // MARK: Lines

    /// The next line without its end; nil when it has not come yet.
    private mutating func line() throws(Malformed) -> Substring? {
        guard let end = pending.readableBytesView.firstIndex(of: 10) else {
            guard pending.readableBytes <= Self.lineBytesMax else {
                throw Malformed(description: "a line is longer than \(Self.lineBytesMax) bytes")
            }
            return nil
        }
        let line = pending.readString(length: end - pending.readerIndex) ?? ""
        pending.moveReaderIndex(forwardBy: 1)
        return line.last == "\r" ? line.dropLast() : line[...]
    }

    private mutating func readStatus(_ line: Substring) throws(Malformed) {
        let words = line.splitBytes(separator: " ", maxSplits: 2, omittingEmptySubsequences: true)
        guard words.count > 1, !line.hasBytePrefix(" ") else {
            throw Malformed(description: "malformed HTTP response \"\(line)\"")
        }
        version = words[0]
        guard version.hasBytePrefix("HTTP/"), version.utf8.count == 8 else {
            throw Malformed(description: "malformed HTTP version \"\(version)\"")
        }
        guard words[1].utf8.count == 3, let code = Int(words[1]), code >= 0 else {
            throw Malformed(description: "malformed HTTP status code \"\(words[1])\"")
        }
        answer.code = code
        part = .headers
    }

    private mutating func readHeader(_ line: Substring) throws(Malformed) {
        guard !line.isEmpty else { return beginBody() }
        // The rest of a header that was folded; none of those that count here is.
        guard line.first != " ", line.first != "\t" else { return }
        guard let colon = line.firstByteIndex(of: ":") else {
            throw Malformed(description: "malformed MIME header line: \(line)")
        }
        var value = line[colon...].dropFirstBytes().drop(while: \.isWhitespace)
        while value.last?.isWhitespace == true { value.removeLast() }
        switch line[..<colon].lowercased() {
        case "location": if answer.location == nil { answer.location = String(value) }
        case "transfer-encoding": isChunked = value.lowercased() == "chunked"
        case "content-length":
            guard let number = Int(value), number >= 0, length ?? number == number else {
                throw Malformed(description: "bad Content-Length \"\(value)\"")
            }
            length = number
        default: break
        }
    }

    // MARK: The body

    private mutating func beginBody() {
        let hasChunks = isChunked && version != "HTTP/1.0"
        switch answer.code {
        case 100..<200 where answer.code != 101:
            // Such as 100 Continue: the answer is still to come.
            self = HTTPAnswerReader(bodyBytesMax: bodyBytesMax, pending)
        case 101, 204, 304: part = .nothing
        default: part = hasChunks ? .chunkSize : length.map { .body(left: $0) } ?? .rest
        }
    }

    private init(bodyBytesMax: Int, _ pending: ByteBuffer) {
        self.init(bodyBytesMax: bodyBytesMax)
        self.pending = pending
    }

    /// Extensions and trailers say nothing about the answer.
    private mutating func readChunkSize(_ line: Substring) throws(Malformed) {
        let digits = line.prefix { $0 != ";" && $0 != " " && $0 != "\t" }
        guard let size = Int(digits, radix: 16), size >= 0 else {
            throw Malformed(description: "invalid byte in chunk length")
        }
        part = size == 0 ? .nothing : .chunk(left: size)
    }

    /// Moves bytes that have come into the body; returns how many are missing, none when the body
    /// is as long as may be kept.
    private mutating func take(_ count: Int) -> Int {
        let wanted = min(count, pending.readableBytes)
        let bytes = pending.readBytes(length: wanted) ?? []
        answer.body += bytes.prefix(bodyBytesMax - answer.body.count)
        return answer.body.count >= bodyBytesMax ? 0 : count - wanted
    }

    private mutating func endAtLimit() -> Bool {
        if answer.body.count >= bodyBytesMax { part = .nothing }
        return isComplete
    }
}
