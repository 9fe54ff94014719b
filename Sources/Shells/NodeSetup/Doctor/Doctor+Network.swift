import Base
import Glibc
import Gossip
import HostFacts
import HostNetwork
import HostSystem
import JSON
import Kubelet
import NIOCore
import NodeConfiguration
import Services

/// The checks of this machine's own network.
extension Doctor {
    /// Names the option of `up` where there is no file to edit.
    private static func remedy(_ field: String, or flag: String? = nil, _ value: String) -> String {
        let path: String = NodeUp.configurationPath
        guard let flag, access(path, F_OK) != 0 else {
            return "in \(path), set \(field) to \(value)"
        }
        return "to your \"podmesh up\" line, add \(flag) and \(value)"
    }

    var network: [HostProblem] {
        let links: [HostLink] = (try? HostLink.all()) ?? []
        guard let link = links.first(where: { $0.addresses.contains(configuration.address) }) else {
            return [
                HostProblem(
                    "no interface has the address \(configuration.address)",
                    fix: Self.remedy("address", or: "--address", "one that \"ip -4 address\" lists")
                        + "; restart the daemon if it runs")
            ]
        }
        var problems: [HostProblem] = []
        if link.mtu < configuration.network.mtu {
            problems.append(
                HostProblem(
                    "\(link.name) has an MTU of \(link.mtu), less than that of Pods",
                    fix: Self.remedy("network.mtu", "\(link.mtu)")))
        }
        let ranges: [(field: String, flag: String, text: String)] = [
            ("network.podCIDR", "--cluster-cidr", configuration.network.podCIDR),
            ("network.serviceCIDR", "--service-cidr", configuration.network.serviceCIDR),
        ]
        for (field, flag, text) in ranges {
            guard let range = IPv4Network(text), let address = IPv4Address(configuration.address),
                range.contains(address)
            else { continue }
            // A joining node cannot choose the ranges.
            let fix: String =
                server == nil
                ? Self.remedy(field, or: flag, "an unused range")
                : Self.remedy("address", or: "--address", "an address outside of it")
            problems.append(HostProblem("this machine's address is within \(text)", fix: fix))
        }
        return problems
    }

    /// A Pod tries a name with fewer than five dots in each of the host's search domains first.
    var searchDomains: [HostProblem] {
        DNSConfiguration.machine().searches.filter { domain in
            let name: String = "podmesh-\(UInt32.random(in: 0 ... .max)).example.com.\(domain)."
            return (try? SystemCommand.run("getent", ["ahostsv4", "--", name], limit: .seconds(2)))
                != nil
        }.map {
            HostProblem(
                "the search domain \($0) has a wildcard record, which captures Pods' lookups of "
                    + "names such as example.com",
                fix: "remove the wildcard, or the domain from the search line of /etc/resolv.conf",
                isError: false)
        }
    }

    /// Lets `nft` and the kernel validate the rules of a Service that uses every feature.
    var nftables: [HostProblem] {
        guard Programs.path(of: "nft") != nil,
            let pods = IPv4Network(configuration.network.podCIDR),
            let services = IPv4Network(configuration.network.serviceCIDR)
        else { return [] }
        var proxy: ServiceProxy = ServiceProxy(
            configuration: .init(clusterCIDR: pods, serviceCIDR: services),
            machine: configuration.name)
        for (number, affinity) in [(1, nil), (2, 60)] as [(UInt16, Int32?)] {
            let service: ServiceAssignment = ServiceAssignment(
                clusterIP: "192.0.2.\(number)",
                ports: [.init(name: "", port: 80, nodePort: affinity == nil ? 0 : 30_000)],
                clientIPAffinitySeconds: affinity,
                manualEndpoints: [.init(address: "192.0.2.9", ports: [.init(name: "", number: 80)])]
            )
            _ = proxy.update(
                AssignmentEntry(
                    key: .service("", "\(number)"), revision: 1, value: .service(service)))
        }
        do throws(ShellError) {
            try SystemCommand.run("nft", ["--check", "--file", "-"], input: proxy.rules.script)
            return dnsRules
        } catch {
            return [
                HostProblem(
                    "nft rejects Service rules: \((error.underlying ?? "").prefix { $0 != "\n" })",
                    fix: "modprobe --all nf_tables nft_nat nft_masq nft_numgen nft_fib_ipv4")
            ]
        }
    }

