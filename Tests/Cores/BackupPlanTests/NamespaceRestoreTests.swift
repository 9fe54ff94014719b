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

    private func custom(_ kind: String, in group: String) -> Resource {
        Resource(
            group: group, version: "v1", plural: kind.lowercased() + "s", kind: kind,
            isNamespaced: true)
    }

    @Test func `grants return to a namespace that exists only if they are named`() throws {
        let open: JSON = ["spec": ["ingress": [[:]]]]
        let grants = [
            item(.roleBindings, "a"), item(.roles, "a"), item(.serviceAccounts, "a"),
            item(.secrets, "token", ["type": "kubernetes.io/service-account-token"]),
            item(.secrets, "join", ["type": "bootstrap.kubernetes.io/token"]),
            item(.services, "public", ["spec": ["type": "LoadBalancer"]]), item(.ingresses, "a"),
            item(custom("ReferenceGrant", in: "gateway.networking.k8s.io"), "a"),
            item(.networkPolicies, "open", open),
        ]
        let others = [
            item(.secrets, "db"), item(.services, "db"), item(databases, "db"),
            item(.networkPolicies, "deny"),
        ]
        func created(_ named: [String]?, _ state: NamespaceSelection.State) throws -> [ObjectKey] {
            let items = try named.flatMap(NamespaceRestorePlan(grants + others).items(named:))
            return NamespaceSelection(missing: grants + others, named: items, state).created
                .map(\.key)
        }
        func state(isolating app: JSON, _ type: JSON = "Ingress") -> NamespaceSelection.State {
            let spec: JSON = ["podSelector": ["matchLabels": ["app": app]], "policyTypes": [type]]
            return .present(
                policies: [PolicyScope(["spec": spec])],
                pods: [Pod(["metadata": ["labels": ["app": "web"]]])])
        }
        let present = state(isolating: "web")
        #expect(try created(nil, present) == others.map(\.key))
        // Without its only policy, the Pod would be open to all.
        for state in [state(isolating: "other"), state(isolating: "web", "Egress")] {
            #expect(try created(nil, state) == (grants.suffix(1) + others).map(\.key))
        }
        #expect(try created(nil, .deleted) == (grants + others).map(\.key))
        #expect(try created(["secret/db"], present) == [others[0].key])
        #expect(try created(grants.map(\.reference), present) == grants.map(\.key))
    }

    @Test func `objects are named as for kubectl, and a StatefulSet brings its PVCs`() throws {
        let templates: JSON = ["spec": ["volumeClaimTemplates": [["metadata": ["name": "v"]]]]]
        let plan = NamespaceRestorePlan([
            item(.statefulSets, "db", templates), item(.persistentVolumeClaims, "v-db-0"),
            item(.persistentVolumeClaims, "v-db-old-0"), item(.services, "web"),
            item(custom("Service", in: "serving.knative.dev"), "web"), item(databases, "a"),
            item(custom("Database", in: "example.org"), "a"),
        ])
        func created(_ names: String...) throws -> [String]? {
            try plan.items(named: names).map {
                NamespaceSelection(missing: plan.items, named: $0, .deleted).created
                    .map(\.reference)
            }
        }
        #expect(try created("sts/db") == ["PersistentVolumeClaim/v-db-0", "StatefulSet/db"])
        #expect(try created("services/web") == ["Service/web"])
        #expect(try created("database.example.org/a") == ["Database.example.org/a"])
        #expect(try created("svc/web", "secret/none") == nil)
        #expect(throws: BackupError.self) { try created("database/a") }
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
