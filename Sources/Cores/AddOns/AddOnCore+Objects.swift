import Base
import JSON
import Objects
import Store

extension AddOnCore {
    private typealias Located = (object: AddOn.Object, served: ObjectKey, stored: Key)

    func keepFiles(_ pass: inout Pass) {
        guard let files else { return }
        for (name, file) in files.sorted(by: { $0.key < $1.key }) {
            switch file {
            case .unread: break
            case .read(let addOn): keep(addOn, reportedAs: "node \(node): ", &pass)
            case .rejected(let problem):
                pass.report(
                    "node \(node): \(problem); nothing of this file is applied or deleted",
                    about: AddOnRecord.key(of: name))
            }
        }
        // The objects of a deleted file stay. Another node that has the file records it anew.
        for name in pass.records.filter({ $0.value.node == node }).keys.sorted()
        where files[name] == nil && name != Traefik.name {
            deleteRecord(of: name, &pass)
        }
    }

    func keepTraefik(_ pass: inout Pass) {
        let subject: ObjectKey = AddOnRecord.key(of: Traefik.name)
        let foreign: AddOn.Object? = traefik.addOn.objects.first { object in
            let live: LiveObject? = pass.cluster.locate(object).flatMap {
                pass.cluster.object($0.stored)
            }
            return live != nil && live?.owner != Traefik.name
        }
        if let foreign {
            return pass.report(
                "\(foreign.place) exists and is not the add-on's, so the add-on is not applied; "
                    + "delete that object, or set addons.traefik to false", about: subject)
        }
        for notice in traefik.notices { pass.report(notice, about: subject) }
        if let problem = Traefik.placementProblem(in: pass.cluster.snapshot) {
            pass.report("\(problem.message); \(problem.fix)", about: subject)
        }
        pass.problems += traefik.ingressProblems
        for kind in traefik.kindsToInstall { install(kind, &pass) }
        keep(traefik.addOn, reportedAs: "", &pass)
    }

    /// A CRD is only created, and is no object of the add-on: a repair would undo the user's own
    /// version of it, and a deletion would take the user's objects along.
    private func install(_ kind: TraefikKind, _ pass: inout Pass) {
        let slot: Slot = Slot(subject: AddOnRecord.key(of: Traefik.name), key: kind.key)
        let place: String = "\(traefik.addOn.origin): cannot create CRD \(kind.key.name)"
        write(slot, [], over: nil, at: place, &pass) {
            .apply(kind.crd.bytes, to: kind.key, over: nil, manager: CustomResource.defaultManager)
        }
    }

    func removeTraefik(_ pass: inout Pass) {
        let own: [Key] = traefik.addOn.objects.compactMap { pass.cluster.locate($0)?.stored }
        let recorded: Set<Key> = pass.records[Traefik.name]?.objects ?? []
        let left: [Key] = deletable(recorded.union(own), of: Traefik.name, &pass)
        for key in left { delete(key, of: Traefik.name, at: traefik.addOn.origin, &pass) }
        if left.isEmpty { deleteRecord(of: Traefik.name, &pass) }
    }

