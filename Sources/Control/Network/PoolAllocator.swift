import Base
import Objects

/// Gives each LoadBalancer Service one address of the pool. The Services' statuses are the only
/// record of what is allocated.
struct PoolAllocator {
    private let pool: AddressPool
    /// Who has an address, in words.
    private var owners: [IPv4Address: String] = [:]
    private var kept: [ObjectKey: IPv4Address] = [:]
    private var candidates: ArraySlice<IPv4Address>

    /// - Parameter services: all exposed Services, the oldest first.
    init(pool: AddressPool, services: [ExposedService], nodes: [Node]) {
        self.pool = pool
        // A CIDR at the end of a /24 includes its broadcast address.
        candidates = pool.addresses.filter { ![0, 255].contains($0.number & 255) }[...]
        for node in nodes {
            guard let address = node.internalAddress.flatMap({ IPv4Address($0) }) else { continue }
            owners[address] = "node \(node.name)"
        }
        for service in services where !service.wantsLoadBalancer {
            let addresses: [IPv4Address] = service.externalIPs.compactMap { IPv4Address($0) }
            for address in service.addresses + addresses { take(address, for: service) }
        }
        let ours: [ExposedService] = services.filter(\.wantsLoadBalancer)
        for service in ours {
            let requested: String? = service.requestedAddress
            keep(service.addresses.first { requested ?? "\($0)" == "\($0)" }, for: service)
        }
        // Before any free address is handed out, so that none takes what another has asked for.
        for service in ours where kept[service.key] == nil {
            keep(service.requestedAddress.flatMap { IPv4Address($0) }, for: service)
        }
    }

    mutating func place(_ service: ExposedService) -> LoadBalancerPlacement {
        if let address = kept[service.key] { return LoadBalancerPlacement(addresses: [address]) }
        if let requested = service.requestedAddress {
            let cause: String =
                IPv4Address(requested).flatMap { owners[$0] }.map { "is in use by \($0)" }
                ?? "is not in loadBalancer.addresses"
            let message: String = "spec.loadBalancerIP \(requested) \(cause); choose another one"
            return LoadBalancerPlacement(problem: ("AddressUnavailable", message))
        }
        while let address = candidates.popFirst() {
            if owners[address] != nil { continue }
            take(address, for: service)
            return LoadBalancerPlacement(addresses: [address])
        }
        let message: String =
            "all addresses of the pool are in use; add some to loadBalancer.addresses in the "
            + "configuration, or delete another LoadBalancer Service"
        return LoadBalancerPlacement(problem: ("PoolExhausted", message))
    }

    private mutating func keep(_ address: IPv4Address?, for service: ExposedService) {
        guard let address, pool.contains(address), owners[address] == nil else { return }
        take(address, for: service)
        kept[service.key] = address
    }

    private mutating func take(_ address: IPv4Address, for service: ExposedService) {
        owners[address] = "Service \(service.namespace)/\(service.name)"
    }
}
