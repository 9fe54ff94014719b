import JSON
import Objects
import ReplicatedStorage

/// As much of the API as storage relies on: versions, UIDs, merge patches and finalizers.
struct ModelAPI {
    private(set) var revision: UInt64 = 0
    private var objects: [ObjectKey: JSON] = [:]
    private(set) var eventReasons: Set<String> = []
    /// Without who is alive.
    private(set) var view: StorageView = StorageView()

    init() { (view.isCurrent, view.hasLeader) = (true, true) }

    subscript(key: ObjectKey) -> JSON? { objects[key] }

    mutating func perform(_ write: ObjectWrite) throws(StorageError) {
        switch write {
        case .create(let resource, var json):
            let metadata: ObjectMeta = ObjectMeta(json["metadata"] ?? [:])
            let key: ObjectKey = ObjectKey(
                resource, namespace: metadata.namespace, name: metadata.name)
            guard resource != .events else {
                eventReasons.insert(json["reason"]?.string ?? "")
                return
            }
            guard objects[key] == nil else { return }
            json[path: ["metadata", "uid"]] = .string("uid-\(revision)")
            store(json, at: key)
        case .patch(let key, let patch, _):
            guard let old = objects[key] else { throw StorageError("not found", isConflict: true) }
            let version: JSON? = old["metadata"]?["resourceVersion"]
            guard patch["metadata"]?["resourceVersion"] ?? version == version else {
                throw StorageError("the object has been modified", isConflict: true)
            }
            let new: JSON = old.merged(with: patch)
            if new != old { store(new, at: key) }
        case .delete(let key, let uid, _, _):
            guard var json = objects[key] else { return }
            guard uid == nil || json["metadata"]?["uid"]?.string == uid else {
                throw StorageError("the UID differs", isConflict: true)
            }
            json[path: ["metadata", "deletionTimestamp"]] = "2027-01-01T00:00:00Z"
            if json != objects[key] { store(json, at: key) }
        case .update, .bind: preconditionFailure("storage only creates, patches and deletes")
        }
    }

    /// For the writes of users and other controllers.
    mutating func apply(_ write: ObjectWrite) { try? perform(write) }

    private mutating func store(_ document: JSON, at key: ObjectKey) {
        revision += 1
        var json: JSON = document
        json[path: ["metadata", "resourceVersion"]] = .string("\(revision)")
        let metadata: ObjectMeta = ObjectMeta(json["metadata"] ?? [:])
        let isGone: Bool = metadata.deletionTimestamp != nil && metadata.finalizers.isEmpty
        objects[key] = isGone ? .none : json
        switch key {
        case StorageCluster.key: view.cluster = objects[key].flatMap { StorageCluster(secret: $0) }
        case StorageReport.key: view.report = objects[key].flatMap { StorageReport(configMap: $0) }
        default:
            view.objects.version = revision
            (view.objects.claims, view.objects.volumes) = (all(), all())
            (view.objects.classes, view.objects.attachments) = (all(), all())
        }
    }

    private func all<Object: KubernetesObject>() -> [Object] {
        objects.filter { $0.key.resource == Object.resource }.sorted { $0.key.name < $1.key.name }
            .map { Object($0.value) }
    }
}
