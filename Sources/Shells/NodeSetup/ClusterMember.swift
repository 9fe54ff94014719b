import ClusterSetup
import Daemon
import DaemonProcess
import HTTP
import HostSystem
import JSON
import NIOHTTP1
import NodeConfiguration
import OutboundHTTP
import PKI

/// A node as `podmesh members` lists it.
struct ClusterMember: Sendable {
    let name: String
    let address: String?
    let status: String

    /// Fails when the daemon does not run.
    static func others(
        seenBy configuration: MachineConfiguration
    ) async throws(ShellError) -> [ClusterMember] {
        let bytes: [UInt8] = try await AdministrationClient(configuration: configuration)
            .get(ClusterRoutes.membersPath)
        // Gossip remembers a removed node for a while, but it has no role in Raft.
        return ((try? JSON(parsing: bytes))?.array ?? [])
            .filter { $0["isSelf"]?.bool != true && $0["role"]?.string != "" }
            .map {
                ClusterMember(
                    name: $0["name"]?.string ?? "", address: $0["address"]?.string,
                    status: $0["status"]?.string ?? "")
            }
    }

    /// Whether a peer rejects this node's certificate. It needs no running daemon.
    static func isRemoved(_ configuration: MachineConfiguration) async -> Bool {
        await responseCodes(ofPeersOf: configuration, to: "/api").contains(401)
    }

    /// What the peers that are reachable respond to a GET with this node's certificate. They are
    /// verified as on Raft's links, so with `update` a wrong clock does not hide them.
    static func responseCodes(
        ofPeersOf configuration: MachineConfiguration, and addresses: [String] = [],
        trusting update: TrustUpdate? = nil, to path: String
    ) async -> Set<Int> {
        let directory: String = configuration.dataDirectory
        guard let identity = try? IdentityDirectory(dataDirectory: directory).read(),
            let trust = try? MachineTrust(identity)
        else { return [] }
        if let update {
            trust.setSerials(revoked: update.revokedSerials, current: update.currentSerials)
        }
        let peers: [IdentityDirectory.Seed] =
            PeersFile(dataDirectory: directory).read() + identity.seeds
        return await withTaskGroup(of: Int?.self) { group in
            for address in Set(
                peers.filter { $0.name != identity.machine }.map(\.address) + addresses)
            {
                var client: HTTPClient = HTTPClient(
                    target: .tls(
                        host: address, port: configuration.api.port, context: trust.peerClient))
                client.verify = trust.verifyPeer
                group.addTask { [client] in try? await client.request(.GET, path).code }
            }
            var codes: Set<Int> = []
            for await case let code? in group { codes.insert(code) }
            return codes
        }
    }
}
