import APIResources
import APIServer
import JSON
import Objects
import Store
import Testing

/// Objects whose versions a webhook converts.
@Suite struct ConversionTests {
    private typealias Harness = CustomResourceHarness
    private static let merge = "application/merge-patch+json"

    private static func key(_ name: String = "tab") -> Key {
        Key(group: "stable.example.com", resource: "crontabs", namespace: "default", name: name)
    }

    /// The text that the Store keeps of an object.
    private func kept(_ name: String = "tab", in harness: Harness) throws -> JSON {
        let document = try #require(harness.verbs.store.snapshot[Self.key(name)])
        return try JSON(parsing: document.bytes)
    }

    @Test func `every verb speaks the version of its path`() throws {
        var harness = try Conversion.harness()
        let path = Conversion.beta + "/tab"
        let made = try harness.verbs.expect(
            .post, Conversion.beta, Conversion.betaTab(["hostPort": "a:1"]), code: 201)
        #expect(made["apiVersion"] == "stable.example.com/v1beta1")
        #expect(made["spec"] == ["hostPort": "a:1"])
        #expect(try kept(in: harness)["apiVersion"] == "stable.example.com/v1")
        #expect(try kept(in: harness)["spec"] == ["host": "a", "port": "1"])
        #expect(try harness.verbs.expect(.get, path, code: 200) == made)
        var changed = made
        changed[path: ["spec", "hostPort"]] = "b:2"
        try harness.verbs.expect(.put, path, changed, code: 200)
        #expect(try kept(in: harness)["spec"] == ["host": "b", "port": "2"])
        let patched = try harness.verbs.expect(
            .patch, path, ["spec": ["hostPort": "c:3"]], code: 200, contentType: Self.merge)
        #expect(patched["metadata"]?["generation"] == 3)
        let operations: JSON = [["op": "test", "path": "/spec/hostPort", "value": "c:3"]]
        try harness.verbs.expect(
            .patch, path, operations, code: 200, contentType: "application/json-patch+json")
        let current = try harness.verbs.expect(.get, Harness.tabs + "/tab", code: 200)
        #expect(current["spec"] == ["host": "c", "port": "3"])
        try harness.verbs.expect(.delete, path, code: 200)
        try harness.verbs.expect(.get, Harness.tabs + "/tab", code: 404)
    }

    @Test func `fields have owners in the version in which they were applied`() throws {
        var harness = try Conversion.harness()
        let path = Conversion.beta + "/tab?fieldManager="
        let tab = Conversion.betaTab(["hostPort": "a:1"])
        let yaml = "application/apply-patch+yaml"
        try harness.verbs.expect(.patch, path + "one", tab, code: 201, contentType: yaml)
        let other = Conversion.betaTab(["hostPort": "b:1"])
        let refused = try harness.verbs.expect(
            .patch, path + "two", other, code: 409, contentType: yaml)
        #expect(refused["details"]?["causes"]?[0]?["field"] == ".spec.hostPort")
        try harness.verbs.expect(
            .patch, path + "two&force=true", other, code: 200, contentType: yaml)
        #expect(try kept(in: harness)["spec"] == ["host": "b", "port": "1"])
    }

