package import Objects

/// Where a client's stream into a container goes.
package struct ContainerTarget: Sendable, Equatable {
    /// The runtime's identifier; empty for a stream that concerns the Pod as a whole.
    package var containerID: String
    /// The log of the wanted instance, absolute.
    package var logPath: String
    package var sandboxID: String
    /// Whether a command can be run there now.
    package var isRunning: Bool
}

extension KubeletCore {
    /// The Pods that the API has for this Node, sorted; those that wait for the first list too.
    package var podKeys: [ObjectKey] {
        let known = Set(uids.keys).union(statics.mirrors.keys)
        return known.union(waitingPods.keys).sorted()
    }

    /// False from the daemon's start until it knows which containers run.
    package var hasAdoptedPods: Bool { knowsPods && relist.last != nil }

    /// Whether the API has a Pod under that key for this Node, as far as was told.
    package func hasPod(_ key: ObjectKey) -> Bool {
        uids[key] != nil || waitingPods[key] != nil || statics.mirrors[key] != nil
    }

    /// A Pod as it runs here, and the address that it has: known before the API knows of it.
    package func ownPod(_ key: ObjectKey) -> (pod: Pod, address: String?)? {
        guard let uid = uids[key] ?? statics.uids[key], let pod = pods[uid] else { return nil }
        return (pod.pod, pod.sandbox.addresses.first)
    }

    /// What came of the probes of this Node's containers, by Pod UID, container and kind.
    package var probeCounts: [(uid: String, container: String, kind: String, ProbeCounts)] {
        pods.keys.sorted().flatMap { uid in
            let known = pods[uid]?.mirrorUID ?? uid
            return (pods[uid]?.containers ?? []).flatMap { container in
                [ProbeKind.liveness, .readiness, .startup].compactMap { kind in
                    container.probeCounts[kind].map { (known, container.name, kind.rawValue, $0) }
                }
            }
        }
    }

    /// The instance of a container that a stream means: the present one, or with `isPrevious` that
    /// of `lastState`. Both are the same while it waits for its next life. An empty container name
    /// means the Pod's sandbox. Nil when there is none.
    package func streamTarget(
        podUID: String, container name: String, isPrevious: Bool
    ) -> ContainerTarget? {
        guard let pod = pods[ownUID(of: podUID)] else { return nil }
        guard !name.isEmpty else {
            guard !pod.sandbox.id.isEmpty else { return nil }
            return ContainerTarget(
                containerID: "", logPath: "", sandboxID: pod.sandbox.id, isRunning: true)
        }
        guard let track = pod.containers.first(where: { $0.name == name }),
            let instance = isPrevious && !(track.hasExited && pod.isWaiting(track))
                ? track.previous : track.instance ?? track.previous
        else { return nil }
        return ContainerTarget(
            containerID: instance.id, logPath: pod.paths.log(name, attempt: instance.attempt),
            sandboxID: instance.sandboxID, isRunning: instance.phase == .running)
    }
}
