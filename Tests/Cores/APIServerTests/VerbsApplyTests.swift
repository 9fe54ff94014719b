import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite("Server-side apply")
struct VerbsApplyTests {
    private let path = "/apis/apps/v1/namespaces/default/deployments/web"
    private let yaml = "application/apply-patch+yaml"

    private func configuration(replicas: JSON?) -> JSON {
        var document = Sample.deployment("web")
        document[path: ["spec", "replicas"]] = replicas
        return document
    }

    @Test("Applying creates, then updates, and records who owns what")
    func createAndUpdate() throws {
        var harness = try VerbsHarness()
        let url = "\(path)?fieldManager=alice"
        let made = try harness.expect(
            .patch, url, configuration(replicas: 2), code: 201, contentType: yaml)
        let owner = made["metadata"]?["managedFields"]?[0]
        #expect(owner?["manager"]?.string == "alice")
        #expect(owner?["operation"]?.string == "Apply")
        #expect(owner?["fieldsV1"]?["f:spec"]?["f:replicas"] == [:])
        let same = try harness.expect(
            .patch, url, configuration(replicas: 2), code: 200, contentType: yaml)
        #expect(same["metadata"]?["resourceVersion"] == made["metadata"]?["resourceVersion"])
        let more = try harness.expect(
            .patch, url, configuration(replicas: 3), code: 200, contentType: yaml)
        #expect(more["spec"]?["replicas"]?.integer == 3)
        #expect(more["metadata"]?["uid"] == made["metadata"]?["uid"])
    }

    @Test("What kubectl applied from its own side is no conflict for it on the server's")
    func fromTheOtherSide() throws {
        var harness = try VerbsHarness()
        let annotation = "kubectl.kubernetes.io/last-applied-configuration"
        let before = configuration(replicas: 2)
        var written = before
        written[path: ["metadata", "annotations"]] = [annotation: .string(before.text)]
        let deployments = "/apis/apps/v1/namespaces/default/deployments"
        try harness.expect(
            .post, "\(deployments)?fieldManager=kubectl-client-side-apply", written, code: 201)
        let after = configuration(replicas: 3)
        try harness.expect(
            .patch, "\(path)?fieldManager=other", after, code: 409, contentType: yaml)
        let answer = try harness.expect(
            .patch, "\(path)?fieldManager=kubectl", after, code: 200, contentType: yaml)
        #expect(answer["spec"]?["replicas"] == 3)
        let noted = try #require(answer["metadata"]?["annotations"]?[annotation]?.string)
        #expect(try JSON(parsing: noted)["spec"]?["replicas"] == 3)

        var long = after
        long[path: ["metadata", "annotations"]] = [
            "note": .string(String(repeating: "a", count: 200_000))
        ]
        let kept = try harness.expect(
            .patch, "\(path)?fieldManager=kubectl", long, code: 200, contentType: yaml)
        #expect(kept["metadata"]?["annotations"]?.object?.names == ["note"])

        let scaled = configuration(replicas: 7)
        try harness.expect(.put, "\(path)?fieldManager=someone", scaled, code: 200)
        try harness.expect(
            .patch, "\(path)?fieldManager=kubectl", after, code: 409, contentType: yaml)
    }

    @Test("What kubectl applied is noted as it was sent, in the way that Go writes it")
    func lastApplied() throws {
        var harness = try VerbsHarness()
        let annotation = "kubectl.kubernetes.io/last-applied-configuration"
        let maps = "/api/v1/namespaces/default/configmaps"
        var map = Sample.configMap("a")
        map[path: ["metadata", "annotations"]] = [annotation: "{}"]
        try harness.expect(.post, maps, map, code: 201)
        let sent: JSON = [
            "kind": "ConfigMap", "apiVersion": "v1", "metadata": ["name": "a"],
            "data": ["b": "<&>", "a": ""],
        ]
        let answer = try harness.expect(
            .patch, "\(maps)/a?fieldManager=kubectl", sent, code: 200, contentType: yaml)
        #expect(
            answer["metadata"]?["annotations"]?[annotation]?.string
                == #"{"apiVersion":"v1","data":{"a":"","b":"\u003c\u0026\u003e"},"#
                + #""kind":"ConfigMap","metadata":{"name":"a"}}"# + "\n")
    }

