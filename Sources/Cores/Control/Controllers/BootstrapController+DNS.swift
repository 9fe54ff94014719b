import Base
import JSON
import Objects

/// The Service by whose name programs find a DNS server that want to be told one, such as nginx.
/// Pods are told the address of their own machine instead.
extension BootstrapController {
    static let dnsService = ObjectKey(.services, namespace: "kube-system", name: "kube-dns")
    private static let ports = [("dns", "UDP"), ("dns-tcp", "TCP")]
    /// A few of the machines are enough, and they change less often than all.
    private static let serversMax = 3

    static func ensureDNS(
        in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        let home = state.record(ObjectKey(.namespaces, name: dnsService.namespace))
        guard let home, !home.isBeingDeleted else { return }
        if let service = state.record(dnsService) {
            guard service.selectors.isEmpty else { return leaveDNS(in: state, &result) }
        } else {
            result.propose(
                .create(.services, service(in: state, context)), why: "every cluster has it")
        }
        let endpoints = addresses(in: state).prefix(serversMax).map { address -> JSON in
            ["addresses": [.string(address)], "conditions": ["ready": true]]
        }
        let port = JSON.integer(Int64(context.configuration.dnsPort))
        let slice: JSON = [
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
            "metadata": dnsMetadata([EndpointSlices.serviceLabel: .string(dnsService.name)]),
            "addressType": "IPv4", "endpoints": .array(endpoints),
            "ports": .array(
                ports.map { name, transport in
                    ["name": .string(name), "port": port, "protocol": .string(transport)]
                }),
        ]
        ensure(slice, .endpointSlices, fields: ["endpoints", "ports"], in: state, &result)
    }

    /// Somebody runs DNS servers of his own, as Pods that the Service selects.
    private static func leaveDNS(in state: ClusterState, _ result: inout Reconciliation) {
        let key = ObjectKey(
            .endpointSlices, namespace: dnsService.namespace, name: dnsService.name)
        guard let slice = state.record(key), !state.isDeletionUnderWay(uid: slice.uid) else {
            return
        }
        result.propose(.delete(key, uid: slice.uid), why: "the Service has endpoints of its own")
    }

    private static func service(in state: ClusterState, _ context: ControlContext) -> JSON {
        var spec: JSON = [
            "type": "ClusterIP",
            "ports": .array(
                ports.map { name, transport in
                    [
                        "name": .string(name), "port": 53, "protocol": .string(transport),
                        "targetPort": .integer(Int64(context.configuration.dnsPort)),
                    ]
                }),
        ]
        // Where most clusters have it, unless another Service took the address first.
        if let address = context.configuration.serviceCIDR.address(at: 10)?.description {
            let holder = state.record(ObjectKey(.ipAddresses, name: address))?
                .parseSpec()["parentRef"]
            let isOwn =
                holder?["namespace"]?.string == dnsService.namespace
                && holder?["name"]?.string == dnsService.name
            if holder == nil || isOwn { spec["clusterIP"] = .string(address) }
        }
        let labels: JSON = [
            "k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true",
            "kubernetes.io/name": "CoreDNS",
        ]
        return [
            "apiVersion": "v1", "kind": "Service", "metadata": dnsMetadata(labels), "spec": spec,
        ]
    }

    private static func dnsMetadata(_ labels: JSON) -> JSON {
        [
            "name": .string(dnsService.name), "namespace": .string(dnsService.namespace),
            "labels": labels,
        ]
    }
}
