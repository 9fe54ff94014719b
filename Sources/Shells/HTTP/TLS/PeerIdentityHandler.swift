package import NIOCore
import NIOSSL
import NIOTLS
package import PKI

/// Hangs up when the server's certificate is revoked, now or later.
final class PeerIdentityHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    private let trust: MachineTrust

    init(trust: MachineTrust) { self.trust = trust }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted? = event as? TLSUserEvent {
            let subject = peerSubject(of: context)
            if subject.map({ trust.enter($0, on: context.channel) }) != true {
                context.close(promise: nil)
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}

package func peerSubject(of context: ChannelHandlerContext) -> CertificateSubject? {
    context.pipeline.syncOperations.peerCertificate.flatMap { CertificateSubject(der: $0) }
}
