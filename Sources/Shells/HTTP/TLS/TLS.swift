package import Base
package import NIOCore
package import NIOSSL
import PKI

/// The TLS settings of one machine, made from its identity files.
struct MachineTLS {
    /// The certificates of every trusted authority.
    private let authorityPEM: String
    /// This machine's certificate, and what lets clients of the authority before accept it.
    private let chainPEM: String
    private let privateKeyPEM: String

    init(_ identity: IdentityDirectory.Contents) {
        authorityPEM = identity.trustedPEM
        chainPEM =
            identity.certificatePEM
            + identity.authorities.compactMap(\.crossCertificatePEM).joined()
        privateKeyPEM = identity.privateKeyPEM
    }

    /// For the API: clients of TLS 1.2 and 1.3, with or without a certificate.
    func apiServer() throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: try chain(), privateKey: .privateKey(try key()))
        configuration.minimumTLSVersion = .tlsv12
        configuration.certificateVerification = .optionalVerification
        configuration.trustRoots = .certificates(try authority())
        // Ed25519 is taken only where it is named.
        configuration.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .ecdsaSecp521R1Sha512, .ed25519,
            .rsaPssRsaeSha256, .rsaPssRsaeSha384, .rsaPssRsaeSha512, .rsaPkcs1Sha256,
            .rsaPkcs1Sha384, .rsaPkcs1Sha512,
        ]
        configuration.applicationProtocols = HTTPPipeline.versions
        return try NIOSSLContext(configuration: configuration)
    }

    /// For links between machines: TLS 1.3 with a certificate on both sides.
    func peerServer() throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeServerConfigurationWithMTLS(
            certificateChain: try chain(), privateKey: .privateKey(try key()),
            trustRoots: .certificates(try authority()))
        configuration.minimumTLSVersion = .tlsv13
        return try NIOSSLContext(configuration: configuration)
    }

    /// For connections to other machines. Peers are known by the names in their certificates,
    /// not by addresses, so the caller checks the subject.
    func peerClient() throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv13
        configuration.certificateVerification = .noHostnameVerification
        configuration.trustRoots = .certificates(try authority())
        configuration.certificateChain = try chain()
        configuration.privateKey = .privateKey(try key())
        return try NIOSSLContext(configuration: configuration)
    }

    private func chain() throws -> [NIOSSLCertificateSource] {
        try NIOSSLCertificate.fromPEMBytes(Array(chainPEM.utf8)).map { .certificate($0) }
    }

    private func authority() throws -> [NIOSSLCertificate] {
        try NIOSSLCertificate.fromPEMBytes(Array(authorityPEM.utf8))
    }

    private func key() throws -> NIOSSLPrivateKey {
        try NIOSSLPrivateKey(bytes: Array(privateKeyPEM.utf8), format: .pem)
    }
}

extension MachineTrust {
    /// How long the other side of a link may take for its TLS handshake.
    package static let handshakeTimeout = TimeAmount.seconds(10)

    /// Fails the handshake with any other node, so that nothing is sent to it.
    package func verifier(
        of name: MachineName, admitsWorker: Bool
    ) -> @Sendable ([NIOSSLCertificate], EventLoopPromise<NIOSSLVerificationResult>) -> Void {
        { chain, promise in
            let subject: CertificateSubject? = (try? chain.first?.toDERBytes())
                .flatMap { CertificateSubject(der: $0) }
            guard (admitsWorker ? subject?.node : subject?.machine) == name else {
                return promise.succeed(.failed)
            }
            self.verifyPeer(chain, promise)
        }
    }

    /// Lets a new connection speak to that machine only. One whose handshake is not answered is
    /// closed: nothing is sent on it meanwhile, so it would outlive a machine that hung and was
    /// switched off.
    package func secure(
        _ channel: any Channel, to machine: MachineName, admitsWorker: Bool = false
    ) throws {
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(
            NIOSSLClientHandler(
                context: peerClient, serverHostname: nil,
                customVerificationCallback: verifier(of: machine, admitsWorker: admitsWorker)))
        try pipeline.addHandler(HandshakeTimer(Self.handshakeTimeout))
        try pipeline.addHandler(PeerIdentityHandler(trust: self))
    }
}

extension ChannelPipeline.SynchronousOperations {
    /// The certificate that the other side of a connection showed, in DER; nil when it showed none.
    var peerCertificate: [UInt8]? {
        let certificate = try? nioSSL_peerCertificate()
        return certificate.flatMap { try? $0.toDERBytes() }
    }
}
