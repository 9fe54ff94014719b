import Base
import ClusterSetup
import DaemonProcess
import HTTP
import HostSystem
import Identity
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

    /// Whether a server rejects this node's certificate, and not for its dates. It needs no running
    /// daemon.
    static func isRemoved(_ configuration: MachineConfiguration, asking host: String? = nil) async
        -> Bool
    {
        let directory: IdentityDirectory = .init(dataDirectory: configuration.dataDirectory)
        guard let pem = try? directory.read().certificatePEM,
            let validity = CertificateValidity(pem: pem)
        else { return false }
        return await responses(ofServersOf: configuration, and: host.map { [$0] } ?? [], to: "/api")
            .contains {
                $0.code == 401 && validity.includes($0.date.flatMap(HTTPDate.time) ?? .now)
            }
    }

    /// What the servers that are reachable respond to a GET with this node's certificate. They are
    /// verified as on Raft's links, so with `update` a wrong clock does not hide them.
    static func responses(
        ofServersOf configuration: MachineConfiguration, and addresses: [String],
        trusting update: TrustUpdate? = nil, to path: String
    ) async -> [HTTPClient.Response] {
        let directory: String = configuration.dataDirectory
        guard let identity = try? IdentityDirectory(dataDirectory: directory).read(),
            let trust = try? MachineTrust(identity)
        else { return [] }
        if let update {
            trust.setSerials(revoked: update.revokedSerials, current: update.currentSerials)
        }
        let peers: [IdentityDirectory.Seed] =
            PeersFile(dataDirectory: directory).read() + identity.seeds
        return await withTaskGroup(of: HTTPClient.Response?.self) { group in
            for address in Set(
                peers.filter { $0.name != identity.machine && !$0.isWorker }.map(\.address)
                    + addresses)
            {
                var client: HTTPClient = HTTPClient(
                    target: .tls(
                        host: address, port: configuration.api.port, context: trust.peerClient))
                client.verify = trust.verifyPeer
                group.addTask { [client] in try? await client.request(.GET, path) }
            }
            var responses: [HTTPClient.Response] = []
            for await case let response? in group { responses.append(response) }
            return responses
        }
    }
}
