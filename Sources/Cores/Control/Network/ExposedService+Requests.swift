import Base
import JSON
import Objects

/// How a Service asks for its address, in the terms of Kubernetes, MetalLB, Cilium and kube-vip.
extension ExposedService {
    private static let kubeVIPAnnotation: String = "kube-vip.io/loadbalancerIPs"
    private static let addressAnnotations: [String] = [
        "metallb.io/loadBalancerIPs", "metallb.universe.tf/loadBalancerIPs",
        "lbipam.cilium.io/ips", "io.cilium/lb-ipam-ips", kubeVIPAnnotation,
    ]
    private static let sharingAnnotations: [String] = [
        "metallb.io/allow-shared-ip", "metallb.universe.tf/allow-shared-ip",
        "lbipam.cilium.io/sharing-key", "io.cilium/lb-ipam-sharing-key",
    ]

    /// `spec.loadBalancerIP`, or else the first IPv4 address of an annotation.
    var requestedAddress: String? {
        guard let list = requestAnnotation.flatMap(annotation) else { return loadBalancerIP }
        let entries: [String] = list.split { $0 == "," || $0.isWhitespace }.map(String.init)
        return entries.first { IPv4Address($0) != nil } ?? String(list.prefix(64))
    }

    /// The name of the annotation from which ``requestedAddress`` comes.
    var requestAnnotation: String? {
        loadBalancerIP == nil ? Self.addressAnnotations.first { annotation($0) != nil } : nil
    }

    /// For messages.
    var requestOrigin: String { requestAnnotation ?? "spec.loadBalancerIP" }

    /// kube-vip shares an address among all Services that ask for it.
    var sharingKey: String? {
        Self.sharingAnnotations.compactMap(annotation).first ?? annotation(Self.kubeVIPAnnotation)
    }

    /// Why it cannot have the address of the other, as a relative clause; nil if it can.
    func obstacle(toSharingWith other: ExposedService) -> String? {
        guard sharingKey != nil, sharingKey == other.sharingKey else {
            return "which lacks an equal annotation \(Self.sharingAnnotations[0])"
        }
        if let port = ports.first(where: other.ports.contains) { return "which has port \(port)" }
        guard keepsExternalTraffic || other.keepsExternalTraffic else { return nil }
        // Otherwise two nodes could announce the address.
        let hasSameNodes: Bool =
            keepsExternalTraffic == other.keepsExternalTraffic && namespace == other.namespace
            && !selector.isEmpty && selector == other.selector
        return hasSameNodes ? nil : "which has another externalTrafficPolicy or other Pods"
    }

    private func annotation(_ name: String) -> String? {
        metadata.annotations[name].flatMap { $0.isEmpty ? nil : $0 }
    }
}
