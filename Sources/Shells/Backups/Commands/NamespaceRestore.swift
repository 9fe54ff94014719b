package import BackupPlan
import Base
import ClusterSetup
import HostSystem
import ImagePlan
import JSON
import NodeConfiguration
import Objects
import ReplicatedStorage
import Store
import StoreViews

/// `podmesh backup restore --namespace`: creates the objects that are missing, and has the daemons
/// fill their PVCs. It overwrites nothing, so it can be repeated.
package struct NamespaceRestore {
    private typealias Item = NamespaceRestorePlan.Item

    /// The field manager of what ``StorageAPI`` creates, until the object is linked.
    private static let creator: JSON = "podmesh-storage"

    private let administration: BackupAdministration
    private let namespace: ObjectKey
    /// As `KIND/NAME`; empty for all objects.
    private let references: [String]
    private var failures: [String] = []
    /// The records that the namespace had, and has lost.
    private var images: [PushedImage] = []

    private var api: StorageAPI { administration.api }

    package init(_ name: String, only references: [String], _ administration: BackupAdministration)
    {
        self.references = references
        (namespace, self.administration) = (ObjectKey(.namespaces, name: name), administration)
    }

    /// - Parameter confirm: throws to leave everything as it is.
    package mutating func run(_ choice: BackupChoice, confirm: () throws -> Void) async throws {
        let present: JSON? = try await api.get(namespace)
        guard present?["metadata"]?["deletionTimestamp"] == nil else {
            throw BackupError.failed(
                "namespace \(namespace.name) is being deleted; wait until it is gone")
        }
        let objects: BackupObjects = try await administration.objects()
        var all: [StoredBackup] = try await administration.backups(objects)
        if choice.series == nil, let ledger = objects.ledger { all = ledger.withoutClones(all) }
        let (origin, snapshot): (StoredBackup, Snapshot) = try await find(all, choice, objects)
        let sources: RestoreSources = RestoreSources(
            choice.accompanying(all), origin,
            snapshot[BackupLedger.key]?.parseObject().map(BackupLedger.init),
            until: choice.dataLimit)
        let saved: [Item] = items(in: snapshot)
        let whole: NamespaceRestorePlan = NamespaceRestorePlan(saved)
        let named: [Item]? = references.isEmpty ? nil : try whole.items(named: references)
        var absent: [Item] = []
        for item in whole.items where try await api.get(item.key) == nil { absent.append(item) }
        let selection: NamespaceSelection = NamespaceSelection(
            missing: absent, named: named, try await state(of: present, saved))
        let missing: [Item] = selection.created
        // A PVC that exists may be that of an interrupted run.
        let wanted: [Item] = NamespaceSelection(missing: whole.items, named: named, .deleted)
            .created
        let claims: [VolumeClaim] = wanted.filter { $0.key.resource == .persistentVolumeClaims }
            .map { VolumeClaim($0.json) }
        var (requests, lines): ([ObjectKey: RestoreRequest], [String]) = ([:], [])
        for claim in claims {
            let (request, line): (RestoreRequest?, String) = try await plan(
                claim, sources, objects, choice)
            requests[claim.key] = request
            lines.append(line)
        }
        if named == nil {
            lines += sources.lines(besides: Set(claims.map(\.title)), in: namespace.name)
        }
        if named == nil || present == nil { try await findImages(in: snapshot) }
        administration.say(
            "Namespace \(namespace.name) had \(whole.items.count) objects at \(origin.time.rfc3339)"
                + (named == nil ? ". " : ", and you have named \(references.count). ")
                + selection.text(namespace: namespace.name, options: choice.options)
                + images.map { "\nIt gets the pushed image \($0.imageName) back." }.joined()
                + (lines.isEmpty ? "" : "\nThe data of its PVCs:")
                + lines.map { "\n    \($0)" }.joined())
        try confirm()
        try await restore(missing, of: whole, claims, requests)
        guard failures.isEmpty else {
            throw BackupError.failed(
                "not everything is back; remove the causes, and repeat the command:"
                    + failures.map { "\n    \($0)" }.joined())
        }
        administration.say(
            "The objects of namespace \(namespace.name) are restored"
                + (selection.withheld.isEmpty ? "." : ", but for the grants that are LEFT OUT."))
    }

    private mutating func restore(
        _ missing: [Item], of whole: NamespaceRestorePlan, _ claims: [VolumeClaim],
        _ requests: [ObjectKey: RestoreRequest]
    ) async throws {
        // A workload must not start before all PVCs are held, or it might create empty ones.
        for item in missing where item.key == namespace {
            try await api.perform(.create(.namespaces, item.json.recreated))
        }
        try await restoreImages()
        var restoring: [(VolumeClaim, StoredBackup)] = []
        for claim in claims {
            guard let request = requests[claim.key] else {
                try await createWithoutBackup(claim)
                continue
            }
            if missing.contains(where: { $0.key == claim.key }) {
                try await api.restore(request.hold)
            }
            restoring.append((try await administration.record(request), request.backup))
        }
        for item in missing { await create(item) }
        try await link(whole.items)
        for (claim, backup) in restoring {
            do { try await administration.follow(claim, backup) } catch {
                failures.append("\(error)")
            }
        }
    }

    private func state(of present: JSON?, _ saved: [Item]) async throws -> NamespaceSelection.State
    {
        // An interrupted run may have created it.
        guard let present, !isUnlinked(present) else { return .deleted }
        let former: [Pod] = saved.filter { $0.key.resource == .pods }.map { Pod($0.json) }
        return try await .present(
            policies: api.list(in: namespace.name), pods: former + api.list(in: namespace.name))
    }

    /// The newest of the cluster's snapshots that has the namespace, and the named objects.
    private func find(_ all: [StoredBackup], _ choice: BackupChoice, _ objects: BackupObjects)
        async throws -> (StoredBackup, Snapshot)
    {
        let restic: ResticProcess = try await administration.restic(objects)
        var rest: [StoredBackup] = all.filter { $0.label.title == BackupLabel.clusterTitle }
        while let origin = try rest.choose(choice, objects.ledger) {
            let snapshot: Snapshot = try restic.archive(of: origin).store.snapshot
            if let found = snapshot[namespace]?.parseObject(),
                found["metadata"]?["deletionTimestamp"] == nil,
                try NamespaceRestorePlan(items(in: snapshot)).items(named: references) != nil
            {
                return (origin, snapshot)
            }
            rest.removeAll { $0.id == origin.id }
        }
        guard references.isEmpty else {
            let names: String = references.joined(separator: " and ")
            throw BackupError.failed(
                "namespace \(namespace.name) has no backup with \(names)\(choice.text). "
                    + "Without --only, the command lists what it can restore")
        }
        throw BackupError.failed("namespace \(namespace.name) has no backup\(choice.text)")
    }

    private func items(in snapshot: Snapshot) -> [Item] {
        snapshot.keys.compactMap { key in
            let isNamespace: Bool =
                key == Key(group: "", resource: "namespaces", name: namespace.name)
            guard isNamespace || key.namespace == namespace.name,
                let json = snapshot[key]?.parseObject(),
                let version = json["apiVersion"]?.string?.splitBytes(separator: "/").last
            else { return nil }
            let resource: Resource = Resource(
                group: key.group, version: String(version), plural: key.resource,
                kind: json["kind"]?.string ?? "", isNamespaced: !isNamespace)
            return Item(
                key: ObjectKey(resource, namespace: key.namespace, name: key.name), json: json)
        }
    }

    // MARK: Pushed images

    private mutating func findImages(in snapshot: Snapshot) async throws {
        for image in snapshot.pushedImages where image.podNamespace == namespace.name {
            if try await api.get(image.key) == nil { images.append(image) }
        }
    }

    /// The servers then fetch the images from the repository.
    private func restoreImages() async throws {
        let owner: ObjectMeta = ObjectMeta(try await api.get(namespace)?["metadata"] ?? [:])
        for image in images {
            let record: PushedImage = PushedImage(
                image.imageName, in: owner, digest: image.digest, bytes: image.bytes,
                pushedTo: administration.configuration.name.text)
            try await api.perform(.create(.configMaps, record.json))
        }
    }

    // MARK: PVCs

    /// Also returns a line that says what becomes of it.
    private func plan(
        _ claim: VolumeClaim, _ sources: RestoreSources, _ objects: BackupObjects,
        _ choice: BackupChoice
    )
        async throws -> (RestoreRequest?, String)
    {
        let backup: StoredBackup? = sources.backup(of: claim)
        if let present = objects.claims.values.first(where: { $0.claim.key == claim.key }) {
            // An interrupted run has left it held, perhaps before it recorded the restore.
            let pending: Restore? = objects.ledger?[.restore(present.claim.uid)]?.restore
            guard present.claim.restoreHold != nil, let backup,
                pending.map({ $0.source?.shortID == backup.shortID })
                    ?? isUnlinked(present.claim.json)
            else {
                let advice: String =
                    backup == nil ? "" : "; to overwrite it, run \"\(present.command("restore"))\""
                return (nil, "\(claim.title): exists, and KEEPS ITS PRESENT DATA\(advice)")
            }
        } else if let volume = try await retainedVolume(of: claim),
            backup == nil
                || (choice.limit == nil && objects.nodes.contains(where: volume.isReachable))
        {
            return (nil, "\(claim.title): gets its retained volume \(volume.name) back")
        }
        guard let backup else {
            let isNew: Bool = claim.volumeName.isEmpty
            return (
                nil, isNew ? "\(claim.title): had no volume yet" : sources.line(claim.title, nil)
            )
        }
        let name: Substring = backup.label.title.suffix(fromByte: "/").dropFirstBytes()
        var request: RestoreRequest = try await RestoreRequest(
            ObjectKey(.persistentVolumeClaims, namespace: claim.namespace, name: String(name)),
            as: claim.name, BackupChoice(series: backup.label.series), from: [backup], objects,
            classes: api.list(),
            on: administration.configuration.name.text)
        request.original = claim.json
        return (request, sources.line(claim.title, backup))
    }

    private func retainedVolume(of claim: VolumeClaim) async throws -> PersistentVolume? {
        guard !claim.volumeName.isEmpty else { return nil }
        return try await api.get(ObjectKey(.persistentVolumes, name: claim.volumeName))
            .map(PersistentVolume.init)
            .flatMap { $0.claimUID ?? claim.uid == claim.uid && !$0.isReclaimed ? $0 : nil }
    }

    private func createWithoutBackup(_ claim: VolumeClaim) async throws {
        guard try await api.get(claim.key) == nil else { return }
        var json: JSON = claim.unbound.json.recreated
        if let volume = try await retainedVolume(of: claim) {
            let reference: JSON = [
                "namespace": .string(claim.namespace), "name": .string(claim.name), "uid": .null,
            ]
            try await api.perform(volume.patch(["spec": ["claimRef": reference]]))
            json["spec"]?["volumeName"] = .string(volume.name)
        } else if !claim.volumeName.isEmpty {
            json[path: ["metadata", "annotations", RestoreHold.annotation]] =
                .string(RestoreHold.held.rawValue)
        }
        try await api.restore(.create(.persistentVolumeClaims, json))
    }

    // MARK: Objects

    private mutating func create(_ item: Item) async {
        guard ![.namespaces, .persistentVolumeClaims].contains(item.key.resource) else { return }
        var failure: String = ""
        for json in item.candidates {
            do {
                try await api.restore(.create(item.key.resource, json))
                // The cluster creates the ServiceAccount `default` itself, without its Secrets.
                if item.key.resource == .serviceAccounts {
                    try await api.perform(.patch(item.key, json))
                }
                if !failure.isEmpty {
                    administration.say("\(item.title) has a new address or ports: \(failure)")
                }
                return
            } catch {
                failure = "\(error)"
            }
        }
        failures.append("\(item.title): \(failure)")
    }

    /// Daemons write the annotations and the status of PVCs under the same name.
    private func isUnlinked(_ json: JSON) -> Bool {
        (json["metadata"]?["managedFields"]?.array ?? []).contains {
            $0["manager"] == Self.creator && $0["subresource"] == nil
                && (json["kind"] != "PersistentVolumeClaim" || $0["fieldsV1"]?["f:spec"] != nil)
        }
    }

    private mutating func link(_ items: [Item]) async throws {
        var (uids, unlinked): ([String: String], [Item]) = ([:], [])
        for item in items {
            guard let json = try await api.get(item.key) else { continue }
            uids[item.metadata.uid] = Item(key: item.key, json: json).metadata.uid
            if isUnlinked(json) { unlinked.append(item) }
        }
        // One whose owner could not be created waits for the next run.
        let absent: Set<String> = Set(items.map(\.metadata.uid)).subtracting(uids.keys)
        for item in unlinked where absent.isDisjoint(with: item.metadata.ownerReferences.map(\.uid))
        {
            do {
                try await api.perform(item.link(uids))
            } catch {
                failures.append("\(item.title): \(error)")
            }
        }
    }
}
