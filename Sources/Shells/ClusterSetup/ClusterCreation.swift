package import Base
import Disk
import Foundation
import Gossip
package import HostSystem
package import Identity
import JSON
package import NodeConfiguration
import Objects
package import PKI
package import Store

/// Makes a new cluster of one machine: its authority, its identity, its first log, its join token
/// and a kubeconfig for its administrator.
package struct ClusterCreation: Sendable {
    package let configuration: MachineConfiguration
    /// Whether Traefik runs unless a node's configuration says otherwise.
    private let hasTraefik: Bool

    package init(configuration: MachineConfiguration, hasTraefik: Bool = false) {
        self.configuration = configuration
        self.hasTraefik = hasTraefik
    }

    package struct Result: Sendable {
        package let joinToken: JoinToken
        package let kubeconfig: Kubeconfig
    }

    /// How long the first join token admits machines.
    private static let tokenLifetimeSeconds: Int64 = 24 * 3_600

    /// Writes the data folder. Refuses one that belongs to a cluster already.
    package func create(at now: WallTime) throws(ShellError) -> Result {
        let directory = IdentityDirectory(dataDirectory: configuration.dataDirectory)
        try directory.checkFree(to: "create a cluster")
        try configuration.checkMayVote(to: "create a cluster")
        let vaultKey = GossipIdentity.generate()
        let (secrets, entry) = try AuthoritySecrets.create(
            for: [configuration.name: vaultKey.publicKey], previous: nil, at: now)
        let authority = try secrets.authority()
        var founder = try FoundingMachine(
            configuration, vaultKey: vaultKey, by: secrets, entry,
            clusterID: UUID().uuidString.lowercased(),
            serial: IdentityBook().nextSerial(of: configuration.name, at: now), at: now)
        let token = JoinToken.make(fingerprint: authority.fingerprint)
        let tokenExpiry = now + .seconds(Self.tokenLifetimeSeconds)
        founder.contents.bootstrap = [
            IdentityDirectory.BootstrapDocument(Keyring.key, founder.keyring.document),
            IdentityDirectory.BootstrapDocument(
                MachineRecord.key(of: configuration.name), founder.record.document),
            IdentityDirectory.BootstrapDocument(
                token.key, token.storedDocument(expiry: tokenExpiry, at: now)),
            settings(at: now),
        ]
        try LogDirectory.create(
            configuration.dataDirectory, clusterID: founder.contents.clusterID,
            voter: configuration.name, keys: founder.storageKeys)
        try directory.write(founder.contents)
        return Result(
            joinToken: token,
            kubeconfig: try Kubeconfig(
                ofAdministratorBy: authority, trusting: authority.certificatePEM, configuration,
                at: now))
    }

    private func settings(at now: WallTime) -> IdentityDirectory.BootstrapDocument {
        let key: ObjectKey = ClusterSettings.key
        let enabled: [ClusterSettings.Field] =
            [.loadBalancer, .allNodeAddresses, .traefikClientIP, .traefikCRDs]
            + (hasTraefik ? [.traefik] : [])
        var document: JSON = [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": [
                "name": .string(key.name), "namespace": .string(key.namespace),
                "uid": .string(UUID().uuidString.lowercased()),
                "creationTimestamp": .string(now.rfc3339),
            ],
        ]
        document[path: ["data", ClusterSettings.Field.enabledByDefault.rawValue]] =
            .string(enabled.map(\.rawValue).joined(separator: ","))
        return IdentityDirectory.BootstrapDocument(
            Key(group: "", resource: key.resource.plural, namespace: key.namespace, name: key.name),
            document)
    }
}

extension IdentityDirectory.Authority {
    package init(_ entry: Keyring.Authority) {
        self.init(
            id: entry.id, certificatePEM: entry.certificatePEM,
            crossCertificatePEM: entry.crossCertificatePEM, meshPublicKey: entry.meshPublicKey)
    }
}

extension IdentityDirectory.BootstrapDocument {
    init(_ key: Key, _ document: JSON) {
        self.init(
            group: key.group, resource: key.resource, namespace: key.namespace, name: key.name,
            text: document.text)
    }

    package var operation: Store.Operation {
        .put(
            Key(group: group, resource: resource, namespace: namespace, name: name),
            Array(text.utf8))
    }
}
