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

    /// The contents of each PVC, by its UID.
    var data: [String: String] = [:]
    var repository: [(backup: StoredBackup, contents: String)] = []
    /// Pods between their hooks.
    var frozen: Set<String> = []
    private(set) var events: [String] = []
    private(set) var creationCount = 0
    private(set) var objects = BackupObjects()
    private var store: [ObjectKey: JSON] = [:]
    private var revision = 0
    private var isBatching = false

    init(seed: UInt64 = 1) {
        random = Random(seed: seed)
        for name in names {
            var node = ObjectKey(.nodes, name: name).emptyObject
            node["metadata"]?["annotations"] = [Node.versionAnnotation: "0.16.0"]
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
    var backups: [StoredBackup] { repository.map(\.backup) }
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
    mutating func apply(_ write: ObjectWrite) -> StorageError? {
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
            else { return StorageError("conflict", isConflict: true) }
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
            record?.flags.insert(.requested)
            return (subject, record)
        }
        apply(ledger.write(changes))
    }

    func restoreRequest(_ name: String, as copy: String? = nil, until limit: WallTime? = nil)
        throws(StorageError) -> RestoreRequest
    {
        let classes: [JSON] = [
            ["metadata": ["name": "local"], "provisioner": "podmesh.io/local"],
            ["metadata": ["name": "replicated"], "provisioner": "rbd.podmesh.io"],
        ]
        return try RestoreRequest(
            Self.key(name), as: copy, until: limit, from: backups, objects,
            classes: classes.map(StorageClass.init), on: "c")
    }

    mutating func restore(_ name: String, as copy: String? = nil) throws {
        let request = try restoreRequest(name, as: copy)
        apply(request.hold)
        apply(try request.record(for: claim(copy ?? name), in: #require(objects.ledger), at: wall))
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
                    isCancelled ? .failure(StorageError("stopped")) : perform(action, on: name)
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
        view.wall = wall + (members[name]?.clockError ?? .zero)
        view.alive = Set(names.filter { members[$0]?.core != nil }).subtracting(silent).union([name]
        )
        view.storageNode = view.alive.max()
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
                // A restore's first write leaves the volume in pieces.
                if case .restore(let target, _) = action, target.volume?.image != nil {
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
        if action.usesRepository, !isRepositoryUp { return .failure(StorageError("unreachable")) }
        switch action {
        case .cleanUp: return .success(.hooks(members[name]?.owed ?? []))
        case .write(let write):
            let held = objects.claims.filter { $1.claim.restoreHold != nil }.keys
            if let error = apply(write) { return .failure(error) }
            for uid in held where objects.claims[uid]?.claim.restoreHold == nil {
                #expect(data[uid] != nil && data[uid] != "half", "Pods start on a part of the data")
            }
        case .warn(let warning): events.append("\(warning.reason): \(warning.message)")
        case .listPods: return .success(.pods(all()))
        case .oweHooks(let hooks): members[name]?.owed = hooks
        case .runHook(let hook):
            if hook.phase == .pre { frozen.insert(hook.pod) } else { frozen.remove(hook.pod) }
            if failingHooks.contains(hook.command[0]) { return .failure(StorageError("exit 1")) }
        case .open(let mayCreate): if mayCreate { creationCount += 1 }
        case .save(let target, let label): return .success(save(target?.claim, label, on: name))
        case .list: return .success(.backups(backups))
        case .prune(let ids):
            let others = members.filter { $0.key != name }.flatMap(\.value.pending)
            #expect(!silent.isEmpty || !others.contains { $0.action.usesRepository })
            repository.removeAll { ids.contains($0.backup.id) }
        case .check: break
        case .inspect(let target):
            return .success(.hasData(data[target.claim.uid].map { $0 != "half" } ?? false))
        case .restore(let target, let id):
            #expect(objects.claims[target.claim.uid]?.claim.restoreHold != nil)
            guard let source = repository.first(where: { $0.backup.shortID == id }) else {
                return .failure(StorageError("no such snapshot"))
            }
            data[target.claim.uid] = source.contents
        }
        return .success(.done)
    }

    private mutating func save(_ claim: VolumeClaim?, _ label: BackupLabel, on name: String)
        -> BackupResponse
    {
        let contents = claim.flatMap { data[$0.uid] } ?? ""
        #expect(claim == nil || !["", "half"].contains(contents))
        #expect(label.consistency != "hooks" || frozen.contains(claim?.name ?? ""))
        let backup = StoredBackup(
            id: String(random.next() | 1 << 63, radix: 16), time: view(of: name).wall, label: label)
        let isFlawed = unreadable.contains(claim?.name ?? "")
        repository.append((backup, isFlawed ? "half" : contents))
        return .saved(backup.shortID, flaw: isFlawed ? "cannot read a file" : nil)
    }
}
