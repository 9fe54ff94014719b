import ClusterSetup
import PKI

/// What a node tells anybody who asks, ready to be sent from any thread.
struct PublicCertificates: Sendable {
    /// The trusted CAs, in PEM.
    let authorities: [UInt8]
    let gossip: [UInt8]

    init(_ identity: IdentityDirectory.Contents) {
        authorities = Array(identity.trustedPEM.utf8)
        gossip = identity.meshCertificate
    }
}
