import Base
import Gossip

/// The rules that lead from one port of a Service to its endpoints.
struct PortRules {
    var port: ProxiedPort
    /// Ends the names of its chains.
    var number: Int
    var configuration: ServiceProxy.Configuration

    /// - Parameter frontends: those that no other port has.
    func add(_ frontends: [ProxiedPort.Frontend], to contents: inout ProxyContents) {
        guard port.isServed else {
            for frontend in frontends {
                guard let address = IPv4Address(frontend.address),
                    !configuration.serviceCIDR.contains(address)
                else { continue }
                contents.add(frontend.key, to: .unserved)
            }
            return
        }
        if !port.isPlain { addChains(to: &contents) }
        for frontend in frontends {
            contents.add(
                frontend.key, verdict(frontend.kind),
                to: frontend.kind == .node ? .nodePorts : .services)
            guard port.isPlain else { continue }
            for (target, map) in zip(port.anywhere, ProxyContents.Collection.endpoints) {
                contents.add(frontend.key, "\(target.address) . \(target.port)", to: map)
            }
        }
    }

    private func verdict(_ kind: ProxiedPort.Frontend.Kind) -> String {
        switch kind {
        case .cluster where port.isPlain: "goto spread-\(port.anywhere.count)"
        case .cluster where !port.keepsInternalTraffic: "goto service-\(number)"
        case .cluster: localVerdict
        case .balanced where port.isGuarded: "goto guarded-\(number)"
        case .fixed, .balanced, .node: "goto external-\(number)"
        }
    }

    private var localVerdict: String { port.local.isEmpty ? "drop" : "goto local-\(number)" }

    private func addChains(to contents: inout ProxyContents) {
        if !port.keepsInternalTraffic || port.isExternal {
            balance(port.anywhere, "service-\(number)", &contents)
        }
        if port.keepsInternalTraffic || (port.keepsExternalTraffic && port.isExternal) {
            balance(port.local, "local-\(number)", &contents)
        }
        if port.isExternal { contents.chains["external-\(number)"] = external }
        if port.isGuarded {
            let sources: String = port.external.sourceRanges.joined(separator: ", ")
            contents.chains["guarded-\(number)"] = [
                "ip saddr != { \(sources) } drop", "goto external-\(number)",
            ]
        }
    }

    /// Spreads connections evenly.
    private func balance(
        _ targets: [ProxiedPort.Target], _ name: String, _ contents: inout ProxyContents
    ) {
        guard let first = targets.first else { return }
        if let seconds = port.affinitySeconds {
            return remember(targets, name, seconds: seconds, &contents)
        }
        let translate: String = "meta l4proto \(port.protocol) dnat"
        let choices: String = targets.enumerated()
            .map { "\($0.offset) : \($0.element.address) . \($0.element.port)" }
            .joined(separator: ", ")
        contents.chains[name] = [
            targets.count == 1
                ? "\(translate) to \(first.address):\(first.port)"
                : "\(translate) ip addr . port to numgen random mod \(targets.count) "
                    + "map { \(choices) }"
        ]
    }

    /// Leads a client that comes back in time where it was, whichever of the Service's addresses
    /// it used. The connection's mark holds that endpoint until it is compared with those that
    /// there are now.
    private func remember(
        _ targets: [ProxiedPort.Target], _ name: String, seconds: Int32,
        _ contents: inout ProxyContents
    ) {
        // Nothing is left of the packet's own destination: `nft` takes no constants here. The
        // port poses as a mark, since nft 1.1 forgets the type of a port that is computed.
        let client: String =
            "ip saddr . (ip daddr and 0.0.0.0 xor \(port.clusterIP)) . meta l4proto . "
            + "(meta mark and 0 xor \(port.number))"
        var marks: Set<UInt32> = []
        var known: [String] = []
        for (index, target) in targets.enumerated() {
            guard let mark = IPv4Address(target.address)?.number else { continue }
            if marks.insert(mark).inserted { known.append("\(mark) : goto \(name)-\(index)") }
            contents.chains["\(name)-\(index)"] = [
                "ct mark set 0",
                "update @clients { \(client) timeout \(seconds)s : \(mark) }",
                "meta l4proto \(port.protocol) dnat to \(target.address):\(target.port)",
            ]
        }
        let choices: [String] = targets.indices.map { "\($0) : goto \(name)-\($0)" }
        contents.hasAffinity = true
        contents.chains[name] = [
            "ct mark set \(client) map @clients",
            "ct mark vmap { \(known.joined(separator: ", ")) }",
            "numgen random mod \(targets.count) vmap { \(choices.joined(separator: ", ")) }",
        ]
    }

    /// What comes from outside. Where it may go to another node, the response has to come back
    /// through this one; where it stays, the endpoint sees the client's address. Clients on this
    /// node and Pods are not bound to local endpoints: they might as well have left the cluster
    /// and come back elsewhere.
    private var external: [String] {
        guard port.keepsExternalTraffic else {
            return [ProxyScript.mark, "goto service-\(number)"]
        }
        return [
            "ip saddr \(configuration.clusterCIDR) goto service-\(number)",
            "fib saddr type local \(ProxyScript.mark)",
            "fib saddr type local goto service-\(number)",
            localVerdict,
        ]
    }
}