    private var dnsRules: [HostProblem] {
        let script: DNSRedirectScript = DNSRedirectScript(
            address: configuration.address, port: NodeDNS.internalPorts.lowerBound,
            podCIDR: configuration.network.podCIDR)
        for servesOthers in configuration.dns.port == 53 ? [false, true] : [false] {
            do throws(ShellError) {
                try SystemCommand.run(
                    "nft", ["--check", "--file", "-"],
                    input: script.text(servesOthers: servesOthers))
            } catch {
                let rules: String = servesOthers ? "DNS rules for outside clients" : "DNS rules"
                return [
                    HostProblem(
                        "nft rejects \(rules): \((error.underlying ?? "").prefix { $0 != "\n" })",
                        fix: "modprobe --all nft_nat nft_socket", isError: !servesOthers)
                ]
            }
        }
        return []
    }

    // MARK: Ports

    private var listeners: [(port: Int, transport: String, field: String)] {
        [
            (configuration.api.port, "tcp", "api.port"),
            (configuration.mesh.port, "udp", "mesh.port"),
            (configuration.raft.port, "tcp", "raft.port"),
        ]
    }

    var ports: [HostProblem] {
        // The daemon does not bind port 53, so that it can share it with a host resolver.
        let transports: [String] = configuration.dns.port == 53 ? [] : ["tcp", "udp"]
        let dns: [(port: Int, transport: String, field: String)] = transports.map {
            (configuration.dns.port, $0, "dns.port")
        }
        return (listeners + dns).filter { isTaken($0.port, isStream: $0.transport == "tcp") }.map {
            HostProblem(
                "\($0.transport) port \($0.port) (\($0.field)) is in use",
                fix: "stop the program that \"ss -lnp --\($0.transport) sport = \($0.port)\" shows")
        }
    }

    private func isTaken(_ port: Int, isStream: Bool) -> Bool {
        let descriptor: Int32 = socket(
            AF_INET, Int32((isStream ? SOCK_STREAM : SOCK_DGRAM).rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        // Connections that are closing do not count.
        var reuses: Int32 = isStream ? 1 : 0
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &reuses, 4)
        let address: SocketAddress? = try? SocketAddress(
            ipAddress: configuration.address, port: port)
        return address?.withSockAddr {
            bind(descriptor, $0, socklen_t($1)) != 0 && errno == EADDRINUSE
        }
            ?? false
    }

    // MARK: Firewalls

    /// The daemon lets Pod traffic through by itself, but opens no port to other machines.
    func firewall(hasPeers: Bool) -> [HostProblem] {
        let interface: MachineInterface? = try? MachineInterface(of: configuration.address)
        let subnet: String = interface?.segment.description ?? configuration.address
        let message: String = "blocks the other nodes"
        var problems: [HostProblem] = []
        if let status = try? SystemCommand.run("env", ["LC_ALL=C", "ufw", "status"]),
            status.hasBytePrefix("Status: active")
        {
            let rules: [Substring] = status.splitBytes(separator: "\n").filter {
                $0.contains("ALLOW")
            }
            let network: MachineConfiguration.Network = configuration.network
            let ports: [Int] =
                listeners.map(\.port) + (network.isEncrypted ? [network.wireGuardPort] : [])
            let isOpen: Bool = ports.allSatisfy { port in
                rules.contains { $0.hasBytePrefix("Anywhere") || $0.contains("\(port)") }
            }
            if !isOpen {
                problems.append(
                    HostProblem(
                        "ufw \(message)", fix: "ufw allow from \(subnet)", isError: hasPeers))
            }
        }
        if FirewallExceptions.hasFirewalld,
            (try? SystemCommand.run("firewall-cmd", ["--zone=trusted", "--query-source=\(subnet)"]))
                == nil
        {
            problems.append(
                HostProblem(
                    "firewalld may block the other nodes",
                    fix: "firewall-cmd --permanent --zone=trusted --add-source=\(subnet) && "
                        + "firewall-cmd --reload", isError: false))
        }
        return problems + droppingChains
    }

    /// Those of an administrator's own nftables rules; iptables' are in the table `ip filter`.
    private var droppingChains: [HostProblem] {
        let listing: String = (try? SystemCommand.run("nft", ["--json", "list", "chains"])) ?? ""
        let items: [JSON] = (try? JSON(parsing: Array(listing.utf8)))?["nftables"]?.array ?? []
        return items.compactMap { item in
            func text(_ name: String) -> String { item["chain"]?[name]?.string ?? "" }
            let table: String = "\(text("family")) \(text("table"))"
            guard text("hook") == "forward", text("policy") == "drop", table != "ip filter",
                text("family") != "ip6"
            else { return nil }
            let commands: [String] = ["saddr", "daddr"].map {
                "nft insert rule \(table) \(text("name")) ip \($0) "
                    + "\(configuration.network.podCIDR) accept"
            }
            return HostProblem(
                "the table \(table) drops forwarded packets by default, perhaps those of Pods",
                fix: commands.joined(separator: " && "), isError: false)
        }
    }
}
