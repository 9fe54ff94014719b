import Base
import Glibc
import HostSystem
package import NodeConfiguration

/// Lets Pod traffic through host firewalls that drop by default: ufw, Docker and firewalld.
///
/// A packet must pass every table, so podmesh's own cannot overrule them, and NetworkPolicies still
/// apply. The ports between nodes are the administrator's to open; `podmesh doctor` says how.
package struct FirewallExceptions: Sendable {
    private let podCIDR: String
    private let bridge: String

    private static let hooks: [String] = ["INPUT", "FORWARD"]

    package init(_ network: MachineConfiguration.Network) {
        podCIDR = network.podCIDR
        bridge = network.bridge
    }

    /// For `iptables-restore --noflush`, given what `iptables --list-rules` prints. Nil if no
    /// firewall is in the way, or the exceptions are there.
    package func script(given listing: String) -> String? {
        let lines: [Substring] = listing.splitBytes(separator: "\n")
        let rules: [String: [String]] = [
            "INPUT": [bridge, PodTunnel.device, WireGuardRules.device].map {
                "-i \($0) -s \(podCIDR)"
            },
            "FORWARD": [
                "-s \(podCIDR)", "-d \(podCIDR)",
                // Services whose endpoints are no Pods.
                "-m mark --mark 0x4000/0x4000", "-m conntrack --ctstate RELATED,ESTABLISHED",
            ],
        ]
        let commands: [String] = Self.hooks.flatMap { hook -> [String] in
            let chain: String = "PODMESH-\(hook)"
            let isDropping: Bool = lines.contains { line in
                line == "-P \(hook) DROP"
                    || line.hasBytePrefix("-A \(hook) -j REJECT") || line == "-A \(hook) -j DROP"
            }
            let isLinked: Bool = lines.contains("-A \(hook) -j \(chain)")
            guard isDropping,
                !isLinked || !lines.contains(where: { $0.hasBytePrefix("-A \(chain) ") })
            else { return [] }
            return [":\(chain) - [0:0]"] + (rules[hook] ?? []).map { "-A \(chain) \($0) -j ACCEPT" }
                + (isLinked ? [] : ["-I \(hook) -j \(chain)"])
        }
        return commands.isEmpty
            ? nil : (["*filter"] + commands + ["COMMIT", ""]).joined(separator: "\n")
    }

    /// Adds what is missing: firewalls drop foreign rules when they reload.
    func restore() throws(ShellError) {
        if Programs.path(of: "iptables") != nil,
            let script = script(
                given: try SystemCommand.run("iptables", ["--wait", "--list-rules"]))
        {
            try SystemCommand.run("iptables-restore", ["--wait", "--noflush"], input: script)
        }
        guard Self.hasFirewalld else { return }
        try SystemCommand.run("firewall-cmd", ["--zone=trusted", "--add-source=\(podCIDR)"])
    }

    /// What is not there is no failure.
    func remove() {
        for hook in Self.hooks {
            let chain: String = "PODMESH-\(hook)"
            for arguments in [["-D", hook, "-j", chain], ["-F", chain], ["-X", chain]] {
                _ = try? SystemCommand.run("iptables", ["--wait"] + arguments)
            }
        }
        guard Self.hasFirewalld else { return }
        _ = try? SystemCommand.run(
            "firewall-cmd", ["--zone=trusted", "--remove-source=\(podCIDR)"])
    }

    package static var hasFirewalld: Bool {
        access("/run/firewalld", F_OK) == 0
            && (try? SystemCommand.run("firewall-cmd", ["--state"])) != nil
    }
}
