import Base
import Gossip
import Services

/// The proxy of `machine-1`, fed with rows.
enum SampleProxy {
    static func proxy(_ entries: [AssignmentEntry]) -> ServiceProxy {
        guard let pods = IPv4Network("10.244.0.0/16"), let services = IPv4Network("10.96.0.0/16")
        else { preconditionFailure("legal networks") }
        var proxy = ServiceProxy(
            configuration: ServiceProxy.Configuration(clusterCIDR: pods, serviceCIDR: services),
            machine: SampleZone.machine(1))
        for entry in entries { _ = proxy.update(entry) }
        return proxy
    }

    static func script(_ entries: [AssignmentEntry]) -> String { proxy(entries).rules.script }
}

extension ProxyRules {
    /// What the script adds to a map or set.
    func elements(_ name: String) -> [String] {
        let start = "add element ip podmesh \(name) { "
        guard let line = script.split(separator: "\n").first(where: { $0.hasPrefix(start) })
        else { return [] }
        return line.dropFirst(start.count).dropLast(2).split(separator: ", ").map(String.init)
    }

    /// The rules of one chain; nil where there is no such chain.
    func chain(_ name: String) -> [String]? {
        let lines = script.split(separator: "\n")
        guard let start = lines.firstIndex(of: "  chain \(name) {") else { return nil }
        return lines[(start + 1)...].prefix { $0 != "  }" }.map { String($0.dropFirst(4)) }
    }
}
