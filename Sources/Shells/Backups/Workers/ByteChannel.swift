import Glibc
import HostSystem

/// Takes the next piece of a stream.
package typealias ByteSink = ([UInt8]) throws -> Void

/// One end of a pipe or a socket, for one thread at a time. It blocks, but keeps asking its
/// supervisor, so no peer can hold the thread.
final class ByteChannel {
    static let blockBytes: Int = 256 << 10

    let descriptor: Int32
    /// Gets the number of bytes so far, at least ten times a second. It throws to give up.
    var supervisor: (Int64) throws -> Void = { _ in }
    private(set) var count: Int64 = 0

    /// Takes over the descriptor.
    init(_ descriptor: Int32) {
        self.descriptor = descriptor
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        signal(SIGPIPE, SIG_IGN)
    }

    deinit { close(descriptor) }

    /// The caller closes the far end.
    static func pipe(isWriting: Bool) throws -> (near: ByteChannel, far: Int32) {
        var ends: [Int32] = [0, 0]
        guard Glibc.pipe(&ends) == 0 else { throw SystemError("create a pipe") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (ByteChannel(ends[isWriting ? 1 : 0]), ends[isWriting ? 0 : 1])
    }

    /// An end that was closed counts too.
    @discardableResult
    func isReady(for event: Int32, withinMilliseconds limit: Int32 = 0) -> Bool {
        var entry: pollfd = pollfd(fd: descriptor, events: Int16(event), revents: 0)
        return Glibc.poll(&entry, 1, limit) > 0
    }

    /// Returns fewer bytes only at the end of the stream.
    func read(_ wanted: Int = blockBytes) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: wanted) { buffer, filled in
            let start: UnsafeMutablePointer<UInt8>? = buffer.baseAddress
            filled = try transfer(wanted, POLLIN) {
                Glibc.read(descriptor, start?.advanced(by: $0), wanted - $0)
            }
        }
    }

    func read(into sink: ByteSink) throws {
        while case let block = try read(), !block.isEmpty { try sink(block) }
    }

    func write(_ bytes: [UInt8]) throws {
        _ = try bytes.withUnsafeBytes { buffer in
            try transfer(bytes.count, POLLOUT) {
                Glibc.write(descriptor, buffer.baseAddress?.advanced(by: $0), bytes.count - $0)
            }
        }
    }

    private func transfer(_ wanted: Int, _ event: Int32, _ call: (_ done: Int) -> Int) throws -> Int
    {
        var done: Int = 0
        while done < wanted, case let step = call(done), step != 0 {
            if step > 0 {
                done += step
                count += Int64(step)
            } else if errno == EAGAIN || errno == EINTR {
                isReady(for: event, withinMilliseconds: 100)
            } else {
                throw SystemError("transfer the volume's data")
            }
            try supervisor(count)
        }
        return done
    }
}
