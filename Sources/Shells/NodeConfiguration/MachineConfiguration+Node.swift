import APISchema
import Base
package import Objects

extension MachineConfiguration {
    /// What the operator adds to this machine's Node object.
    package struct Registration: Sendable, Equatable {
        package var labels: [String: String] = [:]
        /// Applied only when the Node is created.
        package var taints: [Taint] = []
        package var externalAddress: String?
    }

    /// Further names and addresses at which clients reach this node's API.
    package var alternativeHosts: [String] {
        api.tlsSANs + (node.externalAddress.map { [$0] } ?? [])
    }

    mutating func readTLSSANs(_ section: ConfigurationReader) throws(ConfigurationError) {
        api.tlsSANs = try section.strings("tlsSANs").map { $0.lowercased() }
        try section.check("tlsSANs", api.tlsSANs.count <= 100, "must have at most 100 entries")
        for host in api.tlsSANs {
            try section.check(
                "tlsSANs", DNSName.isSubdomain(String(host.trimmingPrefix("*."))),
                "has \"\(host)\", which is no DNS name or IPv4 address")
        }
    }

    mutating func readNode(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("node") { section throws(ConfigurationError) in
            for text in try section.strings("labels") {
                let (key, value): (String, String) = try Self.pair(text, in: "labels", section)
                try section.check(
                    "labels", Node.mayLabelItself(key) && !Self.kubeletLabels.contains(key),
                    "has \(key), which is reserved; remove it, and use \"kubectl label node\"")
                node.labels[key] = value
            }
            for text in try section.strings("taints") { try readTaint(text, section) }
            let address: String = try section.string("externalAddress", or: "")
            try section.check(
                "externalAddress", IPv4Address(address) != nil, "must be an IPv4 address")
            node.externalAddress = address.isEmpty ? nil : address
        }
    }

    private static let kubeletLabels: [String] = ["hostname", "os", "arch"].flatMap {
        ["kubernetes.io/\($0)", "beta.kubernetes.io/\($0)"]
    }

    private mutating func readTaint(
        _ text: String, _ section: ConfigurationReader
    ) throws(ConfigurationError) {
        let head: String = String(text.prefix(beforeByte: ":"))
        let effect: String = String(text.dropFirstBytes(head.utf8.count + 1))
        try section.check(
            "taints", ["NoSchedule", "PreferNoSchedule", "NoExecute"].contains(effect),
            "has \"\(text)\", which must end in :NoSchedule, :PreferNoSchedule or :NoExecute")
        let (key, value): (String, String) = try Self.pair(head, in: "taints", section)
        try section.check(
            "taints", !node.taints.contains { $0.key == key && $0.effect == effect },
            "has \(key):\(effect) twice; remove one")
        node.taints.append(Taint(key: key, value: value, effect: effect))
    }

    /// Reads `KEY=VALUE` or `KEY`. What the API rejects would keep the node from registering.
    private static func pair(
        _ text: String, in field: String, _ section: ConfigurationReader
    ) throws(ConfigurationError) -> (String, String) {
        let key: String = String(text.prefix(beforeByte: "="))
        let value: String = String(text.dropFirstBytes(key.utf8.count + 1))
        let faults: [String] =
            StringFormat.qualifiedName.faults(of: key) + StringFormat.labelValue.faults(of: value)
        try section.check(field, faults.isEmpty, "has \"\(text)\": \(faults.first ?? "")")
        return (key, value)
    }
}
