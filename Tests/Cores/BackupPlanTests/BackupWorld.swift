import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

/// Three nodes' cores with an API, volumes and a repository, and the core's invariants.
struct BackupWorld {
    struct Member {
        var core: BackupCore?
        var pending: [(due: Instant, ticket: Ticket, action: BackupAction)] = []
        var cancelled: Set<Ticket> = []
        var owed: [BackupHook] = []
        var clockError = Span.zero
        var startAt = Instant.zero
    }

    var random: Random
    var now = Instant.zero
    var members = ["a": Member(), "b": Member(), "c": Member()]
    /// Nodes that gossip takes for dead although they run.
    var silent: Set<String> = []
    /// Of a daemon's death before an action, or before its result.
    var cutChance = 0.0
    var cutsAfterSave = false
    var isRepositoryUp = true
    var isRepositoryStuck = false
    /// Whether an action that is cancelled succeeds nevertheless.
    var ignoresCancel = false
    var failingHooks: Set<String> = []
    var unreadable: Set<String> = []
    /// Workers that fail each restore.
    var refusing: Set<String> = []
    /// The PVCs with a node that does not respond.
    var unsynced: Set<String> = []

    /// The contents of each PVC, by its UID.
    var data: [String: String] = [:]
    var stamps: [String: String] = [:]
    /// What restores have moved aside.
    private(set) var keptAside: [String] = []
    var spareBytes: Int64 = 1 << 40
    /// By a PVC's name: so many attempts of each backup find it changed.
    var tears: [String: Int] = [:]
    /// What each volume held when this cluster began a backup of it, by the backup's short ID.
    private(set) var held: [String: String] = [:]
    /// The parts that the ledger has noted as read.
    private(set) var checkedParts: [Int] = []
    var repository = ModelRepository()
    /// Pods between their hooks.
    var frozen: Set<String> = []
    private(set) var events: [String] = []
    private(set) var creationCount = 0
    private(set) var objects = BackupObjects()
    private var store: [ObjectKey: JSON] = [:]
    var revision = 0
    var address = "10.0.0.1"
    private var isBatching = false

    init(seed: UInt64 = 1) {
        random = Random(seed: seed)
        for name in names {
            var node = ObjectKey(.nodes, name: name).emptyObject
            node["status"] = ["conditions": [["type": "Ready", "status": "True"]]]
            apply(.create(.nodes, node))
        }
        var settings = ClusterSettings.key.emptyObject
        settings["data"] = ["restic.repository": "/backups"]
        apply(.create(.configMaps, settings))
    }

    var names: [String] { members.keys.sorted() }
    /// It begins at noon.
    var wall: WallTime { WallTime(seconds: 20_000 * 86_400 + 43_200) + (now - .zero) }
    var backups: [StoredBackup] { repository.listing.backups }
    var report: BackupReport { BackupReport(objects, at: wall) }
    var isIdle: Bool { members.values.allSatisfy { $0.core?.hasWork == false } }

    subscript(key: ObjectKey) -> JSON? { store[key] }

    static func key(_ name: String) -> ObjectKey {
        ObjectKey(.persistentVolumeClaims, namespace: "default", name: name)
    }

    func claim(_ name: String) -> VolumeClaim { VolumeClaim(store[Self.key(name)] ?? [:]) }
    func record(_ name: String) -> BackupRecord? { objects.ledger?[.claim(claim(name).uid)] }

    func all<Object: KubernetesObject>() -> [Object] {
        store.filter { $0.key.resource == Object.resource }.sorted { $0.key.name < $1.key.name }
            .map { Object($0.value) }
    }

    // MARK: The API

