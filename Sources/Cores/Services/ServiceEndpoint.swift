import Base
import Gossip

/// One address behind a Service, as DNS and the proxy both see it.
struct ServiceEndpoint: Hashable, Sendable {
    var address: String
    /// The endpoint's own label under a headless Service: its hostname, or its address in dashes.
    var label: String
    /// The machine that it runs on, where known.
    var node: MachineName?
    /// One that is not ready still serves, but is on its way out: the proxy's last resort.
    var isReady: Bool
    /// Whether somebody else than the Service's selector found it.
    var isManual = false
    /// What an endpoint written by hand says; the proxy knows those of Pods.
    var hints = ServiceAssignment.Hints()
    /// Named ports that a Service's `targetPort` may refer to; of an endpoint written by hand
    /// all ports, named as those of the Service.
    var ports: [AssignmentPort]

    var addressData: DNSRecord.Data? { IPv4Address(address).map { .a($0.octets) } }

    /// The number behind a Service port here, or nil when the endpoint does not serve it.
    func number(of port: ServiceAssignment.Port) -> UInt16? {
        switch port.targetPort {
        case .number(let number) where !isManual: number
        case .name(let name) where !isManual: self.port(named: name, port.protocol)
        default: self.port(named: port.name, port.protocol)
        }
    }

    private func port(named name: String, _ transport: AssignmentProtocol) -> UInt16? {
        ports.first { $0.name == name && $0.protocol == transport }?.number
    }

    /// The endpoints of a Service that serve: the given Pods, which it selects, and those written
    /// by hand. A Pod's hostname counts where its subdomain is the Service's name.
    static func endpoints(
        of service: ServiceAssignment, named name: String, pods: [PodAssignment]
    ) -> [ServiceEndpoint] {
        let isPublished = service.publishNotReadyAddresses
        var endpoints: [ServiceEndpoint] = []
        for pod in pods where pod.isReady || isPublished {
            let hostname = pod.subdomain == name ? pod.hostname : nil
            for address in pod.addresses {
                endpoints.append(
                    ServiceEndpoint(
                        address: address, label: hostname ?? address.replacingDots,
                        node: pod.node, isReady: isPublished || !pod.isTerminating,
                        ports: pod.ports))
            }
        }
        for endpoint in service.manualEndpoints where endpoint.isReady {
            endpoints.append(
                ServiceEndpoint(
                    address: endpoint.address,
                    label: endpoint.hostname ?? endpoint.address.replacingDots,
                    node: endpoint.node, isReady: !endpoint.isTerminating, isManual: true,
                    hints: endpoint.hints, ports: endpoint.ports))
        }
        return endpoints
    }
}
