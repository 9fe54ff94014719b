import Base
import ClusterSetup
import Daemon
import Disk
import Foundation
import Gossip
import HostSystem
import Identity
import JSON
import Logging
import NodeConfiguration
import Objects
import PKI
import Store

/// Admission of newcomers, removal of machines, and the keyring.
extension ClusterRoutes {
    static let noAuthority = StatusError(
        .serviceUnavailable, "the cluster CA is not in the store yet",
        retryAfterSeconds: 1)

    // MARK: Join

    private static let joinBytesMax = 64 * 1024

    /// Reads a join request whose token is valid, on the client's own thread.
    static func authenticate(
        _ body: [UInt8], _ view: RequestView?
    ) throws(StatusError) -> JoinRequest {
        guard body.count <= joinBytesMax, let request = JoinRequest(reading: body) else {
            throw malformedJoin
        }
        guard let view else { throw noAuthority }
        try ServerCore.joinToken(request.tokenID, in: view.snapshot, at: .now) {
            isEqualInConstantTime($0, request.tokenSecret)
        }
        guard Release.isSupported(request.version) else {
            throw StatusError(.forbidden, Release.rejection(ofNode: request.name))
        }
        return request
    }

    private static let malformedJoin = StatusError(.badRequest, "malformed join request")

    private static let unfitWorker: StatusError = StatusError(
        .badRequest, "a worker's gossip and Raft ports must be free while it joins")

    func confirmReach(of body: [UInt8]) async throws {
        guard let request = JoinRequest(reading: body), let callback = request.callback else {
            return
        }
        let (address, own): (String, String) = (request.address, configuration.address)
        guard
            let port = try await onThreadOfItsOwn({
                try callback.closedPort(at: address, from: own)
            })
        else { return }
        throw StatusError(
            .badRequest,
            "\(configuration.name) cannot reach this node at \(address) on \(port); open that port,"
                + " or choose another address with --address or \"address\" in the configuration")
    }

    /// Certifies a newcomer. The certificate is handed out only when the cluster has written down
    /// that it did, so that it can be barred.
    func admit(
        _ request: JoinRequest, with shell: isolated DaemonShell, _ reply: @escaping Reply
    ) throws {
        guard let name = MachineName(request.name), IPv4Address(request.address) != nil else {
            throw Self.malformedJoin
        }
        let isSecret: (String) -> Bool = { Self.isEqualInConstantTime($0, request.tokenSecret) }
        let refusal = try shell.server.refusal(
            ofNewcomer: name, tokenID: request.tokenID, isTokenSecret: isSecret)
        if let refusal { throw refusal }
        let secret: JSON = try ServerCore.joinToken(
            request.tokenID, in: shell.core.store.snapshot, at: .now, isSecret)
        let token: Precondition = try shell.server.unchanged(tokenID: request.tokenID)
        let (tls, mesh): (String, [UInt8]) = (request.publicKeyPEM, request.meshPublicKey)
        let certificate: MachineCertificate
        let change: IdentityRequest
        if var profile = ServerCore.workerProfile(ofToken: secret) {
            guard let key = request.wireGuardKey, request.callback != nil else {
                throw Self.unfitWorker
            }
            (profile.address, profile.wireGuardKey) = (request.address, key)
            certificate = try shell.certify(
                .init(worker: name, publicKeyPEM: tls, meshPublicKey: mesh))
            change = .admitWorker(name, certificate.certified, profile, token: token)
        } else {
            guard let boxes = boxes(for: request.vaultKey, of: shell) else {
                throw Self.noAuthority
            }
            certificate = try shell.certify(
                .init(name: name, address: request.address, publicKeyPEM: tls, meshPublicKey: mesh))
            change = .admit(
                name, certificate.certified, vaultKey: request.vaultKey, boxes: boxes, token: token)
        }
        submit(change, to: shell, reply) { shell in
            shell.liveness.learn(certificate.mesh)
            shell.logger.info("admitted \(name)", metadata: ["address": "\(request.address)"])
            return try answer(certificate, of: shell)
        }
    }

    /// What opens each authority's vault for a machine with that key.
    private func boxes(
        for vaultKey: [UInt8], of shell: isolated DaemonShell
    ) -> [String: [UInt8]]? {
        guard let keyring = shell.core.identities.keyring else { return nil }
        var boxes: [String: [UInt8]] = [:]
        for authority in keyring.authorities {
            guard
                let box = authority.vault.box(
                    for: vaultKey, by: configuration.name, with: shell.vaultKey)
            else { return nil }
            boxes[authority.id] = box
        }
        return boxes
    }

    private func answer(
        _ certificate: MachineCertificate, of shell: isolated DaemonShell
    ) throws -> [UInt8] {
        let seeds = shell.core.gossip.sortedMembers
            .filter { $0.isLive && $0.certificate != nil }.map(IdentityDirectory.Seed.init)
        let answer = JoinAnswer(
            clusterID: clusterID, certificatePEM: certificate.certificatePEM,
            meshCertificate: certificate.mesh.encoded, authorities: shell.identity.authorities,
            generation: shell.identity.generation, seeds: seeds)
        return Array(try JSONEncoder().encode(answer))
    }

    /// Does not tell by its time how much of a secret was right.
    private static func isEqualInConstantTime(_ left: String, _ right: String) -> Bool {
        let left = Array(left.utf8)
        let right = Array(right.utf8)
        guard left.count == right.count else { return false }
        return zip(left, right).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }

    // MARK: Removal

    func remove(
        _ text: String, _ query: String, with shell: isolated DaemonShell,
        _ reply: @escaping Reply
    ) throws {
        guard let name = MachineName(text) else {
            throw StatusError(.badRequest, "\"\(text)\" is not a valid node name")
        }
        submit(.remove(name, evenIfAlive: query == "alive=true"), to: shell, reply) { shell in
            shell.logger.info("removed \(name) from the cluster")
            return Array("{}".utf8)
        }
    }

    // MARK: The keyring

    func keyring(of shell: isolated DaemonShell) throws -> [UInt8] {
        let report = KeyringReport(
            core: shell.core, wall: .now, storageKeys: shell.identity.storageKeys ?? .none)
        guard let json = report.json else { throw Self.noAuthority }
        return json.bytes
    }

    /// Makes a new authority, which the one before vouches for, and hands it to the cluster.
    func rotate(
        _ query: String, with shell: isolated DaemonShell, _ reply: @escaping Reply
    ) throws {
        let book = shell.core.identities
        let seconds = query.hasBytePrefix("keepOldSeconds=") ? Int64(query.dropFirstBytes(15)) : nil
        guard let seconds, (0...31_536_000).contains(seconds) else {
            throw StatusError(.badRequest, "keepOldSeconds must be 0 to 31536000")
        }
        guard let issuing = shell.issuing else { throw Self.noAuthority }
        var recipients: [MachineName: [UInt8]] = [:]
        for server in book.servers { recipients[server.name] = server.vaultKey }
        let fresh = try AuthoritySecrets.create(
            for: recipients, previous: issuing.secrets, at: .now)
        submit(.rotate(fresh.entry, keepOld: .seconds(seconds)), to: shell, reply) { shell in
            shell.logger.info("created CA \(fresh.entry.id)")
            return try keyring(of: shell)
        }
    }
}
