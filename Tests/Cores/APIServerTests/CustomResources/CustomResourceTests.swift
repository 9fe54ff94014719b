import APIServer
import JSON
import Objects
import Store
import Testing

/// Objects of resources that users define take the same roads as others.
@Suite struct CustomResourceTests {
    private typealias Harness = CustomResourceHarness
    private static let schema = specSchema([
        "cronSpec": ["type": "string"], "image": ["type": "string", "default": "busybox"],
        "replicas": ["type": "integer", "minimum": 1],
    ])

    @Test func nothingIsServedBeforeTheNamesAreAccepted() throws {
        var verbs = try VerbsHarness()
        let made = try verbs.expect(
            .post, Harness.definitions, Harness.definition(Self.schema), code: 201)
        #expect(made["spec"]?["names"]?["singular"] == "crontab")
        #expect(made["spec"]?["names"]?["listKind"] == "CronTabList")
        #expect(made["spec"]?["conversion"] == ["strategy": "None"])
        #expect(made["status"]?["storedVersions"] == ["v1"])
        try verbs.expect(.get, Harness.tabs, code: 404)
    }

    @Test func anObjectIsMadeReadChangedListedAndDeleted() throws {
        var harness = try Harness(Self.schema)
        let made = try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["cronSpec": "* * * * */5"]), code: 201)
        #expect(made["spec"] == ["cronSpec": "* * * * */5", "image": "busybox"])
        #expect(made["metadata"]?["generation"] == 1)
        let path = Harness.tabs + "/tab"
        let changed = try harness.verbs.expect(
            .patch, path, ["spec": ["replicas": 3]], code: 200,
            contentType: "application/merge-patch+json")
        #expect(changed["spec"]?["replicas"] == 3)
        #expect(changed["metadata"]?["generation"] == 2)
        #expect(try harness.verbs.expect(.get, path, code: 200) == changed)
        let list = try harness.verbs.expect(.get, Harness.tabs, code: 200)
        #expect(list["kind"] == "CronTabList")
        #expect(list["items"]?[0]?["metadata"]?["name"] == "tab")
        try harness.verbs.expect(.delete, path, code: 200)
        try harness.verbs.expect(.get, path, code: 404)
    }

    @Test func theStatusIsWrittenApart() throws {
        var harness = try Harness(Self.schema)
        var tab = Harness.tab(["cronSpec": "x"])
        tab["status"] = ["replicas": 4]
        var made = try harness.verbs.expect(.post, Harness.tabs, tab, code: 201)
        #expect(made["status"] == nil)
        made["status"] = ["replicas": 2]
        made[path: ["spec", "cronSpec"]] = "y"
        made[path: ["metadata", "labels"]] = ["a": "b"]
        let path = Harness.tabs + "/tab"
        let written = try harness.verbs.expect(.put, path + "/status", made, code: 200)
        #expect(written["status"] == ["replicas": 2])
        #expect(written["spec"]?["cronSpec"] == "x")
        #expect(written["metadata"]?["labels"] == nil)
        #expect(written["metadata"]?["generation"] == 1)
        made["metadata"] = written["metadata"]
        made["status"] = ["replicas": "many"]
        let refused = try harness.verbs.expect(.put, path + "/status", made, code: 422)
        #expect(
            refused["details"]?["causes"]?[0]?["message"]
                == .string(
                    "Invalid value: \"string\": status.replicas in body must be of type integer: "
                        + "\"string\""))
    }

    @Test func strategicMergePatchesAreRefused() throws {
        var harness = try Harness(Self.schema)
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab([:]), code: 201)
        let answer = try harness.verbs.expect(
            .patch, Harness.tabs + "/tab", ["spec": [:]], code: 415,
            contentType: "application/strategic-merge-patch+json")
        #expect(answer["message"]?.string?.contains("strategic") == false)
    }

    @Test func whoReplacesAnObjectNamesItsVersion() throws {
        var harness = try Harness(Self.schema)
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab([:]), code: 201)
        try harness.verbs.expect(.put, Harness.tabs + "/tab", Harness.tab([:]), code: 422)
    }

    @Test func aNewDefaultIsSeenInWhatIsKept() throws {
        var harness = try Harness(Self.schema)
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab([:]), code: 201)
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0][path: [
                "schema", "openAPIV3Schema", "properties", "spec", "properties", "cronSpec",
                "default",
            ]] = "never"
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        let read = try harness.verbs.expect(.get, Harness.tabs + "/tab", code: 200)
        #expect(read["spec"] == ["image": "busybox", "cronSpec": "never"])
    }

    @Test func eachVersionShowsTheSameObjects() throws {
        var harness = try Harness(Self.schema) { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            var other = versions[0]
            other["name"] = "v1beta1"
            other["storage"] = false
            other["deprecated"] = true
            versions.insert(other, at: 0)
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        let beta = "/apis/stable.example.com/v1beta1/namespaces/default/crontabs"
        var tab = Harness.tab(["replicas": 2])
        tab["apiVersion"] = "stable.example.com/v1beta1"
        let answer = try harness.verbs.run(harness.verbs.request(.post, beta, tab))
        #expect(answer.code == 201)
        #expect(
            answer.headers.contains {
                $0.value == "299 - \"stable.example.com/v1beta1 CronTab is deprecated\""
            })
        let read = try harness.verbs.expect(.get, Harness.tabs + "/tab", code: 200)
        #expect(read["apiVersion"] == "stable.example.com/v1")
        let old = try harness.verbs.expect(.get, beta + "/tab", code: 200)
        #expect(old["apiVersion"] == "stable.example.com/v1beta1")
        #expect(old["spec"] == read["spec"])
        let group = try harness.verbs.expect(.get, "/apis/stable.example.com", code: 200)
        #expect(group["preferredVersion"]?["version"] == "v1")
        let list = try harness.verbs.expect(.get, "/apis/stable.example.com/v1", code: 200)
        #expect(
            list["resources"]?.array?.compactMap { $0["name"]?.string }
                == ["crontabs", "crontabs/status"])
    }

    @Test func podmeshsOwnPartsNameObjectsWithoutAVersion() throws {
        var harness = try Harness(Self.schema)
        var made = try harness.verbs.expect(.post, Harness.tabs, Harness.tab([:]), code: 201)
        let definition = try harness.verbs.expect(
            .get, "\(Harness.definitions)/\(Harness.name)", code: 200)
        let stored = try #require(CustomResource(definition: definition)).stored
        made[path: ["metadata", "finalizers"]] = ["example.com/hold"]
        guard case .success = try harness.verbs.write(.update(stored, made, subresource: nil))
        else {
            Issue.record("the object is not written")
            return
        }
        let key = ObjectKey(stored, namespace: "default", name: "tab")
        _ = try harness.verbs.write(.delete(key, propagation: .background))
        let read = try harness.verbs.expect(.get, Harness.tabs + "/tab", code: 200)
        #expect(read["metadata"]?["deletionTimestamp"] != nil)
    }

    @Test func aDefinitionThatGoesTakesNoMoreObjects() throws {
        var harness = try Harness(Self.schema)
        let marked = try harness.verbs.expect(
            .delete, "\(Harness.definitions)/\(Harness.name)", code: 200)
        #expect(
            marked["metadata"]?["finalizers"] == ["customresourcecleanup.apiextensions.k8s.io"])
        let refused = try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab([:]), code: 405)
        #expect(
            refused["message"]
                == "create not allowed while custom resource definition is terminating")
        try harness.verbs.expect(.get, Harness.tabs, code: 200)
    }

    @Test func discoveryTellsInWhichVersionObjectsAreKept() throws {
        var harness = try Harness(specSchema([:]))
        let list = try harness.verbs.expect(.get, "/apis/stable.example.com/v1", code: 200)
        let tabs = list["resources"]?.array?.first { $0["name"] == "crontabs" }
        #expect(tabs?["storageVersionHash"] == "EdX2FP+L0js=")
    }

    @Test func fieldSelectorsNameWhatTheDefinitionSays() throws {
        var harness = try Harness(Self.schema) { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0]["selectableFields"] = [["jsonPath": ".spec.image"]]
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        for image in ["a", "b"] {
            try harness.verbs.expect(
                .post, Harness.tabs, Harness.tab(["image": .string(image)], name: image),
                code: 201)
        }
        let list = try harness.verbs.expect(
            .get, Harness.tabs + "?fieldSelector=spec.image%3Db", code: 200)
        #expect(list["items"]?.array?.compactMap { $0["metadata"]?["name"] } == ["b"])
        try harness.verbs.expect(
            .get, Harness.tabs + "?fieldSelector=spec.cronSpec%3Db", code: 400)
    }

    @Test func finalizersMayHaveAnyName() throws {
        var harness = try Harness(Self.schema)
        var tab = Harness.tab([:])
        tab[path: ["metadata", "finalizers"]] = ["resources-finalizer.argocd.argoproj.io"]
        let answer = try harness.verbs.run(harness.verbs.request(.post, Harness.tabs, tab))
        #expect(answer.code == 201)
        #expect(answer.headers.contains { $0.value.contains("including a path (/) to avoid") })
    }

    @Test func aWriteByAnOldDefinitionMeetsAConflict() throws {
        var harness = try Harness(Self.schema)
        let request = harness.verbs.request(.post, Harness.tabs, Harness.tab([:]))
        guard
            case .commit(let commit) = harness.verbs.api.handle(
                request, snapshot: harness.verbs.store.snapshot, at: harness.verbs.wall)
        else {
            Issue.record("the object is not written")
            return
        }
        try harness.redefine { $0[path: ["spec", "names", "shortNames"]] = ["tab"] }
        guard case .conflict(_) = try harness.verbs.apply(commit) else {
            Issue.record("the object is written as nobody wants it any more")
            return
        }
    }
}
