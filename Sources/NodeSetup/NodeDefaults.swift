import Base
import Foundation
package import HostSystem
import JSON
import NodeConfiguration

/// The configuration that `podmesh up` writes on a machine that has none.
package struct NodeDefaults: Sendable {
    package var name: String?
    package var address: String?
    package var isPatient: Bool = false
    package var neverVotes: Bool = false
    package var tlsSANs: [String] = []
    package var labels: [String] = []
    package var taints: [String] = []
    package var externalAddress: String?

    package init(name: String? = nil, address: String? = nil, isPatient: Bool = false) {
        self.name = name
        self.address = address
        self.isPatient = isPatient
    }

    var isEmpty: Bool { name == nil && address == nil && !isPatient && optionalSections.isEmpty }

    private var optionalSections: String {
        // As in k3s, a flag may list several values.
        func field(_ name: String, _ values: [String]) -> String {
            let list: [JSON] = values.flatMap { $0.splitBytes(separator: ",") }.map {
                .string("\($0)")
            }
            return list.isEmpty ? "" : "    \(name): \(JSON.array(list).text)\n"
        }
        let external: String? = externalAddress.map {
            "    externalAddress: \(JSON.string($0).text)\n"
        }
        let api: String = field("tlsSANs", tlsSANs)
        let node: String = field("labels", labels) + field("taints", taints) + (external ?? "")
        let raft: String = neverVotes ? "raft:\n    neverVote: true\n" : ""
        return (api.isEmpty ? "" : "api:\n\(api)") + (node.isEmpty ? "" : "node:\n\(node)") + raft
    }

    /// For this machine.
    func text() throws(ShellError) -> String {
        try text(
            hostName: (try? SystemFile.text(of: "/proc/sys/kernel/hostname")) ?? "",
            links: HostLink.all(),
            routes: SystemCommand.run("ip", ["-json", "-4", "route", "show", "default"]))
    }

    /// - Parameter routes: what `ip -json route show default` prints, the preferred route first.
    package func text(
        hostName: String, links: [HostLink], routes: String
    ) throws(ShellError) -> String {
        let route: JSON? = (try? JSON(parsing: Array(routes.utf8)))?[0]
        let device: String? = (route?["dev"] ?? route?["nexthops"]?[0]?["dev"])?.string
        let chosen: String? =
            address ?? route?["prefsrc"]?.string
            ?? links.first { $0.name == device }?.addresses.first
        guard let chosen else {
            throw ShellError(
                .badRequest, "choose this node's address",
                underlying: "there is no IPv4 default route; give the address with --address")
        }
        let host: String = hostName.trimmingCharacters(in: .whitespacesAndNewlines).lowercased()
        // Peers need not have this machine's jumbo frames.
        let mtu: Int = min(1_500, links.first { $0.addresses.contains(chosen) }?.mtu ?? 1_500)
        return """
            # Written by "podmesh up". After a change, run "systemctl restart podmesh".
            name: \(JSON.string(name ?? host).text)
            address: \(JSON.string(chosen).text)
            failureDetection: \(isPatient ? "patient" : "fast")
            containerRuntime:
                endpoint: \(MachineConfiguration.ownContainerdSocket)
            network:
                mtu: \(mtu)
                cniConfigurationDirectory: /etc/podmesh/cni
            \(optionalSections)
            """
    }
}

/// A network interface with its IPv4 addresses.
package struct HostLink: Sendable {
    package let name: String
    package let mtu: Int
    package let addresses: [String]

    package init(name: String, mtu: Int, addresses: [String]) {
        self.name = name
        self.mtu = mtu
        self.addresses = addresses
    }

    static func all() throws(ShellError) -> [HostLink] {
        let listing: String = try SystemCommand.run("ip", ["-json", "-4", "address", "show"])
        return ((try? JSON(parsing: Array(listing.utf8)))?.array ?? []).map { link in
            HostLink(
                name: link["ifname"]?.string ?? "", mtu: Int(link["mtu"]?.integer ?? 1_500),
                addresses: (link["addr_info"]?.array ?? []).compactMap { $0["local"]?.string })
        }
    }
}
