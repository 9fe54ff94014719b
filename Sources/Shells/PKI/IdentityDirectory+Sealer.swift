package import Gossip

extension IdentityDirectory {
    /// False also for a machine that is in no cluster.
    package var isWorker: Bool { (try? read())?.isWorker == true }
}

extension IdentityDirectory.Contents {
    /// The certificate is what fixes the role.
    package var isWorker: Bool {
        (try? GossipCertificate(decoding: meshCertificate))?.isWorker == true
    }

    /// What the machine speaks to the mesh with; nil when its key is damaged.
    package var sealer: DatagramSealer? {
        let current = IdentityDirectory.MeshKey(secretKey: meshKey, certificate: meshCertificate)
        guard let newest = current.opened else { return nil }
        let oldest = formerMeshKey?.opened ?? newest
        var sealer = DatagramSealer(
            identity: oldest.identity, certificate: oldest.certificate,
            authorityKeys: authorities.map(\.meshPublicKey))
        sealer.rotate(to: newest.identity, certificate: newest.certificate)
        return sealer
    }
}

extension IdentityDirectory.MeshKey {
    /// Nil when the key and its certificate do not belong together.
    fileprivate var opened: (identity: GossipIdentity, certificate: GossipCertificate)? {
        guard let identity = GossipIdentity(secretKey: secretKey),
            let certificate = try? GossipCertificate(decoding: certificate),
            certificate.publicKey == identity.publicKey
        else { return nil }
        return (identity, certificate)
    }
}
