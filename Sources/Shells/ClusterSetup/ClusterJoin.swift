import Base
import Disk
import Foundation
import Gossip
package import HostSystem
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
package import NodeConfiguration
import OutboundHTTP
package import PKI

/// What a newcomer says to a machine of the cluster.
package struct JoinRequest: Codable, Sendable {
    package var name: String
    package var address: String
    package var tokenID: String
    package var tokenSecret: String
    /// The newcomer's public key for TLS.
    package var publicKeyPEM: String
    /// The newcomer's X25519 public key for the mesh.
    package var meshPublicKey: [UInt8]
    /// The newcomer's X25519 public key that the cluster's vaults are sealed for.
    package var vaultKey: [UInt8]
    /// The newcomer's version. It and the next two are optional, so that a request from an old
    /// version is read, and rejected with advice.
    package var version: String? = Version.text
    package var callback: JoinCallback?
    /// The public key, in Base64.
    package var wireGuardKey: String?
}

extension JoinRequest {
    /// Anybody may send one, and the daemon's loop reads it.
    private static let bytesMax = 32 * 1_024

    /// Nil when the bytes are no such request.
    package init?(reading bytes: [UInt8]) {
        guard bytes.count <= Self.bytesMax,
            let request = try? JSONDecoder().decode(Self.self, from: Data(bytes))
        else { return nil }
        self = request
    }
}

/// What the newcomer receives when its token is good.
package struct JoinAnswer: Codable, Sendable {
    package var clusterID: String
    package var certificatePEM: String
    package var meshCertificate: [UInt8]
    package var authorities: [IdentityDirectory.Authority]
    package var generation: UInt64
    package var seeds: [IdentityDirectory.Seed]

    package init(
        clusterID: String, certificatePEM: String, meshCertificate: [UInt8],
        authorities: [IdentityDirectory.Authority], generation: UInt64,
        seeds: [IdentityDirectory.Seed]
    ) {
        self.clusterID = clusterID
        self.certificatePEM = certificatePEM
        self.meshCertificate = meshCertificate
        self.authorities = authorities
        self.generation = generation
        self.seeds = seeds
    }
}

