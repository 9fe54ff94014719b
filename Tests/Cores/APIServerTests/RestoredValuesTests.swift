import APIServer
import JSON
import Testing

/// A restore brings back what was stored, also where a new object would be rejected.
@Suite struct RestoredValuesTests {
    private let tabs = CustomResourceHarness.tabs
    private let tab = CustomResourceHarness.tab(["x": "nobody"])
    private var harness: VerbsHarness

    init() throws {
        let email: JSON = ["type": "string", "format": "email"]
        harness = try CustomResourceHarness(specSchema(["x": email, "y": email])).verbs
    }

    private mutating func restore(
        _ object: JSON, to path: String, by user: UserInfo = .system("admin")
    ) throws -> Int {
        try harness.run(harness.request(.post, path + "?restore=true", object, user: user)).code
    }

    @Test mutating func `only the node's own commands may restore a malformed value`() throws {
        #expect(try restore(tab, to: tabs, by: VerbsHarness.admin) == 422)
        #expect(try restore(tab, to: tabs) == 201)
    }

    @Test mutating func `metadata and mutations are still validated`() throws {
        #expect(try restore(tab.merged(with: ["metadata": ["name": "A_"]]), to: tabs) == 422)
        try harness.mutate(
            by: "op: 'add', path: '/spec/y', value: 'somebody'",
            on: Hook.rule("crontabs", group: "stable.example.com"))
        #expect(try restore(tab, to: tabs) == 422)
    }

    @Test mutating func `a blank limit does not fall below its request`() throws {
        let pods = "/api/v1/namespaces/default/pods"
        let resources: JSON = ["requests": ["cpu": "10m"], "limits": ["cpu": .null]]
        var pod = Sample.pod("a")
        pod[path: ["spec", "containers"]] = [["name": "c", "image": "i", "resources": resources]]
        try harness.expect(.post, pods, pod, code: 422)
        #expect(try restore(pod, to: pods) == 201)
    }
}
