package import JSON
package import Objects
import ReplicatedStorage
package import Store
import StoreViews

/// The changes that keep a restored cluster from starting Pods on empty host paths, and a rehearsal
/// from acting as its original.
package struct RestoreSafeguards: Sendable {
    package let expectedData: ExpectedData
    package private(set) var changes: [(key: ObjectKey, json: JSON)] = []

    /// - Parameters:
    ///   - snapshot: the objects that the cluster would start with.
    ///   - uid: a new one, which also names this restore.
    package init(_ snapshot: Snapshot, rehearsal: Rehearsal?, uid: String) {
        let kinds: [Resource] = [.pods, .deployments, .statefulSets, .cronJobs]
        // A PVC that is held waits already, and has its own way to accept the loss.
        let held: Set<String?> = Set(
            snapshot.documents(.persistentVolumeClaims).compactMap { $0.parseObject() }
                .filter { RestoreHold(of: $0) != nil }.map { $0["spec"]?["volumeName"]?.string })
        expectedData = ExpectedData(
            restoreID: uid,
            workloads: kinds.flatMap(snapshot.documents).compactMap { $0.parseObject() },
            volumes: snapshot.documents(.persistentVolumes).compactMap { $0.parseObject() }
                .filter { !held.contains($0["metadata"]?["name"]?.string) })
        let old: JSON =
            snapshot[ClusterSettings.key]?.parseObject()
            ?? ClusterSettings.key.emptyObject.merged(with: ["metadata": ["uid": .string(uid)]])
        var data: JSON = [
            ClusterSettings.Field.expectedData.rawValue: expectedData.text.map(JSON.string) ?? .null
        ]
        for (field, value) in rehearsal?.fields ?? [] { data[field.rawValue] = .string(value) }
        if rehearsal != nil || expectedData.text != ClusterSettings(old)[.expectedData] {
            changes.append((ClusterSettings.key, old.merged(with: ["data": data])))
        }
        guard rehearsal != nil else { return }
        // Nodes would route to the original's Pods, and count its nodes as their own.
        for var node in snapshot.all() as [Node] {
            node.json["status"]?["addresses"] = .none
            changes.append((node.key, node.json))
        }
    }
}
