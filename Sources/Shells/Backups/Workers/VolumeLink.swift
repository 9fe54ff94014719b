package import BackupPlan
import Base
import Foundation
import HostSystem
import NIOConcurrencyHelpers
import NIOCore

/// The connection for one ``VolumeRequest`` or ``FlushRequest``: an HTTP upgrade, and then frames
/// with a byte for their kind and three for their length. Both ends are Unix sockets, which the
/// daemons join over TLS.
///
/// It blocks. Apart from ``shutDown()``, one thread at a time may use it.
package final class VolumeLink: @unchecked Sendable {
    private enum Kind: UInt8 {
        case message, data, mark, failure, heartbeat
    }

    /// On a server's administration socket, the query is the node's name.
    package static let path: String = "/podmesh/v1/volume"
    package static let upgrade: String = "podmesh-volume"
    private static let frameBytesMax: Int = 1 << 20

    private let channel: ByteChannel
    private let peer: String
    /// Keeps heartbeats out of other frames.
    private let sending: NIOLock = NIOLock()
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
                throw BackupError.failed(
                    "\(peer) is silent or too slow; check its disk and its network")
            }
        }
    }

    package func shutDown() { shutdown(channel.descriptor, Int32(SHUT_RDWR)) }

    private var closed: BackupError { .failed("the connection to \(peer) was closed") }
    private var malformed: BackupError { .failed("\(peer) has sent a malformed message") }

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

    /// - Parameter role: what errors call the node.
    static func open(
        _ request: some Encodable, on node: String, as role: String, through socketPath: String,
        _ patience: TransferPatience, _ supervisor: @escaping ResticProcess.Supervisor
    ) throws -> VolumeLink {
        let own: Int32 = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        let link: VolumeLink = VolumeLink(
            own, to: "\(role) \(node)", patience, supervisor: supervisor)
        try SocketAddress(unixDomainSocketPath: socketPath).withSockAddr { address, size in
            guard connect(own, address, socklen_t(size)) == 0 else {
                throw SystemError("connect to \(socketPath)")
            }
        }
        try link.upgrade(to: node)
        try link.send(message: request)
        return link
    }

    private func upgrade(to node: String) throws {
        try writeHead("GET \(Self.path)?\(node) HTTP/1.1\r\nhost: podmesh")
        let head: [UInt8] = try readHead()
        guard !head.starts(with: "HTTP/1.1 404".utf8) else {
            throw BackupError("its podmesh is too old for this; upgrade it", from: peer)
        }
        guard head.starts(with: "HTTP/1.1 101".utf8) else {
            let body: String = String(decoding: try channel.read(1_024), as: UTF8.self)
            let message: Substring? = body.firstMatch(of: /"message": ?"((?:[^"\\]|\\.)*)"/)?.1
            throw BackupError(message.map(String.init) ?? body, from: peer)
        }
    }

    func accept<Request: Decodable>() throws -> Request {
        _ = try readHead()
        try writeHead("HTTP/1.1 101 Switching Protocols")
        return try receiveMessage()
    }

    // MARK: Frames

    private func send(_ kind: Kind, _ bytes: [UInt8]) throws {
        guard bytes.count <= Self.frameBytesMax else {
            throw BackupError.failed("a message for \(peer) exceeds 1 MiB")
        }
        try sending.withLock {
            try write(
                [kind.rawValue] + [16, 8, 0].map { UInt8(truncatingIfNeeded: bytes.count >> $0) })
            try write(bytes)
        }
    }

    /// Until the link is shut down or released, the peer can tell a long wait from a hung node.
    package func startHeartbeat() {
        Task { [weak self] in
            while self?.sendHeartbeat() == true { try? await Task.sleep(for: .seconds(1)) }
        }
    }

    /// A Unix socket takes so few bytes whole, or not at all.
    private func sendHeartbeat() -> Bool {
        sending.withLock {
            Glibc.write(channel.descriptor, [Kind.heartbeat.rawValue, 0, 0, 0] as [UInt8], 4) == 4
                || errno == EAGAIN
        }
    }

    private func receive(_ expected: Kind...) throws -> (kind: Kind, bytes: [UInt8]) {
        var head: [UInt8] = try read(4)
        while head == [Kind.heartbeat.rawValue, 0, 0, 0] { head = try read(4) }
        let length: Int = head.dropFirst().reduce(0) { $0 << 8 | Int($1) }
        guard let kind = Kind(rawValue: head[0]), kind == .failure || expected.contains(kind),
            length <= Self.frameBytesMax
        else { throw malformed }
        let bytes: [UInt8] = try read(length)
        guard kind == .failure else { return (kind, bytes) }
        throw BackupError(String(decoding: bytes, as: UTF8.self), from: peer)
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
                throw BackupError.failed(
                    "\(peer) has sent over \(StoredBackup.text(ofSize: bytesMax)); if the volume "
                        + "is that large, annotate its PVC with \(BackupClaim.limitAnnotation)=SIZE"
                )
            }
            try sink(bytes)
        }
    }
}
