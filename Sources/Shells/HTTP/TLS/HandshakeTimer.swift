package import NIOCore
import NIOTLS

/// Closes a connection whose other side does not finish its TLS handshake in time. It stands behind
/// the handler of TLS, and leaves when the handshake is done.
///
/// Confined to its channel's event loop.
package final class HandshakeTimer: ChannelInboundHandler, RemovableChannelHandler {
    package typealias InboundIn = Any
    package typealias InboundOut = Any

    private let limit: TimeAmount
    private var timeout: Scheduled<Void>?

    package init(_ limit: TimeAmount) { self.limit = limit }

    package func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        timeout = context.eventLoop.scheduleTask(in: limit) { channel.close(promise: nil) }
    }

    package func handlerRemoved(context: ChannelHandlerContext) { timeout?.cancel() }

    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
        if case .handshakeCompleted? = event as? TLSUserEvent {
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        }
    }
}
