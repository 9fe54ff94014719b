import Base
import Glibc

/// A blocking connection that speaks as little HTTP/1.1 as a bench needs.
final class PlainConnection {
    let descriptor: Int32
    private var buffer: [UInt8] = []

    init(socket path: String) throws {
        descriptor = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let bytes = Array(path.utf8)
        guard bytes.count < MemoryLayout.size(ofValue: address.sun_path) else {
            throw BenchError("the path \(path) is too long for a socket")
        }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
        try connect(&address, MemoryLayout<sockaddr_un>.size)
    }

    init(port: UInt16) throws {
        descriptor = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        try connect(&address, MemoryLayout<sockaddr_in>.size)
    }

    deinit { close(descriptor) }

    private func connect<Address>(_ address: inout Address, _ size: Int) throws {
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(descriptor, $0, socklen_t(size))
            }
        }
        guard descriptor >= 0, result == 0 else {
            throw BenchError("cannot connect: \(String(cString: strerror(errno)))")
        }
    }

    func send(
        _ method: String, _ path: String, body: [UInt8] = [],
        contentType: String = "application/json"
    ) throws {
        let head =
            "\(method) \(path) HTTP/1.1\r\nHost: bench\r\nContent-Type: \(contentType)\r\n"
            + "Content-Length: \(body.count)\r\n\r\n"
        let bytes = Array(head.utf8) + body
        var sent = 0
        while sent < bytes.count {
            let count = bytes.withUnsafeBytes {
                Glibc.send(
                    descriptor, $0.baseAddress?.advanced(by: sent), bytes.count - sent,
                    Int32(MSG_NOSIGNAL))
            }
            guard count > 0 else { throw BenchError("the server closed the connection") }
            sent += count
        }
    }

    /// Reads until the text has come; returns everything up to and with it.
    @discardableResult
    func read(until text: String) throws -> [UInt8] {
        let wanted = Array(text.utf8)
        var from = 0
        while true {
            if let end = Self.end(of: wanted, in: buffer, from..<buffer.count) {
                defer { buffer.removeFirst(end) }
                return Array(buffer[..<end])
            }
            from = max(0, buffer.count - wanted.count)
            try fill()
        }
    }

    /// A whole answer, with a length or in chunks; its code and body.
    func answer() throws -> (code: Int, body: [UInt8]) {
        let head = String(decoding: try read(until: "\r\n\r\n"), as: UTF8.self).lowercased()
        let code = head.splitBytes(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
        let line = head.splitBytes(separator: "\r\n").first { $0.hasBytePrefix("content-length:") }
        let length = line.flatMap { Int($0.dropFirst(15).filter { $0 != " " }) }
        if let length { return (code, try read(count: length)) }
        var body: [UInt8] = []
        while true {
            let digits: String =
                String(decoding: try read(until: "\r\n").dropLast(2), as: UTF8.self)
            let count: Int = Int(UInt32(digits, radix: 16) ?? 0)
            body += try read(count: count + 2).dropLast(2)
            if count == 0 { return (code, body) }
        }
    }

    private func read(count: Int) throws -> [UInt8] {
        while buffer.count < count { try fill() }
        defer { buffer.removeFirst(count) }
        return Array(buffer[..<count])
    }

    /// Where the first occurrence of some bytes within a range of others ends.
    static func end(of wanted: [UInt8], in bytes: [UInt8], _ range: Range<Int>) -> Int? {
        guard range.count >= wanted.count else { return nil }
        for start in range.lowerBound...(range.upperBound - wanted.count)
        where bytes[start] == wanted[0]
            && bytes[start..<(start + wanted.count)].elementsEqual(wanted)
        {
            return start + wanted.count
        }
        return nil
    }

    private func fill() throws {
        var piece = [UInt8](repeating: 0, count: 65_536)
        let count = piece.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress, $0.count, 0) }
        guard count > 0 else { throw BenchError("the server closed the connection") }
        buffer += piece[..<count]
    }
}