    @discardableResult
    mutating func apply(_ write: ObjectWrite) -> BackupError? {
        switch write {
        case .create(let resource, var json):
            let metadata = ObjectMeta(json["metadata"] ?? [:])
            let key = ObjectKey(resource, namespace: metadata.namespace, name: metadata.name)
            json["metadata"]?["uid"] = .string(random.uuid())
            json["metadata"]?["creationTimestamp"] = .string(wall.rfc3339)
            if store[key] == nil { put(json, at: key) }
        case .patch(let key, let patch, _):
            let version = store[key]?["metadata"]?["resourceVersion"]
            guard let old = store[key], patch["metadata"]?["resourceVersion"] ?? version == version
            else { return .conflict("conflict") }
            put(old.merged(with: patch), at: key)
        case .delete(let key, _, _, _): put(.none, at: key)
        case .update, .bind: Issue.record("unexpected \(write)")
        }
        return nil
    }

    mutating func put(_ json: JSON?, at key: ObjectKey) {
        revision += 1
        store[key] = json
        store[key]?["metadata"]?["resourceVersion"] = .string("\(revision)")
        objects.settings = ResticSettings(ClusterSettings(store[ClusterSettings.key] ?? [:]))
        objects.ledger = store[BackupLedger.key].map(BackupLedger.init)
        guard key.resource != .configMaps, !isBatching else { return }
        objects.nodes = all()
        objects.setClaims(all(), volumes: all())
    }

    mutating func makeWorker(_ worker: String) {
        let labels: JSON = ["metadata": ["labels": [Node.workerLabel: "true"]]]
        apply(.patch(ObjectKey(.nodes, name: worker), labels))
    }

    /// Without a node, a replicated one.
    mutating func addClaim(
        _ name: String, on node: String?, in namespace: String = "default", annotations: JSON = [:]
    ) {
        let key = ObjectKey(.persistentVolumeClaims, namespace: namespace, name: name)
        var json = key.emptyObject
        json["metadata"]?["annotations"] = annotations
        json["spec"] = [
            "storageClassName": node == nil ? "replicated" : "local",
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
        ]
        apply(.create(.persistentVolumeClaims, json))
        let claim = VolumeClaim(store[key] ?? [:])
        bind(claim, on: node)
        data[claim.uid] = "\(name) 1"
    }

    mutating func addClaims(_ count: Int) {
        for number in 1...count {
            isBatching = number < count
            addClaim("flood-\(number)", on: "a")
        }
    }

    private mutating func bind(_ claim: VolumeClaim, on node: String?) {
        let name = "pvc-\(claim.uid)"
        var volume = ObjectKey(.persistentVolumes, name: name).emptyObject
        volume["spec"] = [
            "claimRef": ["uid": .string(claim.uid)], "capacity": ["storage": "1Gi"],
            "persistentVolumeReclaimPolicy": "Delete",
        ]
        if let node {
            let term: JSON = ["matchExpressions": [["values": [.string(node)]]]]
            volume["metadata"]?["annotations"] = [
                LocalProvisioner.provisionedBy: "podmesh.io/local"
            ]
            volume["spec"]?["local"] = ["path": .string("/volumes/\(name)")]
            volume["spec"]?["nodeAffinity"] = ["required": ["nodeSelectorTerms": [term]]]
        } else {
            volume["spec"]?["csi"] = ["driver": "rbd.podmesh.io", "volumeHandle": .string(name)]
        }
        apply(.create(.persistentVolumes, volume))
        apply(.patch(claim.key, ["spec": ["volumeName": .string(name)]]))
    }

    static func pod(using claim: String, annotations: JSON = [:]) -> Pod {
        Pod([
            "metadata": [
                "name": .string(claim), "namespace": "default", "annotations": annotations,
            ],
            "spec": [
                "nodeName": "a", "containers": [["name": "main"]],
                "volumes": [["persistentVolumeClaim": ["claimName": .string(claim)]]],
            ],
            "status": [
                "containerStatuses": [
                    ["name": "main", "containerID": "containerd://c1", "state": ["running": [:]]]
                ]
            ],
        ])
    }

