import APIServer
import JSON
import Objects
import Testing

@Suite struct FailoverAdmissionTests {
    private static let pods = "/api/v1/namespaces/default/pods"

    private func pod(_ name: String, cpu: JSON = "1", replacing original: JSON? = nil) -> JSON {
        var pod = Sample.pod(name)
        pod["metadata"]?["namespace"] = "default"
        pod["spec"]?["containers"] = [
            ["name": "main", "image": "busybox", "resources": ["requests": ["cpu": cpu]]]
        ]
        if let original { pod["metadata"]?["annotations"] = [Pod.replacesAnnotation: original] }
        return pod
    }

    @Test func `a full quota admits a controller's replacement, and nothing else`() throws {
        var harness = try VerbsHarness()
        let quotas = "/api/v1/namespaces/default/resourcequotas"
        let quota: JSON = ["metadata": ["name": "q"], "spec": ["hard": ["pods": "2", "cpu": "2"]]]
        try harness.expect(.post, quotas, quota, code: 201)
        for name in ["a", "b"] { try harness.expect(.post, Self.pods, pod(name), code: 201) }
        func isAdmitted(_ document: JSON) throws -> Bool {
            (try? harness.write(.create(.pods, document)).get()) != nil
        }
        #expect(try !isAdmitted(pod("plain")))
        #expect(try !isAdmitted(pod("larger", cpu: "2", replacing: "a")))
        #expect(try !isAdmitted(pod("orphan", replacing: "gone")))
        try harness.expect(.post, Self.pods, pod("client", replacing: "a"), code: 403)
        #expect(try isAdmitted(pod("a2", replacing: "a")) && isAdmitted(pod("b2", replacing: "b")))
        let used = try harness.expect(.get, "\(quotas)/q", code: 200)["status"]?["used"]
        #expect(used?["pods"] == "4")
    }

    @Test func `the default toleration does not delay the fencing of a StatefulSet Pod`() throws {
        var harness = try VerbsHarness()
        var document = pod("db-0")
        let owner: JSON = [
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "1",
            "controller": true,
        ]
        document["metadata"]?["ownerReferences"] = [owner]
        let created = Pod(try harness.write(.create(.pods, document)).get())
        #expect(created.tolerations.map(\.tolerationSeconds) == [300, 0])
    }

    @Test(arguments: [false, true])
    func `nor that of a replica with a PVC`(hasClaim: Bool) throws {
        var harness = try VerbsHarness()
        var document = pod("db")
        let owner: JSON = [
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "db", "uid": "1",
            "controller": true,
        ]
        document["metadata"]?["ownerReferences"] = [owner]
        let volume: JSON = ["name": "v", "persistentVolumeClaim": ["claimName": "data"]]
        if hasClaim { document["spec"]?["volumes"] = [volume] }
        let created = Pod(try harness.write(.create(.pods, document)).get())
        #expect(created.tolerations.map(\.tolerationSeconds) == [300, hasClaim ? 0 : 300])
    }
}
