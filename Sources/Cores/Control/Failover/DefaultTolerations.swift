import JSON
import Objects

/// Tells the tolerations that admission gave a Pod from the Pod's own, which keep their Kubernetes
/// meaning. The stored Pod does not say which is which, so this goes by their form and by who owns
/// the field; ``ClusterState/hasDefaultToleration(_:of:)`` also consults the Pod's template.
struct DefaultTolerations: Sendable {
    private let ofNotReady: Bool
    private let ofUnreachable: Bool

    private static let notReady = Taint(key: WellKnownTaint.notReady, effect: "NoExecute")
    private static let unreachable = Taint(key: WellKnownTaint.unreachable, effect: "NoExecute")

    /// - Parameter pod: with its managed fields. What admission adds has no field manager.
    init(of pod: Pod) {
        let tolerations = pod.tolerations
        let isManaged = (pod.metadata.json["managedFields"]?.array ?? []).contains {
            $0["fieldsV1"]?["f:spec"]?["f:tolerations"] != nil
        }
        func isDefault(_ taint: Taint) -> Bool {
            guard let match = tolerations.first(where: { $0.tolerates(taint) }) else { return true }
            // Zero is what StatefulSet Pods get, and what version 0.13 gave to all Pods.
            return !isManaged && match.key == taint.key
                && (match.tolerationSeconds == Toleration.defaultSeconds
                    || match.tolerationSeconds == 0)
        }
        ofNotReady = isDefault(Self.notReady)
        ofUnreachable = isDefault(Self.unreachable)
    }

    func covers(_ taint: Taint) -> Bool {
        switch taint.key {
        case WellKnownTaint.notReady: ofNotReady
        case WellKnownTaint.unreachable: ofUnreachable
        default: false
        }
    }
}

extension ClusterState {
    /// Whether neither the Pod's author nor the operator has said how long it tolerates the taint.
    func hasDefaultToleration(_ pod: PodRecord, of taint: Taint) -> Bool {
        guard !isTolerationConfigured, pod.defaultTolerations.covers(taint) else { return false }
        return !(template(of: pod)?.tolerations.contains { $0.tolerates(taint) } ?? false)
    }

    func owner(of pod: PodRecord) -> ObjectRecord? { pod.controllerUID.flatMap(record(uid:)) }

    /// The Pod template of the Pod's controller.
    func template(of pod: PodRecord) -> Pod? {
        owner(of: pod)?.parseSpec()["template"].map(Pod.init)
    }
}
