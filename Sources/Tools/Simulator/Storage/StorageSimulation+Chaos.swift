import Base
import JSON
import Objects
import ReplicatedStorage

/// Faults and a workload, and what must hold once they end.
extension StorageSimulation {
    /// Enough for the longest of the core's delays, and for copies to be rebuilt.
    private static let secondsMax: Int = 900

    mutating func wait(_ text: String, until isDone: (StorageWorld) -> Bool) {
        for _ in 0..<Self.secondsMax {
            if world.failure != nil || isDone(world) { return }
            world.tick()
        }
        world.fail(.liveness, "it did not come about that \(text)")
    }

    /// A minute of faults, and then calm until nothing is left to do.
    mutating func endure(
        isCheckingHealth: Bool = true, hasWorkload: Bool = true,
        check: (inout StorageWorld) -> Void = { _ in }
    ) {
        world.cutChance = [0.02, 0.1, 0.3][world.random.below(3)]
        for _ in 0..<60 where world.failure == nil {
            if hasWorkload { changeWorkload() }
            if world.random.chance(0.02) {
                world.nodes[world.random.below(world.nodes.count)].isolatedUntil =
                    world.now + world.random.span(from: .seconds(2), to: .seconds(20))
            }
            if world.random.chance(0.02) {
                world.nodes[world.random.below(world.nodes.count)].firewalledUntil =
                    world.now + world.random.span(from: .seconds(2), to: .seconds(60))
            }
            world.tick()
            check(&world)
        }
        world.cutChance = 0
        for second in 0...Self.secondsMax where world.failure == nil {
            world.tick()
            check(&world)
            guard second % 10 == 0 else { continue }
            guard let reason = unfinished(isCheckingHealth) else { return }
            let progress: [String] = world.nodes.compactMap { $0.progress?.text }
            if second == Self.secondsMax { world.fail(.liveness, "\(reason); \(progress)") }
        }
    }

    private mutating func changeWorkload() {
        let claims: [VolumeClaim] = world.api.view.objects.claims
        guard world.random.chance(0.3), !members.isEmpty else { return }
        guard claims.count >= 3 else {
            claimCount += 1
            return world.createClaim(
                "c\(claimCount)", mebibytes: 512, isShared: isSharing && world.random.chance(0.6))
        }
        let claim: VolumeClaim = claims[world.random.below(claims.count)]
        let running: [Int] = world.nodes.indices.filter { world.nodes[$0].core != nil }
        guard !running.isEmpty else { return }
        let index: Int = running[world.random.below(running.count)]
        switch world.random.below(8) {
        case 0: world.api.apply(.delete(claim.key))
        case 1:
            let request: JSON = ["resources": ["requests": ["storage": "1Gi"]]]
            world.api.apply(.patch(claim.key, ["spec": request]))
        case 2: interruptExport(of: world.image(ofVolume: claim.volumeName), on: index)
        case 3:
            for place in world.nodes[index].clients.indices
            where world.nodes[index].clients[place].isOpen {
                world.nodes[index].clients[place].isDead = true
            }
        case 4 where claim.isShared:
            // A metadata server evicts a client that was slow to respond.
            for client in world.nodes[index].clients where client.image == claim.imageName {
                if let address = client.address { world.ceph.blocklist.insert(address) }
            }
        default: world.placements[claim.name] = index
        }
    }

    /// After the snapshot, or when the clone is mapped.
    private mutating func interruptExport(of image: String, on index: Int) {
        let clone: String = PoolContents.clone(of: image)
        guard let source = world.ceph.images[image], !source.hasSnapshot,
            world.ceph.images[clone] == nil
        else { return }
        world.ceph.images[image]?.hasSnapshot = true
        guard world.random.chance(0.7) else { return }
        let client: String = "export/\(world.random.next())"
        world.ceph.images[clone] = ModelCeph.Image(
            bytes: source.bytes, isNew: false, isClone: true, watchers: [client])
        world.nodes[index].abandoned[clone] = client
    }

    /// What has not converged.
    private func unfinished(_ isCheckingHealth: Bool) -> String? {
        let (view, ceph): (StorageView, ModelCeph) = (world.api.view, world.ceph)
        if let node = world.nodes.first(where: { $0.goal != nil }) {
            return "\(node.name) has a goal"
        }
        if world.nodes.contains(where: { $0.core == nil && $0.bootAt != .distantFuture }) {
            return "a node is off"
        }
        if world.nodes.indices.contains(where: world.isIsolated) { return "a node is partitioned" }
        if world.nodes.contains(where: { world.now < $0.firewalledUntil }) {
            return "a node is behind a firewall"
        }
        guard let cluster = view.cluster else {
            return world.nodes.contains { $0.cluster != nil } ? "storage is not gone" : nil
        }
        let names: [String] = cluster.members.map(\.name)
        guard ceph.monitors.quorum == names, ceph.monitors.map?.addresses.count == names.count,
            ceph.osds.count == names.count,
            ceph.osds.values.allSatisfy({ $0.isUp && $0.isIn && !$0.isHeld }),
            cluster.members.allSatisfy({ $0.removal == nil })
        else { return "Ceph's members are not the Secret's" }
        guard ceph.isClean, ceph.pool?.size == min(3, names.count),
            ceph.pool?.minSize == min(2, names.count)
        else { return "data lacks copies" }
        guard ceph.release.required == ceph.release.monitors, ceph.epoch - ceph.trimmedEpoch < 100
        else { return "Ceph's upkeep is behind" }
        if isCheckingHealth, view.report?.health != .healthy {
            return "the report says \(view.report?.problems ?? [])"
        }
        return unfinishedVolumes(view.objects, areAllThere: isCheckingHealth)
            ?? world.unfinishedSharing(cluster)
            ?? (isCheckingHealth ? world.unfinishedRevocation : nil)
    }

    private func unfinishedVolumes(_ objects: StorageObjects, areAllThere: Bool) -> String? {
        let ceph: ModelCeph = world.ceph
        let wanted: Set<String> = Set(objects.claims.map { world.image(ofVolume: $0.volumeName) })
            .union(world.stuckImages)
        guard !wanted.contains("") else { return "a PVC is not bound" }
        guard objects.images.isSubset(of: wanted), Set(ceph.images.keys).isSubset(of: wanted),
            !ceph.images.contains(where: { $0.value.hasSnapshot && !$0.value.isBroken })
        else { return "the pool has leftovers: \(ceph.images.keys.sorted())" }
        guard objects.attachments.allSatisfy({ !$0.isBeingDeleted }) else {
            return "a volume is not detached"
        }
        guard areAllThere else { return nil }
        for claim in objects.claims {
            let size: Int64? = ceph.images[claim.imageName]?.bytes
            guard size == claim.requestedBytes, claim.resizeStatus != "ControllerResizeInProgress"
            else { return "PVC \(claim.name) is not expanded" }
            for index in world.hosts(of: claim) where world.nodes[index].core != nil {
                let isWriting: Bool = world.nodes[index].clients.contains {
                    $0.image == claim.imageName && $0.isOpen && !$0.isDead
                        && !ceph.blocklist.contains($0.address ?? "")
                }
                guard isWriting else { return "PVC \(claim.name) is not mounted" }
            }
        }
        let liftable: [String] = world.nodes.flatMap(\.clientRecords)
        return liftable.contains(where: ceph.blocklist.contains) ? "an entry is not lifted" : nil
    }
}
