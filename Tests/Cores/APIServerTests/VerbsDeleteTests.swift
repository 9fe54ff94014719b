import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite("Deletion")
struct VerbsDeleteTests {
    private let maps = "/api/v1/namespaces/default/configmaps"
    private let pods = "/api/v1/namespaces/default/pods"

    private func boundPod(_ harness: inout VerbsHarness, _ name: String) throws -> JSON {
        try harness.expect(.post, pods, Sample.pod(name), code: 201)
        let key = ObjectKey(.pods, namespace: "default", name: name)
        return try harness.write(.bind(key, uid: "", node: "machine-1")).get()
    }

    @Test("An object that nothing holds goes at once, with a Status that names it")
    func plain() throws {
        var harness = try VerbsHarness()
        let map = try harness.expect(.post, maps, Sample.configMap("a"), code: 201)
        let status = try harness.expect(.delete, "\(maps)/a", code: 200)
        #expect(status["status"]?.string == "Success")
        #expect(
            status["details"] == [
                "name": "a", "kind": "configmaps", "uid": map["metadata"]?["uid"] ?? "",
            ])
        try harness.expect(.delete, "\(maps)/a", code: 404)
    }

    @Test("A Pod that runs gets its grace, which may only shrink, and goes when it is zero")
    func grace() throws {
        var harness = try VerbsHarness()
        _ = try boundPod(&harness, "p")
        let marked = try harness.expect(.delete, "\(pods)/p", code: 200)
        #expect(marked["metadata"]?["deletionGracePeriodSeconds"]?.integer == 30)
        #expect(
            marked["metadata"]?["deletionTimestamp"]?.string
                == (harness.wall + .seconds(30)).rfc3339)
        let revision = harness.store.revision
        try harness.expect(.delete, "\(pods)/p?gracePeriodSeconds=60", code: 200)
        #expect(harness.store.revision == revision)
        let sooner = try harness.expect(
            .delete, "\(pods)/p", ["kind": "DeleteOptions", "gracePeriodSeconds": 5], code: 200)
        #expect(
            sooner["metadata"]?["deletionTimestamp"]?.string
                == (harness.wall + .seconds(5)).rfc3339)
        #expect(sooner["metadata"]?["deletionGracePeriodSeconds"]?.integer == 5)
        harness.wall = harness.wall + .seconds(20)
        let late = try harness.expect(.delete, "\(pods)/p?gracePeriodSeconds=1", code: 200)
        #expect(late["metadata"]?["deletionTimestamp"]?.string == harness.wall.rfc3339)
        try harness.expect(.delete, "\(pods)/p?gracePeriodSeconds=0", code: 200)
        try harness.expect(.get, "\(pods)/p", code: 404)
    }

    @Test("A grace of less than none is a second")
    func negativeGrace() throws {
        var harness = try VerbsHarness()
        _ = try boundPod(&harness, "p")
        let marked = try harness.expect(.delete, "\(pods)/p?gracePeriodSeconds=-1", code: 200)
        #expect(marked["metadata"]?["deletionGracePeriodSeconds"]?.integer == 1)
        var pod = Sample.pod("q")
        pod[path: ["spec", "terminationGracePeriodSeconds"]] = -7
        pod[path: ["spec", "nodeName"]] = "machine-1"
        try harness.expect(.post, pods, pod, code: 201)
        let other = try harness.expect(.delete, "\(pods)/q", code: 200)
        #expect(other["metadata"]?["deletionGracePeriodSeconds"]?.integer == 1)
    }

    @Test("A second deletion without a word of grace leaves the first one's")
    func secondDeletion() throws {
        var harness = try VerbsHarness()
        _ = try boundPod(&harness, "p")
        try harness.expect(.delete, "\(pods)/p?gracePeriodSeconds=60", code: 200)
        let again = try harness.expect(.delete, "\(pods)/p", code: 200)
        #expect(again["metadata"]?["deletionGracePeriodSeconds"]?.integer == 60)
    }

    @Test("A Pod that runs nowhere, or no more, goes at once")
    func withoutGrace() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        let gone = try harness.expect(.delete, "\(pods)/p", code: 200)
        #expect(gone["metadata"]?["deletionTimestamp"]?.string == harness.wall.rfc3339)
        #expect(gone["metadata"]?["deletionGracePeriodSeconds"] == 0)
        try harness.expect(.get, "\(pods)/p", code: 404)
        var pod = try boundPod(&harness, "q")
        pod[path: ["status", "phase"]] = "Succeeded"
        _ = try harness.write(.update(.pods, pod, subresource: "status")).get()
        try harness.expect(.delete, "\(pods)/q", code: 200)
        try harness.expect(.get, "\(pods)/q", code: 404)
    }

    @Test("Finalizers hold an object until the last one is taken off")
    func finalizers() throws {
        var harness = try VerbsHarness()
        var map = Sample.configMap("a")
        map[path: ["metadata", "finalizers"]] = ["example.com/hold"]
        try harness.expect(.post, maps, map, code: 201)
        let marked = try harness.expect(.delete, "\(maps)/a", code: 200)
        #expect(marked["metadata"]?["deletionTimestamp"]?.string == harness.wall.rfc3339)
        let revision = harness.store.revision
        try harness.expect(.delete, "\(maps)/a", code: 200)
        #expect(harness.store.revision == revision)
        let late = try harness.expect(
            .patch, "\(maps)/a",
            ["metadata": ["finalizers": ["example.com/hold", "a/c", "a/b"]]], code: 422,
            contentType: "application/merge-patch+json")
        #expect(
            late["message"]?.string
                == "ConfigMap \"a\" is invalid: metadata.finalizers: Forbidden: no new finalizers "
                + "can be added if the object is being deleted, found new finalizers "
                + "[]string{\"a/b\", \"a/c\"}")
        try harness.expect(
            .patch, "\(maps)/a", ["metadata": ["finalizers": nil]], code: 200,
            contentType: "application/merge-patch+json")
        try harness.expect(.get, "\(maps)/a", code: 404)
    }

    @Test(
        "The propagation policy becomes a finalizer for the garbage collector",
        arguments: [
            ("Foreground", ["foregroundDeletion"]), ("Orphan", ["orphan"]), ("Background", nil),
        ] as [(String, [String]?)])
    func propagation(_ policy: String, _ expected: [String]?) throws {
        var harness = try VerbsHarness()
        let path = "/apis/apps/v1/namespaces/default/deployments"
        try harness.expect(.post, path, Sample.deployment("web"), code: 201)
        let answer = try harness.expect(
            .delete, "\(path)/web",
            ["kind": "DeleteOptions", "apiVersion": "v1", "propagationPolicy": .string(policy)],
            code: 200)
        #expect(ObjectMeta(answer["metadata"] ?? [:]).finalizers == expected ?? [])
        try harness.expect(.get, "\(path)/web", code: expected == nil ? 404 : 200)
        try harness.expect(
            .delete, "\(path)/web?propagationPolicy=Sideways", code: 422)
    }

    @Test("Options that are not understood delete nothing")
    func badOptions() throws {
        var harness = try VerbsHarness()
        let map = "/api/v1/namespaces/default/configmaps/a"
        try harness.expect(
            .post, "/api/v1/namespaces/default/configmaps", Sample.configMap("a"), code: 201)
        let bodies: [(JSON, Int)] = [
            (["dryRun": "All"], 400), (["orphanDependents": "no"], 400),
            (["apiVersion": false, "kind": "DeleteOptions"], 400),
            (["apiVersion": "v1", "kind": "APIResourceList"], 400), (["dryRun": ["Some"]], 422),
        ]
        for (body, code) in bodies { try harness.expect(.delete, map, body, code: code) }
        try harness.expect(.get, map, code: 200)
    }

    @Test("Who says in the older way that dependents go is told whether the object has gone")
    func accepted() throws {
        var harness = try VerbsHarness()
        for (name, finalizers, code) in [("a", [], 200), ("b", ["example.com/x"], 202)] {
            var map = Sample.configMap(name)
            map[path: ["metadata", "finalizers"]] = .array(finalizers.map(JSON.string))
            try harness.expect(.post, maps, map, code: 201)
            try harness.expect(
                .delete, "\(maps)/\(name)", ["orphanDependents": false], code: code)
        }
    }

    @Test("A Job that is deleted without a word of its Pods leaves them")
    func orphansByDefault() throws {
        var harness = try VerbsHarness()
        let path = "/apis/batch/v1/namespaces/default/jobs"
        let job: JSON = [
            "metadata": ["name": "pi"],
            "spec": [
                "template": [
                    "spec": [
                        "restartPolicy": "Never",
                        "containers": [["name": "a", "image": "busybox"]],
                    ]
                ]
            ],
        ]
        try harness.expect(.post, path, job, code: 201)
        let answer = try harness.expect(.delete, "\(path)/pi", code: 200)
        #expect(ObjectMeta(answer["metadata"] ?? [:]).finalizers == ["orphan"])
    }

    @Test("An Event goes at once, whatever is to become of its dependents")
    func event() throws {
        var harness = try VerbsHarness()
        let event: JSON = [
            "metadata": ["name": "e"],
            "involvedObject": ["kind": "Pod", "namespace": "default", "name": "p"],
        ]
        let path = "/api/v1/namespaces/default/events"
        for policy in ["Foreground", "Orphan"] {
            try harness.expect(.post, path, event, code: 201)
            try harness.expect(.delete, "\(path)/e?propagationPolicy=\(policy)", code: 200)
            try harness.expect(.get, "\(path)/e", code: 404)
        }
    }

    @Test("Preconditions must hold")
    func preconditions() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, maps, Sample.configMap("a"), code: 201)
        let uid = try harness.expect(
            .delete, "\(maps)/a", ["preconditions": ["uid": "other"]], code: 409)
        #expect(uid["message"]?.string?.contains("UID in the precondition (other)") ?? false)
        try harness.expect(
            .delete, "\(maps)/a", ["preconditions": ["resourceVersion": "1"]], code: 409)
        try harness.expect(
            .delete, "\(maps)/a", ["preconditions": ["resourceVersion": "3"]], code: 200)
    }

    @Test("A namespace ends when its own finalizer is taken off")
    func namespace() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(
            .post, "/api/v1/namespaces", ["metadata": ["name": "old"]], code: 201)
        #expect(made["spec"]?["finalizers"] == ["kubernetes"])
        #expect(made["metadata"]?["labels"]?["kubernetes.io/metadata.name"]?.string == "old")
        var marked = try harness.expect(.delete, "/api/v1/namespaces/old", code: 200)
        #expect(marked["status"]?["phase"]?.string == "Terminating")
        // An ordinary update does not end it.
        marked[path: ["spec", "finalizers"]] = nil
        marked = try harness.expect(.put, "/api/v1/namespaces/old", marked, code: 200)
        #expect(marked["spec"]?["finalizers"] == ["kubernetes"])
        marked[path: ["spec", "finalizers"]] = nil
        _ = try harness.write(.update(.namespaces, marked, subresource: "finalize")).get()
        try harness.expect(.get, "/api/v1/namespaces/old", code: 404)
        let kept = try harness.expect(.delete, "/api/v1/namespaces/default", code: 403)
        #expect(
            kept["message"]?.string
                == "namespaces \"default\" is forbidden: this namespace may not be deleted")
    }

    @Test("A collection goes in as many transactions as its size needs")
    func collection() throws {
        var limits = APILimits()
        limits.deletedAtOnceMax = 3
        var harness = try VerbsHarness(limits: limits)
        for index in 0..<8 {
            let labels: JSON = ["app": index == 5 ? "db" : "web"]
            try harness.expect(
                .post, maps, Sample.configMap("a\(index)", labels: labels), code: 201)
        }
        let revision = harness.store.revision.number
        let path = "\(maps)?labelSelector=app%3Dweb"
        let listed = try harness.expect(.get, path, code: 200)
        #expect(try harness.expect(.delete, path + "&dryRun=All", code: 200) == listed)
        #expect(try harness.expect(.delete, path, code: 200) == listed)
        #expect(harness.store.revision.number == revision + 3)
        let rest = try harness.expect(.get, maps, code: 200)
        #expect(rest["items"]?.array?.count == 1)
    }

    @Test(
        "A collection that goes is shown in the form that the client asks for",
        arguments: ["Table", "PartialObjectMetadataList"])
    func collectionInForm(_ kind: String) throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, maps, Sample.configMap("a"), code: 201)
        let accept = "application/json;as=\(kind);v=v1;g=meta.k8s.io"
        let listed = try harness.expect(.get, maps, code: 200, accept: accept)
        #expect(listed["kind"]?.string == kind)
        #expect(try harness.expect(.delete, maps, code: 200, accept: accept) == listed)
    }

    @Test("Preconditions may stand in the query of a deletion without a body")
    func preconditionsInQuery() throws {
        var harness = try VerbsHarness()
        let map = try harness.expect(.post, maps, Sample.configMap("a"), code: 201)
        let uid = try #require(map["metadata"]?["uid"]?.string)
        try harness.expect(.delete, "\(maps)/a?uid=x", code: 409)
        try harness.expect(.delete, "\(maps)/a?resourceVersion=1", code: 409)
        try harness.expect(.delete, "\(maps)/a?uid=&resourceVersion=&dryRun=All", code: 200)
        try harness.expect(.delete, "\(maps)?resourceVersion=0", ["dryRun": ["All"]], code: 200)
        try harness.expect(.delete, "\(maps)/a?uid=\(uid)&resourceVersion=3", code: 200)
    }

    @Test("No more of a collection goes than the client's limit")
    func limitedCollection() throws {
        var harness = try VerbsHarness()
        for name in ["a", "b", "c"] {
            try harness.expect(.post, maps, Sample.configMap(name), code: 201)
        }
        let gone = try harness.expect(.delete, "\(maps)?limit=2", code: 200)
        #expect(gone["items"]?.array?.count == 2)
        let rest = try harness.expect(.get, maps, code: 200)
        #expect(rest["items"]?.array?.map { $0["metadata"]?["name"]?.string } == ["c"])
    }

    @Test("An eviction deletes with the options that it carries")
    func eviction() throws {
        var harness = try VerbsHarness()
        _ = try boundPod(&harness, "p")
        let eviction: JSON = [
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": "p"],
            "deleteOptions": ["gracePeriodSeconds": 7],
        ]
        let status = try harness.expect(.post, "\(pods)/p/eviction", eviction, code: 201)
        #expect(status["status"]?.string == "Success")
        #expect(status["code"]?.integer == 201)
        let pod = try harness.expect(.get, "\(pods)/p", code: 200)
        #expect(pod["metadata"]?["deletionGracePeriodSeconds"]?.integer == 7)
        try harness.expect(
            .post, "\(pods)/none/eviction", ["metadata": ["name": "none"]], code: 404)
    }
}
