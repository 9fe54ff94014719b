import Base
import Foundation
import HostSystem
import JSON

/// Runs the CNI plugin `portmap` again for Pods whose iptables rules a firewall has flushed. The
/// runtime calls it only once for a sandbox, and keeps the arguments in libcni's cache.
struct HostPortRules {
    /// An entry of that cache.
    private struct Sandbox {
        let id: String
        let address: String
        /// The plugin's input.
        let request: JSON

        init?(_ entry: JSON) {
            guard let id = entry["containerId"]?.string, let result = entry["result"],
                let mappings = entry["capabilityArgs"]?["portMappings"],
                mappings.array?.isEmpty == false,
                let range = result["ips"]?.array?.first?["address"]?.string
            else { return nil }
            (self.id, address) = (id, String(range.prefix(beforeByte: "/")))
            request = [
                "cniVersion": "0.4.0", "name": "podmesh", "type": "portmap",
                "runtimeConfig": ["portMappings": mappings], "prevResult": result,
            ]
        }

        /// The cache outlives a reboot, and the record of the address does not.
        var isLive: Bool {
            let path: String = "\(CNIConfiguration.addressDirectory)/podmesh/\(address)"
            return (try? SystemFile.text(of: path))?.hasBytePrefix(id) == true
        }
    }

    private static let cache: String = "/var/lib/cni/results"

    private let pluginDirectory: String
    /// The runtime may have been removing one of these meanwhile, which would leave its rules.
    private var restored: [String: Sandbox] = [:]

    init(pluginDirectory: String?) { self.pluginDirectory = pluginDirectory ?? "/opt/cni/bin" }

    mutating func restore() throws(ShellError) {
        for sandbox in restored.values where !sandbox.isLive {
            restored[sandbox.id] = nil
            try run("DEL", for: sandbox)
        }
        let sandboxes: [Sandbox] = ((try? Folder.list(Self.cache)) ?? [])
            .filter { $0.hasBytePrefix("podmesh-") }
            .compactMap { try? Sandbox(JSON(parsing: SystemFile.bytes(of: "\(Self.cache)/\($0)"))) }
            .filter(\.isLive)
        guard !sandboxes.isEmpty else { return }
        let rules: String = try SystemCommand.run("iptables", ["--wait", "-t", "nat", "-S"])
        let isHooked: Bool = rules.splitBytes(separator: "\n").contains {
            $0.hasBytePrefix("-A PREROUTING ") && $0.hasByteSuffix(" CNI-HOSTPORT-DNAT")
        }
        for sandbox in sandboxes where !isHooked || !rules.contains(sandbox.id) {
            restored[sandbox.id] = sandbox
            try run("ADD", for: sandbox)
        }
    }

    /// The plugin demands a network namespace, and does not enter it.
    private func run(_ command: String, for sandbox: Sandbox) throws(ShellError) {
        try SystemCommand.run(
            "env",
            [
                "CNI_COMMAND=\(command)", "CNI_CONTAINERID=\(sandbox.id)", "CNI_IFNAME=eth0",
                "CNI_NETNS=/proc/self/ns/net", "CNI_NETNS_OVERRIDE=1",
                "CNI_PATH=\(pluginDirectory)", "\(pluginDirectory)/portmap",
            ], input: String(decoding: sandbox.request.bytes, as: UTF8.self))
    }
}
