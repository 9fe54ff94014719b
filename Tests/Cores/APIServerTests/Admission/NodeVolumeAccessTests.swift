import APISchema
import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// A Pod on `machine-1` uses a CSI volume through the PVC `data`.
@Suite struct NodeVolumeAccessTests {
    private let home = "/api/v1/namespaces/default"
    private let user = UserInfo.machine("machine-1")
    private let other = UserInfo.machine("machine-2")

    private func harness() throws -> VerbsHarness {
        var harness = try VerbsHarness()
        func create(_ path: String, _ name: String, _ spec: JSON? = nil) throws {
            var object: JSON = ["metadata": ["name": .string(name)]]
            object["spec"] = spec
            try harness.expect(.post, path, object, code: 201)
        }
        var source: JSON = ["driver": "disk.test", "volumeHandle": "h1"]
        for use in ["nodeStage", "nodePublish", "nodeExpand", "controllerPublish"] {
            try create("\(home)/secrets", use.lowercased())
            source["\(use)SecretRef"] = ["namespace": "default", "name": .string(use.lowercased())]
        }
        try create(
            "/api/v1/persistentvolumes", "pv",
            [
                "csi": source, "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"],
                "claimRef": ["namespace": "default", "name": "data"],
            ])
        try create(
            "\(home)/persistentvolumeclaims", "data",
            [
                "volumeName": "pv", "accessModes": ["ReadWriteOnce"],
                "resources": ["requests": ["storage": "1Gi"]],
            ])
        try create(
            "/apis/storage.k8s.io/v1/csidrivers", "disk.test",
            ["tokenRequests": [["audience": "vault"]]])
        try create("\(home)/serviceaccounts", "default")
        var pod = Sample.pod("web")
        pod[path: ["spec", "nodeName"]] = "machine-1"
        pod[path: ["spec", "volumes"]] = [
            ["name": "v", "persistentVolumeClaim": ["claimName": "data"]]
        ]
        try harness.expect(.post, "\(home)/pods", pod, code: 201)
        return harness
    }

    @Test func `a node reads the Secrets for its own calls to the driver`() throws {
        var harness = try harness()
        for name in ["nodestage", "nodepublish", "nodeexpand"] {
            try harness.expect(.get, "\(home)/secrets/\(name)", code: 200, user: user)
            try harness.expect(.get, "\(home)/secrets/\(name)", code: 403, user: other)
        }
        try harness.expect(.get, "\(home)/secrets/controllerpublish", code: 403, user: user)
        try harness.expect(.get, "\(home)/configmaps/nodestage", code: 403, user: user)
    }

    @Test func `a node reports the expansion of its volumes, and nothing else`() throws {
        var harness = try harness()
        let path = "\(home)/persistentvolumeclaims/data"
        var claim = try harness.expect(.get, path, code: 200)
        claim[path: ["status", "capacity"]] = ["storage": "2Gi"]
        try harness.expect(.put, "\(path)/status", claim, code: 403, user: other)
        claim = try harness.expect(.put, "\(path)/status", claim, code: 200, user: user)
        try harness.expect(.put, path, claim, code: 403, user: user)
        claim[path: ["status", "phase"]] = "Lost"
        try harness.expect(.put, "\(path)/status", claim, code: 403, user: user)
    }

    @Test(arguments: ["vault", "bank"])
    func `a node gets tokens for the audiences of the driver`(audience: String) throws {
        var harness = try harness()
        let pod = try harness.expect(.get, "\(home)/pods/web", code: 200)
        let bound: JSON = [
            "apiVersion": "v1", "kind": "Pod", "name": "web", "uid": .string(Pod(pod).uid),
        ]
        let request = harness.request(
            .post, "\(home)/serviceaccounts/default/token",
            ["spec": ["audiences": [.string(audience)], "boundObjectRef": bound]], user: user)
        let outcome = harness.api.handle(
            request, snapshot: harness.store.snapshot, at: harness.wall)
        let isIssued = if case .issueToken = outcome { true } else { false }
        #expect(isIssued == (audience == "vault"))
    }
}