    @Test("A configuration needs a name only to make an object")
    func nameless() throws {
        var harness = try VerbsHarness()
        let url = "\(path)?fieldManager=alice"
        var nameless = configuration(replicas: 2)
        nameless[path: ["metadata", "name"]] = nil
        let status = try harness.expect(.patch, url, nameless, code: 400, contentType: yaml)
        #expect(
            status["message"]?.string
                == "the name of the object (web based on URL) was undeterminable: "
                + "name must be provided")
        try harness.expect(.patch, url, configuration(replicas: 2), code: 201, contentType: yaml)
        try harness.expect(.patch, url, nameless, code: 200, contentType: yaml)
    }

    @Test("A field of another manager is a conflict unless it is taken by force")
    func conflict() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .patch, "\(path)?fieldManager=alice", configuration(replicas: 2), code: 201,
            contentType: yaml)
        let status = try harness.expect(
            .patch, "\(path)?fieldManager=bob", configuration(replicas: 5), code: 409,
            contentType: yaml)
        #expect(
            status["message"]?.string
                == "Apply failed with 1 conflict: conflict with \"alice\": .spec.replicas")
        #expect(
            status["details"]?["causes"] == [
                [
                    "reason": "FieldManagerConflict", "message": "conflict with \"alice\"",
                    "field": ".spec.replicas",
                ]
            ])
        let forced = try harness.expect(
            .patch, "\(path)?fieldManager=bob&force=true", configuration(replicas: 5), code: 200,
            contentType: yaml)
        #expect(forced["spec"]?["replicas"]?.integer == 5)
    }

    @Test("A configuration names its version and kind itself")
    func types() throws {
        var harness = try VerbsHarness()
        func refusal(_ name: String, _ value: JSON?, code: Int) throws -> String? {
            var document = configuration(replicas: 2)
            document[name] = value
            return try harness.expect(
                .patch, "\(path)?fieldManager=alice", document, code: code, contentType: yaml)[
                    "message"]?.string
        }
        let wrong = "Incorrect version specified in apply patch. Specified patch version: "
        #expect(
            try refusal("apiVersion", "apps/v1beta1", code: 400)
                == wrong + "apps/v1beta1, expected: apps/v1")
        #expect(try refusal("apiVersion", nil, code: 400) == wrong + ", expected: apps/v1")
        #expect(
            try refusal("kind", nil, code: 500)
                == "failed to create typed patch object (default/web; apps/v1, Kind=): "
                + "no corresponding type for apps/v1, Kind=")
    }

    @Test("Several conflicts are listed manager by manager")
    func conflicts() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .patch, "\(path)?fieldManager=alice", configuration(replicas: 2), code: 201,
            contentType: yaml)
        var other = configuration(replicas: 5)
        other[path: ["spec", "template", "spec", "containers"]] = [
            ["name": "main", "image": "alpine"]
        ]
        let status = try harness.expect(
            .patch, "\(path)?fieldManager=bob", other, code: 409, contentType: yaml)
        #expect(
            status["message"]?.string
                == "Apply failed with 2 conflicts: conflicts with \"alice\":\n- .spec.replicas\n"
                + "- .spec.template.spec.containers[name=\"main\"].image")
    }

    @Test("An update shows in the conflict with its API version")
    func conflictWithUpdate() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .patch, "\(path)?fieldManager=alice", configuration(replicas: nil), code: 201,
            contentType: yaml)
        try harness.expect(
            .patch, path, ["spec": ["replicas": 4]], code: 200,
            contentType: "application/merge-patch+json")
        let status = try harness.expect(
            .patch, "\(path)?fieldManager=alice", configuration(replicas: 5), code: 409,
            contentType: yaml)
        #expect(
            status["message"]?.string
                == "Apply failed with 1 conflict: conflict with \"kubectl\" using apps/v1: "
                + ".spec.replicas")
    }

    @Test("Who scales owns the replicas, and is in the way of others")
    func scale() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .patch, "\(path)?fieldManager=alice", configuration(replicas: 1), code: 201,
            contentType: yaml)
        func scale(_ replicas: Int64, by manager: String, code: Int) throws -> JSON {
            try harness.expect(
                .patch, "\(path)/scale?fieldManager=\(manager)",
                [
                    "apiVersion": "autoscaling/v1", "kind": "Scale",
                    "spec": ["replicas": .integer(replicas)],
                ], code: code, contentType: yaml)
        }
        func owners() throws -> [String] {
            let web = try harness.expect(.get, path, code: 200)
            return (web["metadata"]?["managedFields"]?.array ?? [])
                .filter { $0["fieldsV1"]?["f:spec"]?["f:replicas"] != nil }
                .map { "\($0["manager"]?.string ?? "") \($0["subresource"]?.string ?? "")" }
        }
        let refusal = try scale(17, by: "bob", code: 409)
        #expect(
            refusal["message"]?.string
                == "Apply failed with 1 conflict: conflict with \"alice\": .spec.replicas")
        #expect(try scale(17, by: "bob&force=true", code: 200)["spec"]?["replicas"] == 17)
        #expect(try owners() == ["bob scale"])
        try harness.expect(
            .put, "\(path)/scale?fieldManager=carol",
            ["metadata": ["name": "web"], "spec": ["replicas": 7]], code: 200)
        #expect(try owners() == ["carol scale"])
        _ = try scale(7, by: "bob", code: 200)
        #expect(try owners() == ["bob scale", "carol scale"])
        try harness.expect(
            .patch, "\(path)/scale?fieldManager=dave", ["spec": ["replicas": 5]], code: 200,
            contentType: "application/merge-patch+json")
        #expect(try owners() == ["dave scale"])
        let conflict = try harness.expect(
            .patch, "\(path)?fieldManager=alice", configuration(replicas: 1), code: 409,
            contentType: yaml)
        #expect(
            conflict["message"]?.string
                == "Apply failed with 1 conflict: conflict with \"dave\" with subresource "
                + "\"scale\" using apps/v1: .spec.replicas")
    }

    @Test("To apply false, zero, or nothing undoes what another has set")
    func zeros() throws {
        var harness = try VerbsHarness()
        var paused = configuration(replicas: 2)
        paused[path: ["spec", "paused"]] = true
        let deployments = "/apis/apps/v1/namespaces/default/deployments"
        try harness.expect(.post, "\(deployments)?fieldManager=someone", paused, code: 201)
        var running = configuration(replicas: 2)
        running[path: ["spec", "paused"]] = false
        running[path: ["spec", "template", "metadata", "annotations"]] = [:]
        try harness.expect(
            .patch, "\(path)?fieldManager=alice", running, code: 409, contentType: yaml)
        let forced = try harness.expect(
            .patch, "\(path)?fieldManager=alice&force=true", running, code: 200, contentType: yaml)
        #expect(forced["spec"]?["paused"] == nil)
        let owned = forced["metadata"]?["managedFields"]?[0]?["fieldsV1"]?["f:spec"]
        #expect(owned?["f:paused"] == [:])
        #expect(owned?["f:template"]?["f:metadata"]?["f:annotations"] == [:])

        // Another may say the same, and who said it first changes nothing by saying it again.
        try harness.expect(
            .patch, "\(path)?fieldManager=bob", running, code: 200, contentType: yaml)
        let before = try harness.expect(.get, path, code: 200)
        let again = try harness.expect(
            .patch, "\(path)?fieldManager=alice", running, code: 200, contentType: yaml)
        #expect(again == before)
    }

    @Test("What is no longer applied goes with the defaults in it")
    func defaults() throws {
        var harness = try VerbsHarness()
        let url = "\(path)?fieldManager=alice"
        var document = configuration(replicas: 2)
        let template = ["spec", "template", "spec"]
        func apply(_ code: Int) throws -> JSON? {
            try harness.expect(.patch, url, document, code: code, contentType: yaml)[path: template]
        }
        var container: JSON = ["name": "main", "image": "busybox"]
        container["readinessProbe"] = ["httpGet": ["path": "/", "port": 80]]
        document[path: template + ["containers"]] = [container]
        document[path: template + ["volumes"]] = [["name": "a", "configMap": ["name": "a"]]]
        let made = try apply(201)
        #expect(made?["containers"]?[0]?["readinessProbe"]?["periodSeconds"] == 10)

        container["readinessProbe"] = nil
        document[path: template + ["containers"]] = [container]
        document[path: template + ["volumes"]] = [["name": "a", "secret": ["secretName": "a"]]]
        let changed = try apply(200)
        #expect(changed?["containers"]?[0]?["readinessProbe"] == nil)
        #expect(changed?["volumes"]?[0]?.object?.names.sorted() == ["name", "secret"])
        #expect(changed?["dnsPolicy"] == "ClusterFirst")
    }

    @Test("The selector of a Service has one owner, who gives all of it")
    func selectors() throws {
        var harness = try VerbsHarness()
        let services = "/api/v1/namespaces/default/services"
        var service: JSON = [
            "apiVersion": "v1", "kind": "Service", "metadata": ["name": "web"],
            "spec": ["ports": [["port": 80]], "selector": ["app": "web", "version": "1"]],
        ]
        try harness.expect(.post, services, service, code: 201)
        service[path: ["spec", "selector"]] = ["app": "web"]
        let url = "\(services)/web?fieldManager=alice"
        try harness.expect(.patch, url, service, code: 409, contentType: yaml)
        let forced = try harness.expect(
            .patch, url + "&force=true", service, code: 200, contentType: yaml)
        #expect(forced["spec"]?["selector"] == ["app": "web"])
        let owners = forced["metadata"]?["managedFields"]?.array ?? []
        #expect(owners.compactMap { $0["fieldsV1"]?["f:spec"]?["f:selector"] } == [[:]])
    }

    @Test("An empty line of a manifest takes nothing from others")
    func nulls() throws {
        var harness = try VerbsHarness()
        var manifest = configuration(replicas: 2)
        manifest[path: ["metadata", "annotations"]] = .null
        try harness.expect(
            .patch, "\(path)?fieldManager=alice", manifest, code: 201, contentType: yaml)
        try harness.expect(
            .patch, "\(path)?fieldManager=controller", ["metadata": ["annotations": ["a": "1"]]],
            code: 200, contentType: "application/merge-patch+json")
        let again = try harness.expect(
            .patch, "\(path)?fieldManager=alice", manifest, code: 200, contentType: yaml)
        #expect(again["metadata"]?["annotations"] == ["a": "1"])
    }

    /// `TestCreateVeryLargeObject` and its like of Kubernetes.
    @Test("What is too long with its owners is kept without them, but cannot be applied to")
    func long() throws {
        var limits = APILimits()
        limits.documentBytesMax = 2_000
        var harness = try VerbsHarness(limits: limits)
        var document = Sample.configMap("long")
        for number in 100..<120 {
            document[path: ["data", "a-key-so-long-that-the-fields-are-too-\(number)"]] = "A"
        }
        let path = "/api/v1/namespaces/default/configmaps"
        let made = try harness.expect(.post, path, document, code: 201)
        #expect(made["metadata"]?["managedFields"] == nil)
        #expect(made["data"] == document["data"])
        try harness.expect(
            .patch, "\(path)/long?fieldManager=alice", Sample.configMap("long"), code: 413,
            contentType: yaml)

        try harness.expect(.post, path, Sample.configMap("short"), code: 201)
        let grown = try harness.expect(
            .patch, "\(path)/short", ["data": document["data"] ?? [:]], code: 200,
            contentType: "application/merge-patch+json")
        #expect(grown["metadata"]?["managedFields"] == nil)
    }

    @Test("A manager must be named, and force is for apply only")
    func options() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .patch, path, configuration(replicas: 2), code: 422, contentType: yaml)
        try harness.expect(
            .patch, "\(path)?fieldManager=\(String(repeating: "a", count: 129))",
            configuration(replicas: 2), code: 422, contentType: yaml)
        try harness.expect(
            .patch, "\(path)?force=true", [:], code: 422,
            contentType: "application/merge-patch+json")
        var managed = configuration(replicas: 1)
        managed[path: ["metadata", "managedFields"]] = [
            ["manager": "x", "operation": "Apply", "apiVersion": "v1"]
        ]
        try harness.expect(
            .patch, "\(path)?fieldManager=a", managed, code: 400, contentType: yaml)
    }
}
