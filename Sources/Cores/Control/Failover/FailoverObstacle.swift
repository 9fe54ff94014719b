import Objects

/// Why a Pod does not run elsewhere soon after its node is lost, and what would change that.
package struct FailoverObstacle: Sendable, Equatable {
    package enum Cause: String, Sendable {
        case data, image, capacity, quorum, placement, policy, lease
    }

    package let cause: Cause
    package let reason: String
    package let fix: String

    private init(_ cause: Cause, _ reason: String, fix: String) {
        (self.cause, self.reason, self.fix) = (cause, reason, fix)
    }

    private static let optIn: String =
        "annotate the Pod template with \(FailoverPolicy.annotation)=fence"
    private static let sharedStorage: String = "move the data to a PVC of the class replicated"

    static func hostPath(_ path: String) -> Self {
        Self(
            .data, "its hostPath volume \(path) is on this node",
            fix: "\(sharedStorage); if every node has the same content there, \(optIn)")
    }

    static func localVolume(claim: String) -> Self {
        Self(
            .data, "no other node can reach its volumes: PVC \(claim) is local", fix: sharedStorage)
    }

    static let volumes: Self = Self(
        .data, "no other node can reach its volumes", fix: "add a node that can")
    static let drivers: Self = Self(
        .data, "no other node has the CSI drivers of its volumes", fix: "run them on another node")

    static func driver(_ name: String) -> Self {
        Self(
            .data, "its node could still write to its volume of the CSI driver \(name)",
            fix: "\(sharedStorage), or for a ReadWriteOnce volume set fencing.watchdogDevice on "
                + "the node; or, if the driver cuts off a node that does not respond, run: "
                + "kubectl annotate csidriver \(name) "
                + "\(CSIDriver.revokesAccessAnnotation)=true")
    }

    static let nfs: Self = Self(
        .data, "its node could still write to its NFS volume",
        fix: "\(sharedStorage); if late writes do its files no harm, \(optIn)")

    static func writer(_ pod: String) -> Self {
        Self(
            .data, "Pod \(pod) is not fenced, and may still write to its volume",
            fix: "do not share the PVC with a Pod that waits")
    }

    static func owner(_ kind: String?) -> Self {
        Self(
            .policy, kind.map { "its \($0) decides about it" } ?? "no controller would replace it",
            fix: "run it in a Deployment or StatefulSet")
    }

    static let job: Self = Self(.policy, "a Job would lose its progress", fix: optIn)
    static let annotation: Self = Self(
        .policy, "it is annotated with \(FailoverPolicy.annotation)=wait",
        fix: "remove the annotation")
    static let unconfirmed: Self = Self(
        .policy, "its node has not confirmed that it fences it", fix: "upgrade or repair the node")

    static func toleration(seconds: Int64?) -> Self {
        Self(
            .policy, "it tolerates an unreachable node for \(seconds.map { "\($0) s" } ?? "ever")",
            fix: "remove that toleration or control.defaultTolerationSeconds, and recreate the Pod")
    }

    static func lease(_ key: ObjectKey, seconds: Int64) -> Self {
        Self(
            .lease,
            "it is not fenced, so a successor waits up to \(seconds) s for its Lease "
                + "\(key.namespace)/\(key.name) to expire", fix: optIn)
    }

    static let nodeName: Self = Self(
        .placement, "its template sets spec.nodeName", fix: "remove that field")
    static let affinity: Self = Self(
        .placement, "no other node matches its node selector or affinity",
        fix: "label another node")
    static let platform: Self = Self(
        .image, "its images have no variant for the architecture of the other nodes",
        fix: "use multi-platform images, or add a node of this node's architecture")
    static let taints: Self = Self(
        .placement, "the other nodes are cordoned or have taints that it does not tolerate",
        fix: "uncordon one, or add a toleration")
    static let topology: Self = Self(
        .placement, "its Pod affinity or topology spread constraints allow no other node",
        fix: "add a node, or make the constraints preferred")
    static let onlyNode: Self = Self(.capacity, "the cluster has no other node", fix: "add one")
    static let resources: Self = capacity(
        "no other node has its host ports or the resources that it requests")

    static func capacity(_ reason: String) -> Self {
        Self(.capacity, reason, fix: "add a node, or free resources on one")
    }

    static func image(_ image: PodImage, on node: NodeRecord) -> Self {
        let fix: String =
            !image.isPullable && image.pushed == nil
            ? "import it there"
            : node.warmImageSpace == nil
                ? "upgrade that node, and leave kubelet.warmImagesPercent above 0"
                : "wait for the background pull; Events with the reason ImageNotWarm say what "
                    + "holds it up"
        return Self(.image, "\(node.name) does not have the image \(image.name)", fix: fix)
    }

    static let oneVoter: Self = Self(
        .quorum, "the cluster has one voter, whose failure would stop a fenced Pod",
        fix: "run three servers; or, to accept that, \(optIn)")
    static let quorum: Self = Self(
        .quorum, "the cluster would have no quorum",
        fix: "run at least three servers, and bring back the voters that are down")
}
