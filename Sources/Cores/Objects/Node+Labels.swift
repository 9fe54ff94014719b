import Base

extension Node {
    /// Every server gets it when it joins.
    package static let controlPlaneLabel: String = "node-role.kubernetes.io/control-plane"

    /// Labels of Kubernetes' own that a kubelet sets (`k8s.io/kubelet/pkg/apis`).
    private static let ownLabels: Set<String> = [
        "kubernetes.io/hostname", "kubernetes.io/instance-type", "kubernetes.io/os",
        "kubernetes.io/arch", "beta.kubernetes.io/instance-type", "beta.kubernetes.io/os",
        "beta.kubernetes.io/arch", "node.kubernetes.io/instance-type",
        "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
        "failure-domain.beta.kubernetes.io/region", "failure-domain.beta.kubernetes.io/zone",
    ]

    /// Labels with other prefixes are free, but those that steer Pods to trusted machines are not.
    package static func mayLabelItself(_ label: String) -> Bool {
        guard let slash = label.firstByteIndex(of: "/") else { return true }
        let prefix: Substring = label[..<slash]
        func isBelow(_ domain: String) -> Bool {
            prefix == domain || prefix.hasByteSuffix("." + domain)
        }
        if isBelow("node-restriction.kubernetes.io") { return false }
        guard isBelow("kubernetes.io") || isBelow("k8s.io") else { return true }
        return ownLabels.contains(label) || isBelow("kubelet.kubernetes.io")
            || isBelow("node.kubernetes.io")
    }
}
