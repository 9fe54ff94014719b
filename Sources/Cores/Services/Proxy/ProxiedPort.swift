import Base
import Gossip

/// One port of a Service as a machine serves it.
struct ProxiedPort: Equatable {
    /// Where a connection may end.
    struct Target: Hashable {
        var address: String
        var port: UInt16
    }

    /// How many endpoints a plain port may have: each position takes a chain.
    static let plainMax = 16

    /// Where clients connect.
    struct Frontend: Hashable {
        enum Kind: Comparable {
            case cluster, fixed, balanced, node
        }

        var kind: Kind
        /// Empty for a node port.
        var address: String
        /// As the rules' maps know it.
        var key: String
    }

    var clusterIP: String
    /// Addresses of the outside world, each with this port.
    var external: ServiceAssignment.ExternalAddresses
    /// `tcp`, `udp` or `sctp`.
    var `protocol`: String
    var number: UInt16
    /// The port of every machine that leads here, too; zero for none.
    var nodePort: UInt16
    /// How long a client stays with an endpoint after its last connection; nil for not at all.
    var affinitySeconds: Int32?
    /// Whether clients of the cluster, and of the outside, reach endpoints of this machine only.
    var keepsInternalTraffic: Bool
    var keepsExternalTraffic: Bool

    /// Whether there are endpoints that serve, wherever they are.
    var isServed: Bool
    /// Where traffic goes that may leave the machine.
    var anywhere: [Target]
    /// Where traffic goes that must not.
    var local: [Target] = []
    /// Endpoints that flows may go on to; empty unless the port is one of UDP.
    var datagramTargets: Set<String> = []

    var frontends: [Frontend] {
        func at(_ addresses: [String], _ kind: Frontend.Kind) -> [Frontend] {
            addresses.filter { IPv4Address($0) != nil }.map {
                Frontend(kind: kind, address: $0, key: "\($0) . \(self.protocol) . \(number)")
            }
        }
        let node = Frontend(kind: .node, address: "", key: "\(self.protocol) . \(nodePort)")
        return at([clusterIP], .cluster) + at(external.fixed, .fixed)
            + at(external.balanced, .balanced) + (nodePort > 0 ? [node] : [])
    }

    /// Whether the port can be reached from outside the cluster.
    var isExternal: Bool {
        nodePort > 0 || !external.fixed.isEmpty || !external.balanced.isEmpty
    }

    /// Whether only the Service's own address leads here, and to any of a few endpoints.
    var isPlain: Bool {
        affinitySeconds == nil && !keepsInternalTraffic && !isExternal
            && anywhere.count <= Self.plainMax
    }

    /// Whether only some networks may use the load balancers' addresses.
    var isGuarded: Bool { !external.balanced.isEmpty && !external.sourceRanges.isEmpty }

    init(
        _ port: ServiceAssignment.Port, of service: ServiceAssignment, clusterIP: String,
        endpoints: [ServiceEndpoint], choice: EndpointChoice
    ) {
        self.clusterIP = clusterIP
        external = service.externalAddresses
        // Users may write blanks around them.
        external.sourceRanges = external.sourceRanges.compactMap { range in
            IPv4Network(range.splitBytes(separator: " ").joined())?.description
        }
        self.protocol = port.protocol.text.lowercased()
        number = port.port
        nodePort = port.nodePort
        affinitySeconds = service.clientIPAffinitySeconds
        keepsInternalTraffic = service.keepsInternalTraffic
        keepsExternalTraffic = service.keepsExternalTraffic
        let serving = endpoints.filter { $0.number(of: port) != nil }
        isServed = !serving.isEmpty
        anywhere = Self.targets(port, choice.anywhere(serving, service.distribution))
        if keepsInternalTraffic || keepsExternalTraffic {
            local = Self.targets(port, choice.local(serving))
        }
        if port.protocol == .udp { datagramTargets = Set(serving.map(\.address)) }
    }

    /// Each only once: several Pods of a machine's own network have one address.
    private static func targets(
        _ port: ServiceAssignment.Port, _ endpoints: [ServiceEndpoint]
    ) -> [Target] {
        var seen: Set<Target> = []
        return endpoints.compactMap { endpoint in
            endpoint.number(of: port).map { Target(address: endpoint.address, port: $0) }
        }.filter { seen.insert($0).inserted }
    }
}
