package import Base
package import Gossip
package import HostSystem
package import Identity
package import NodeConfiguration
package import PKI

/// What the authority certifies of a machine: its key for TLS and its key for the mesh.
package struct MachineCertificate {
    package let certificatePEM: String
    package let mesh: GossipCertificate
    /// What the machine's record will say.
    package let certified: MachineRecord.Certified

    /// A machine's public keys and where it is.
    package struct Subject {
        package var name: MachineName
        /// Nil for a worker, whose certificate names none.
        package var address: String?
        package var publicKeyPEM: String
        package var meshPublicKey: [UInt8]

        package init(
            name: MachineName, address: String, publicKeyPEM: String, meshPublicKey: [UInt8]
        ) {
            self.name = name
            self.address = address
            self.publicKeyPEM = publicKeyPEM
            self.meshPublicKey = meshPublicKey
        }

        package init(worker: MachineName, publicKeyPEM: String, meshPublicKey: [UInt8]) {
            (name, self.publicKeyPEM, self.meshPublicKey) = (worker, publicKeyPEM, meshPublicKey)
        }
    }

    /// Certifies the keys of a machine under its name and address. Both certificates have the same
    /// serial and the same life.
    package init(
        of subject: Subject, serial: UInt64, by secrets: AuthoritySecrets, id: String,
        configuration: MachineConfiguration, at now: WallTime
    ) throws(ShellError) {
        let name = subject.name
        let authority = try secrets.authority()
        certified = MachineRecord.Certified(
            serial: serial, authority: id, issuedAt: now,
            expiry: now + IdentityBook.certificateLifetime)
        // A node that joins adds its own when it has started.
        let others: [String] = name == configuration.name ? configuration.alternativeHosts : []
        if let address = subject.address {
            certificatePEM = try authority.issueMachine(
                name, publicKeyPEM: subject.publicKeyPEM,
                addresses: Self.addresses(of: address, configuration) + others,
                names: [
                    name.text, "localhost", "kubernetes", "kubernetes.default",
                    "kubernetes.default.svc",
                    "kubernetes.default.svc.\(configuration.dns.clusterDomain)",
                ] + others.filter { IPv4Address($0) == nil }, serial: serial, at: now)
        } else {
            certificatePEM = try authority.issueWorker(
                name, publicKeyPEM: subject.publicKeyPEM, serial: serial, at: now)
        }
        guard let meshAuthority = GossipAuthority(seed: secrets.meshSecretKey),
            subject.meshPublicKey.count == GossipCertificate.publicKeyBytes
        else {
            throw ShellError(.identity, "sign the gossip certificate of \(name)")
        }
        mesh = meshAuthority.certify(
            name: name, publicKey: subject.meshPublicKey, serial: serial,
            expiry: certified.expiry, isWorker: subject.address == nil)
    }

    /// Where clients reach the API of the machine with that address.
    fileprivate static func addresses(
        of address: String, _ configuration: MachineConfiguration
    ) -> [String] {
        let service = IPv4Network(configuration.network.serviceCIDR)?.address(at: 1)?.description
        return [address, "127.0.0.1", configuration.api.virtualAddress]
            + [service].compactMap(\.self)
    }
}

extension IdentityDirectory.Contents {
    /// Whether the machine's certificate names every address that its configuration has now.
    package func isCertified(for configuration: MachineConfiguration) -> Bool {
        ClusterAuthority.certificate(
            certificatePEM,
            isGoodAt: MachineCertificate.addresses(of: configuration.address, configuration)
                + configuration.alternativeHosts)
    }
}
