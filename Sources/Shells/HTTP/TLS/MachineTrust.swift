package import Base
import HostSystem
import Identity
import NIOConcurrencyHelpers
package import NIOCore
package import NIOSSL
package import PKI

/// What this machine proves itself with over TLS, and whom it lets in. Shared by every thread that
/// makes or takes connections; each new connection uses what is true at that moment, and a change
/// closes the connections that would not be let in any more.
package final class MachineTrust: Sendable {
    private struct State {
        var contexts: Contexts
        var connections: ConnectionTrust<any Channel>
        /// The certificates of the trusted CAs.
        var authorityPEMs: [String]
        /// Clients' certificates that one of these has issued. kubectl shows its own at every run.
        var verified: [[UInt8]: CertificateSubject] = [:]
    }

    private struct Contexts {
        let apiServer: NIOSSLContext
        let peerServer: NIOSSLContext
        let peerClient: NIOSSLContext

        init(_ tls: MachineTLS) throws {
            apiServer = try tls.apiServer()
            peerServer = try tls.peerServer()
            peerClient = try tls.peerClient()
        }
    }

    private let state: NIOLockedValueBox<State>
    private let isWorker: Bool

    private static let verifiedMax: Int = 256

    package init(_ identity: IdentityDirectory.Contents) throws {
        isWorker = identity.isWorker
        state = NIOLockedValueBox(
            State(
                contexts: try Contexts(MachineTLS(identity)),
                connections: ConnectionTrust(issuers: Set(identity.authorities.map(\.id))),
                authorityPEMs: identity.authorities.map(\.certificatePEM)))
    }

    /// For clients of the API.
    var apiServer: NIOSSLContext { state.withLockedValue { $0.contexts.apiServer } }
    /// For connections that other machines open.
    package var peerServer: NIOSSLContext { state.withLockedValue { $0.contexts.peerServer } }
    /// For connections to other machines.
    package var peerClient: NIOSSLContext { state.withLockedValue { $0.contexts.peerClient } }

    /// From now on these certificates are shown, and these authorities are trusted.
    package func use(_ identity: IdentityDirectory.Contents) throws {
        let contexts = try Contexts(MachineTLS(identity))
        let rejected: [any Channel] = state.withLockedValue { state in
            state.contexts = contexts
            state.authorityPEMs = identity.authorities.map(\.certificatePEM)
            state.verified = [:]
            return state.connections.trust(issuers: Set(identity.authorities.map(\.id)))
        }
        for channel in rejected { channel.close(promise: nil) }
    }

    /// Verifies the other end of a link between nodes, in place of TLS's own check of its dates.
    package func verifyPeer(
        _ chain: [NIOSSLCertificate], _ promise: EventLoopPromise<NIOSSLVerificationResult>
    ) {
        let isAccepted: Bool = (try? chain.first?.toDERBytes()).map(acceptsPeer) ?? false
        promise.succeed(isAccepted ? .certificateVerified : .failed)
    }

    private func acceptsPeer(_ der: [UInt8]) -> Bool {
        guard let subject = verify(der) else { return false }
        return subject.isValid(at: .now)
            || state.withLockedValue { $0.connections.acceptsAtAnyTime(PeerCertificate(subject)) }
    }

    /// Takes those of a ``TrustUpdate``.
    package func setSerials(revoked: [MachineName: UInt64], current: [MachineName: UInt64]) {
        let rejected: [any Channel] = state.withLockedValue {
            $0.connections.currentSerials = current
            return $0.connections.revoke(upTo: revoked)
        }
        for channel in rejected { channel.close(promise: nil) }
    }

    /// Who shows this certificate, which TLS has not judged: a client whose certificate is bad gets
    /// an answer that says so, and not a broken connection.
    func identify(_ der: [UInt8], on channel: any Channel) -> ConnectionIdentity {
        guard let subject = verify(der), subject.isValid(at: .now) || ignoresDates(of: subject),
            enter(subject, on: channel)
        else { return .refused }
        return .certificate(subject)
    }

    /// Checks the issuer of a certificate, and not its dates.
    private func verify(_ der: [UInt8]) -> CertificateSubject? {
        let (known, authorities): (CertificateSubject?, [String]) = state.withLockedValue {
            ($0.verified[der], $0.authorityPEMs)
        }
        guard known == nil else { return known }
        let subject: CertificateSubject? = CertificateSubject(der: der, issuedBy: authorities)
        state.withLockedValue { state in
            if state.verified.count >= Self.verifiedMax { state.verified = [:] }
            if state.authorityPEMs == authorities { state.verified[der] = subject }
        }
        return subject
    }

    /// A worker takes a server's current certificate as its links do, or a wrong clock would leave
    /// it Ready without logs, exec or backups.
    func ignoresDates(of subject: CertificateSubject) -> Bool {
        isWorker && subject.machine != nil
            && state.withLockedValue { $0.connections.acceptsAtAnyTime(PeerCertificate(subject)) }
    }

    /// Notes who is at the other end, to close the connection when he is let in no more; false when
    /// he is not let in now.
    package func enter(_ subject: CertificateSubject, on channel: any Channel) -> Bool {
        let peer: PeerCertificate = PeerCertificate(subject)
        guard let ticket = state.withLockedValue({ $0.connections.admit(channel, peer) }) else {
            return false
        }
        channel.closeFuture.whenComplete { [state] _ in
            state.withLockedValue { $0.connections.onClosed(ticket) }
        }
        return true
    }
}

extension PeerCertificate {
    fileprivate init(_ subject: CertificateSubject) {
        self.init(issuer: subject.authority, node: subject.node, serial: subject.serial)
    }
}
