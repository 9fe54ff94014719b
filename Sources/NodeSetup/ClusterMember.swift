import ClusterSetup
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
        let directory: String = configuration.dataDirectory
        guard let identity = try? IdentityDirectory(dataDirectory: directory).read(),
            let trust = try? MachineTrust(identity)
        else { return false }
        for peer in PeersFile(dataDirectory: directory).read() + identity.seeds
        where peer.name != identity.machine {
            let client: HTTPClient = HTTPClient(
                target: .tls(
                    host: peer.address, port: configuration.api.port, context: trust.peerClient))
            let response: HTTPClient.Response? = try? await client.request(.GET, "/api")
            if response?.code == 401 { return true }
        }
        return false
    }
}
