package import Disk
import Foundation
package import HostSystem

/// The files by which a machine proves who it is, under `identity/` of its data folder. `init` or
/// `join` writes them first, and the daemon again with each renewal and change of authorities;
/// they are readable by root alone.
package struct IdentityDirectory: Sendable {
    package let path: String

    private let dataDirectory: String
    private var name: String = "identity.json"

    package init(dataDirectory: String) {
        self.dataDirectory = dataDirectory
        path = dataDirectory + "/identity"
    }

    /// What the folder holds.
    package struct Contents: Codable, Sendable {
        package var clusterID: String
        package var machine: String
        /// Whom the machine trusts before it has read its Store, oldest first.
        package var authorities: [Authority]
        /// The keyring's generation that ``authorities`` is of. What the Store says at a start may
        /// be older, as the log behind its snapshot is read only when its commit is known.
        package var generation: UInt64
        package var certificatePEM: String
        package var privateKeyPEM: String
        /// The X25519 secret key of the mesh, 32 bytes.
        package var meshKey: [UInt8]
        /// The authority's certificate for the public half, as ``GossipCertificate`` encodes it.
        package var meshCertificate: [UInt8]
        /// What machines that were away since the last renewal seal for.
        package var formerMeshKey: MeshKey?
        /// The X25519 secret key that opens the cluster's vaults, 32 bytes. It stays the same
        /// as long as the folder.
        package var vaultKey: [UInt8]
        /// What the log and the snapshot are sealed with; nil in the folder of a version that
        /// sealed nothing, until its first start.
        package var storageKeys: StorageKeys?
        /// Machines to join the mesh through; empty on the first machine.
        package var seeds: [Seed]
        /// Present on the first machine only: what the cluster starts from. It is put into the
        /// Store once; a later start finds it there and changes nothing.
        package var bootstrap: [BootstrapDocument]?

        package init(
            clusterID: String, machine: String, authorities: [Authority], generation: UInt64,
            certificatePEM: String, privateKeyPEM: String, meshKey: [UInt8],
            meshCertificate: [UInt8], formerMeshKey: MeshKey? = nil, vaultKey: [UInt8],
            storageKeys: StorageKeys? = nil, seeds: [Seed], bootstrap: [BootstrapDocument]? = nil
        ) {
            self.clusterID = clusterID
            self.machine = machine
            self.authorities = authorities
            self.generation = generation
            self.certificatePEM = certificatePEM
            self.privateKeyPEM = privateKeyPEM
            self.meshKey = meshKey
            self.meshCertificate = meshCertificate
            self.formerMeshKey = formerMeshKey
            self.vaultKey = vaultKey
            self.storageKeys = storageKeys
            self.seeds = seeds
            self.bootstrap = bootstrap
        }

        /// The certificates of every trusted authority.
        package var trustedPEM: String { authorities.map(\.certificatePEM).joined() }
    }

    /// The public half of an authority.
    package struct Authority: Codable, Sendable, Equatable {
        package var id: String
        package var certificatePEM: String
        package var crossCertificatePEM: String?
        /// The Ed25519 public key that mesh certificates are verified with.
        package var meshPublicKey: [UInt8]

        package init(
            id: String, certificatePEM: String, crossCertificatePEM: String? = nil,
            meshPublicKey: [UInt8]
        ) {
            self.id = id
            self.certificatePEM = certificatePEM
            self.crossCertificatePEM = crossCertificatePEM
            self.meshPublicKey = meshPublicKey
        }
    }

    /// A key for the mesh.
    package struct MeshKey: Codable, Sendable {
        /// X25519, 32 bytes.
        package var secretKey: [UInt8]
        /// The authority's for the public half, as ``GossipCertificate`` encodes it.
        package var certificate: [UInt8]

        package init(secretKey: [UInt8], certificate: [UInt8]) {
            self.secretKey = secretKey
            self.certificate = certificate
        }
    }

    package struct Seed: Codable, Sendable {
        package var name: String
        package var address: String
        package var port: UInt16
        package var certificate: [UInt8]

        package init(name: String, address: String, port: UInt16, certificate: [UInt8]) {
            self.name = name
            self.address = address
            self.port = port
            self.certificate = certificate
        }
    }

    /// A document of a new cluster that goes into the Store as soon as it can take it.
    package struct BootstrapDocument: Codable, Sendable {
        package var group: String
        package var resource: String
        package var namespace: String
        package var name: String
        /// JSON text; the authority's keys in it are sealed for this machine.
        package var text: String

        package init(
            group: String, resource: String, namespace: String, name: String, text: String
        ) {
            self.group = group
            self.resource = resource
            self.namespace = namespace
            self.name = name
            self.text = text
        }
    }

    package var exists: Bool { FileManager.default.fileExists(atPath: file) }

    /// Whether `podmesh recover` has moved the old identity aside, and not yet the new one in.
    package var isBeingRecovered: Bool {
        !exists && Self(dataDirectory: "\(dataDirectory)/\(DataDirectory.recoveryName)").exists
    }

    private func checkNoRecovery() throws(ShellError) {
        guard isBeingRecovered else { return }
        throw ShellError(
            .identity, "open \(dataDirectory)",
            underlying: "a recovery was interrupted; run \"podmesh recover\" to finish it")
    }

    /// Refuses a data folder that belongs to a cluster, also one that was left half made.
    package func checkFree(to operation: String) throws(ShellError) {
        try checkNoRecovery()
        guard !exists, try DataDirectory.clusterID(of: dataDirectory) == nil else {
            throw ShellError(
                .wrongOwner, "\(operation) in \(dataDirectory)",
                underlying: "the directory belongs to a cluster already; "
                    + (exists
                        ? "start the node with \"podmesh run\", or stop it and move its state aside"
                            + " with \"podmesh forget\""
                        : "\(file) is missing, so run \"podmesh forget\", and then join again or"
                            + " restore a backup"))
        }
    }

    package func read() throws(ShellError) -> Contents {
        try checkNoRecovery()
        // Somebody else than root cannot tell whether there is one.
        guard access(file, F_OK) == 0 || errno != ENOENT else {
            throw ShellError(
                .identity, "read \(file)",
                underlying: "this node belongs to no cluster yet; run \"podmesh init\" to create"
                    + " one or \"podmesh join\" to join one")
        }
        let bytes = try File(opening: file, O_RDONLY).read()
        do {
            return try JSONDecoder().decode(Contents.self, from: Data(bytes))
        } catch {
            throw ShellError(.corrupt, "read \(file)", underlying: "the file is corrupt")
        }
    }

    /// Writes all of it at once, durably: what is sealed with its keys afterwards is lost without
    /// them.
    package func write(
        _ contents: Contents, calls: DiskCalls = DiskCalls()
    ) throws(ShellError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        let data: Data
        do {
            data = try encoder.encode(contents)
        } catch {
            throw ShellError(.other, "write \(file)", underlying: "\(error)")
        }
        try Folder.make(path)
        try Folder.replace(name, in: path, with: [Array(data)], calls: calls)
        do {
            try Folder.replace(spare.name, in: path, with: [Array(data)])
        } catch {
            // An outdated spare would keep retired keys. The daemon's next start writes another.
            unlink(spare.file)
        }
    }

    /// A second copy of the file. Without its keys, neither the WAL nor a snapshot can be read.
    package var spare: IdentityDirectory {
        var spare: IdentityDirectory = self
        spare.name = "spare.json"
        return spare
    }

    package var file: String { "\(path)/\(name)" }
}
