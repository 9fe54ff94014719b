import Base
import Diagnosis
import JSON
import Objects
import Store
import StoreViews

/// A Store with the node `a` and the namespace `ns`.
struct Scene {
    var now = WallTime(seconds: 1_000_000)
    private var store = StoreCore()

    init() { put(node: "a", ready: "True") }

    var view: DaemonView {
        var view = DaemonView(store.snapshot)
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["a"])
        return view
    }

    var evidence: Evidence { Evidence(store.snapshot, at: now) }

    func time(_ secondsAgo: Int64) -> JSON { .string((now + .seconds(-secondsAgo)).rfc3339) }

    @discardableResult
    mutating func put(
        _ resource: Resource, _ name: String, _ object: JSON, in namespace: String = "ns"
    ) -> ObjectKey {
        let key = ObjectKey(resource, namespace: resource.isNamespaced ? namespace : "", name: name)
        var json = object
        json[path: ["metadata", "name"]] = .string(name)
        json[path: ["metadata", "namespace"]] = .string(key.namespace)
        json[path: ["metadata", "uid"]] = .string("uid-\(name)")
        let revision = Revision(store.revision.number + 1)
        let document = Document(bytes: json.bytes, createRevision: revision, modRevision: revision)
        _ = store.merge([(Key(key), document)], revision: revision, index: revision.number)
        return key
    }

    mutating func put(node: String, ready: JSON) {
        let condition: JSON = ["type": "Ready", "status": ready, "message": "<!channel>"]
        put(.nodes, node, ["status": ["conditions": [condition]]])
    }

    /// A Pod of the Deployment `web`, whose last run took five seconds.
    @discardableResult
    mutating func put(
        pod name: String, restarts: Int64 = 0, runningFor: Int64? = 900, on node: JSON = "a"
    )
        -> ObjectKey
    {
        let age = runningFor ?? 0
        var status: JSON = [
            "name": "c", "restartCount": .integer(restarts), "ready": .bool(runningFor != nil),
        ]
        status["state"] =
            runningFor == nil
            ? ["waiting": ["reason": "CrashLoopBackOff"]] : ["running": ["startedAt": time(age)]]
        if restarts > 0 {
            status["lastState"] = [
                "terminated": ["exitCode": 1, "startedAt": time(age + 5), "finishedAt": time(age)]
            ]
        }
        let owner: JSON = [
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "controller": true,
        ]
        put(.deployments, "web", ["spec": ["replicas": 1]])
        return put(
            .pods, name,
            [
                "metadata": [
                    "labels": ["app": "web", "pod-template-hash": "1"], "ownerReferences": [owner],
                ],
                "spec": ["nodeName": node, "containers": [["name": "c"]]],
                "status": [
                    "phase": "Running", "containerStatuses": [status],
                    "conditions": [
                        ["type": "Ready", "status": runningFor == nil ? "False" : "True"]
                    ],
                ],
            ])
    }

    mutating func put(event reason: JSON, _ message: JSON, about uid: JSON) {
        let subject: JSON = ["uid": uid, "name": "p", "fieldPath": "spec.containers{c}"]
        put(
            .events, "e\(store.revision.number)",
            [
                "involvedObject": subject, "reason": reason, "message": message,
                "lastTimestamp": time(1),
            ])
    }

    func examine(_ key: ObjectKey) -> Finding {
        var diagnoser = Diagnoser(evidence)
        return diagnoser.examine(key)
    }
}
