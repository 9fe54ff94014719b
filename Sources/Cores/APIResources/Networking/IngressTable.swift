import APISchema
import Base
import JSON

/// The rows of `kubectl get ingresses`.
enum IngressTable {
    static let columns = [
        TableColumn.name,
        TableColumn("Class", "The class of Ingress."),
        TableColumn("Hosts", "Hosts whose requests it takes."),
        TableColumn("Address", "Where it can be reached."),
        TableColumn("Ports", "Ports on which it can be reached."),
        TableColumn.age,
    ]

    @Sendable static func cells(_ document: JSON, _ now: WallTime) -> [JSON] {
        let spec = document["spec"] ?? [:]
        let addresses = (document["status"]?["loadBalancer"] ?? [:]).list("ingress")
            .map { $0.text("ip").isEmpty ? $0.text("hostname") : $0.text("ip") }
        return [
            document.name, spec.text("ingressClassName").orNone,
            .string(hosts(spec.list("rules"))),
            .string(Set(addresses).sorted().joined(separator: ",")),
            spec.list("tls").isEmpty ? "80" : "80, 443", document.age(at: now),
        ]
    }

    /// The first three hosts, and how many more rules there are when some follow.
    private static func hosts(_ rules: [JSON]) -> String {
        var hosts: [String] = []
        for rule in rules {
            guard hosts.count < 3 else {
                return "\(hosts.joined(separator: ",")) + \(rules.count - 3) more..."
            }
            if !rule.text("host").isEmpty { hosts.append(rule.text("host")) }
        }
        return hosts.isEmpty ? "*" : hosts.joined(separator: ",")
    }
}
