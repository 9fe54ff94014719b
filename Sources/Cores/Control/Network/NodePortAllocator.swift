import Base
import Objects

/// Serves LoadBalancer Services on the addresses of the Ready nodes where their ports are free.
///
/// Service rules come before a host's own sockets, so a Service on port 22 would take SSH from the
/// node. Host processes, `hostPort`s and NodePorts therefore always win, and of two LoadBalancer
/// Services the one that was served first.
struct NodePortAllocator {
    private struct Host {
        var name: String
        var address: IPv4Address
        var listening: Set<TransportPort>
    }

    private let state: ClusterState
    private let hosts: [Host]
    private let excluded: [Node]
    private let usesAllAddresses: Bool
    /// Who has a port on all nodes, in words.
    private var owners: [TransportPort: String] = [:]

    /// - Parameter services: all exposed Services.
    init(
        services: [ExposedService], nodes: [Node], _ settings: ClusterSettings,
        in state: ClusterState
    ) {
        usesAllAddresses = settings.isEnabled(.allNodeAddresses)
        self.state = state
        excluded = nodes.filter(\.isExcludedFromLoadBalancers)
        hosts = nodes.compactMap { node in
            guard node.isReady, !node.isExcludedFromLoadBalancers,
                let listening = node.listeningPorts,
                let address = node.internalAddress.flatMap({ IPv4Address($0) })
            else { return nil }
            return Host(name: node.name, address: address, listening: listening)
        }
        let addresses: Set<String> = Set(nodes.compactMap(\.internalAddress))
        for service in services {
            let isOnNode: Bool = service.externalIPs.contains(where: addresses.contains)
            let ports: [TransportPort] =
                service.nodePorts + (isOnNode && !service.wantsLoadBalancer ? service.ports : [])
            for port in ports { owners[port] = service.title }
        }
    }

    mutating func place(_ service: ExposedService) -> LoadBalancerPlacement {
        let name: String = service.title
        for port in service.ports {
            guard let owner = owners[port], owner != name else { continue }
            return Self.conflict("port \(port) is in use by \(owner)", addresses: [])
        }
        for port in service.ports { owners[port] = name }
        let wanted: [Host] = hosts(for: service)
        let conflicts: [String?] = wanted.map { conflict(of: service, on: $0) }
        let free: [IPv4Address] = zip(wanted, conflicts).filter { $0.1 == nil }.map(\.0.address)
        if case let first?? = conflicts.first(where: { $0 != nil }) {
            let others: Int = wanted.count - free.count - 1
            let more: String = others > 0 ? ", and \(others) more node(s) have a conflict" : ""
            return Self.conflict(first + more, addresses: free.sorted())
        }
        var placement: LoadBalancerPlacement = LoadBalancerPlacement(addresses: free.sorted())
        if let requested = service.requestedAddress, free.map(\.description) != [requested] {
            let cause: String =
                excluded.first { $0.internalAddress == requested }.map {
                    "its node serves no load balancers; \(NodeEligibility.remedy(for: $0))"
                }
                ?? "it is no Ready node's address; add it to loadBalancer.addresses in the "
                + "configuration"
            placement.problem = (
                "AddressUnavailable",
                "\(service.requestOrigin) \(requested) is ignored, because \(cause)"
            )
        }
        return placement
    }

    private func hosts(for service: ExposedService) -> [Host] {
        let requested: [Host] = hosts.filter { $0.address.description == service.requestedAddress }
        let candidates: [Host] = requested.isEmpty ? hosts : requested
        let nodes: Set<String?>? = NodeEligibility.localNodes(of: service, in: state)
        return candidates.filter { nodes?.contains($0.name) ?? true }
    }

    private func conflict(of service: ExposedService, on host: Host) -> String? {
        let taken: TakenPorts = state.ledger(host.name).hostPorts
        for port in service.ports {
            let wanted: PodRecord.HostPort = PodRecord.HostPort(
                address: usesAllAddresses ? PodRecord.HostPort.anywhere : "\(host.address)",
                port: Int64(port.number),
                transport: port.transport)
            guard taken.clash(with: wanted) || host.listening.contains(port) else { continue }
            let user: String = taken.clash(with: wanted) ? "a Pod's hostPort" : "a host process"
            return "port \(port) is in use by \(user) on node \(host.name)"
        }
        return nil
    }

    private static func conflict(_ text: String, addresses: [IPv4Address]) -> LoadBalancerPlacement
    {
        let advice: String = "use another port, or set loadBalancer.addresses in the configuration"
        return LoadBalancerPlacement(
            addresses: addresses, problem: ("PortConflict", "\(text); \(advice)"))
    }
}
