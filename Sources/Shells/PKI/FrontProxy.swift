import Base
import HostSystem
import NIOConcurrencyHelpers
package import NIOSSL
package import Objects

/// What this machine shows to servers that extend the API, so that they believe whom it names: a
/// certificate of the cluster's authority for a name that nobody else gets.
package final class FrontProxy: Sendable {
    /// That of `requestheader-allowed-names`.
    static let name = "front-proxy-client"

    private static let renewalPeriod = Span.seconds(180 * 86_400)
    private static let contextsMax = 64

    /// Whom a connection trusts.
    private struct Trust: Hashable {
        let authorities: String
        let isUnverified: Bool
    }

    private struct State {
        var authority: (id: String, secrets: AuthoritySecrets)?
        var identity: ClusterAuthority.Issued?
        var renewsAt = WallTime(seconds: 0)
        var contexts: [Trust: NIOSSLContext] = [:]
    }

    private let state = NIOLockedValueBox(State())

    package init() {}

    /// From now on that authority certifies this machine.
    package func use(_ id: String, _ secrets: AuthoritySecrets) {
        state.withLockedValue { state in
            guard state.authority?.id != id else { return }
            state = State(authority: (id, secrets))
        }
    }

    package func context(for server: ExtensionServer) throws -> NIOSSLContext {
        let trust = Trust(authorities: server.authorities, isUnverified: server.isUnverified)
        let (identity, known) = try state.withLockedValue { state in
            let identity = try Self.identity(&state)
            return (identity, state.contexts[trust])
        }
        if let known { return known }
        var configuration = TLSConfiguration.makeClientConfiguration()
        if server.isUnverified {
            configuration.certificateVerification = .none
        } else if !server.authorities.isEmpty {
            configuration.trustRoots = .certificates(
                try NIOSSLCertificate.fromPEMBytes(Array(server.authorities.utf8)))
        }
        configuration.certificateChain = try NIOSSLCertificate.fromPEMBytes(
            Array(identity.certificatePEM.utf8)
        ).map { .certificate($0) }
        configuration.privateKey = .privateKey(
            try NIOSSLPrivateKey(bytes: Array(identity.privateKeyPEM.utf8), format: .pem))
        let context = try NIOSSLContext(configuration: configuration)
        state.withLockedValue { state in
            guard state.identity?.certificatePEM == identity.certificatePEM else { return }
            if state.contexts.count >= Self.contextsMax { state.contexts = [:] }
            state.contexts[trust] = context
        }
        return context
    }

    private static func identity(_ state: inout State) throws -> ClusterAuthority.Issued {
        let now = WallTime.now
        if let identity = state.identity, now < state.renewsAt { return identity }
        guard let secrets = state.authority?.secrets else {
            throw ShellError(
                .identity, "issue the front proxy certificate: this node has no CA keys yet")
        }
        let identity = try secrets.authority().issueUser(Self.name, groups: [], at: now)
        state.identity = identity
        state.renewsAt = now + renewalPeriod
        state.contexts = [:]
        return identity
    }
}
