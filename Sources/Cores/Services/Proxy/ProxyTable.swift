import Gossip

/// The Service rules in the kernel, and the changes that keep them current. An update looks only at
/// the Services that changed.
///
/// Invariant: loading ``rules`` gives the same table as loading every script of ``update(to:)`` in
/// order, apart from chains without rules.
package struct ProxyTable: Sendable {
    /// A port's wish for an address. The least one wins, since a key twice would void the whole
    /// script: users may name an external address twice, and a Service that was deleted may share
    /// its address with a new one for a moment.
    private struct Claim: Comparable {
        var kind: ProxiedPort.Frontend.Kind
        var service: AssignmentKey
        var port: Int

        static func < (left: Claim, right: Claim) -> Bool {
            (left.kind, left.service, left.port) < (right.kind, right.service, right.port)
        }
    }

    private var proxy: ServiceProxy
    /// Each with the number that names its chains.
    private var ports: [AssignmentKey: [(port: ProxiedPort, number: Int)]] = [:]
    /// By the key of the frontend.
    private var claims: [String: [Claim]] = [:]
    /// How many ports lead to each address.
    private var targets: [String: Int] = [:]
    private var healthChecks: [AssignmentKey: HealthCheck] = [:]
    /// Numbers are used again, because chains are emptied but never deleted.
    private var freeNumbers: [Int] = []
    private var numberCount: Int = 0

    package init(_ proxy: ServiceProxy) {
        self.proxy = proxy
        for key in proxy.services(changedSince: nil).sorted() {
            healthChecks[key] = proxy.healthCheck(of: key)
            set(proxy.ports(of: key), of: key)
        }
    }

    /// All rules, for a kernel whose state is unknown.
    package var rules: ProxyRules {
        let keys: [AssignmentKey] = ports.keys.sorted()
        return rules(
            contents(of: keys).script(in: proxy.configuration),
            keys.flatMap { ports[$0, default: []].map(\.port) })
    }

    /// Returns what the kernel must change, with an empty script for nothing, and the UDP targets
    /// of only the ports that have changed.
    package mutating func update(to newest: ServiceProxy) -> ProxyRules {
        var changes: [(key: AssignmentKey, ports: [ProxiedPort])] = []
        var touched: [ProxiedPort] = []
        var affected: Set<AssignmentKey> = []
        for key in newest.services(changedSince: proxy).sorted() {
            healthChecks[key] = newest.healthCheck(of: key)
            let old: [ProxiedPort] = ports[key, default: []].map(\.port)
            let new: [ProxiedPort] = newest.ports(of: key)
            guard old != new else { continue }
            changes.append((key, new))
            touched += old + new
            affected.insert(key)
        }
        proxy = newest
        for frontend in touched.flatMap(\.frontends) {
            affected.formUnion(claims[frontend.key, default: []].map(\.service))
        }
        let keys: [AssignmentKey] = affected.sorted()
        let addresses: Set<String> = Set(touched.flatMap(Self.addresses))
        let before: ProxyContents = contents(of: keys, among: addresses)
        for (key, new) in changes { set(new, of: key) }
        let after: ProxyContents = contents(of: keys, among: addresses)
        return rules(after.script(replacing: before), changes.flatMap(\.ports))
    }

    private func rules(_ script: String, _ ports: [ProxiedPort]) -> ProxyRules {
        ProxyRules(
            script: script, datagramTargets: DatagramTargets(ports),
            healthChecks: healthChecks.sorted { $0.key < $1.key }.map(\.value))
    }

    /// - Parameter addresses: the endpoints to include; nil for all.
    private func contents(of keys: [AssignmentKey], among addresses: Set<String>? = nil)
        -> ProxyContents
    {
        var contents: ProxyContents = ProxyContents()
        for key in keys {
            for (index, (port, number)) in ports[key, default: []].enumerated() {
                let granted: [ProxiedPort.Frontend] = port.frontends.filter {
                    claims[$0.key]?.min() == Claim(kind: $0.kind, service: key, port: index)
                }
                PortRules(port: port, number: number, configuration: proxy.configuration)
                    .add(granted, to: &contents)
            }
        }
        for address in addresses ?? Set(targets.keys) where targets[address] != nil {
            contents.add("\(address) . \(address)", to: .hairpins)
        }
        return contents
    }

    private mutating func set(_ new: [ProxiedPort], of key: AssignmentKey) {
        let old: [(port: ProxiedPort, number: Int)] = ports[key] ?? []
        for (port, _) in old {
            for frontend in port.frontends {
                claims[frontend.key]?.removeAll { $0.service == key }
                if claims[frontend.key]?.isEmpty == true { claims[frontend.key] = nil }
            }
            for address in Self.addresses(of: port) {
                targets[address] = targets[address].flatMap { $0 > 1 ? $0 - 1 : nil }
            }
        }
        freeNumbers += old.reversed().map(\.number)
        ports[key] = nil
        for (index, port) in new.enumerated() {
            for frontend in port.frontends {
                claims[frontend.key, default: []]
                    .append(Claim(kind: frontend.kind, service: key, port: index))
            }
            for address in Self.addresses(of: port) { targets[address, default: 0] += 1 }
            if freeNumbers.isEmpty { (freeNumbers, numberCount) = ([numberCount], numberCount + 1) }
            let number: Int = freeNumbers.removeLast()
            ports[key, default: []].append((port, number))
        }
    }

    private static func addresses(of port: ProxiedPort) -> [String] {
        (port.anywhere + port.local).map(\.address)
    }
}
