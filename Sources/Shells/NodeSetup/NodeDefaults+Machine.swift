import Base
import ClusterSetup
import Foundation
import HostSystem
import Identity
import JSON
import NIOCore
import NodeConfiguration
import PKI

extension NodeDefaults.Surroundings {
    /// Of this machine.
    ///
    /// - Parameter join: through which it is about to join.
    init(joining join: ClusterJoin? = nil) async throws {
        let path: String = NodeUp.configurationPath
        let links: [HostLink] = try HostLink.all()
        try Self.requireForeign(join?.host, links)
        let network: ClusterNetwork? = try await join?.network()
        try Self.requireForeign(network?.address, links)
        self.init(
            hostName: (try? SystemFile.text(of: "/proc/sys/kernel/hostname")) ?? "",
            links: links, routes: try Self.routes(to: network?.address ?? join?.host))
        ranges = network.map { ($0.podCIDR, $0.serviceCIDR) }
        guard access(path, F_OK) == 0 else { return }
        file = (try SystemFile.text(of: path), try MachineConfiguration.fields(in: path))
        stored = try MachineConfiguration.defaults(for: path)
        let alone: MachineConfiguration? = try? MachineConfiguration(
            yaml: file?.text ?? "", file: path)
        isEstablished = alone.map { access("\($0.dataDirectory)/lock", F_OK) == 0 } ?? false
    }

    /// VMs behind NAT, as in VirtualBox, all have the same address on their default route.
    private static func requireForeign(_ server: String?, _ links: [HostLink]) throws {
        guard let server, !server.hasBytePrefix("127."),
            links.contains(where: { $0.addresses.contains(server) })
        else { return }
        throw SetupError(
            "this machine has the address \(server), as does the node to join through; there, set "
                + "address in \(NodeUp.configurationPath) to one in a network of both, restart the "
                + "daemon, and get a new token: \(TokenAdvice.text())")
    }

    private static func routes(to host: String?) throws -> String {
        let address: String? = host.flatMap {
            try? SocketAddress.makeAddressResolvingHost($0, port: 0).ipAddress
        }
        if let address, IPv4Address(address) != nil, !address.hasBytePrefix("127.") {
            return try SystemCommand.run("ip", ["-json", "-4", "route", "get", address])
        }
        return try SystemCommand.run("ip", ["-json", "-4", "route", "show", "default"])
    }
}

extension MachineConfiguration {
    /// That of this machine if it is in a cluster. `up` then changes none of it.
    static func ofMember() throws -> MachineConfiguration? {
        let path: String = NodeUp.configurationPath
        let directory: String =
            try fields(in: path)["dataDirectory"]?.string ?? defaultDataDirectory
        guard access(path, F_OK) == 0, IdentityDirectory(dataDirectory: directory).exists else {
            return nil
        }
        return try MachineConfiguration(contentsOf: path)
    }
}
