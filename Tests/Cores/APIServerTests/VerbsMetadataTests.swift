import APIServer
import Base
import JSON
import Testing

/// What becomes of metadata and of the parts that the server keeps, write by write.
@Suite("Metadata of writes")
struct VerbsMetadataTests {
    private let core = "/api/v1/namespaces/default"
    private let merge = "application/merge-patch+json"
    private let yaml = "application/apply-patch+yaml"

    @Test("A volume may be applied again after it is bound")
    func boundVolume() throws {
        var harness = try VerbsHarness()
        let path = "/api/v1/persistentvolumes/v"
        let volume: JSON = [
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": ["name": "v"],
            "spec": [
                "capacity": ["storage": "1Gi"], "accessModes": ["ReadWriteOnce"],
                "hostPath": ["path": "/v"], "claimRef": ["name": "c", "namespace": "default"],
            ],
        ]
        let made = try harness.expect(
            .patch, "\(path)?fieldManager=a", volume, code: 201, contentType: yaml)
        #expect(
            made["status"]?["lastPhaseTransitionTime"] == made["metadata"]?["creationTimestamp"])
        try harness.expect(
            .patch, path, ["spec": ["claimRef": ["uid": "1"]]], code: 200, contentType: merge)
        let again = try harness.expect(
            .patch, "\(path)?fieldManager=a&force=true", volume, code: 200, contentType: yaml)
        #expect(again["spec"]?["claimRef"]?["uid"] == "1")
    }

    @Test("Who applies a status does not own the labels that it leaves alone")
    func statusOfDeployment() throws {
        var harness = try VerbsHarness()
        let path = "/apis/apps/v1/namespaces/default/deployments/web"
        var deployment = Sample.deployment("web")
        deployment[path: ["metadata", "labels"]] = ["a": "b"]
        try harness.expect(
            .patch, "\(path)?fieldManager=one", deployment, code: 201, contentType: yaml)
        let answer = try harness.expect(
            .patch, "\(path)/status?fieldManager=two",
            [
                "apiVersion": "apps/v1", "kind": "Deployment",
                "metadata": ["name": "web", "labels": ["a": "c"]], "status": ["replicas": 1],
            ], code: 200, contentType: yaml)
        #expect(answer["metadata"]?["labels"]?["a"] == "b")
        #expect(answer["status"]?["replicas"] == 1)
    }

    @Test("A generation counts what a kind is about")
    func generations() throws {
        var harness = try VerbsHarness()
        func generation(_ path: String, _ name: String, _ change: JSON) throws -> JSON? {
            try harness.expect(.patch, "\(path)/\(name)", change, code: 200, contentType: merge)[
                "metadata"]?["generation"]
        }
        let slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
        let slice = try harness.expect(
            .post, slices,
            ["metadata": ["name": "s"], "addressType": "IPv4", "endpoints": []], code: 201)
        #expect(slice["metadata"]?["generation"] == 1)
        #expect(try generation(slices, "s", ["metadata": ["annotations": ["a": "b"]]]) == 1)
        let endpoints: JSON = [["addresses": ["10.0.0.1"]]]
        #expect(try generation(slices, "s", ["endpoints": endpoints]) == 2)
        #expect(try generation(slices, "s", ["metadata": ["labels": ["a": "b"]]]) == 3)

        let classes = "/apis/scheduling.k8s.io/v1/priorityclasses"
        try harness.expect(.post, classes, ["metadata": ["name": "c"], "value": 1], code: 201)
        #expect(try generation(classes, "c", ["description": "x"]) == 1)
    }

    @Test("What a write says is there already is no change, whenever it comes")
    func sameSecret() throws {
        var harness = try VerbsHarness()
        let path = "\(core)/secrets/s?fieldManager=a"
        let secret: JSON = [
            "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "s"],
            "stringData": ["key": "value"],
        ]
        try harness.expect(.patch, path, secret, code: 201, contentType: yaml)
        let first = try harness.expect(.patch, path, secret, code: 200, contentType: yaml)
        harness.wall = harness.wall + .seconds(60)
        let second = try harness.expect(.patch, path, secret, code: 200, contentType: yaml)
        #expect(first == second)
    }

    @Test("Equal owners are one, and the client hears of it")
    func doubleOwners() throws {
        var harness = try VerbsHarness()
        let owner: JSON = [
            "apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "1", "controller": true,
        ]
        var map = Sample.configMap("a")
        map[path: ["metadata", "ownerReferences"]] = [owner, owner]
        let response = try harness.run(harness.request(.post, "\(core)/configmaps", map))
        #expect(response.code == 201)
        let made = try JSON(parsing: response.body)
        #expect(made["metadata"]?["ownerReferences"] == [owner])
        let warning = response.headers.first { $0.name == "Warning" }?.value
        #expect(warning?.contains("duplicate UID(s) observed: 1") ?? false)
    }

    @Test("Metadata that no write may have", arguments: [
        (
            #"{"deletionTimestamp":"2026-01-01T00:00:00Z"}"#,
            #"metadata.deletionTimestamp: Invalid value: "2026-01-01T00:00:00Z": "#
                + "field is immutable"
        ),
        (
            #"{"finalizers":["orphan","foregroundDeletion"]}"#,
            #"metadata.finalizers: Invalid value: ["orphan","foregroundDeletion"]: "#
                + "finalizer orphan and foregroundDeletion cannot be both set"
        ),
        (
            #"{"ownerReferences":[{"apiVersion":"v1","kind":"Event","name":"a","uid":"1"}]}"#,
            "/v1, Kind=Event is disallowed from being an owner"
        ),
        (
            #"{"ownerReferences":[{"apiVersion":"a/b/c","kind":"Pod","name":"a","uid":"1"}]}"#,
            #"apiVersion: Invalid value: "a/b/c": version must not be empty"#
        ),
        (
            #"{"ownerReferences":[{"apiVersion":"apps/","kind":"Pod","name":"a","uid":"1"}]}"#,
            #"apiVersion: Invalid value: "apps/": version must not be empty"#
        ),
        (
            #"{"ownerReferences":["#
                + #"{"apiVersion":"v1","kind":"Pod","name":"a","uid":"1","controller":true},"#
                + #"{"apiVersion":"v1","kind":"Pod","name":"b","uid":"2","controller":true}]}"#,
            "Found \"true\" in references for Pod/a and Pod/b"
        ),
    ])
    func badMetadata(metadata: String, message: String) throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, "\(core)/configmaps", Sample.configMap("a"), code: 201)
        let answer = try harness.expect(
            .patch, "\(core)/configmaps/a",
            ["metadata": try JSON(parsing: metadata)], code: 422, contentType: merge)
        #expect(answer["message"]?.string?.contains(message) ?? false, "\(answer.text)")
    }

    @Test("A ServiceAccount keeps the names of its Secrets")
    func secretsOfAccount() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(
            .post, "\(core)/serviceaccounts",
            [
                "metadata": ["name": "a"],
                "secrets": [["name": "s", "namespace": "other", "kind": "Secret"]],
            ], code: 201)
        #expect(made["secrets"] == [["name": "s"]])
    }

    @Test("Options are refused where they mean nothing")
    func options() throws {
        var harness = try VerbsHarness()
        let path = "\(core)/configmaps"
        try harness.expect(.post, path, Sample.configMap("a"), code: 201)
        try harness.expect(.patch, "\(path)/a?force=false", [:], code: 422, contentType: merge)
        let answer = try harness.expect(
            .post, "\(path)?dryRun=x", Sample.configMap("b"), code: 422)
        #expect(
            answer["message"]?.string?.hasSuffix(
                #"dryRun: Unsupported value: ["x"]: supported values: "All""#) ?? false)
    }
}
