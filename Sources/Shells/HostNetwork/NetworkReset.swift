import Glibc
import HostSystem
package import NodeConfiguration
import Services

/// Removes the interfaces, routes, rules and CNI files that a stopped daemon has left.
package enum NetworkReset {
    package static func run(_ configuration: MachineConfiguration) throws {
        var routes: RouteTable = RouteTable(address: configuration.address)
        try routes.load([])
        try RouteTable.run("ip", ["addr flush dev lo label \(RouteTable.probeLabel)"])
        var wireGuard: WireGuardDevice = WireGuardDevice(
            configuration: configuration, privateKey: [])
        try wireGuard.remove()
        let bridge: String = configuration.network.bridge
        if if_nametoindex(bridge) != 0 { try SystemCommand.run("ip", ["link", "delete", bridge]) }
        let address: String = configuration.api.virtualAddress
        if !address.isEmpty, let holder = try? MachineInterface(of: address) {
            try SystemCommand.run("ip", ["addr", "del", "\(address)/32", "dev", holder.name])
        }
        // Declaring a table first makes its deletion succeed where there is none.
        let script: String = ["ip podmesh", "ip \(PodTunnel.device)", "inet podmesh-policies"]
            .map { "table \($0)\ndelete table \($0)\n" }.joined()
        try Nftables.run(script + ConnectionSweep.removalScript + RehearsalRules.removal)
        try NodeDNS.reset()
        FirewallExceptions(configuration.network).remove()
        try Folder.remove(
            CNIConfiguration.path(in: configuration.network.cniConfigurationDirectory))
        try FileTree.remove(CNIConfiguration.addressDirectory)
        try Folder.remove(FormerNetwork.path)
    }
}
