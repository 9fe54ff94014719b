package import NIOCore
import OutboundHTTP

/// What sessions of clients with containers have in common: they end when either side does, and
/// the client gets all that was sent to it.
package enum StreamSession {
    /// Does the work, which closes the connection at its end. A client that goes away ends it, also
    /// while the other side is silent, once its input has been passed on.
    ///
    /// - Parameter grace: how long the work may go on after that.
    package static func whileOpen(
        _ channel: any Channel, grace: Duration,
        _ work: @escaping @Sendable (_ input: ByteSource) async -> Void
    ) async {
        let source: ByteSource = ByteSource(channel: channel)
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                try? await channel.closeFuture.get()
                try? await source.waitUntilTaken(stallMax: Linger.inputStallMax)
                try? await Task.sleep(for: grace)
            }
            group.addTask { await work(source) }
            await group.next()
            group.cancelAll()
        }
    }
}
