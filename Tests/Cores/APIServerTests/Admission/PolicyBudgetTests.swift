import APIResources
import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite struct PolicyBudgetTests {
    private let configMaps = "/api/v1/namespaces/default/configmaps"
    private let rule = Hook.rule("configmaps")
    /// About 800,000 steps.
    private let costly: JSON = ["expression": "lists.range(200000).size() > 0"]

    @Test(arguments: ["Fail", "Ignore"] as [JSON])
    func `each binding has its own budget`(failurePolicy: JSON) throws {
        var harness = try VerbsHarness()
        for name: JSON in ["a", "b", "c", "d"] {
            let check: JSON = ["expression": .string("object.metadata.name != \(name.text)")]
            let validations: JSON = [costly, costly, costly, costly, check]
            try harness.enforce(
                ["failurePolicy": failurePolicy, "validations": validations], on: rule, name: name)
        }
        try harness.expect(.post, configMaps, Sample.configMap("good"), code: 201)
        let status = try harness.expect(.post, configMaps, Sample.configMap("d"), code: 422)
        #expect(status["message"]?.string?.contains("'d' denied request: failed expr") == true)
    }

    @Test func `a binding's validations share it`() throws {
        var harness = try VerbsHarness()
        try harness.enforce(["validations": .array(Array(repeating: costly, count: 14))], on: rule)
        let status = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 422)
        #expect(status["message"]?.string?.contains("running out of cost budget") == true)
    }

    @Test func `each mutation has its own budget, also when it is reinvoked`() throws {
        var harness = try VerbsHarness()
        for name in ["a", "b", "c"] {
            try harness.mutate(
                by: "op: 'add', path: '/data/\(name)', value: string(lists.range(200000).size())",
                on: rule, name: .string(name))
        }
        let map: JSON = ["metadata": ["generateName": "x"], "data": ["k": "v"]]
        let created = try harness.expect(.post, configMaps, map, code: 201)
        #expect(created["data"] == ["k": "v", "a": "200000", "b": "200000", "c": "200000"])
    }

    @Test func `a result is not reused for an object that has changed during the pause`() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        try harness.enforce(
            ["validations": [["expression": "oldObject.data.key != 'keep'"], costly]],
            on: Hook.rule("configmaps", ["DELETE"]))
        let request = harness.request(.delete, configMaps)
        let first = harness.api.handle(request, snapshot: harness.store.snapshot, at: harness.wall)
        guard case .ask([], let answers) = first else { throw HarnessError(what: "no pause") }
        let kept: JSON = ["metadata": ["name": "x"], "data": ["key": "keep"]]
        try harness.expect(.put, "\(configMaps)/x", kept, code: 200)
        #expect(try harness.run(request, after: answers).code == 422)
    }
}
