import Base
import JSON
package import Objects

/// The Pods that a node starts from its own disk while it reaches no quorum.
struct RecalledPods: Sendable {
    /// Until the runtime has been listed.
    var waiting: [Pod] = []
    /// By UID. Nobody can tell the other nodes of a new address, so a Pod asks for its former one.
    var addresses: [String: IPv4Address] = [:]

    func apply(to request: RuntimeRequest) -> RuntimeRequest {
        guard !addresses.isEmpty, case .runSandbox(var sandbox) = request else { return request }
        sandbox.preferredAddress = addresses[sandbox.podUID]
        return .runSandbox(sandbox)
    }
}

extension Pod {
    /// Whether it ran, and a partition would leave it running.
    package var isRecallable: Bool {
        phase == "Running" && restartPolicy == "Always" && outlivesPartition
    }

    private var outlivesPartition: Bool {
        !isFinished && !isBeingDeleted && fencedAfter == nil && mirroredUID == nil
    }

    /// Whether the kubelet can take over these containers of the Pod's without ending one.
    fileprivate func describes(_ states: [ContainerState]) -> Bool {
        let specs: [Container] = initContainers + containers + ephemeralContainers
        return outlivesPartition
            && states.filter { $0.phase == .running }.allSatisfy { state in
                specs.first { $0.name == state.name }.map { PodLabels.hash(of: $0) }
                    == state.annotations[PodLabels.containerHash]
            }
    }
}

extension KubeletCore {
    /// Whether Pods of the API have outlived an earlier daemon, and this one does not know them.
    package var hasUnadoptedPods: Bool {
        !knowsPods
            && (relist.last?.sandboxes ?? []).contains {
                $0.isReady && $0.annotations[PodLabels.configurationSource] == "api"
            }
    }

    /// What the node remembers may be outdated. So it leaves alone a Pod that runs in another
    /// version, and starts no Pod whose sandbox it has removed.
    mutating func admitRecalled(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard !recalled.waiting.isEmpty, !knowsPods, let state = relist.last else { return }
        defer { recalled.waiting = [] }
        for pod in recalled.waiting where pods[pod.uid] == nil {
            let sandboxes: [SandboxState] = state.sandboxes.filter { $0.podUID == pod.uid }
            let containers: [ContainerState] = state.containers.filter {
                $0.labels[PodLabels.podUID] == pod.uid
            }
            guard !sandboxes.isEmpty,
                sandboxes.contains(where: \.isReady)
                    ? pod.restartPolicy != "Never" && pod.describes(containers) : pod.isRecallable
            else { continue }
            uids[pod.key] = pod.uid
            if !pod.usesHostNetwork {
                recalled.addresses[pod.uid] = pod.podIP.flatMap(IPv4Address.init)
            }
            out.append(.mark("pod recalled"))
            admit(
                pod.withContainers(atMost: limits.podPartsMax), sandboxes, containers,
                isStatic: false, now, &out)
        }
    }

    /// Ends the recalled Pods that the API's first list lacks. Returns that list in two parts.
    mutating func endRecall(
        _ first: [(ObjectKey, JSON?)], _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> (recalled: [(ObjectKey, JSON?)], others: [(ObjectKey, JSON?)]) {
        recalled = RecalledPods()
        for (key, json) in first {
            guard let uid = uids[key] else { continue }
            // Its token may have expired, or its signing key been replaced.
            pods[uid]?.volumes.tokenRenewals = [:]
            guard json.map({ Pod($0).uid }) != uid else { continue }
            uids[key] = nil
            withPod(uid, now, &out) { $0.onPodGone(&$1) }
        }
        return (first.filter { uids[$0.0] != nil }, first.filter { uids[$0.0] == nil })
    }
}
