package import NIOCore

/// What sessions of clients with containers have in common: they end when either side does, and
/// the client gets all that was sent to it.
package enum StreamSession {
    /// How long a client that was told goodbye may go on reading.
    static let lingerTime = TimeAmount.seconds(2)

    /// Does the work, which closes the connection at its end; a client that goes away ends it, also
    /// while the other side is silent.
    ///
    /// - Parameter grace: how long the work may go on after that.
    package static func whileOpen(
        _ channel: any Channel, grace: Duration, _ work: @escaping @Sendable () async -> Void
    ) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                try? await channel.closeFuture.get()
                try? await Task.sleep(for: grace)
            }
            group.addTask { await work() }
            await group.next()
            group.cancelAll()
        }
    }

    /// Closes a connection when the client has, or after a while. What it still sends goes nowhere:
    /// a connection that is closed with bytes unread is reset, and the client loses what it has not
    /// read itself.
    package static func close(_ channel: any Channel, _ source: ByteSource) async {
        source.discard()
        let deadline = channel.eventLoop.scheduleTask(in: lingerTime) {
            channel.close(promise: nil)
        }
        try? await channel.closeFuture.get()
        deadline.cancel()
    }
}