    /// - Parameter prefix: what stands before each message.
    private func keep(_ addOn: AddOn, reportedAs prefix: String, _ pass: inout Pass) {
        let subject: ObjectKey = AddOnRecord.key(of: addOn.name)
        let origin: String = prefix + addOn.origin
        let stored: AddOnRecord? = pass.records[addOn.name]
        var own: AddOnRecord = AddOnRecord(
            name: addOn.name, node: node, rank: addOn.rank, digest: addOn.digest, objects: [])
        let winner: AddOnRecord? = stored.flatMap { $0.node != node && $0.outranks(own) ? $0 : nil }
        if let winner, winner.digest != addOn.digest {
            // Versions of Traefik differ during every upgrade.
            guard addOn.name != Traefik.name else { return }
            return pass.report(
                "\(origin): not applied, because the file of this name on node \(winner.node) "
                    + "differs and is newer; make them equal, or touch this one to apply it",
                about: subject)
        }
        let objects: [Located] = locate(addOn, reportedAs: prefix, &pass)
        let wanted: Set<Key> = Set(objects.map(\.stored))
        let removed: [Key] = deletable(
            stored?.objects.subtracting(wanted) ?? [], of: addOn.name, &pass)
        own.objects = wanted.union(removed)
        // An object is recorded before it is applied, so that a crash cannot leave it behind.
        if winner == nil, stored != own {
            let (text, live): ([UInt8], LiveObject?) =
                (own.json.bytes, pass.cluster.object(subject.stored))
            let place: String = "\(origin): cannot write ConfigMap \(subject.name)"
            write(Slot(subject: subject, key: subject), text, over: live, at: place, &pass) {
                .apply(text, to: subject, over: live)
            }
            guard stored?.digest == own.digest, stored?.objects.isSuperset(of: wanted) == true
            else { return }
        }
        var isApplied: Bool = objects.count == addOn.objects.count
        for object in objects where !keep(object, of: winner ?? own, subject, prefix, &pass) {
            isApplied = false
        }
        // A typo in a kind or name must not cost the object that was meant.
        if isApplied {
            for key in removed { delete(key, of: addOn.name, at: origin, &pass) }
        } else if let first = removed.first {
            pass.report(
                "\(origin): \(first) is not deleted until the rest of the file is applied",
                about: subject)
        }
    }

    private func locate(_ addOn: AddOn, reportedAs prefix: String, _ pass: inout Pass) -> [Located]
    {
        var seen: Set<Key> = []
        return addOn.objects.compactMap { object in
            let problem: String
            if let (served, stored) = pass.cluster.locate(object) {
                if seen.insert(stored).inserted { return (object, served, stored) }
                problem = "the file has this object twice; remove one"
            } else if object.apiVersion.hasBytePrefix("helm.cattle.io/") {
                problem =
                    "podmesh lacks k3s' Helm controller; "
                    + (object.name == Traefik.name
                        ? "set traefik.image, traefik.arguments or traefik.ports in config.yaml"
                        : "use \"helm install\", or put the output of \"helm template\" here")
            } else {
                problem =
                    "the cluster has no such kind in \(object.apiVersion); correct it, or add "
                    + "its CRD"
            }
            pass.report(
                "\(prefix)\(object.place): \(problem)", about: AddOnRecord.key(of: addOn.name))
            return nil
        }
    }

    /// Returns whether the object has been applied, or is left to another add-on.
    private func keep(
        _ located: Located, of record: AddOnRecord, _ subject: ObjectKey, _ prefix: String,
        _ pass: inout Pass
    ) -> Bool {
        let (object, served, stored): Located = located
        let live: LiveObject? = pass.cluster.object(stored)
        if let owner = live?.owner, owner != record.name, let other = pass.records[owner],
            other.objects.contains(stored), other.outranks(record)
        {
            pass.report(
                "\(prefix)\(object.place): not applied, because \(owner) on node \(other.node) has "
                    + "it too and was changed later; remove it from one file", about: subject)
            return true
        }
        let slot: Slot = Slot(subject: subject, key: served)
        write(
            slot, object.text, over: live, at: prefix + object.place, &pass,
            if: { !$0.isInPlace(live) }, request: { .apply(object.text, to: served, over: live) })
        return pass.keepers[slot]?.hasSucceeded == true
    }

    /// Those objects that still belong to the add-on, and that no other one wants.
    private func deletable(_ keys: Set<Key>, of addOn: String, _ pass: inout Pass) -> [Key] {
        keys.sorted().filter { key in
            guard let live = pass.cluster.object(key), live.owner == addOn, !live.isBeingDeleted
            else { return false }
            return !pass.records.values.contains { $0.name != addOn && $0.objects.contains(key) }
        }
    }

    private func delete(_ key: Key, of addOn: String, at origin: String, _ pass: inout Pass) {
        guard let live = pass.cluster.object(key), !live.isBeingDeleted,
            let served = pass.cluster.served(key)
        else { return }
        let slot: Slot = Slot(subject: AddOnRecord.key(of: addOn), key: served)
        write(slot, [], over: live, at: "\(origin): cannot delete \(key)", &pass) {
            .delete(served, live)
        }
    }

    private func deleteRecord(of addOn: String, _ pass: inout Pass) {
        delete(AddOnRecord.key(of: addOn).stored, of: addOn, at: "add-on \(addOn)", &pass)
    }
}
