import Base
import JSON
package import Objects

/// Makes sure that, for each workload that can move, a node that the scheduler would choose for a
/// successor has its images. Where none has, it names a standby in that node's ``WarmImageList``. A
/// key is the UID of a Pod controller.
package enum WarmImageController: Controller {
    /// Nodes fill up and lose images without any change to the workload.
    private static let recheckPeriod: Span = .seconds(60)
    /// A standby that reboots is not replaced.
    private static let absenceMax: Span = .minutes(2)
    /// Keeps a list well below the size limit of a ConfigMap.
    private static let workloadsMax: Int = 512
    /// Of a workload's nodes, those whose loss is planned for. Further ones seldom add a standby.
    private static let homesMax: Int = 3

    private static func key(_ uid: String) -> ObjectKey { ObjectKey(.pods, name: uid) }

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .pods:
            guard let owner = change.record?.controller,
                change.new == nil
                    || change.oldPod?.isRunning ?? false != state.pod(change.key)?.isRunning
            else { return [] }
            return [key(owner.uid)]
        case .nodes:
            guard let old = change.old.map({ Node($0.parse()) }),
                let new = change.new.map({ Node($0.parse()) }), new.warmImageSpace != nil,
                old.warmImageSpace == nil || old.isUnschedulable != new.isUnschedulable
                    || old.unsupportedImages != new.unsupportedImages
            else { return [] }
            return state.replicaCounts.keys.map(key)
        case .configMaps where change.old == nil:
            let node: String? = WarmImageList.node(of: change.key)
            return node.flatMap { state.failover.warmImages[$0] }?.keys.map(key) ?? []
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        let uid: String = key.name
        guard state.sortedNodes.contains(where: { $0.warmImageSpace != nil }) else {
            return .nothing
        }
        let listed: [String: [WarmImage]] = state.failover.warmImages.compactMapValues { $0[uid] }
        var result: Reconciliation = Reconciliation()
        var wanted: [String: [WarmImage]] = [:]
        if let homes = state.replicaCounts[uid] {
            result.requeue(after: recheckPeriod)
            // During a failover the standby stays what it is.
            var pods: [PodRecord] = []
            for home in homes.keys.sorted()
            where pods.count < homesMax && !state.isMachineAway(home) {
                let pod: PodRecord? = state.pods(onNode: home)
                    .first { $0.controllerUID == uid && $0.isRunning && state.isActive($0) }
                if let pod { pods.append(pod.parsed()) }
            }
            guard !pods.isEmpty else { return result }
            for pod in pods where FailoverClass(of: pod, in: state).obstacle(in: state) == nil {
                let more: [String: [WarmImage]] = standby(
                    for: pod, listed, besides: wanted, in: state, context, &result)
                wanted.merge(more) { first, _ in first }
            }
        }
        for node in Set(listed.keys).union(wanted.keys).sorted()
        where listed[node] != wanted[node] {
            write(wanted[node] ?? [], of: uid, on: node, in: state, &result)
        }
        return result
    }

    /// What the lists should say for the Pod's successor, by node.
    ///
    /// - Parameter wanted: what they will say for other Pods of the workload.
    private static func standby(
        for pod: PodRecord, _ listed: [String: [WarmImage]], besides wanted: [String: [WarmImage]],
        in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation
    ) -> [String: [WarmImage]] {
        guard let images = images(of: pod, in: state) else {
            result.requeue(after: .seconds(2))
            return listed
        }
        guard !images.isEmpty else { return [:] }
        let references: [String] = images.flatMap(\.names)
        let replicas: [String: Int] = state.replicaCounts[pod.controllerUID ?? ""] ?? [:]
        let pinning: Pinning = Pinning(of: pod, in: state)
        let isPublic: Bool =
            images[0].pullSecrets.isEmpty && !references.contains(where: PushedImage.isReference)
        func isEligible(_ node: NodeRecord) -> Bool {
            // A worker gets pull Secrets and pushed images only with a Pod.
            (!node.isWorker || isPublic || replicas[node.name] != nil)
                && isPresent(node, in: state, context) && pinning.fits(on: node)
        }
        // A node lets only those Secrets use an image with which it has pulled it.
        func covers(_ node: NodeRecord) -> Bool {
            wanted[node.name] != nil
                || (listed[node.name] == nil && node.hasImages(references)
                    && (images[0].pullSecrets.isEmpty || replicas[node.name] != nil))
        }
        func hasRoom(_ node: NodeRecord) -> Bool {
            let missing: Int64 = images.filter { node.images[$0.reference] == nil }
                .reduce(0) { $0 + $1.diskBytes }
            let count: Int = state.failover.warmImages[node.name]?.count ?? 0
            return missing <= node.warmImageSpace ?? -1
                && (count < workloadsMax || listed[node.name] != nil)
        }
        for tier in pinning.tiers {
            if tier.contains(where: { covers($0) && isEligible($0) }) { return [:] }
            let chosen: NodeRecord? =
                tier.first { listed[$0.name] != nil && hasRoom($0) && isEligible($0) }
                ?? tier.first { $0.hasImages(references) && hasRoom($0) && isEligible($0) }
                ?? pinning.best(of: tier.filter { hasRoom($0) && isEligible($0) })
            if let chosen { return [chosen.name: images] }
        }
        if state.sortedNodes.contains(where: { $0.warmImageSpace != nil && isEligible($0) }) {
            result.events.append(
                EventDraft(
                    about: pod.key, uid: pod.uid, isWarning: true, reason: "ImageNotWarm",
                    message: "No other node has disk space for the Pod's images, so a failover "
                        + "needs the registry. Free some, or raise kubelet.warmImagesPercent",
                    component: "node-controller"))
        }
        return listed
    }

    /// Nil while the Pod's node has not reported their sizes.
    private static func images(of pod: PodRecord, in state: ClusterState) -> [WarmImage]? {
        guard let home = pod.nodeName.flatMap(state.node(named:)) else { return nil }
        let unlisted: Int64? = home.isImageListFull ? home.images.values.min() : nil
        var images: [WarmImage] = []
        let isTrusted: Bool = state.origin(after: pod).isTrusted
        let pullable: [PodImage] = state.images(of: pod.parse()).filter {
            $0.pushed != nil || ($0.isPullable && !PushedImage.isReference($0.name))
        }
        for used in pullable.sorted(by: { $0.reference < $1.reference }) {
            guard let size = used.pushed?.bytes ?? home.images[used.reference] ?? unlisted else {
                return nil
            }
            // A worker must not choose what other nodes pull.
            var image: WarmImage = WarmImage(
                reference: isTrusted || used.pushed != nil
                    ? used.reference : ImageReference.listed(used.name),
                sizeBytes: size, namespace: pod.key.namespace, pullSecrets: pod.parse().pullSecrets)
            if image.reference != used.reference { image.reportedID = used.reference }
            if !images.contains(image) { images.append(image) }
        }
        return images
    }

    private static func isPresent(
        _ node: NodeRecord, in state: ClusterState, _ context: ControlContext
    ) -> Bool {
        (node.ready == "True" && !state.isMachineAway(node.name))
            || state.machines[node.name].map { context.now - $0.since < absenceMax } == true
    }

    private static func write(
        _ images: [WarmImage], of uid: String, on name: String, in state: ClusterState,
        _ result: inout Reconciliation
    ) {
        let key: ObjectKey = WarmImageList.key(ofNode: name)
        var list: JSON = WarmImageList.patch(images, of: uid)
        let why: String = "the standby node of a workload changed"
        guard state.record(key) == nil else { return result.propose(.patch(key, list), why: why) }
        guard let node = state.record(.node(name)) else { return }
        list["apiVersion"] = "v1"
        list["kind"] = "ConfigMap"
        list["metadata"] = [
            "name": .string(key.name), "namespace": .string(key.namespace),
            "ownerReferences": [node.controllerReference],
        ]
        result.propose(.create(.configMaps, list), why: why)
    }
}
