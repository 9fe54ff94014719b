import Glibc
package import NIOCore

/// How long a connection stays open, after its last write, for a peer that does not close it.
package struct Linger: Sendable {
    /// The time after the peer has acknowledged everything. A relay may still be passing it on.
    let delivered: TimeAmount
    /// The time for which the peer may read nothing; nil for as long as TCP finds it alive.
    let stalled: TimeAmount?

    package init(delivered: TimeAmount, stalled: TimeAmount?) {
        (self.delivered, self.stalled) = (delivered, stalled)
    }

    /// A client may pause, as `kubectl logs | less` does.
    package static let forClient: Linger = Linger(delivered: .seconds(90), stalled: nil)
    /// The client has left, so nobody else would give up on a backend that does not read.
    package static let forBackend: Linger = Linger(delivered: .seconds(1), stalled: inputStallMax)
    package static let inputStallMax: TimeAmount = .seconds(60)
}

/// A plain `close` drops what NIO has not written yet. The kernel then drops the rest as soon as
/// the peer sends anything, such as kubectl's next ping.
extension Channel {
    /// Sends end-of-file after all that was written, and leaves the closing to the peer. The
    /// channel's handlers must go on reading.
    package func finishOutput(_ linger: Linger) {
        eventLoop.execute {
            let isUnixSocket: Bool = self.localAddress?.port == nil
            self.close(mode: .output).whenComplete { _ in
                // What is written to a Unix socket is already with its peer.
                if isUnixSocket { self.close(promise: nil) }
            }
        }
        close(after: linger)
    }

    /// The same without end-of-file, for a protocol that has told the peer of its end.
    package func close(after linger: Linger) {
        eventLoop.execute { self.close(after: linger, left: self.undeliveredBytes, since: .now()) }
    }

    private func close(after linger: Linger, left: Int, since: NIODeadline) {
        guard isActive else { return }
        if let limit = left == 0 ? linger.delivered : linger.stalled, since + limit <= .now() {
            return close(promise: nil)
        }
        eventLoop.scheduleTask(in: .seconds(1)) {
            let bytes: Int = self.undeliveredBytes
            self.close(after: linger, left: bytes, since: bytes == left ? since : .now())
        }
    }

    /// What was written and the peer's kernel has not acknowledged. Read it on the event loop.
    package var undeliveredBytes: Int {
        guard isActive else { return 0 }
        var inKernel: Int32 = 0
        _ = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(
            of: NIOBSDSocket.Handle.self
        ) { ioctl($0, UInt(TIOCOUTQ), &inKernel) }
        return Int(inKernel) + ((try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0)
    }

    /// A peer that has lost its power is noticed after about a minute of silence.
    package func keepAlive() {
        _ = setOption(.socketOption(.so_keepalive), value: 1)
        for (name, value) in [(TCP_KEEPIDLE, 10), (TCP_KEEPINTVL, 10), (TCP_KEEPCNT, 6)] {
            _ = setOption(.tcpOption(.init(rawValue: name)), value: value)
        }
    }

    /// Pings and pongs queue behind data, and kubectl gives up after a minute without a pong. The
    /// kernel would queue megabytes at each hop.
    package func limitUnsentBytes() {
        _ = setOption(.tcpOption(.init(rawValue: TCP_NOTSENT_LOWAT)), value: 128 * 1_024)
    }
}
