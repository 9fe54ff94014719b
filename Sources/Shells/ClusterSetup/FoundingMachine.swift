package import Base
package import Disk
package import Gossip
package import HostSystem
package import Identity
package import NodeConfiguration
package import PKI

/// The only machine of a cluster that begins, or that begins anew from a backup: keys of its own,
/// and what the cluster's one authority certified of them.
package struct FoundingMachine {
    package let keyring: Keyring
    package let storageKeys: StorageKeys
    package var record: MachineRecord
    /// What its identity file will hold.
    package var contents: IdentityDirectory.Contents

    /// - Parameters:
    ///   - vaultKey: opens the vault of the authority.
    ///   - entry: the authority, whose keys are `secrets`.
    package init(
        _ configuration: MachineConfiguration, vaultKey: GossipIdentity,
        by secrets: AuthoritySecrets, _ entry: Keyring.Authority, clusterID: String,
        generation: UInt64 = 1, serial: UInt64, at now: WallTime
    ) throws(ShellError) {
        let (key, mesh) = (MachineKey(), GossipIdentity.generate())
        let certificate = try MachineCertificate(
            of: MachineCertificate.Subject(
                name: configuration.name, address: configuration.address,
                publicKeyPEM: key.publicKeyPEM, meshPublicKey: mesh.publicKey),
            serial: serial, by: secrets, id: entry.id, configuration: configuration, at: now)
        var keyring = Keyring(clusterID: clusterID, first: entry)
        keyring.generation = generation
        self.keyring = keyring
        storageKeys = .make(at: now)
        record = MachineRecord(
            name: configuration.name, certified: certificate.certified,
            vaultKey: vaultKey.publicKey)
        contents = IdentityDirectory.Contents(
            clusterID: clusterID, machine: configuration.name.text,
            authorities: [IdentityDirectory.Authority(entry)], generation: generation,
            certificatePEM: certificate.certificatePEM, privateKeyPEM: key.privateKeyPEM,
            meshKey: mesh.secretKey, meshCertificate: certificate.mesh.encoded,
            vaultKey: vaultKey.secretKey, storageKeys: storageKeys, seeds: [])
    }
}
