import BackupPlan
import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct NamespaceRestoreTests {
    private let owned: JSON = [
        "metadata": ["ownerReferences": [["uid": "db", "controller": true]]]
    ]
    private let databases = Resource(
        group: "example.com", version: "v1", plural: "databases", kind: "Database",
        isNamespaced: true)

    private func item(_ resource: Resource, _ name: String, _ fields: JSON = [:])
        -> NamespaceRestorePlan.Item
    {
        let key = ObjectKey(resource, namespace: "shop", name: name)
        return .init(key: key, json: key.emptyObject.merged(with: fields))
    }

    @Test func `what an operator has made comes before it, and nothing runs twice`() {
        let complete: JSON = ["status": ["conditions": [["type": "Complete", "status": "True"]]]]
        let plan = NamespaceRestorePlan([
            item(.pods, "bare"), item(.pods, "replica", owned), item(databases, "db"),
            item(.pods, "ended", ["status": ["phase": "Succeeded"]]),
            item(.jobs, "migration", complete), item(.statefulSets, "members", owned),
            item(.secrets, "password", owned), item(.configMaps, "kube-root-ca.crt"),
            item(.services, "web", ["spec": ["selector": ["a": "b"]]]), item(.endpoints, "web"),
            item(.persistentVolumeClaims, "data", owned), item(.events, "event"),
        ])
        #expect(plan.items.map(\.key.name) == ["data", "password", "web", "members", "db", "bare"])
    }

    @Test func `an object is created without its owners, and then linked to their new UIDs`() {
        let secret = item(.secrets, "password", owned)
        #expect(secret.candidates == [secret.key.emptyObject])
        guard case .patch(_, let patch, _) = secret.link(["db": "new"]) else {
            Issue.record("no patch")
            return
        }
        #expect(patch["metadata"]?["ownerReferences"] == [["uid": "new", "controller": true]])
    }

    @Test func `a Service gives up its address before its ports`() {
        let spec: JSON = ["clusterIP": "10.96.0.9", "ports": [["port": 80, "nodePort": 30_080]]]
        let specs = item(.services, "web", ["spec": spec]).candidates.map { $0["spec"] }
        #expect(specs.map { $0?["clusterIP"] != nil } == [true, false, false])
        #expect(specs.map { $0?["ports"]?[0]?["nodePort"] != nil } == [true, true, false])
    }
}
