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
        phase == "Running" && restartPolicy == "Always" && !isBeingDeleted && fencedAfter == nil
            && mirroredUID == nil
    }
}

extension KubeletCore {
    /// What the node remembers may be outdated. So it ends and changes nothing that runs, and
    /// starts no Pod whose sandbox it has removed.
    mutating func admitRecalled(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard !recalled.waiting.isEmpty, !knowsPods, let state = relist.last else { return }
        defer { recalled.waiting = [] }
        for pod in recalled.waiting where pod.isRecallable && pods[pod.uid] == nil {
            let sandboxes: [SandboxState] = state.sandboxes.filter { $0.podUID == pod.uid }
            guard !sandboxes.isEmpty, !sandboxes.contains(where: \.isReady) else { continue }
            uids[pod.key] = pod.uid
            if !pod.usesHostNetwork {
                recalled.addresses[pod.uid] = pod.podIP.flatMap(IPv4Address.init)
            }
            out.append(.mark("pod recalled"))
            admit(
                pod.withContainers(atMost: limits.podPartsMax), sandboxes,
                state.containers.filter { $0.labels[PodLabels.podUID] == pod.uid },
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
