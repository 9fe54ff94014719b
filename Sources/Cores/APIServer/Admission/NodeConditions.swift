import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// What Pods and Nodes get because of the state and the place of Nodes.
extension AdmissionPlugin {
    static let taintNodesByCondition = AdmissionPlugin(
        resources: [.nodes],
        onCreate: { write, evaluation in
            if evaluation.options.isOfClient { evaluation.taint(&write.document) }
        })

    static let defaultTolerationSeconds = AdmissionPlugin(
        resources: [.pods], onCreate: { $1.admitTolerations(&$0.document) },
        beforeUpdate: { $1.admitTolerations(&$0.document) })

    static let podTopologyLabels = AdmissionPlugin(
        resources: [.pods], onCreate: { $1.admitTopology(&$0.document) })
}

extension Evaluation {
    /// TaintNodesByCondition: what a client makes takes no Pods before it is known to be ready; the
    /// controller of Nodes takes the taint away.
    fileprivate func taint(_ node: inout JSON) {
        let taints = node["spec"]?.list("taints") ?? []
        let isThere = taints.contains {
            $0.text("key") == Self.notReady && $0.text("effect") == "NoSchedule"
        }
        guard !isThere else { return }
        node[path: ["spec", "taints"]] = .array(
            taints + [["key": .string(Self.notReady), "effect": "NoSchedule"]])
    }

    private static let notReady = "node.kubernetes.io/not-ready"

    /// PodTopologyLabels: a Pod that has its Node tells by its labels where that is.
    func admitTopology(_ pod: inout JSON) {
        guard let node = stored(.nodes, name: pod["spec"]?.text("nodeName") ?? ""),
            Self.topologyMark.isFound(in: node.bytes)
        else { return }
        let labels = node.parse()["metadata"]?["labels"]
        for name in ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"] {
            guard let value = labels?[name] else { continue }
            pod[path: ["metadata", "labels", name]] = value
        }
    }

    /// Few texts need to be read to know that they hold no such label.
    private static let topologyMark = ByteSearch(for: Array("\"topology.kubernetes.io/".utf8))

    /// False only if the Pod's failover class cannot become `fence`. The leader computes the class
    /// later, when the Pod's PVCs are bound.
    private func mayBeFenced(_ pod: Pod) -> Bool {
        guard let owner = pod.metadata.controller else { return false }
        if pod.isOfStatefulSet || pod.failoverOverride ?? .wait != .wait { return true }
        guard owner.keepsReplicas else { return false }
        if pod.volumes.contains(where: { $0["persistentVolumeClaim"] != nil }) { return true }
        guard let set = stored(.replicaSets, namespace: pod.namespace, name: owner.name)?.parse(),
            let name = ObjectMeta(set["metadata"] ?? [:]).controller?.name,
            let deployment = stored(.deployments, namespace: pod.namespace, name: name)
        else { return false }
        return Self.recreateMark.isFound(in: deployment.bytes)
    }

    private static let recreateMark = ByteSearch(for: Array("\"type\":\"Recreate\"".utf8))

    /// DefaultTolerationSeconds: how long a Pod stays on a Node that is gone.
    fileprivate func admitTolerations(_ document: inout JSON) {
        var tolerations = document["spec"]?["tolerations"]?.array ?? []
        let present = tolerations.map(Toleration.init)
        for key in [Self.notReady, "node.kubernetes.io/unreachable"] {
            let isCovered = present.contains {
                ($0.key == key || $0.key.isEmpty)
                    && ($0.effect == "NoExecute" || $0.effect.isEmpty)
            }
            guard !isCovered else { continue }
            // For a fenced Pod this one is the delay of fencing, on nodes of every version.
            let delaysFencing = key != Self.notReady && mayBeFenced(Pod(document))
            let seconds =
                configuration.defaultTolerationSeconds
                ?? (delaysFencing ? 0 : Toleration.defaultSeconds)
            tolerations.append(Toleration(ofNoExecute: key, seconds: seconds).json)
        }
        if !tolerations.isEmpty {
            document[path: ["spec", "tolerations"]] = .array(tolerations)
        }
    }
}
