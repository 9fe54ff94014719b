import Base
import Foundation
import HostSystem
import NodeConfiguration

/// The settings of earlier daemons since the machine booted, whose traces the kernel still has.
struct FormerNetwork: Codable, Sendable {
    /// Pods that were started then still send their DNS queries to these.
    private(set) var addresses: [String]
    private var virtualAddress: String
    private var bridge: String
    private var podCIDR: String

    static let path: String = "/run/podmesh-network.json"

    static var recorded: FormerNetwork? {
        try? JSONDecoder().decode(Self.self, from: Data(SystemFile.bytes(of: path)))
    }

    /// Removes or renames what the configuration no longer asks for, and records it.
    static func replace(with node: MachineConfiguration) throws(ShellError) {
        // A daemon on loopback, such as a benchmark's, may run beside the machine's real one.
        guard !node.address.hasBytePrefix("127.") else { return }
        let former: FormerNetwork? = recorded
        try former?.withdraw(for: node)
        let next: FormerNetwork = FormerNetwork(
            addresses: Set((former?.addresses ?? []) + [node.address]).sorted(),
            virtualAddress: node.api.virtualAddress, bridge: node.network.bridge,
            podCIDR: node.network.podCIDR)
        try File(opening: path, O_WRONLY | O_CREAT | O_TRUNC)
            .write(Array((try? JSONEncoder().encode(next)) ?? Data()))
    }

    private func withdraw(for node: MachineConfiguration) throws(ShellError) {
        if ![node.api.virtualAddress, node.address, ""].contains(virtualAddress),
            let holder = try? MachineInterface(of: virtualAddress)
        {
            try RouteTable.run("ip", ["addr del \(virtualAddress)/32 dev \(holder.name)"])
        }
        var old: MachineConfiguration.Network = node.network
        (old.bridge, old.podCIDR) = (bridge, podCIDR)
        if old != node.network { FirewallExceptions(old).remove() }
        let new: String = node.network.bridge
        guard if_nametoindex(bridge) != 0, if_nametoindex(new) == 0 else { return }
        try SystemCommand.run("ip", ["link", "set", "dev", bridge, "down"])
        try SystemCommand.run("ip", ["link", "set", "dev", bridge, "name", new, "up"])
    }
}
