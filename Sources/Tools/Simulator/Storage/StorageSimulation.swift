import Base
import JSON
import Objects
import ReplicatedStorage

/// The life of replicated storage, drawn from a seed: events that a user meets, each with the
/// commands of the guide, under power cuts and a changing workload. After each, the power stays on
/// and storage must become healthy by itself.
package struct StorageSimulation {
    package enum Event: String, Sendable, CaseIterable {
        case addNode, growNode, retireNode, replaceDeadNode, loseTwoNodes, loseTwoDisks,
            loseAllDisks
        case moveOneNode, moveAllNodes, failReads, breakImage, upgradeCeph, turnOff, cancelRemoval
    }

    static let diskBytes: Int64 = 11 << 30

    var world: StorageWorld
    /// Whether some of the PVCs are ReadWriteMany.
    let isSharing: Bool
    var claimCount: Int = 0
    /// The events that have happened.
    package private(set) var events: [Event] = []
    package var cutCount: Int { world.cutCount }

    package init(seed: UInt64, isSharing: Bool = false, trace: ((String) -> Void)? = nil) {
        self.isSharing = isSharing
        world = StorageWorld(seed: seed, nodeCount: 5)
        world.trace = trace
    }

    /// Nil when all is well.
    package mutating func run() -> SimulationFailure? {
        for index in 0..<3 + world.random.below(2) { enable(index) }
        endure()
        for _ in 0..<4 where world.failure == nil {
            let event: Event = Event.allCases[world.random.below(Event.allCases.count)]
            world.log("== \(event)")
            if begin(event) { events.append(event) }
            endure()
        }
        return world.failure
    }

    var members: [Int] {
        world.nodes.indices.filter { world.api.view.cluster?[world.nodes[$0].name] != nil }
    }

    private mutating func pick(_ count: Int, of all: [Int]) -> [Int] {
        var shuffled: [Int] = all
        world.random.shuffle(&shuffled)
        return Array(shuffled.prefix(count))
    }

    /// False if it cannot happen now.
    private mutating func begin(_ event: Event) -> Bool {
        let chosen: [Int] = pick(members.count, of: members)
        guard chosen.count >= 3 else { return false }
        let (one, other): (Int, Int) = (chosen[0], chosen[chosen.count - 1])
        switch event {
        case .addNode:
            guard let spare = world.nodes.indices.first(where: { !chosen.contains($0) }) else {
                return false
            }
            enable(spare)
        case .growNode: enable(one, bytes: (world.nodes[one].member?.bytes ?? 0) + 1 << 30)
        case .retireNode: retire(one, isForced: chosen.count == 3)
        case .replaceDeadNode:
            world.destroy(one)
            wait("the dead node is down") {
                $0.ceph.isClean && $0.ceph.osds.values.contains { !$0.isUp }
            }
            disable(one, isForced: false, on: other)
            replace([one])
        case .loseTwoNodes, .loseTwoDisks:
            let lost: [String?] = chosen.prefix(2).map { world.nodes[$0].disk }
            guard world.ceph.copies.contains(where: { $0.count(where: lost.contains) == 2 }) else {
                return false
            }
            recover(
                on: other, losing: Array(chosen.prefix(2)), withMachines: event == .loseTwoNodes)
        case .loseAllDisks: startOver()
        case .moveOneNode, .moveAllNodes:
            for index in event == .moveOneNode ? [one] : chosen { move(index) }
        case .failReads: failReads(on: one)
        case .breakImage: return breakImage()
        case .upgradeCeph: world.ceph.release.monitors += "+"
        case .turnOff: turnOff()
        case .cancelRemoval: cancelRemoval(of: one, isForced: chosen.count == 3)
        }
        return true
    }

    /// Runs a `podmesh storage` command, which must be accepted.
    private mutating func command(
        on index: Int, _ decide: (StorageRequest) throws(StorageError) -> [StorageAction]
    ) {
        // Commands wait while Ceph and the node's files have different keys.
        for _ in 0..<20
        where world.api.view.cluster?.keyGeneration ?? 0 > 0 && !world.reachesCeph(index) {
            world.tick()
        }
        let request: StorageRequest = StorageRequest(
            on: world.nodes[index].name, world.local(index), world.api.view.cluster,
            world.reachesCeph(index) ? world.ceph.state(.images) : nil)
        do {
            for action in try decide(request) { _ = try world.perform(action, on: index) }
        } catch {
            world.fail(.liveness, "a command on \(world.nodes[index].name) fails: \(error)")
        }
    }

    mutating func enable(_ index: Int, bytes: Int64 = diskBytes) {
        let uuid: String = world.random.uuid()
        command(on: index) { request throws(StorageError) in
            [
                try request.enable(
                    on: OSDDisk(bytes: bytes), uuid: uuid, asDefault: true, version: [16, 2, 15])
            ]
        }
    }

    private mutating func disable(_ index: Int, isForced: Bool, on other: Int? = nil) {
        let name: String = world.nodes[index].name
        command(on: other ?? index) { request throws(StorageError) in
            [try request.disable(name, isForced: isForced)]
        }
    }

    private mutating func retire(_ index: Int, isForced: Bool) {
        disable(index, isForced: isForced)
        let copiesMin: Int = isForced ? 0 : StorageCluster.copies
        endure(isCheckingHealth: false) { world in
            if world.ceph.copies.contains(where: { $0.count < copiesMin }) {
                world.fail(.correctness, "a retired node was dropped before its copies had moved")
            }
        }
        if world.nodes[index].member != nil { world.fail(.liveness, "the node was not erased") }
        if members.count == 2 { enable(index) }
    }

    /// With `enable`, at the first or the last moment: until its OSD is dropped, it may be needed.
    private mutating func cancelRemoval(of index: Int, isForced: Bool) {
        let (name, isLate): (String, Bool) = (world.nodes[index].name, world.random.chance(0.5))
        disable(index, isForced: isForced)
        // A forced one can be complete within the same second.
        wait("the removal is recorded") {
            $0.api.view.cluster?[name].map { $0.removal != nil } ?? true
        }
        if isLate {
            wait("the removal is approved") { $0.api.view.cluster?[name]?.isGivenUp != false }
        }
        func isDropped(_ world: StorageWorld) -> Bool {
            world.ceph.osds[world.nodes[index].member?.osd ?? -1] == nil
        }
        if !isDropped(world) {
            enable(index)
            wait("it is back, or was too late") { $0.nodes[index].goal == nil || isDropped($0) }
            guard isDropped(world) else { return }
            // As the error of `enable` says.
            wait("it reaches Ceph") { $0.reachesCeph(index) }
            disable(index, isForced: true)
        }
        endure(isCheckingHealth: false)
        enable(index)
    }

    /// New machines take the places of lost ones.
    private mutating func replace(_ lost: [Int]) {
        endure(isCheckingHealth: false)
        for index in lost { world.nodes[index].bootAt = world.now }
        wait("the new machines have Ceph's configuration") { world in
            world.ceph.isClean && lost.allSatisfy(world.reachesCeph)
        }
        for index in lost { enable(index) }
    }

    private mutating func recover(on index: Int, losing lost: [Int], withMachines: Bool) {
        for index in lost {
            world.eraseDisk(index)
            if withMachines { world.destroy(index) }
        }
        world.tick()
        var holders: [String: Set<Int64>] = [:]
        for group in world.ceph.copies.indices {
            holders["\(group)"] = Set(world.ceph.targets(of: group))
        }
        let responding: Set<String> = Set(world.ceph.monitors.running.keys)
        command(on: index) { request throws(StorageError) in
            try request.recover(
                givingUp: request.lostMembers(responding: responding), holders: holders)
        }
        if !withMachines {
            wait("the nodes learn of it") { world in
                lost.allSatisfy { world.nodes[$0].goal == .idle }
            }
            for index in lost { disable(index, isForced: false) }
        }
        replace(lost)
    }

    private mutating func startOver() {
        (world.written, world.placements, world.stuckImages) = ([:], [:], [])
        for index in world.nodes.indices { world.destroy(index) }
        for index in world.nodes.indices { world.nodes[index].bootAt = world.now }
        (world.ceph, world.stolenUsers) = (ModelCeph(), [])
        let lost: [PersistentVolume] = world.api.view.objects.volumes.filter { volume in
            world.api.view.objects.claims.contains { $0.uid == volume.claimUID }
        }
        wait("the nodes run") { $0.nodes.allSatisfy { $0.cluster != nil } }
        command(on: 0) { request throws(StorageError) in try request.startOver() }
        for index in 0..<3 { enable(index) }
        endure(isCheckingHealth: false, hasWorkload: false)
        guard let first = lost.first else { return }
        if !world.api.eventReasons.contains("VolumeDataLost")
            || world.ceph.images[first.image ?? ""] != nil
        {
            world.fail(.correctness, "a PVC has lost its data in silence")
        }
        for volume in lost {
            var attachment: VolumeAttachment = VolumeAttachment(
                driver: StorageCluster.driver, handle: volume.name, persistentVolume: volume.name,
                node: "n0")
            attachment.metadata.json["name"] = .string(
                VolumeAttachment.importName(ofVolume: volume.name))
            world.api.apply(.create(.volumeAttachments, attachment.json))
            wait("an import gets an image") { $0.ceph.images[volume.image ?? ""]?.isNew == true }
            world.api.apply(.delete(attachment.key))
        }
    }

    private mutating func move(_ index: Int) {
        world.cutPower(index, for: world.random.span(from: .seconds(1), to: .seconds(60)))
        world.nodes[index].address =
            "10.\(1 + world.random.below(250)).\(events.count).\(index + 1)"
    }

    private mutating func failReads(on index: Int) {
        world.nodes[index].readErrors = 7
        let name: String = world.nodes[index].name
        wait("the disk is named") { world in
            world.api.eventReasons.contains("StorageDiskErrors")
                && world.api.view.report?.problems.contains { $0.contains("on \(name) has") }
                    == true
        }
        retire(index, isForced: true)
    }

    /// Its deletion never ends, and the others must go on.
    private mutating func breakImage() -> Bool {
        guard world.stuckImages.isEmpty,
            let claim = world.api.view.objects.claims.first(where: { !$0.volumeName.isEmpty })
        else { return false }
        world.stuckImages = [claim.imageName]
        world.api.apply(.delete(claim.key))
        world.ceph.images[claim.imageName]?.isBroken = true
        return true
    }

    private mutating func turnOff() {
        world.stuckImages = []
        for claim in world.api.view.objects.claims { world.api.apply(.delete(claim.key)) }
        for index in members {
            endure(isCheckingHealth: false, hasWorkload: false)
            disable(index, isForced: true)
        }
        endure(isCheckingHealth: false, hasWorkload: false)
        if world.nodes.contains(where: { $0.cluster != nil }) {
            world.fail(.liveness, "storage is off, and a node still has its files")
        }
        world.stolenUsers = []
        for index in 0..<3 { enable(index) }
    }
}
