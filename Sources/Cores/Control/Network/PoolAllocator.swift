import Base
import Objects

/// Gives each LoadBalancer Service one address of the pool. The Services' statuses are the only
/// record of what is allocated.
struct PoolAllocator {
    private let pool: AddressPool
    /// Who has an address, in words.
    private var owners: [IPv4Address: String] = [:]
    /// The Services that have an address from this allocator.
    private var users: [IPv4Address: [ExposedService]] = [:]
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
        let others: [ExposedService] = services.filter { !$0.wantsLoadBalancer }
        for service in others { reserve(service.addresses, for: service) }
        let ours: [ExposedService] = services.filter(\.wantsLoadBalancer)
        for service in ours {
            let requested: String? = service.requestedAddress
            keep(service.addresses.first { requested ?? "\($0)" == "\($0)" }, for: service)
        }
        // An annotation may be left over from another load balancer, and must not cost the address.
        for service in ours where kept[service.key] == nil && service.requestAnnotation != nil {
            if !isAvailable(service.requestedAddress.flatMap { IPv4Address($0) }, to: service) {
                keep(service.addresses.first, for: service)
            }
        }
        // Only now, so that they renumber no Service that is served.
        for service in others {
            reserve(service.externalIPs.compactMap { IPv4Address($0) }, for: service)
        }
        // Before any free address is handed out, so that none takes what another has asked for.
        for service in ours where kept[service.key] == nil {
            keep(service.requestedAddress.flatMap { IPv4Address($0) }, for: service)
            guard kept[service.key] == nil, service.requestAnnotation != nil else { continue }
            keep(service.addresses.first, for: service)
        }
    }

    mutating func place(_ service: ExposedService) -> LoadBalancerPlacement {
        let addresses: [IPv4Address] = kept[service.key].map { [$0] } ?? []
        if let requested = service.requestedAddress, addresses.first?.description != requested {
            let cause: String =
                IPv4Address(requested).flatMap { rival(of: service, for: $0) }
                .map { "is in use by \($0)" } ?? "is not in loadBalancer.addresses"
            let message: String =
                "\(service.requestOrigin) \(requested) \(cause); choose another one"
            return LoadBalancerPlacement(
                addresses: addresses, problem: ("AddressUnavailable", message))
        }
        if addresses.isEmpty, service.sharingKey != nil {
            keep(users.keys.sorted().first { rival(of: service, for: $0) == nil }, for: service)
        }
        if let address = kept[service.key] { return LoadBalancerPlacement(addresses: [address]) }
        while let address = candidates.popFirst() {
            if owners[address] != nil { continue }
            keep(address, for: service)
            return LoadBalancerPlacement(addresses: [address])
        }
        let message: String =
            "all addresses of the pool are in use; add some to loadBalancer.addresses in the "
            + "configuration, or delete another LoadBalancer Service"
        return LoadBalancerPlacement(problem: ("PoolExhausted", message))
    }

    /// Who keeps a Service from an address, in words.
    private func rival(of service: ExposedService, for address: IPv4Address) -> String? {
        guard let users = users[address] else { return owners[address] }
        return users.lazy.compactMap { user in
            service.obstacle(toSharingWith: user).map { "\(user.title), \($0)" }
        }.first
    }

    private func isAvailable(_ address: IPv4Address?, to service: ExposedService) -> Bool {
        address.map { pool.contains($0) && rival(of: service, for: $0) == nil } ?? false
    }

    private mutating func keep(_ address: IPv4Address?, for service: ExposedService) {
        guard let address, isAvailable(address, to: service) else { return }
        reserve([address], for: service)
        users[address, default: []].append(service)
        kept[service.key] = address
    }

    private mutating func reserve(_ addresses: [IPv4Address], for service: ExposedService) {
        for address in addresses { owners[address] = service.title }
    }
}
