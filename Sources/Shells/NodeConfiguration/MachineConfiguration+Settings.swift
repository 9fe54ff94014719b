import Base
package import Objects

extension MachineConfiguration {
    /// The fields of this file that apply to the whole cluster.
    package var clusterSettings: [ClusterSettings.Field: String] {
        var fields: [ClusterSettings.Field: String] = addOns.traefikSettings
        fields.merge(backup.resticSettings) { $1 }
        fields[.loadBalancer] = loadBalancer.isEnabled?.description
        fields[.pool] = loadBalancer.addresses.joined(separator: ",")
        fields[.allNodeAddresses] = loadBalancer.usesAllNodeAddresses?.description
        fields[.traefik] = addOns.isTraefikEnabled?.description
        fields[.dnsHosts] = dns.hosts
        fields[.respread] = control.isRespreadEnabled?.description
        fields[.fenceWithOneVoter] = control.fencesWithOneVoter?.description
        fields[.denyExternalIPs] = control.deniesExternalIPs?.description
        return fields.filter { !$0.value.isEmpty }
    }

    mutating func readTraefik(_ reader: ConfigurationReader) throws(ConfigurationError) {
        var fields: [ClusterSettings.Field: String] = [:]
        try reader.section("traefik") { section throws(ConfigurationError) in
            fields[.traefikImage] = try section.string("image", or: "")
            let arguments: [String] = try section.strings("arguments")
            try section.check(
                "arguments",
                arguments.allSatisfy { $0.hasBytePrefix("--") && !$0.contains(where: \.isNewline) },
                "must list single lines of the form --NAME or --NAME=VALUE")
            fields[.traefikArguments] = arguments.joined(separator: "\n")
            fields[.traefikClientIP] = try section.bool("preserveClientIP")?.description
            fields[.traefikCRDs] = try section.bool("installCRDs")?.description
            try section.section("ports") { ports throws(ConfigurationError) in
                fields[.traefikPorts] = try Self.entryPoints(ports).joined(separator: ",")
            }
        }
        addOns.traefikSettings = fields.filter { !$0.value.isEmpty }
    }

    private static func entryPoints(_ ports: ConfigurationReader) throws(ConfigurationError)
        -> [String]
    {
        try ports.keys.map { name throws(ConfigurationError) in
            let text: String = try ports.string(name, or: "").uppercased()
            let port: TransportPort =
                TransportPort(text.containsBytes("/") ? "\(text)" : "\(text)/TCP")
                ?? TransportPort(0, "")
            try ports.check(
                name,
                DNSName.isSubdomain(name) && !name.containsBytes(".") && name.count <= 15
                    && name != "ping",
                "needs another name, of at most 15 lower-case letters, digits and dashes")
            try ports.check(
                name, port.number > 0 && ["TCP", "UDP"].contains(port.transport),
                "must be a port, such as 5432 or 53/UDP")
            return "\(name)=\(port)"
        }
    }
}
