import Base
import ClusterSetup
import Daemon
import Disk
import Foundation
import Gossip
import HostSystem
import Identity
import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import NodeConfiguration
import Objects
import OutboundHTTP
import PKI
import Raft
import Store
import StoreViews

/// Keeps what time outdates besides the node's own certificates: the installed kubeconfig, and the
/// gossip certificates of peers after a long time off.
struct CredentialWatch: Sendable {
    let shell: DaemonShell

    private static let period: Duration = .seconds(10)

    /// What a kubeconfig is made from.
    fileprivate struct Issuer: Sendable {
        let id: String
        let secrets: AuthoritySecrets
        let trustedPEM: String
        let otherNodes: [String]
    }

    func run() async {
        let log: ProblemLog = ProblemLog(shell.logger)
        // A forced rotation drops the kubeconfig's CA between two looks.
        var authorities: Set<String> = []
        // After a change of address, the kubeconfig is used as soon as the node is Ready.
        var earlyLooks: Int = 20
        while true {
            authorities.formUnion(await shell.identity.authorities.map(\.certificatePEM))
            earlyLooks -= 1
            let isEarly: Bool = earlyLooks > 0
            guard await Tick.wait(every: isEarly ? .milliseconds(100) : Self.period) else { return }
            if !isEarly { await fetchGossipCertificates() }
            guard let issuer = await shell.kubeconfigIssuer else { continue }
            earlyLooks = 0
            do {
                try await onThreadOfItsOwn { [authorities] in
                    try renewKubeconfig(issuer, Array(authorities))
                }
                log.report([])
            } catch {
                log.report(["cannot renew \(InstalledKubeconfig.path): \(error)"])
            }
        }
    }

    private func renewKubeconfig(_ issuer: Issuer, _ authorities: [String]) throws {
        let path: String = InstalledKubeconfig.path
        var status: stat = stat()
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return }
        let text: String = try SystemFile.text(of: path)
        guard var file = InstalledKubeconfig(text, issuedBy: authorities) else { return }
        let fresh: Kubeconfig = try Kubeconfig(
            ofAdministratorBy: issuer.secrets.authority(), trusting: issuer.trustedPEM,
            shell.configuration, at: .now)
        file.renew(with: fresh, by: issuer.id, at: .now)
        file.follow(shell.configuration, otherNodes: issuer.otherNodes)
        guard file.text != text else { return }
        let side: File = try File(opening: "\(path).new", O_WRONLY | O_CREAT | O_TRUNC)
        fchown(side.descriptor, status.st_uid, status.st_gid)
        fchmod(side.descriptor, status.st_mode & 0o777)
        try side.write(Array(file.text.utf8))
        try side.sync()
        try Folder.commit("\(path).new", to: path)
        shell.logger.info("renewed \(path)")
    }

    /// A peer that has renewed twice since cannot decrypt what this node sends it. The CA has
    /// signed what it responds, so the connection needs no trust, and nothing secret is sent.
    private func fetchGossipCertificates() async {
        guard await shell.isLeaderless,
            let context = try? NIOSSLContext(configuration: .trustingAnybody)
        else { return }
        var seeds: [GossipSeed] = await shell.identity.gossipSeeds(knowing: shell.peersFile.read())
            .filter { $0.name != shell.configuration.name && $0.certificate?.isWorker != true }
        let hasLostPeers: Bool = seeds.isEmpty
        if hasLostPeers { seeds = (try? await onThreadOfItsOwn { try storedServers() }) ?? [] }
        for seed in seeds.shuffled().prefix(3) {
            let client: HTTPClient = HTTPClient(
                target: .tls(
                    host: seed.address.ip, port: shell.configuration.api.port, context: context),
                timeout: .seconds(2), answerBytesMax: 4_096)
            guard let response = try? await client.request(.GET, ClusterRoutes.certificatePath),
                let fresh = try? GossipCertificate(decoding: response.body)
            else { continue }
            let found: GossipSeed = .init(
                name: seed.name, address: seed.address, certificate: fresh)
            shell.liveness.learn([found])
            if hasLostPeers { shell.deliver(.seeds([found])) }
        }
    }

    /// The first server has joined through nobody, so it has no others if `peers.json` is damaged.
    private func storedServers() throws -> [GossipSeed] {
        let own: MachineConfiguration = shell.configuration
        let keys: StorageKeys? = try IdentityDirectory(dataDirectory: own.dataDirectory).read()
            .storageKeys
        let nodes: [Node] = try StoredState.read(own.dataDirectory, keys: keys ?? .none).store
            .snapshot.all()
        return nodes.compactMap { node -> GossipSeed? in
            guard !node.isWorker, let name = MachineName(node.name), name != own.name,
                let address = node.internalAddress
            else { return nil }
            return GossipSeed(
                name: name, address: PeerAddress(ip: address, port: UInt16(own.mesh.port)))
        }
    }
}

extension DaemonShell {
    fileprivate var isLeaderless: Bool { core.upstream == nil }

    /// Nil while the Store may be outdated, or the clock is before the CA's creation.
    fileprivate var kubeconfigIssuer: CredentialWatch.Issuer? {
        guard core.currentRegistry != nil, let issuing, issuing.entry.createdAt <= .now else {
            return nil
        }
        return CredentialWatch.Issuer(
            id: issuing.entry.id, secrets: issuing.secrets, trustedPEM: identity.trustedPEM,
            otherNodes: core.gossip.sortedMembers
                .filter { $0.name != configuration.name && !$0.isWorker }.map(\.address.ip))
    }
}
