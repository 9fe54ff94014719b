package import BackupPlan
import Base
import Foundation
import HostSystem
import ReplicatedStorage

/// The connection for one ``VolumeRequest``: an HTTP upgrade, and then frames with a byte for their
/// kind and three for their length. Both ends are Unix sockets, which the daemons join over TLS.
///
/// It blocks. Apart from ``shutDown()``, one thread at a time may use it.
package final class VolumeLink: @unchecked Sendable {
    private enum Kind: UInt8 {
        case message, data, mark, failure
    }

    /// On a server's administration socket, the query is the worker's name.
    package static let path: String = "/podmesh/v1/volume"
    package static let upgrade: String = "podmesh-volume"
    private static let frameBytesMax: Int = 1 << 20

    private let channel: ByteChannel
    private let peer: String
    private var patience: TransferPatience
    /// Only the time that is spent waiting for the peer counts against it.
    private var last: (at: Instant, count: Int64) = (.now, 0)

    /// Takes over the socket.
    package init(
        _ socket: Int32, to peer: String, _ patience: TransferPatience,
        supervisor: @escaping ResticProcess.Supervisor = { _, _ in }
    ) {
        (channel, self.peer, self.patience) = (ByteChannel(socket), peer, patience)
        channel.supervisor = { [unowned self] count in
            try supervisor(0, count)
            let before: (at: Instant, count: Int64) = exchange(&last, with: (.now, count))
            guard self.patience.note(bytes: Int(count - before.count), after: last.at - before.at)
            else {
                throw StorageError("\(peer) is silent or too slow; check its disk and its network")
            }
        }
    }

    package func shutDown() { shutdown(channel.descriptor, Int32(SHUT_RDWR)) }

    private var closed: StorageError { StorageError("the connection to \(peer) was closed") }
    private var malformed: StorageError { StorageError("\(peer) has sent a malformed message") }

    func requireOpen() throws { if channel.isReady(for: POLLHUP) { throw closed } }

    /// The daemons drop what they still hold when one end closes, so the last speaker waits.
    func waitForClose() {
        last.at = .now
        try? channel.read { _ in }
    }

    private func read(_ count: Int) throws -> [UInt8] {
        last.at = .now
        do {
            let bytes: [UInt8] = try channel.read(count)
            guard bytes.count == count else { throw closed }
            return bytes
        } catch is SystemError {
            throw closed
        }
    }

    private func write(_ bytes: [UInt8]) throws {
        last.at = .now
        do { try channel.write(bytes) } catch is SystemError { throw closed }
    }

    // MARK: The upgrade

    private func writeHead(_ line: String) throws {
        try write(Array("\(line)\r\nconnection: upgrade\r\nupgrade: \(Self.upgrade)\r\n\r\n".utf8))
    }

    private func readHead() throws -> [UInt8] {
        var head: [UInt8] = []
        while head.suffix(4) != [0x0D, 0x0A, 0x0D, 0x0A] {
            guard head.count < 4_096 else { throw malformed }
            head += try read(1)
        }
        return head
    }

    func open(_ request: VolumeRequest, on worker: String) throws {
        try writeHead("GET \(Self.path)?\(worker) HTTP/1.1\r\nhost: podmesh")
        guard try readHead().starts(with: "HTTP/1.1 101".utf8) else {
            let body: String = String(decoding: try channel.read(1_024), as: UTF8.self)
            let message: Substring? = body.firstMatch(of: /"message": ?"((?:[^"\\]|\\.)*)"/)?.1
            throw StorageError(message.map(String.init) ?? body, from: peer)
        }
        try send(message: request)
    }

    func accept() throws -> VolumeRequest {
        _ = try readHead()
        try writeHead("HTTP/1.1 101 Switching Protocols")
        return try receiveMessage()
    }

    // MARK: Frames

    private func send(_ kind: Kind, _ bytes: [UInt8]) throws {
        guard bytes.count <= Self.frameBytesMax else {
            throw StorageError("a message for \(peer) exceeds 1 MiB")
        }
        try write(
            [kind.rawValue] + [16, 8, 0].map { UInt8(truncatingIfNeeded: bytes.count >> $0) })
        try write(bytes)
    }

    private func receive(_ expected: Kind...) throws -> (kind: Kind, bytes: [UInt8]) {
        let head: [UInt8] = try read(4)
        let length: Int = head.dropFirst().reduce(0) { $0 << 8 | Int($1) }
        guard let kind = Kind(rawValue: head[0]), kind == .failure || expected.contains(kind),
            length <= Self.frameBytesMax
        else { throw malformed }
        let bytes: [UInt8] = try read(length)
        guard kind == .failure else { return (kind, bytes) }
        throw StorageError(String(decoding: bytes, as: UTF8.self), from: peer)
    }

    func send(message: some Encodable) throws {
        try send(.message, Array(JSONEncoder().encode(message)))
    }

    func send(failure: any Error) { try? send(.failure, Array("\(failure)".utf8.prefix(1_024))) }

    /// Ends a stream, or acknowledges a step.
    func sendMark() throws { try send(.mark, []) }

    func send(data: [UInt8]) throws {
        // A receiver speaks only to say why it has failed.
        if channel.isReady(for: POLLIN) { _ = try receive() }
        try send(.data, data)
    }

    package func receiveMessage<Message: Decodable>() throws -> Message {
        let bytes: Data = Data(try receive(.message).bytes)
        do { return try JSONDecoder().decode(Message.self, from: bytes) } catch { throw malformed }
    }

    func receiveMark() throws { _ = try receive(.mark) }

    /// Throws unless the stream ends with its mark.
    package func receiveData(bytesMax: Int64 = .max, into sink: ByteSink) throws {
        var total: Int64 = 0
        while case (.data, let bytes) = try receive(.data, .mark) {
            // So a flood of small frames ends as soon as one of full frames would.
            total += Int64(max(bytes.count, ByteChannel.blockBytes))
            guard total <= bytesMax else {
                throw StorageError(
                    "\(peer) has sent over \(StoredBackup.text(ofSize: bytesMax)); if the volume "
                        + "is that large, annotate its PVC with \(BackupClaim.limitAnnotation)=SIZE"
                )
            }
            try sink(bytes)
        }
    }
}