/// Enters this machine into a cluster through one of the cluster's machines.
///
/// The newcomer first fetches the authority's certificate without trusting the server, compares
/// its fingerprint with the token's, and only then, on a connection verified against that
/// authority, says the token's secret.
package struct ClusterJoin: Sendable {
    package static let authorityPath = "/podmesh/v1/authority"
    package static let joinPath = "/podmesh/v1/join"

    package let host: String
    package let port: Int
    package let token: JoinToken

    /// `server` is `ADDRESS` or `ADDRESS:PORT`.
    package init(server: String, token: JoinToken) throws(ShellError) {
        self.token = token
        let parts = server.splitBytes(separator: ":", omittingEmptySubsequences: false)
        guard let host = parts.first, !host.isEmpty, parts.count <= 2,
            let port = parts.count == 2 ? Int(parts[1]) : 6443, (1...65_535).contains(port)
        else {
            throw ShellError(
                .badRequest, "parse --server \"\(server)\"",
                underlying: "expected ADDRESS or ADDRESS:PORT")
        }
        self.host = String(host)
        self.port = port
    }

    package func network() async throws(ShellError) -> ClusterNetwork {
        try await network(authorityPEM: fetchAuthority())
    }

    private func network(authorityPEM: String) async throws(ShellError) -> ClusterNetwork {
        let response = try await ask(trusting(authorityPEM), .GET, ClusterNetwork.path, body: [])
        if let network = try? JSONDecoder().decode(ClusterNetwork.self, from: Data(response.body)) {
            return network
        }
        // Old versions lack the path, and may reject an anonymous request before they look for it.
        let isOld: Bool = [401, 403, 404].contains(response.code)
        throw ShellError(
            isOld ? .badRequest : .unreachable, "join through \(host):\(port)",
            underlying: isOld ? Release.rejection(ofNode: host) : "status \(response.code)")
    }

    /// Before the cluster records a node that could never take part.
    private func check(
        _ configuration: MachineConfiguration, against network: ClusterNetwork
    ) async throws(ShellError) {
        if let mismatch = network.mismatch(with: configuration) {
            throw ShellError(.badRequest, "join through \(host):\(port)", underlying: mismatch)
        }
        do {
            try await ClientBootstrap(group: NIOSingletons.posixEventLoopGroup)
                .connectTimeout(.seconds(5))
                .connect(host: network.address, port: network.raftPort).get().close()
        } catch {
            throw ShellError(
                .unreachable, "connect to \(network.address) on tcp port \(network.raftPort)",
                underlying: "\(HTTPClient.reason(of: error)); open that port on \(host), or set"
                    + " \"address\" in its configuration to one that this machine can reach")
        }
    }

    package func join(as configuration: MachineConfiguration) async throws(ShellError) {
        let directory = IdentityDirectory(dataDirectory: configuration.dataDirectory)
        try directory.checkFree(to: "join a cluster")
        let authorityPEM = try await fetchAuthority()
        try await check(configuration, against: network(authorityPEM: authorityPEM))
        let key = MachineKey()
        let mesh = GossipIdentity.generate()
        let vaultKey = GossipIdentity.generate()
        var request = JoinRequest(
            name: configuration.name.text, address: configuration.address, tokenID: token.id,
            tokenSecret: token.secret, publicKeyPEM: key.publicKeyPEM,
            meshPublicKey: mesh.publicKey, vaultKey: vaultKey.publicKey)
        request.wireGuardKey = GossipIdentity(
            secretKey: IdentityDirectory.Contents.wireGuardKey(from: vaultKey.secretKey)
        ).map { Base64.encode($0.publicKey) }
        let answer: JoinAnswer = try await JoinCallback(
            udpPort: UInt16(configuration.mesh.port), tcpPort: UInt16(configuration.raft.port)
        ).listen(at: configuration.address) { callback throws(ShellError) in
            request.callback = callback
            return try await present(request, authorityPEM: authorityPEM)
        }
        let storageKeys = StorageKeys.make(at: .now)
        try LogDirectory.create(
            configuration.dataDirectory, clusterID: answer.clusterID, voter: nil,
            keys: storageKeys)
        try directory.write(
            IdentityDirectory.Contents(
                clusterID: answer.clusterID, machine: configuration.name.text,
                authorities: answer.authorities, generation: answer.generation,
                certificatePEM: answer.certificatePEM, privateKeyPEM: key.privateKeyPEM,
                meshKey: mesh.secretKey, meshCertificate: answer.meshCertificate,
                vaultKey: vaultKey.secretKey, storageKeys: storageKeys, seeds: answer.seeds))
    }

    private func fetchAuthority() async throws(ShellError) -> String {
        let response = try await ask(.trustingAnybody, .GET, Self.authorityPath, body: [])
        guard response.code != 403 else {
            throw ShellError(
                .badRequest, "join through \(host):\(port)",
                underlying: "that node is a worker; name a server with --server")
        }
        // Two while the cluster changes its authority; the token's is the one to trust.
        let text = String(decoding: response.body, as: UTF8.self)
        let certificates = ClusterAuthority.certificates(inPEM: text)
        guard response.code == 200, !certificates.isEmpty else {
            throw ShellError(
                .unreachable, "fetch the CA certificate from \(host):\(port)",
                underlying: "the response is not a certificate; is this a podmesh node?")
        }
        let meant = certificates.first {
            ClusterAuthority.fingerprint(ofPEM: $0) == token.fingerprint
        }
        guard let meant else {
            throw ShellError(
                .identity, "join through \(host):\(port)",
                underlying: "CA fingerprint mismatch: the token belongs to another cluster, or the"
                    + " connection is being intercepted")
        }
        return meant
    }

    private func trusting(_ authorityPEM: String) throws(ShellError) -> TLSConfiguration {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.certificateVerification = .noHostnameVerification
        do {
            tls.trustRoots = .certificates(
                try NIOSSLCertificate.fromPEMBytes(Array(authorityPEM.utf8)))
        } catch {
            throw ShellError(.identity, "read the CA certificate", underlying: "\(error)")
        }
        return tls
    }

    private func present(
        _ request: JoinRequest, authorityPEM: String
    ) async throws(ShellError) -> JoinAnswer {
        let body: [UInt8]
        do {
            body = Array(try JSONEncoder().encode(request))
        } catch {
            throw ShellError(.badRequest, "encode the join request", underlying: "\(error)")
        }
        let response = try await ask(trusting(authorityPEM), .POST, Self.joinPath, body: body)
        guard response.code == 200,
            let answer = try? JSONDecoder().decode(JoinAnswer.self, from: Data(response.body))
        else {
            throw ShellError(
                .badRequest, "join through \(host):\(port)",
                underlying: AdministrationClient.message(in: response))
        }
        return answer
    }

    private func ask(
        _ tls: TLSConfiguration, _ method: HTTPClient.Method, _ path: String, body: [UInt8]
    ) async throws(ShellError) -> HTTPClient.Response {
        do {
            let context = try NIOSSLContext(configuration: tls)
            let client = HTTPClient(
                target: .tls(host: host, port: port, context: context), timeout: .seconds(20))
            return try await client.request(
                method, path, headers: [("content-type", "application/json")], body: body)
        } catch {
            throw ShellError(
                .unreachable, "connect to \(host):\(port)",
                underlying: "\(HTTPClient.reason(of: error)); is \"podmesh run\" running there?")
        }
    }
}
