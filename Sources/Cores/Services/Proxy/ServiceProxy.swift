package import Base
package import Gossip

/// What the rules that give Services their addresses depend on. A copy is cheap, and tells cheaply
/// which Services differ from those of an earlier one; ``ProxyTable`` makes the rules.
package struct ServiceProxy: Sendable, Equatable {
    /// What a machine's rules depend on besides the assignment table.
    package struct Configuration: Sendable, Equatable {
        /// All Pods of the cluster; what they send elsewhere leaves under the machine's address.
        package var clusterCIDR: IPv4Network
        /// The range of Service addresses; what goes to an unused one is refused at once.
        package var serviceCIDR: IPv4Network
        /// This node's address, where its DNS responder listens.
        package var nodeAddress: String?

        package init(clusterCIDR: IPv4Network, serviceCIDR: IPv4Network) {
            self.clusterCIDR = clusterCIDR
            self.serviceCIDR = serviceCIDR
        }
    }

    let configuration: Configuration
    private let machine: MachineName
    private var services = HashTrie<AssignmentKey, ServiceAssignment>()
    /// What the assignment table says of Pods that Services select.
    private var pods = HashTrie<AssignmentKey, AssignmentValue>()
    /// Their names by Service, sorted.
    private var members = HashTrie<AssignmentKey, [String]>()
    /// The Services that have an address from a load balancer.
    private var balanced: Set<AssignmentKey> = []
    private var zones: [String: String] = [:]
    private var silentNodes: Set<MachineName> = []
    /// One of ``unpinned`` on the node's address is served on these too.
    package var secondaryAddresses: [SecondaryAddress] = []
    /// The LoadBalancer Services that do not ask for the node's address in particular.
    package var unpinned: Set<AssignmentKey> = []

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
                if !balanced.contains(entry.key) { balanced.insert(entry.key) }
            } else if balanced.contains(entry.key) {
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
            let (before, after) = (Set(old?.pod?.services ?? []), Set(new?.pod?.services ?? []))
            for name in before.symmetricDifference(after) {
                members.set(
                    entry.key.name, isListed: after.contains(name),
                    under: .service(namespace, name))
            }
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
        // Any assignment would copy the dictionary, which the shell shares.
        guard zones[name] != zone else { return false }
        zones[name] = zone
        return true
    }

    /// New connections avoid the endpoints of a silent node while a Service has others. This needs
    /// neither a verdict nor a quorum. True when the rules may have changed by it.
    package mutating func setSilent(_ isSilent: Bool, node: MachineName) -> Bool {
        isSilent ? silentNodes.insert(node).inserted : silentNodes.remove(node) != nil
    }

    /// All rules, for a kernel whose state is unknown.
    package var rules: ProxyRules { ProxyTable(self).rules }

    package var balancedAddresses: [BalancedAddress] {
        balanced.sorted().flatMap { key -> [BalancedAddress] in
            guard let service = services[key], service.isProxied else { return [] }
            // Only for those that need it, since it runs on the daemon's loop.
            let isLocal: Bool = service.keepsExternalTraffic
            let serving: [ServiceEndpoint] = isLocal ? endpoints(key, service) : []
            let best: [ServiceEndpoint] =
                serving.contains(where: \.isReady) ? serving.filter(\.isReady) : serving
            let nodes: Set<MachineName>? = isLocal ? Set(best.compactMap(\.node)) : nil
            return service.externalAddresses.balanced.compactMap { IPv4Address($0) }
                .map { BalancedAddress($0, service: key, nodes: nodes) }
        }
    }

    /// Whether ``balancedAddresses`` depends on this row, as the proxy has it now.
    package func isBalanced(_ key: AssignmentKey) -> Bool {
        guard key.kind == .pod else { return balanced.contains(key) }
        return (pods[key]?.pod?.services ?? []).contains { name in
            let service: AssignmentKey = .service(key.namespace, name)
            return balanced.contains(service) && services[service]?.keepsExternalTraffic == true
        }
    }

    /// The Services whose rules may differ from those of an earlier copy, or all of them.
    func services(changedSince old: ServiceProxy?) -> Set<AssignmentKey> {
        var keys: Set<AssignmentKey> = []
        func note(_ key: AssignmentKey, _ value: AssignmentValue?) {
            for name in value?.pod?.services ?? [] { keys.insert(.service(key.namespace, name)) }
        }
        guard let old else {
            services.visit { key, _ in keys.insert(key) }
            return keys
        }
        keys = services.keys(differingFrom: old.services)
        if secondaryAddresses != old.secondaryAddresses { keys.formUnion(balanced) }
        keys.formUnion(unpinned.symmetricDifference(old.unpinned))
        for key in pods.keys(differingFrom: old.pods) {
            note(key, pods[key])
            note(key, old.pods[key])
        }
        guard zones != old.zones || silentNodes != old.silentNodes else { return keys }
        // Nodes change rarely, so there is no index by node.
        let nodes = silentNodes.symmetricDifference(old.silentNodes)
        pods.visit { key, value in
            if value.pod.map({ nodes.contains($0.node) }) == true { note(key, value) }
        }
        let areZonesNew = zones != old.zones
        services.visit { key, service in
            if !service.manualEndpoints.isEmpty || areZonesNew && service.distribution != .even {
                keys.insert(key)
            }
        }
        return keys
    }

    private func endpoints(
        _ key: AssignmentKey, _ service: ServiceAssignment
    ) -> [ServiceEndpoint] {
        let selected = (members[key] ?? []).compactMap { pods[.pod(key.namespace, $0)]?.pod }
        return ServiceEndpoint.endpoints(of: service, named: key.name, pods: selected)
            .filter { IPv4Address($0.address) != nil }
    }

    func healthCheck(of key: AssignmentKey) -> HealthCheck? {
        guard let service = services[key], service.healthCheckPort > 0, service.isProxied
        else { return nil }
        let local = endpoints(key, service).filter { $0.isReady && $0.node == machine }
        return HealthCheck(
            namespace: key.namespace, name: key.name, port: service.healthCheckPort,
            localEndpoints: Set(local.map(\.address)).count)
    }

    /// None unless the Service has an address.
    func ports(of key: AssignmentKey) -> [ProxiedPort] {
        guard let service = services[key], service.isProxied, let address = service.clusterIP,
            IPv4Address(address) != nil
        else { return [] }
        let choice = EndpointChoice(machine: machine, zones: zones, silentNodes: silentNodes)
        var endpoints = endpoints(key, service)
        // A NetworkPolicy that allows DNS selects Pods, so it would drop queries to other nodes.
        if key == .service("kube-system", "kube-dns"), endpoints.allSatisfy(\.isManual),
            var own = endpoints.first, let address = configuration.nodeAddress
        {
            (own.address, own.node) = (address, machine)
            endpoints = [own]
        }
        let isOnNode: Bool = service.externalAddresses.balanced.contains {
            $0 == configuration.nodeAddress
        }
        return service.ports.map { port in
            var proxied: ProxiedPort = ProxiedPort(
                port, of: service, clusterIP: address, endpoints: endpoints, choice: choice)
            for other in secondaryAddresses
            where isOnNode && unpinned.contains(key)
                && !other.busyPorts.contains("\(port.port)/\(port.protocol.text)")
            {
                proxied.external.balanced.append(other.address.description)
            }
            return proxied
        }
    }
}
