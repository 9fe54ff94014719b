package import Base
package import Gossip

/// Turns the assignment table into the nftables rules that give Services their addresses.
package struct ServiceProxy: Sendable, Equatable {
    /// What a machine's rules depend on besides the assignment table.
    package struct Configuration: Sendable, Equatable {
        /// All Pods of the cluster; what they send elsewhere leaves under the machine's address.
        package var clusterCIDR: IPv4Network
        /// The range of Service addresses; what goes to an unused one is refused at once.
        package var serviceCIDR: IPv4Network

        package init(clusterCIDR: IPv4Network, serviceCIDR: IPv4Network) {
            self.clusterCIDR = clusterCIDR
            self.serviceCIDR = serviceCIDR
        }
    }

    private let configuration: Configuration
    private let machine: MachineName
    private var services: [AssignmentKey: ServiceAssignment] = [:]
    /// What the assignment table says of Pods that Services select.
    private var pods: [AssignmentKey: AssignmentValue] = [:]
    /// The Services that have an address from a load balancer.
    private var balanced: Set<AssignmentKey> = []
    private var zones: [String: String] = [:]
    private var silentNodes: Set<MachineName> = []

    package init(configuration: Configuration, machine: MachineName) {
        self.configuration = configuration
        self.machine = machine
    }

    /// Takes a row of the assignment table; true when the rules may have changed by it.
    package mutating func update(_ entry: AssignmentEntry) -> Bool {
        switch entry.key.kind {
        case .service:
            let old = services[entry.key]
            services[entry.key] = entry.service
            if entry.service?.externalAddresses.balanced.isEmpty == false {
                balanced.insert(entry.key)
            } else {
                balanced.remove(entry.key)
            }
            return old != entry.service
        case .pod:
            let isSelected = entry.pod.map { !$0.services.isEmpty && !$0.addresses.isEmpty } == true
            let old = pods[entry.key]
            let new = isSelected ? entry.value : nil
            guard old != new else { return false }
            pods[entry.key] = new
            let namespace = entry.key.namespace
            return mayServe(old?.pod, namespace) || mayServe(new?.pod, namespace)
        }
    }

    /// A Pod's row changes several times before the Pod is ready, and once more when it is gone.
    private func mayServe(_ pod: PodAssignment?, _ namespace: String) -> Bool {
        guard let pod, !pod.addresses.isEmpty else { return false }
        return pod.isReady
            || pod.services.contains {
                services[.service(namespace, $0)]?.publishNotReadyAddresses ?? false
            }
    }

    /// Takes the zone of a Node, nil for none; true when the rules may have changed by it.
    package mutating func setZone(_ zone: String?, ofNode name: String) -> Bool {
        let old = zones[name]
        zones[name] = zone
        return old != zone
    }

    /// New connections avoid the endpoints of a silent node while a Service has others. This needs
    /// neither a verdict nor a quorum. True when the rules may have changed by it.
    package mutating func setSilent(_ isSilent: Bool, node: MachineName) -> Bool {
        isSilent ? silentNodes.insert(node).inserted : silentNodes.remove(node) != nil
    }

    package var rules: ProxyRules {
        let selected = selectedPods
        let ports = proxiedPorts(selected)
        let script = ProxyScript(ports: ports, configuration: configuration)
        return ProxyRules(
            script: script.text, datagramTargets: DatagramTargets(ports),
            healthChecks: healthChecks(selected))
    }

    package var balancedAddresses: [BalancedAddress] {
        // Only for those that need it, since it runs on the daemon's loop.
        let local: Set<AssignmentKey> = balanced.filter {
            services[$0]?.keepsExternalTraffic == true
        }
        var selected: Selection = [:]
        if !local.isEmpty {
            for (key, value) in pods {
                guard let pod = value.pod else { continue }
                for name in pod.services where local.contains(.service(key.namespace, name)) {
                    selected[.service(key.namespace, name), default: []].append(pod)
                }
            }
        }
        return balanced.sorted().flatMap { key -> [BalancedAddress] in
            guard let service = services[key], service.isProxied else { return [] }
            let serving: [ServiceEndpoint] =
                local.contains(key) ? endpoints(key, service, selected) : []
            let best: [ServiceEndpoint] =
                serving.contains(where: \.isReady) ? serving.filter(\.isReady) : serving
            let nodes: Set<MachineName>? = local.contains(key) ? Set(best.compactMap(\.node)) : nil
            return service.externalAddresses.balanced.compactMap { IPv4Address($0) }
                .map { BalancedAddress($0, service: key, nodes: nodes) }
        }
    }

    /// Pods by the Services that select them.
    private typealias Selection = [AssignmentKey: [PodAssignment]]

    private var selectedPods: Selection {
        var selected: Selection = [:]
        for key in pods.keys.sorted() {
            guard let pod = pods[key]?.pod else { continue }
            for service in pod.services {
                selected[.service(key.namespace, service), default: []].append(pod)
            }
        }
        return selected
    }

    private func endpoints(
        _ key: AssignmentKey, _ service: ServiceAssignment, _ selected: Selection
    ) -> [ServiceEndpoint] {
        ServiceEndpoint.endpoints(of: service, named: key.name, pods: selected[key] ?? [])
            .filter { IPv4Address($0.address) != nil }
    }

    private func healthChecks(_ selected: Selection) -> [HealthCheck] {
        services.filter { $0.value.healthCheckPort > 0 && $0.value.isProxied }
            .sorted { $0.key < $1.key }.map { key, service in
                let local = endpoints(key, service, selected)
                    .filter { $0.isReady && $0.node == machine }
                return HealthCheck(
                    namespace: key.namespace, name: key.name, port: service.healthCheckPort,
                    localEndpoints: Set(local.map(\.address)).count)
            }
    }

    /// Every port of every Service with an address, in a fixed order.
    private func proxiedPorts(_ selected: Selection) -> [ProxiedPort] {
        let choice = EndpointChoice(machine: machine, zones: zones, silentNodes: silentNodes)
        var claims = AddressClaims()
        return services.keys.sorted().flatMap { key -> [ProxiedPort] in
            guard let service = services[key], service.isProxied, let address = service.clusterIP,
                IPv4Address(address) != nil
            else { return [] }
            let endpoints = endpoints(key, service, selected)
            return service.ports.compactMap { port in
                claims.claim(
                    ProxiedPort(
                        port, of: service, clusterIP: address, endpoints: endpoints,
                        choice: choice))
            }
        }
    }
}

/// Sees to it that each address and port leads to one Service: a key twice would void the whole
/// script. A Service that was deleted and made again under another name may share its address
/// with the old row for a moment, and nobody keeps users from naming an outside address twice.
private struct AddressClaims {
    private var taken: Set<String> = []

    /// The port with the addresses that are still free, or nil when its own is not.
    mutating func claim(_ port: ProxiedPort) -> ProxiedPort? {
        guard claim(port.clusterIP, port) else { return nil }
        var port = port
        port.external.fixed = port.external.fixed.filter { claim($0, port) }
        port.external.balanced = port.external.balanced.filter { claim($0, port) }
        if !taken.insert("\(port.protocol) \(port.nodePort)").inserted { port.nodePort = 0 }
        return port
    }

    private mutating func claim(_ address: String, _ port: ProxiedPort) -> Bool {
        IPv4Address(address) != nil
            && taken.insert("\(address) \(port.protocol) \(port.number)").inserted
    }
}
