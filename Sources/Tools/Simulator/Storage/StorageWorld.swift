import Base
import JSON
import Objects
import ReplicatedStorage

/// One machine: what is on its disk, and what a power cut ends.
struct StorageNode {
    let name: String
    var address: String
    var cluster: StorageCluster?
    /// The address for which Ceph's configuration was written.
    var configuredAddress: String?
    var member: StorageMember?
    var goal: StorageGoal?
    /// The UUID of the OSD that its disk is formatted for.
    var disk: String?
    var osdKey: String?
    /// Tells it from the earlier machines of its name.
    var generation: Int = 0
    /// The addresses of its clients that were admitted.
    var clientRecords: Set<String> = []

    /// Nil while it is off.
    var core: StorageCore?
    var bootAt: Instant = .zero
    var view: StorageView = StorageView()
    /// Until then it reaches Ceph but not the other daemons, which it takes for restarting.
    var isolatedUntil: Instant = .zero
    /// Until then the other nodes cannot connect to its OSD.
    var firewalledUntil: Instant = .zero
    var osdAddress: String?
    var metadataAddress: String?
    var metadataKey: String?
    var readErrors: Int64 = 0
    var pending: [(at: Instant, ticket: Ticket, action: StorageAction)] = []
    var clients: [ModelClient] = []
    /// Images that an interrupted export has left mapped, with their clients.
    var abandoned: [String: String] = [:]
    var progress: StorageProgress?

    init(name: String, address: String) { (self.name, self.address) = (name, address) }
}

/// Nodes that run ``StorageCore``, against models of Ceph and the API. It advances by seconds.
struct StorageWorld {
    var random: Random
    var now: Instant = .zero
    var nodes: [StorageNode]
    var ceph: ModelCeph = ModelCeph()
    var api: ModelAPI = ModelAPI()
    /// That an effect is followed by a power cut, or interrupted by one.
    var cutChance: Double = 0
    /// Images whose removal always fails.
    var stuckImages: Set<String> = []
    /// The PVCs' Pods, by PVC: the index of the node, or nil while there is none.
    var placements: [String: Int] = [:]
    /// The images that hold data, by the UID of their PVC.
    var written: [String: String] = [:]
    /// As removed servers have known them.
    var stolenUsers: [CephUser] = []
    var trace: ((String) -> Void)?
    private(set) var failure: SimulationFailure?
    private(set) var cutCount: Int = 0

    init(seed: UInt64, nodeCount: Int) {
        random = Random(seed: seed)
        nodes = (0..<nodeCount).map { StorageNode(name: "n\($0)", address: "10.0.0.\($0 + 1)") }
    }

    mutating func fail(_ kind: SimulationFailure.Kind, _ text: String) {
        failure =
            failure
            ?? SimulationFailure(kind, "at \(Int(now.nanoseconds / 1_000_000_000)) s: \(text)")
    }

    func log(_ text: @autoclosure () -> String) {
        trace?("\(now.nanoseconds / 1_000_000_000) \(text())")
    }

    func isIsolated(_ index: Int) -> Bool { now < nodes[index].isolatedUntil }

    /// - Parameter span: nil if it stays off.
    mutating func cutPower(_ index: Int, for span: Span?) {
        let old: StorageNode = nodes[index]
        log("\(old.name) loses power")
        for action in old.pending.map(\.action) where random.chance(0.5) {
            interrupt(action, on: index)
        }
        for address in old.clients.compactMap(\.address) + old.abandoned.values { unwatch(address) }
        var node: StorageNode = StorageNode(name: old.name, address: old.address)
        (node.cluster, node.configuredAddress) = (
            nodes[index].cluster, nodes[index].configuredAddress
        )
        (node.member, node.goal, node.disk) = (
            nodes[index].member, nodes[index].goal, nodes[index].disk
        )
        (node.clientRecords, node.bootAt) = (
            old.clientRecords, span.map { now + $0 } ?? .distantFuture
        )
        node.firewalledUntil = old.firewalledUntil
        (node.osdKey, node.generation) = (nodes[index].osdKey, old.generation)
        nodes[index] = node
        ceph.monitors.running[old.name] = nil
        cutCount += 1
    }

    /// The machine is replaced by an empty one of the same name, which stays off.
    mutating func destroy(_ index: Int) {
        cutPower(index, for: nil)
        eraseDisk(index)
        ceph.monitors.discard(nodes[index].name)
        let old: StorageNode = nodes[index]
        stolenUsers += ceph.users.values.sorted { $0.name < $1.name }
        stolenUsers += [api.view.cluster?.monitorUser].compactMap(\.self)
        nodes[index] = StorageNode(name: old.name, address: old.address)
        (nodes[index].bootAt, nodes[index].generation) = (.distantFuture, old.generation + 1)
    }

    mutating func eraseDisk(_ index: Int) {
        guard let uuid = exchange(&nodes[index].disk, with: nil) else { return }
        for group in ceph.copies.indices { ceph.copies[group].remove(uuid) }
    }

    mutating func unwatch(_ client: String) {
        for name in ceph.images.keys { ceph.images[name]?.watchers.removeAll { $0 == client } }
    }

