import APIServer
import JSON
import Objects
import Store
import Testing

/// Short requests whose objects would grow to gigabytes.
@Suite struct GrowthTests {
    private static let long = JSON.string(String(repeating: "x", count: 100_000))
    private static let tabs = CustomResourceHarness.tabs
    private static let maps = "/api/v1/namespaces/default/configmaps"

    private static func list(of properties: JSON) -> JSON {
        ["type": "array", "items": ["type": "object", "properties": properties]]
    }

    private static let padded = list(of: ["text": ["type": "string", "default": long]])

    private static func items(_ count: Int) -> JSON { .array(Array(repeating: [:], count: count)) }

    private func expect(_ status: JSON, names cause: String) {
        #expect(status["message"]?.string?.contains(cause) == true, "\(status)")
    }

    @Test func `a default in each of many items is rejected, however they are written`() throws {
        var verbs = try CustomResourceHarness(specSchema(["items": Self.padded])).verbs
        let tab = CustomResourceHarness.tab(["items": Self.items(30_000)])
        expect(try verbs.expect(.post, Self.tabs, tab, code: 413), names: "defaults")
        try verbs.expect(
            .post, Self.tabs, CustomResourceHarness.tab(["items": Self.items(3)]), code: 201)
        for type in ["merge-patch+json", "apply-patch+yaml"] {
            let status = try verbs.expect(
                .patch, "\(Self.tabs)/tab?fieldManager=m" + (type.hasPrefix("a") ? "&force=1" : ""),
                tab, code: 413, contentType: "application/\(type)")
            expect(status, names: "defaults")
        }
    }

    @Test func `defaults that multiply each other are rejected with their definition`() throws {
        var schema = Self.padded
        for _ in 0..<4 {
            schema["default"] = Self.items(100)
            schema = Self.list(of: ["inner": schema])
        }
        var verbs = try VerbsHarness()
        let status = try verbs.expect(
            .post, CustomResourceHarness.definitions,
            CustomResourceHarness.definition(specSchema(["items": schema])), code: 422)
        expect(status, names: "too large for an object")
    }

    @Test func `an object without room for newer defaults is served and updated without them`()
        throws
    {
        var harness = try CustomResourceHarness(specSchema(["items": Self.list(of: [:])]))
        let spec: JSON = ["items": Self.items(5_000)]
        try harness.verbs.expect(.post, Self.tabs, CustomResourceHarness.tab(spec), code: 201)
        try harness.redefine {
            let schema = specSchema(["items": Self.padded])
            $0["spec"] = CustomResourceHarness.definition(schema)["spec"]
        }
        let changed = try harness.verbs.expect(
            .patch, "\(Self.tabs)/tab", ["metadata": ["labels": ["a": "b"]]], code: 200,
            contentType: "application/merge-patch+json")
        let isKept = changed["spec"] == spec
        #expect(isKept)
    }

    @Test func `copies in a patch are rejected with a reason`() throws {
        var verbs = try VerbsHarness()
        try verbs.expect(
            .post, Self.maps, ["metadata": ["name": "a"], "data": ["k": Self.long]], code: 201)
        let copies: [JSON] = (0..<40).map {
            ["op": "copy", "from": "/data/k", "path": .string("/data/k\($0)")]
        }
        let status = try verbs.expect(
            .patch, "\(Self.maps)/a", .array(copies), code: 413,
            contentType: "application/json-patch+json")
        expect(status, names: "copy operations")
    }

    @Test func `a mutation that brings defaults with it is stopped`() throws {
        var verbs = try CustomResourceHarness(specSchema(["items": Self.padded])).verbs
        try verbs.mutate(
            by: "op: 'add', path: '/spec/items', value: lists.range(1000).map(i, {})",
            on: Hook.rule("crontabs", group: "stable.example.com"))
        let status = try verbs.expect(.post, Self.tabs, CustomResourceHarness.tab([:]), code: 413)
        expect(status, names: "policy \"p\"")
    }

    @Test func `a preset in each of many containers is rejected`() throws {
        var verbs = try VerbsHarness()
        try verbs.expect(
            .post, "/apis/settings.k8s.io/v1alpha1/namespaces/default/podpresets",
            [
                "metadata": ["name": "p"],
                "spec": ["selector": [:], "env": [["name": "A", "value": Self.long]]],
            ], code: 201)
        var pod = Sample.pod("a")
        pod[path: ["spec", "containers"]] = .array(
            (0..<100).map { ["name": .string("c\($0)"), "image": "busybox"] })
        let status = try verbs.expect(.post, "/api/v1/namespaces/default/pods", pod, code: 413)
        expect(status, names: "PodPresets")
    }
}
