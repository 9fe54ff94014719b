import Base
import JSON

/// What happens to a Pod when its node is lost: the values of the annotation `podmesh.io/failover`.
package enum FailoverPolicy: String, Sendable, CaseIterable {
    /// A replacement starts at once, while the Pod may still run.
    case replace
    /// The node stops the Pod when its lease ends, and then it is replaced.
    case fence
    /// The Pod stays for as long as it would in Kubernetes.
    case wait

    package static let annotation: String = "podmesh.io/failover"
}

/// Whether a Pod that must not run twice can run on another node:
/// the status of its condition `podmesh.io/Movable`. The node fences the Pod unless it is pinned,
/// and the leader replaces it only when it is movable. Without the condition, a StatefulSet Pod
/// counts as movable and any other as pinned.
///
///     movable ──leader──► pinned ──leader──► pending ──kubelet, once it fences──► movable
///
/// So the leader never relies on fencing that the node has not agreed to.
package enum Mobility: String, Sendable {
    case movable = "True"
    case pinned = "False"
    case pending = "Unknown"

    package static let conditionType: String = "podmesh.io/Movable"

    /// The reason of a Pod that is pinned only because its node could write to its volume after the
    /// Pod was killed. Unlike others, it can run elsewhere once it has stopped in order.
    static let heldByVolumeReason: String = "VolumeNotRevocable"

    /// The Pod's revision, if ``write(on:obstacle:isHeldByVolume:at:)`` has made the write.
    package static func revision(confirmedBy write: ObjectWrite) -> UInt64? {
        guard case .patch(let key, let patch, "status") = write, key.resource == .pods
        else { return nil }
        return patch["metadata"]?["resourceVersion"]?.string.flatMap { UInt64($0) }
    }

    /// Sets the condition, unless the Pod has changed since the writer saw it.
    ///
    /// - Parameter obstacle: why the Pod is pinned.
    package func write(
        on pod: Pod, obstacle: String = "", isHeldByVolume: Bool = false, at time: String
    ) -> ObjectWrite {
        let pinned: String = isHeldByVolume ? Self.heldByVolumeReason : "PinnedToNode"
        let (reason, message): (String, String) =
            switch self {
            case .movable: ("CanRunElsewhere", "The Pod is fenced if its node loses its lease.")
            case .pinned: (pinned, "The Pod is not fenced: \(obstacle).")
            case .pending:
                ("WaitingForNode", "The node has not yet confirmed that it will fence the Pod.")
            }
        var condition = Condition(
            type: Self.conditionType, status: rawValue, reason: reason, message: message)
        condition.json["lastTransitionTime"] = .string(time)
        let version: JSON = .string(pod.metadata.resourceVersion)
        return .patch(
            pod.key,
            [
                "metadata": ["uid": .string(pod.uid), "resourceVersion": version],
                "status": ["conditions": [condition.json]],
            ], subresource: "status")
    }
}

extension Pod {
    /// On a replica that was created because another one's node failed: the name of that Pod.
    package static let replacesAnnotation: String = "podmesh.io/replaces"

    package var replaces: String? {
        json["metadata"]?["annotations"]?[Self.replacesAnnotation]?.string
    }

    package var mobility: Mobility? {
        condition(Mobility.conditionType).flatMap { Mobility(rawValue: $0.status) }
    }

    package func isPinned(because obstacle: String) -> Bool {
        let message: String? = condition(Mobility.conditionType)?.message
        return message?.hasByteSuffix(": \(obstacle).") ?? false
    }

    package var isHeldByVolume: Bool {
        condition(Mobility.conditionType)?.reason == Mobility.heldByVolumeReason
    }

    package var isOfStatefulSet: Bool { metadata.controller?.kind == Resource.statefulSets.kind }

    package var failoverOverride: FailoverPolicy? {
        json["metadata"]?["annotations"]?[FailoverPolicy.annotation]?.string
            .flatMap(FailoverPolicy.init)
    }

    /// The reasons of `Ready=False` that `kubectl get pods` shows as the Pod's status.
    package static let nodeLostReason: String = "NodeLost"
    package static let nodeShutdownReason: String = "NodeShutdown"

    /// The reason of `DisruptionTarget` by which the leader asks a node that shuts down to keep the
    /// Pod running until its replacement is Ready.
    package static let handoverReason: String = "ReplacementStarting"

    package var isHandingOver: Bool {
        condition("DisruptionTarget").map { $0.isTrue && $0.reason == Self.handoverReason } ?? false
    }

    package static let shutdownMessage: String =
        "Pod was terminated in response to imminent node shutdown."

    /// Its kubelet ended or rejected it because the node was shutting down.
    package var hasEndedByShutdown: Bool {
        isFinished
            && (status["reason"]?.string == Self.nodeShutdownReason
                || condition("DisruptionTarget")?.message == Self.shutdownMessage)
    }
}

extension OwnerReference {
    /// Whether the owner is a ReplicaSet or a ReplicationController.
    package var keepsReplicas: Bool {
        kind == Resource.replicaSets.kind || kind == Resource.replicationControllers.kind
    }
}

extension Node {
    package static let shutdownMessage: String = "node is shutting down"

    /// Stays true until the node is back, or is declared lost.
    package var isShuttingDown: Bool { condition("Ready")?.message == Self.shutdownMessage }

    /// Set while the node's daemon restarts, to a value that is unique to the run that stopped.
    package static let restartAnnotation: String = "podmesh.io/restarting"

    package var restartNotice: String? {
        json["metadata"]?["annotations"]?[Self.restartAnnotation]?.string
    }

    /// Set on a node with a watchdog, for which the leader waits ``Fencing/watchdogTimeout``.
    package static let watchdogAnnotation: String = "podmesh.io/watchdog"

    package var hasWatchdog: Bool {
        json["metadata"]?["annotations"]?[Self.watchdogAnnotation] != nil
    }
}

extension Toleration {
    /// How long Pods stay on a Node that is not ready or unreachable, as in Kubernetes.
    package static let defaultSeconds: Int64 = 300

    /// The toleration that the DefaultTolerationSeconds admission plugin adds.
    package init(ofNoExecute key: String, seconds: Int64) {
        let json: JSON = [
            "key": .string(key), "operator": "Exists", "effect": "NoExecute",
            "tolerationSeconds": .integer(seconds),
        ]
        self.init(json)
    }
}
