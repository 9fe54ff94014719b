import Base
import Objects

extension MachineConfiguration {
    mutating func readNetwork(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("network") { section throws(ConfigurationError) in
            network.podCIDR = try section.string("podCIDR", or: network.podCIDR)
            try section.check(
                "podCIDR", IPv4Network(network.podCIDR) != nil, "must be an IPv4 network")
            network.serviceCIDR = try section.string("serviceCIDR", or: network.serviceCIDR)
            try section.check(
                "serviceCIDR", IPv4Network(network.serviceCIDR) != nil,
                "must be an IPv4 network")
            network.bridge = try section.string("bridge", or: network.bridge)
            try section.check(
                "bridge", (1...15).contains(network.bridge.utf8.count),
                "must be an interface name of at most 15 characters")
            network.cniConfigurationDirectory = try section.string(
                "cniConfigurationDirectory", or: network.cniConfigurationDirectory)
            network.mtu = try section.integer("mtu", or: network.mtu, in: 576...65_535)
            network.alwaysTunnel = try section.bool("alwaysTunnel", or: network.alwaysTunnel)
            let encryption: String = try section.string("encryption", or: "none")
            try section.check(
                "encryption", ["none", "wireguard"].contains(encryption),
                "must be none or wireguard")
            network.isEncrypted = encryption == "wireguard"
            network.wireGuardPort = try section.integer(
                "wireGuardPort", or: network.wireGuardPort, in: 1...65_535)
        }
    }

    mutating func readDNS(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("dns") { section throws(ConfigurationError) in
            dns.port = try section.integer("port", or: dns.port, in: 1...65_535)
            dns.clusterDomain = try section.string("clusterDomain", or: dns.clusterDomain)
            try section.check(
                "clusterDomain", DNSName.isSubdomain(dns.clusterDomain), "must be a DNS name")
            dns.upstream = try section.strings("upstream")
            try section.check(
                "upstream", dns.upstream.allSatisfy { IPv4Address($0) != nil },
                "must be a list of IPv4 addresses")
            try section.section("stubDomains") { stubs throws(ConfigurationError) in
                for domain in stubs.keys { try readStubDomain(domain, stubs) }
            }
            try section.section("hosts") { hosts throws(ConfigurationError) in
                try readHosts(hosts)
            }
            try section.check(
                "hosts", dns.hosts.utf8.count <= FixedNames.bytesMax,
                "must have at most \(FixedNames.bytesMax) bytes; use dns.stubDomains for more")
            let clients: [IPv4Network?] = try section.strings("forwardFor").map { IPv4Network($0) }
            try section.check(
                "forwardFor", !clients.contains(nil),
                "must be a list of IPv4 networks, such as 192.0.2.0/24")
            if section.keys.contains("forwardFor") { dns.forwardFor = clients.compactMap { $0 } }
            dns.cacheMegabytes = try section.integer(
                "cacheMegabytes", or: dns.cacheMegabytes, in: 0...1_024)
        }
    }

    private mutating func readHosts(_ hosts: ConfigurationReader) throws(ConfigurationError) {
        let lines: [String] = try hosts.keys.map { key throws(ConfigurationError) in
            let words: [String] = try [key] + hosts.stringOrStrings(key)
            try hosts.check(
                key, words.allSatisfy { !$0.isEmpty && $0.utf8.allSatisfy { $0 > 32 } },
                "must have no spaces or blank values; write several addresses as a list")
            return words.joined(separator: " ")
        }
        dns.hosts = lines.sorted().joined(separator: "\n")
        let problems: [String: String] = FixedNames(dns.hosts).problems
        for key in hosts.keys {
            let name: String = FixedNames.normalized(key[...])
            try hosts.check(key, problems[name] == nil, problems[name] ?? "")
            try hosts.check(
                key, !".\(name)".hasByteSuffix(".\(dns.clusterDomain)"),
                "must be outside of dns.clusterDomain; use a Service of type ExternalName there")
        }
    }

    private mutating func readStubDomain(
        _ key: String, _ stubs: ConfigurationReader
    ) throws(ConfigurationError) {
        let domain: String = (key.hasByteSuffix(".") ? String(key.dropLastBytes()) : key)
            .lowercased()
        let servers: [String] = try stubs.strings(key)
        try stubs.check(key, DNSName.isSubdomain(domain), "must have a DNS name as its key")
        try stubs.check(
            key, !".\(domain)".hasByteSuffix(".\(dns.clusterDomain)"),
            "must be outside of dns.clusterDomain")
        try stubs.check(
            key, !servers.isEmpty && servers.allSatisfy { IPv4Address($0) != nil },
            "must be a list of IPv4 addresses")
        dns.stubDomains[domain] = servers
    }

    mutating func readLoadBalancer(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("loadBalancer") { section throws(ConfigurationError) in
            loadBalancer.isEnabled = try section.bool("enabled")
            loadBalancer.usesAllNodeAddresses = try section.bool("allNodeAddresses")
            loadBalancer.addresses = try section.strings("addresses")
            let pool: AddressPool? = AddressPool(loadBalancer.addresses)
            try section.check(
                "addresses", pool != nil,
                "must list at most \(AddressPool.sizeMax) IPv4 addresses, in the forms 192.0.2.1, "
                    + "192.0.2.1-192.0.2.9 or 192.0.2.16/28")
            let networks: [IPv4Network] = [
                "\(address)/32", "\(api.virtualAddress)/32", network.podCIDR, network.serviceCIDR,
            ].compactMap { IPv4Network($0) }
            let taken: IPv4Address? = pool?.addresses.first { address in
                networks.contains { $0.contains(address) }
            }
            try section.check(
                "addresses", taken == nil,
                "must not include \(taken?.description ?? ""), which belongs to address, "
                    + "api.virtualAddress, network.podCIDR or network.serviceCIDR")
        }
    }
}