    @Test func `status and scale are written in any version`() throws {
        var harness = try Conversion.harness()
        try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["host": "a", "port": "1", "replicas": 1]), code: 201)
        let path = Conversion.beta + "/tab"
        try harness.verbs.expect(
            .patch, path + "/status", ["status": ["replicas": 1]], code: 200,
            contentType: Self.merge)
        let scale = try harness.verbs.expect(
            .patch, path + "/scale", ["spec": ["replicas": 5]], code: 200, contentType: Self.merge)
        #expect(scale["spec"] == ["replicas": 5])
        #expect(scale["status"] == ["replicas": 1])
        #expect(try kept(in: harness)["spec"] == ["host": "a", "port": "1", "replicas": 5])
    }

    @Test func `a list asks once for many and never for what is known`() throws {
        var harness = try Conversion.harness()
        for index in 0..<20 {
            let spec: JSON = ["host": "a", "port": .string("\(index)")]
            var tab = Harness.tab(spec, name: "tab-\(index)")
            tab[path: ["metadata", "labels"]] = ["half": .string("\(index % 2)")]
            try harness.verbs.expect(.post, Harness.tabs, tab, code: 201)
        }
        #expect(harness.verbs.reviews.isEmpty)
        let page = try harness.verbs.expect(.get, Conversion.beta + "?limit=5", code: 200)
        #expect(page["items"]?.array?.count == 5)
        #expect(harness.verbs.reviews.map { $0["objects"]?.array?.count } == [6])
        let half = try harness.verbs.expect(
            .get, Conversion.beta + "?labelSelector=half%3D1", code: 200)
        #expect(half["items"]?.array?.count == 10)
        #expect(half["items"]?[0]?["spec"] == ["hostPort": "a:1"])
        #expect(harness.verbs.reviews.last?["objects"]?.array?.count == 14)
        try harness.verbs.expect(.get, Conversion.beta, code: 200)
        try harness.verbs.expect(.get, Conversion.beta + "/tab-3", code: 200)
        #expect(harness.verbs.reviews.count == 2)
        try harness.verbs.expect(.delete, Conversion.beta + "?labelSelector=half%3D1", code: 200)
        let rest = try harness.verbs.expect(.get, Harness.tabs, code: 200)
        #expect(rest["items"]?.array?.count == 10)
    }

    @Test func `objects that wait for deletion are asked about together`() throws {
        var harness = try Conversion.harness()
        for index in 0..<5 {
            var tab = Harness.tab(["host": "a", "port": "1"], name: "tab-\(index)")
            tab[path: ["metadata", "finalizers"]] = ["example.com/hold"]
            try harness.verbs.expect(.post, Harness.tabs, tab, code: 201)
        }
        try harness.verbs.expect(.delete, Conversion.beta, code: 200)
        #expect(try kept("tab-4", in: harness)["metadata"]?["deletionTimestamp"] != nil)
        #expect(harness.verbs.reviews.count == 3)
    }

    private static let type = "conversion webhook for stable.example.com/v1, Kind=CronTab "

    @Test(arguments: [
        (["apiVersion"], "stable.example.com/v2",
            "returned invalid object at index 0: invalid groupVersion (expected "
                + "stable.example.com/v1beta1, received stable.example.com/v2)"),
        (["kind"], "Tab",
            "returned invalid object at index 0: invalid kind (expected CronTab, received Tab)"),
        (["metadata", "name"], "x",
            "returned invalid object: must have the same name: tab != x"),
        (["metadata", "namespace"], "x",
            "returned invalid object: must have the same namespace: default != x"),
        (["metadata", "labels"], ["a": 1],
            "returned invalid metadata: metadata.labels[a] must be a string, but is int64 in "
                + "converted object"),
        (["metadata", "annotations"], "x",
            "returned invalid metadata: invalid metadata.annotations of type string in converted "
                + "object"),
    ] as [([String], JSON, String)])
    func `a bad object is told`(_ path: [String], _ value: JSON, _ words: String) throws {
        var harness = try Conversion.harness()
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab(["host": "a"]), code: 201)
        harness.verbs.webhook = {
            try Conversion.answer(to: $0, changeObject: { $0[path: path] = value })
        }
        let status = try harness.verbs.expect(.get, Conversion.beta + "/tab", code: 500)
        #expect(status["message"] == .string(Self.type + words))
    }

    @Test(arguments: [
        (["kind"], "Review",
            "failed: expected webhook response of apiextensions.k8s.io/v1, Kind=ConversionReview, "
                + "got apiextensions.k8s.io/v1, Kind=Review"),
        (["response", "result"], ["status": "Failed", "message": "no idea"], "failed: no idea"),
        (["response", "result"], [:], "failed: response.result.status was '', not 'Success'"),
        (["response", "convertedObjects"], [], "returned 0 objects, expected 1"),
    ] as [([String], JSON, String)])
    func `a bad answer is told`(_ path: [String], _ value: JSON, _ words: String) throws {
        var harness = try Conversion.harness()
        try harness.verbs.expect(.post, Harness.tabs, Harness.tab(["host": "a"]), code: 201)
        harness.verbs.webhook = {
            try Conversion.answer(to: $0, changeReview: { $0[path: path] = value })
        }
        let status = try harness.verbs.expect(.get, Conversion.beta, code: 500)
        #expect(status["message"] == .string(Self.type + words))
        // What went wrong is not remembered.
        harness.verbs.webhook = { try Conversion.answer(to: $0) }
        try harness.verbs.expect(.get, Conversion.beta, code: 200)
    }

    @Test func `of metadata only labels and annotations change`() throws {
        var harness = try Conversion.harness()
        let made = try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["host": "a"]), code: 201)
        harness.verbs.webhook = {
            try Conversion.answer(to: $0) { object in
                object[path: ["metadata", "labels"]] = ["seen": "yes"]
                object[path: ["metadata", "generation"]] = 9
                object[path: ["metadata", "finalizers"]] = ["x"]
                object["unknown"] = 1
            }
        }
        let read = try harness.verbs.expect(.get, Conversion.beta + "/tab", code: 200)
        var metadata = made["metadata"]
        metadata?["labels"] = ["seen": "yes"]
        #expect(read["metadata"] == metadata)
        #expect(read["unknown"] == nil)
    }

    @Test func `whoever needs no other version does without the webhook`() throws {
        var harness = try Conversion.harness()
        try harness.verbs.expect(
            .post, Conversion.beta, Conversion.betaTab(["hostPort": "a:1"]), code: 201)
        harness.verbs.webhook = { _ in .failed("connection refused") }
        try harness.redefine { $0[path: ["metadata", "labels"]] = ["a": "b"] }
        try harness.verbs.expect(.get, Harness.tabs, code: 200)
        let status = try harness.verbs.expect(.get, Conversion.beta, code: 500)
        #expect(
            status["message"]
                == .string(Self.type + "failed: Post \"\(Conversion.url)\": connection refused"))
    }

    /// The resource as podmesh's own parts name it.
    private func stored(_ harness: inout Harness) throws -> Resource {
        let definition = try harness.verbs.expect(
            .get, "\(Harness.definitions)/\(Harness.name)", code: 200)
        return try #require(CustomResource(definition: definition)).stored
    }

    @Test func `controllers leave objects in their version and ask nobody`() throws {
        var harness = try Conversion.harness()
        var tab = Harness.tab(["host": "a", "port": "1"])
        tab[path: ["metadata", "finalizers"]] = ["example.com/hold"]
        try harness.verbs.expect(.post, Harness.tabs, tab, code: 201)
        try harness.redefine { definition in
            definition[path: ["spec", "versions"]] = .array(
                (definition["spec"]?["versions"]?.array ?? []).map { version in
                    var version = version
                    version["storage"] = .bool(version["name"] == "v1beta1")
                    version["served"] = false
                    return version
                })
        }
        harness.verbs.webhook = { _ in throw HarnessError(what: "nobody needs the webhook") }
        let resource = try stored(&harness)
        let key = ObjectKey(resource, namespace: "default", name: "tab")
        guard case .success(let marked) = try harness.verbs.write(
            .delete(key, propagation: .background))
        else { throw HarnessError(what: "an object that no version serves stays") }
        #expect(try kept(in: harness)["apiVersion"] == "stable.example.com/v1")
        var released = try kept(in: harness)
        #expect(released["metadata"]?["deletionTimestamp"] != nil)
        released[path: ["metadata", "finalizers"]] = nil
        released[path: ["metadata", "uid"]] = marked["metadata"]?["uid"]
        _ = try harness.verbs.write(.update(resource, released, subresource: nil))
        #expect(harness.verbs.store.snapshot[Self.key()] == nil)
    }

    @Test func `who writes an object as it is has it kept in today's version`() throws {
        var harness = try Conversion.harness()
        let made = try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["host": "a", "port": "1"]), code: 201)
        try harness.redefine { definition in
            var versions = definition["spec"]?["versions"]?.array ?? []
            versions[0]["storage"] = false
            versions[1]["storage"] = true
            definition[path: ["spec", "versions"]] = .array(versions)
        }
        try harness.verbs.expect(.put, Harness.tabs + "/tab", made, code: 200)
        #expect(try kept(in: harness)["apiVersion"] == "stable.example.com/v1beta1")
        #expect(try kept(in: harness)["spec"] == ["hostPort": "a:1"])
    }
}
