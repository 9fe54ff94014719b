import Base
package import NIOCore

/// The Kubernetes API's side of a load: objects over HTTP/1.1, one request at a time on each
/// connection, as clients without HTTP/2 do it. Writes create objects; reads get the one that every
/// connection created first.
package struct KubernetesLoad: LoadProtocol {
    private let operation: LoadSettings.Operation
    private let subject: LoadSettings.Subject
    private let prefix: String
    private var count = 0
    /// What a read asks, the same each time.
    private let question: String
    /// What a write sends: the head up to the body's length, and the body before and behind the
    /// object's name.
    private let creation: (head: String, start: String, end: String)

    package init(_ settings: LoadSettings, connection: Int) {
        operation = settings.operation
        subject = settings.subject
        prefix = "bench-\(settings.run)-\(connection)-"
        let path = Self.path(settings.subject)
        let object =
            switch settings.subject {
            case .podList: path
            case .selection: "/api/v1/pods?labelSelector=app%3Dchosen"
            case .configMap, .document, .pod, .watched, .namespace: "\(path)/\(prefix)0"
            }
        let host = "host: \(settings.host)\r\n" + settings.authorization
        question = "GET \(object) HTTP/1.1\r\n\(host)accept: application/json\r\n\r\n"
        let head =
            "POST \(path) HTTP/1.1\r\n\(host)content-type: application/json\r\ncontent-length: "
        let body = Self.body(settings.subject, name: "\n").splitBytes(separator: "\n").map(
            String.init)
        creation = (head, body[0], body[1])
    }

    package mutating func greet(into output: inout ByteBuffer) {}

    package mutating func ask(client: Int, into output: inout ByteBuffer) {
        defer { count += 1 }
        if operation == .read, count > 0 || subject == .podList || subject == .selection {
            output.writeString(question)
            return
        }
        let name = subject == .namespace ? LoadContent.listed : prefix + String(count)
        let length = creation.start.utf8.count + name.utf8.count + creation.end.utf8.count
        output.writeString(creation.head)
        output.writeString(String(length))
        output.writeStaticString("\r\n\r\n")
        output.writeString(creation.start)
        output.writeString(name)
        output.writeString(creation.end)
    }

    static func path(_ subject: LoadSettings.Subject) -> String {
        switch subject {
        case .configMap, .document, .watched: "/api/v1/namespaces/default/configmaps"
        case .namespace: "/api/v1/namespaces"
        case .pod, .selection: "/api/v1/namespaces/default/pods"
        case .podList: "/api/v1/namespaces/\(LoadContent.listed)/pods"
        }
    }

    /// The object that is created, as JSON.
    package static func body(_ subject: LoadSettings.Subject, name: String) -> String {
        switch subject {
        case .configMap, .watched: configMap(name, bytes: LoadContent.valueBytes)
        case .document: configMap(name, bytes: 1_300)
        case .namespace: #"{"metadata":{"name":"\#(name)"}}"#
        case .pod, .podList, .selection:
            """
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"\(name)",\
            "labels":{"app":"\(subject == .selection ? "chosen" : "web")","tier":"front"}},\
            "spec":{"nodeSelector":{"bench":"nowhere"},\
            "containers":[{"name":"web","image":"docker.io/library/busybox:1.36",\
            "command":["sleep","3600"],"ports":[{"name":"http","containerPort":80}],\
            "env":[{"name":"MODE","value":"bench"}],\
            "resources":{"requests":{"cpu":"10m","memory":"16Mi"}}}]}}
            """
        }
    }

    private static func configMap(_ name: String, bytes: Int) -> String {
        let value = String(repeating: "v", count: bytes)
        return #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"\#(name)"},"#
            + #""data":{"value":"\#(value)"}}"#
    }

    package mutating func take(
        _ input: inout ByteBuffer, answers: inout [LoadAnswer], into output: inout ByteBuffer
    ) throws(BenchError) {
        guard let head = input.withUnsafeReadableBytes(Self.head) else { return }
        guard let status = head.status else { throw BenchError("an answer has no status") }
        let whole =
            head.length.map { head.bytes + $0 }
            ?? input.withUnsafeReadableBytes { Self.endOfChunks(in: $0, from: head.bytes) }
        guard let whole, input.readableBytes >= whole else { return }
        input.moveReaderIndex(forwardBy: whole)
        answers.append(LoadAnswer(client: 0, isGood: (200..<300).contains(status)))
    }

    /// Where a body in chunks ends (RFC 9112 §7.1); nil while the last one has not begun.
    private static func endOfChunks(in bytes: UnsafeRawBufferPointer, from start: Int) -> Int? {
        var start = start
        while start < bytes.count, let end = bytes[start...].firstIndex(of: UInt8(ascii: "\n")) {
            let digits = String(decoding: bytes[start..<end].dropLast(), as: UTF8.self)
            let length = Int(UInt32(digits, radix: 16) ?? 0)
            start = end + 1 + length + 2
            if length == 0 { return start }
        }
        return nil
    }

    /// What a client needs of an answer's head, read in place: the client must cost little beside
    /// the server that it measures. Nil while the head is not complete.
    private static func head(
        _ bytes: UnsafeRawBufferPointer
    ) -> (bytes: Int, status: Int?, length: Int?)? {
        var start = 0
        var status: Int?
        var length: Int?
        while let end = bytes[start...].firstIndex(of: UInt8(ascii: "\n")) {
            let line = UnsafeRawBufferPointer(rebasing: bytes[start..<end])
            if line.count <= 1 { return (end + 1, status, length) }
            if start == 0 {
                status = number(line.dropFirst("HTTP/1.1 ".utf8.count))
            } else if isName(contentLength, of: line) {
                length = number(line.dropFirst(contentLength.count))
            }
            start = end + 1
        }
        return nil
    }

    private static let contentLength = Array("content-length:".utf8)

    /// Whether a line begins with that name, whatever its case.
    private static func isName(_ name: [UInt8], of line: UnsafeRawBufferPointer) -> Bool {
        line.count > name.count && zip(line, name).allSatisfy { $0 | 0x20 == $1 | 0x20 }
    }

    /// The number at the beginning, behind spaces.
    private static func number(_ bytes: Slice<UnsafeRawBufferPointer>) -> Int? {
        var value: Int?
        for byte in bytes {
            if byte == UInt8(ascii: " "), value == nil { continue }
            guard (48...57).contains(byte) else { break }
            let (product, isTooLarge) = (value ?? 0).multipliedReportingOverflow(by: 10)
            guard !isTooLarge else { return nil }
            value = product + Int(byte - 48)
        }
        return value
    }
}