    mutating func addHooks(to claim: String, onError: JSON = "Fail") {
        let annotations: JSON = [
            "pre.hook.backup.velero.io/command": "freeze",
            "pre.hook.backup.velero.io/on-error": onError,
            "post.hook.backup.velero.io/command": "thaw",
        ]
        apply(.create(.pods, Self.pod(using: claim, annotations: annotations).json))
    }

    // MARK: Commands

    mutating func request(_ subjects: BackupSubject...) {
        guard let ledger = objects.ledger else { return }
        let changes = subjects.map { subject in
            var record = ledger[subject]
            record?.isRequested = true
            return (subject, record)
        }
        apply(ledger.write(changes))
    }

    func restoreRequest(
        _ name: String, as copy: String? = nil, series: String? = nil, until limit: WallTime? = nil
    )
        throws(BackupError) -> RestoreRequest
    {
        let classes: [JSON] = [
            ["metadata": ["name": "local"], "provisioner": "podmesh.io/local"],
            ["metadata": ["name": "replicated"], "provisioner": "rbd.podmesh.io"],
        ]
        return try RestoreRequest(
            Self.key(name), as: copy, BackupChoice(series: series, until: limit), from: backups,
            objects,
            classes: classes.map(StorageClass.init), on: "c")
    }

    mutating func restore(_ name: String, as copy: String? = nil, isPartial: Bool = false) throws {
        var request = try restoreRequest(name, as: copy)
        request.isPartial = isPartial
        apply(request.hold)
        apply(try request.record(for: claim(copy ?? name), in: #require(objects.ledger), at: wall))
    }

    /// As `restore --cluster` does. The volumes stay, and the present objects stand for the
    /// snapshot's.
    @discardableResult
    mutating func restoreCluster(series: String? = nil, isRehearsal: Bool = false) throws
        -> ClusterRestorePlan
    {
        let origin = try ClusterRestorePlan.choose(among: backups, BackupChoice(series: series))
        let plan = ClusterRestorePlan(
            objects, attachments: [], origin: origin, backups: backups, until: nil,
            repository: "/backups", uid: random.uuid(), isRehearsal: isRehearsal, at: wall)
        for name in names { kill(name, for: .zero) }
        for (key, json) in plan.changes { put(json, at: key) }
        return plan
    }

    /// Machines that boot from copies of this cluster's disks.
    mutating func cloned() -> BackupWorld {
        var copy = self
        copy.random = Random(seed: random.next())
        for name in names { copy.kill(name, for: .zero) }
        return copy
    }

    /// Lets another cluster use this one's repository.
    mutating func share(with other: inout BackupWorld, _ body: (inout BackupWorld) throws -> Void)
        rethrows
    {
        (other.repository, other.now) = (repository, max(now, other.now))
        try body(&other)
        repository = other.repository
    }

    mutating func change(_ subject: BackupSubject, _ body: (inout BackupRecord) -> Void) {
        guard let ledger = objects.ledger, var record = ledger[subject] else { return }
        body(&record)
        apply(ledger.write([(subject, record)]))
    }

    mutating func checkAllData() {
        change(.check) { ($0.isRequested, $0.readsData) = (true, true) }
        settle()
    }

    // MARK: Time

    mutating func run(seconds: Int, step: Int = 1) {
        for _ in 0..<seconds / step { tick(.seconds(Int64(step))) }
    }

    /// Skips the time, and then lets all that is due end.
    mutating func settle(afterHours hours: Int64 = 0) {
        now = now + .minutes(hours * 60)
        var calm = 0
        for _ in 0..<600 where calm < 7 {
            tick(.seconds(1))
            calm = isIdle ? calm + 1 : 0
        }
        #expect(isIdle)
    }

    private mutating func tick(_ span: Span) {
        now = now + span
        for claim: VolumeClaim in all() where claim.volumeName.isEmpty {
            let node = claim.metadata.annotations["volume.kubernetes.io/selected-node"]
            if node != nil || claim.className == "replicated" { bind(claim, on: node) }
        }
        for name in names {
            if members[name]?.core == nil, members[name]?.startAt ?? now <= now {
                members[name]?.core = BackupCore(node: name)
            }
            step(name, .view(view(of: name)))
            while let index = members[name]?.pending.firstIndex(where: { $0.due <= now }),
                let (_, ticket, action) = members[name]?.pending.remove(at: index)
            {
                guard !random.chance(cutChance) else {
                    kill(name)
                    break
                }
                let isCancelled = members[name]?.cancelled.contains(ticket) == true
                let result: BackupResult =
                    isCancelled ? .failure(.failed("stopped")) : perform(action, on: name)
                if cutsAfterSave, case .save = action {
                    kill(name)
                    break
                }
                guard !random.chance(cutChance) else {
                    kill(name)
                    break
                }
                step(name, .view(view(of: name)))
                step(name, .finished(ticket, result))
            }
        }
    }

    mutating func kill(_ name: String, for span: Span = .seconds(3)) {
        members[name]?.core = nil
        members[name]?.pending = []
        members[name]?.cancelled = []
        members[name]?.startAt = now + span
    }

    private func view(of name: String) -> BackupView {
        var view = BackupView()
        view.address = address
        view.wall = wall + (members[name]?.clockError ?? .zero)
        view.alive = Set(names.filter { members[$0]?.core != nil }).subtracting(silent).union([name]
        )
        var dice = random
        view.spareSeries = String(dice.uuid().prefix(8))
        view.storageNode = view.alive.filter { objects.node(named: $0)?.isWorker != true }.max()
        (view.isCurrent, view.objects) = (true, objects)
        return view
    }

    mutating func step(_ name: String, _ input: BackupInput) {
        var out = Outbox<BackupEffect>()
        members[name]?.core?.step(input, at: now, into: &out)
        for effect in out.take() {
            switch effect {
            case .perform(let ticket, let action):
                var due = now + .seconds(action.usesRepository ? Int64(1 + random.below(3)) : 0)
                if isRepositoryStuck, action.usesRepository { due = .distantFuture }
                // Such a restore's first write leaves the volume in pieces.
                if case .restore(let target, let options) = action, options.method == .inPlace {
                    data[target.claim.uid] = "half"
                }
                members[name]?.pending.append((due, ticket, action))
            case .cancel(let ticket):
                if !ignoresCancel { members[name]?.cancelled.insert(ticket) }
                if let index = members[name]?.pending.firstIndex(where: { $0.ticket == ticket }) {
                    members[name]?.pending[index].due = now
                }
            case .log: break
            }
        }
    }

    // MARK: Actions

    private mutating func perform(_ action: BackupAction, on name: String) -> BackupResult {
        if action.usesRepository, !isRepositoryUp { return .failure(.failed("unreachable")) }
        #expect(!action.usesRepository || objects.node(named: name)?.isWorker != true)
        switch action {
        case .cleanUp: return .success(.hooks(members[name]?.owed ?? []))
        case .write(let write):
            let held = objects.claims.filter { $1.claim.restoreHold != nil }.keys
            let part = store[BackupLedger.key]?["data"]?["verifiedPart"]
            if let error = apply(write) { return .failure(error) }
            if let next = store[BackupLedger.key]?["data"]?["verifiedPart"], next != part {
                checkedParts.append(next.string.flatMap { Int($0) } ?? 0)
            }
            for uid in held where objects.claims[uid]?.claim.restoreHold == nil {
                #expect(data[uid] != nil && data[uid] != "half", "Pods start on a part of the data")
            }
        case .warn(let warning): events.append("\(warning.reason): \(warning.message)")
        case .listPods: return .success(.pods(all()))
        case .oweHooks(let hooks): members[name]?.owed = hooks
        case .runHook(let hook):
            if hook.phase == .pre { frozen.insert(hook.pod) } else { frozen.remove(hook.pod) }
            if failingHooks.contains(hook.command[0]) { return .failure(.failed("exit 1")) }
        case .open(let mayCreate):
            if mayCreate { creationCount += 1 }
            return .success(.locks(repository.locks))
        case .unlock: repository.locks = []
        case .save(let target, let label, let options):
            return save(target?.claim, label, options, on: name)
        case .confirm(let target, let receipt):
            #expect(
                !receipt.tags.contains("consistency=hooks") || target?.worker != nil
                    || target?.volume?.image != nil || frozen.contains(target?.claim.name ?? ""))
            _ = repository.add("", host: "receipt", receipt.tags, at: wall, &random)
        case .list: return .success(.listing(repository.listing))
        case .prune(let ids):
            let others = members.filter { $0.key != name }.flatMap(\.value.pending)
            #expect(!silent.isEmpty || !others.contains { $0.action.usesRepository })
            guard repository.locks.isEmpty else { return .failure(.failed("locked")) }
            repository.snapshots.removeAll { ids.contains($0.id) }
        case .check(let scope): return .success(repository.check(scope))
        case .readBack(let id): if repository.isDamaged(id) { return .success(.damage("bad pack")) }
        case .inspect(let target):
            if refusing.contains(target.worker ?? "") { return .failure(.failed("refused")) }
            let uid = target.claim.uid
            var state = VolumeState(
                hasData: data[uid].map { $0 != "half" } ?? false, stamp: stamps[uid],
                spareBytes: spareBytes)
            state.usedBytes = Int64(data[uid]?.count ?? 0)
            return .success(.volume(state))
        case .restore(let target, let options): return restore(target.claim.uid, options)
        }
        return .success(.done)
    }

    private mutating func restore(_ uid: String, _ options: RestoreOptions) -> BackupResult {
        #expect(objects.claims[uid]?.claim.restoreHold != nil)
        guard let contents = repository[options.id] else {
            return .failure(.failed("no such snapshot"))
        }
        let isDamaged = repository.isDamaged(options.id)
        if isDamaged, !options.isPartial { return .success(.damage("bad pack")) }
        if options.method == .keepingOld, let old = data[uid] { keptAside.append(old) }
        (data[uid], stamps[uid]) = (isDamaged ? "most of \(contents)" : contents, options.stamp)
        return .success(.done)
    }

    private mutating func save(
        _ claim: VolumeClaim?, _ label: BackupLabel, _ options: SaveOptions, on name: String
    ) -> BackupResult {
        guard let contents = claim.map({ data[$0.uid] }) ?? "" else {
            return .failure(.failed("the volume is missing"))
        }
        #expect(contents != "half")
        if !options.isOlderCopy(stamps[label.uid]) { stamps[label.uid] = label.run }
        let isFlawed = unreadable.contains(claim?.name ?? "")
        let isTorn = tears[claim?.name ?? ""].map {
            options.attempt <= $0 || options.pauseMax == .zero
        }
        let id = repository.add(
            isFlawed ? "half" : isTorn == true ? "torn" : contents, host: label.title, label.tags,
            at: view(of: name).wall, &random)
        held[id] = contents
        var saved = SavedBackup(id: id, size: Int64(contents.count))
        if claim != nil { saved.stamp = stamps[label.uid] }
        for (index, hook) in options.hooks.enumerated() where failingHooks.contains(hook.command[0])
        {
            saved.hookFailures[index] = "exit 1"
        }
        if unsynced.contains(claim?.name ?? "") { saved.tear = .unsynced("node a is down") }
        if isFlawed { saved.flaw = "cannot read a file" }
        if isTorn == true {
            saved.tear = options.pauseMax == .zero ? .noPause("declined") : .changed
        }
        return .success(.saved(saved))
    }
}

extension BackupRecord {
    /// The failure as users read it, or an empty text.
    var error: String { failure?.description ?? "" }
}