    mutating func advanceCeph() {
        let osds: [String] = nodes.filter {
            $0.osdAddress == $0.address
                && accepts("osd.\($0.member?.osd ?? -1)", key: $0.osdKey, from: $0.address)
        }.compactMap(\.disk)
        ceph.advance(running: Set(osds), &random)
    }

    mutating func tick() {
        now = now + .seconds(1)
        advanceCeph()
        runControllers()
        for index in nodes.indices {
            if nodes[index].core == nil, nodes[index].bootAt <= now {
                nodes[index].core = StorageCore(
                    node: nodes[index].name, address: nodes[index].address)
            }
            guard nodes[index].core != nil else { continue }
            refreshView(index, isCertain: false)
            step(index, .view(nodes[index].view))
            finishActions(index)
            runKubelet(index)
        }
        checkInvariants()
    }

    private mutating func refreshView(_ index: Int, isCertain: Bool) {
        guard !isIsolated(index) else {
            nodes[index].view.alive = [nodes[index].name]
            return
        }
        guard isCertain || random.chance(0.7) else { return }
        nodes[index].view = api.view
        nodes[index].view.servers = servers
        nodes[index].view.alive = Set(nodes.filter { $0.core != nil }.map(\.name))
        nodes[index].view.lost = Set(nodes.map(\.name)).subtracting(nodes[index].view.alive)
        if api.view.cluster?.isSharing == true {
            nodes[index].view.lostClients = nodes[index].view.lost
        }
    }

    private mutating func step(_ index: Int, _ input: StorageInput) {
        var out: Outbox<StorageEffect> = Outbox()
        nodes[index].core?.step(input, at: now, into: &out)
        for effect in out.take() {
            switch effect {
            case .perform(let ticket, let action):
                let delay: Int64 = random.chance(0.1) ? Int64(1 + random.below(6)) : 0
                nodes[index].pending.append((now + .seconds(delay), ticket, action))
            case .progress(let progress): nodes[index].progress = progress
            case .log: break
            }
        }
    }

    private mutating func finishActions(_ index: Int) {
        // A bound, in case a core never rests.
        for _ in 0..<500 {
            guard let place = nodes[index].pending.firstIndex(where: { $0.at <= now }) else {
                return
            }
            let (_, ticket, action) = nodes[index].pending.remove(at: place)
            let result: StorageResult = Result { () throws(StorageError) in
                try perform(action, on: index)
            }
            switch action {
            case .inspectNode, .inspectClients, .inspectCeph, .listImages, .probeOSDs,
                .inspectUsers, .inspectShared:
                break
            default:
                log("\(nodes[index].name) \(Self.text(action)): \(result)")
                checkInvariants()
            }
            var isWrite: Bool = false
            if case .write = action { isWrite = true }
            if case .replaceKeys = action { isWrite = true }
            if case .listImages = action { isWrite = true }
            refreshView(index, isCertain: isWrite)
            step(index, .view(nodes[index].view))
            step(index, .finished(ticket, result))
            guard case .success(.done) = result, random.chance(cutChance) else { continue }
            let victims: [Int] =
                random.chance(0.2) ? nodes.indices.filter { nodes[$0].core != nil } : [index]
            for victim in victims {
                cutPower(victim, for: random.span(from: .seconds(1), to: .seconds(20)))
            }
            return
        }
        fail(.liveness, "\(nodes[index].name) does not rest")
    }

    private static func text(_ action: StorageAction) -> String {
        switch action {
        case .write(.create(let resource, let json)): "create \(resource.plural) \(json.text)"
        case .write(.patch(let key, let json, _)): "patch \(key) \(json.text)"
        case .saveCluster(let cluster): "saveCluster \(cluster.members.map(\.json.text))"
        default: "\(action)"
        }
    }

    private mutating func checkInvariants() {
        if ceph.monitors.quorums.count > 1 {
            fail(.correctness, "the monitors have two quorums: \(ceph.monitors.quorums)")
        }
        let objects: StorageObjects = api.view.objects
        let attached: [VolumeAttachment] = objects.attachments.filter(\.isAttached)
        for (volume, all) in Dictionary(grouping: attached, by: \.persistentVolumeName)
        where all.count > 1 {
            if !SharedVolumes.isShared(image(ofVolume: volume)) || !all.allSatisfy(\.hasDerivedName)
            {
                fail(.correctness, "an image has two VolumeAttachments that are attached")
            }
        }
        checkSharedVolumes(objects)
        checkKeys()
        for client in nodes.flatMap(\.clients) where client.isOpen && !client.isDead {
            guard let address = client.address, !ceph.blocklist.contains(address) else { continue }
            let isNamed: Bool = attached.contains {
                AttachmentPlanner.clients(of: $0).contains(address)
                    && !$0.metadata.finalizers.isEmpty
            }
            if !isNamed {
                fail(
                    .correctness,
                    "\(address) can write to \(client.image), and no attachment says so")
            }
        }
        for claim in objects.claims {
            guard let image = written[claim.uid] else { continue }
            if ceph.images[image].map({ $0.isNew || $0.isBroken }) ?? true
                || ceph.copies.contains(where: \.isEmpty)
            {
                fail(.correctness, "the data of PVC \(claim.name) is gone")
            }
        }
    }
}
