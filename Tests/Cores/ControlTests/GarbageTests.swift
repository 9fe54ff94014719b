import Control
import JSON
import Objects
import Testing

/// What becomes of objects whose owners cannot be found.
@Suite struct GarbageTests {
    /// Whether an object stays that names a ConfigMap of `default` among its owners, or something
    /// of another type that is not there; and what is said of it.
    private func fate(
        _ resource: Resource, in namespace: String, ownerKind: String = "ConfigMap",
        ownerName: String = "owner", ownerVersion: String = "v1"
    ) -> (stays: Bool, messages: [String]) {
        var cluster = ControlHarness.cluster()
        let key = ObjectKey(resource, namespace: namespace, name: "dependent")
        cluster.user { api in
            let owner = api.must(
                .create(.configMaps, ["metadata": ["name": "owner", "namespace": "default"]]))
            let isThere = ownerKind == "ConfigMap"
            let uid = isThere ? owner["metadata"]?["uid"] ?? "" : "gone"
            let reference: JSON = [
                "apiVersion": .string(ownerVersion), "kind": .string(ownerKind),
                "name": .string(ownerName), "uid": uid,
            ]
            var metadata: JSON = ["name": "dependent", "ownerReferences": [reference]]
            if !namespace.isEmpty { metadata["namespace"] = .string(namespace) }
            api.must(.create(resource, ["metadata": metadata]))
        }
        cluster.settle()
        let messages = cluster.events("OwnerRefInvalidNamespace")
        return (cluster.api[key] != nil, messages)
    }

    @Test func anOwnerInTheNamespaceKeepsIt() {
        let fate = fate(.secrets, in: "default")
        #expect(fate.stays)
        #expect(fate.messages.isEmpty)
    }

    @Test func anOwnerUnderAnotherNameIsNone() {
        let fate = fate(.secrets, in: "default", ownerName: "typo")
        #expect(!fate.stays)
        #expect(fate.messages.isEmpty)
    }

    @Test func anOwnerInAnotherNamespaceIsNone() {
        let fate = fate(.secrets, in: "kube-public")
        #expect(!fate.stays)
        #expect(fate.messages.count == 1)
        let ending = "does not exist in namespace \"kube-public\""
        #expect(fate.messages.first?.hasSuffix(ending) == true)
    }

    @Test func whatIsInNoNamespaceCannotLoseAnOwnerInOne() {
        let fate = fate(.storageClasses, in: "")
        #expect(fate.stays)
        #expect(fate.messages.count == 1)
    }

    @Test func anOwnerOfAnUnknownTypeMayExist() {
        #expect(fate(.secrets, in: "default", ownerKind: "Rollout").stays)
        #expect(!fate(.secrets, in: "default", ownerKind: "Secret").stays)
    }

    @Test(arguments: ["DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice"])
    func `the kinds of devices own and are owned`(kind: String) {
        let version = "resource.k8s.io/v1"
        #expect(!fate(.resourceClaims, in: "default", ownerKind: kind, ownerVersion: version).stays)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func objectsThatOwnEachOtherInACircleGoTogether(_ seed: UInt64) {
        var cluster = ControlHarness.cluster(seed: seed)
        let names = ["a", "b", "c"]
        func key(_ name: String) -> ObjectKey {
            ObjectKey(.secrets, namespace: "default", name: name)
        }
        cluster.user { api in
            let uids = names.map { name -> JSON in
                let metadata: JSON = ["name": .string(name), "namespace": "default"]
                return api.must(.create(.secrets, ["metadata": metadata]))["metadata"]?["uid"] ?? ""
            }
            for index in names.indices {
                let owner = (index + 2) % 3
                let reference: JSON = [
                    "apiVersion": "v1", "kind": "Secret", "name": .string(names[owner]),
                    "uid": uids[owner], "controller": true, "blockOwnerDeletion": true,
                ]
                let metadata: JSON = ["ownerReferences": [reference]]
                api.must(.patch(key(names[index]), ["metadata": metadata]))
            }
        }
        cluster.settle()
        #expect(names.allSatisfy { cluster.api[key($0)] != nil })
        cluster.user { $0.must(.delete(key("a"), propagation: .foreground)) }
        cluster.settle()
        #expect(names.allSatisfy { cluster.api[key($0)] == nil })
    }
}
