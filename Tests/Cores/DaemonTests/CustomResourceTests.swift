import APIServer
import Base
import Daemon
import JSON
import Store
import Testing

/// Resources that users define, on a whole machine.
@Suite struct CustomResourceTests {
    private static let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    private static let name = "widgets.acme.io"
    /// The Store holds the objects of this group before all definitions.
    private static let group = "acme.io"

    private static let definition: JSON = [
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": ["name": .string(name)],
        "spec": [
            "group": .string(group), "scope": "Namespaced",
            "names": ["plural": "widgets", "kind": "Widget"],
            "versions": [
                [
                    "name": "v1", "served": true, "storage": true,
                    "schema": ["openAPIV3Schema": ["type": "object"]],
                ]
            ],
        ],
    ]

    private static func widgets(in namespace: String) -> String {
        "/apis/\(group)/v1/namespaces/\(namespace)/widgets"
    }

    private static func key(_ name: String, in namespace: String) -> Key {
        Key(group: group, resource: "widgets", namespace: namespace, name: name)
    }

    private func code(
        _ method: APIRequest.Method, _ path: String, _ body: JSON? = nil,
        on machine: inout OneMachine
    ) -> Int? {
        let ticket = machine.request(method, path, body: body?.text ?? "")
        return machine.responses[ticket]?.code
    }

    /// A machine that serves Widgets, and has one in the namespace `shop`.
    private func machine() throws -> OneMachine {
        var machine = try OneMachine()
        #expect(code(.post, Self.definitions, Self.definition, on: &machine) == 201)
        let namespace: JSON = ["metadata": ["name": "shop"]]
        #expect(code(.post, "/api/v1/namespaces", namespace, on: &machine) == 201)
        let widget: JSON = [
            "apiVersion": "acme.io/v1", "kind": "Widget", "metadata": ["name": "a"],
        ]
        #expect(code(.post, Self.widgets(in: "shop"), widget, on: &machine) == 201)
        return machine
    }

    private func settle(_ machine: inout OneMachine) {
        for _ in 0..<100 { machine.wake(after: .milliseconds(20)) }
    }

    @Test func `a definition is served at once and goes after its objects`() throws {
        var machine = try machine()
        #expect(machine.core.store.snapshot[Self.key("a", in: "shop")] != nil)
        #expect(code(.delete, "\(Self.definitions)/\(Self.name)", on: &machine) == 200)
        settle(&machine)
        #expect(machine.core.store.snapshot[Self.key("a", in: "shop")] == nil)
        #expect(code(.get, "\(Self.definitions)/\(Self.name)", on: &machine) == 404)
        #expect(code(.get, Self.widgets(in: "shop"), on: &machine) == 404)
    }

    @Test func `a definition that is served no more goes with its objects`() throws {
        var machine = try machine()
        let path = "\(Self.definitions)/\(Self.name)"
        let ticket = machine.request(.get, path)
        var definition = try JSON(parsing: try #require(machine.responses[ticket]).body)
        var versions = definition["spec"]?["versions"]?.array ?? []
        versions[0]["served"] = false
        definition[path: ["spec", "versions"]] = .array(versions)
        #expect(code(.put, path, definition, on: &machine) == 200)
        #expect(code(.get, Self.widgets(in: "shop"), on: &machine) == 404)
        #expect(code(.delete, path, on: &machine) == 200)
        settle(&machine)
        #expect(machine.core.store.snapshot[Self.key("a", in: "shop")] == nil)
        #expect(code(.get, path, on: &machine) == 404)
    }

    @Test func `new controllers know the objects of all definitions`() throws {
        let former = try machine()
        var machine = try OneMachine(store: former.core.store)
        #expect(code(.delete, "/api/v1/namespaces/shop", on: &machine) == 200)
        machine.give(.wallTime(WallTime(seconds: 1_700_000_005)))
        machine.wake(after: .seconds(5))
        settle(&machine)
        #expect(machine.core.store.snapshot[Self.key("a", in: "shop")] == nil)
        #expect(code(.get, "/api/v1/namespaces/shop", on: &machine) == 404)
    }

    @Test func `watches end when their definition changes`() throws {
        var machine = try machine()
        let path = "\(Self.definitions)/\(Self.name)"
        let watch = machine.request(.get, Self.widgets(in: "shop"), query: "watch=1")
        let other = machine.request(.get, "/api/v1/namespaces", query: "watch=1")
        func change(_ field: [String], to value: JSON) throws {
            let ticket = machine.request(.get, path)
            let answer = try #require(machine.responses[ticket])
            var definition = try JSON(parsing: answer.body)
            definition[path: field] = value
            #expect(code(.put, path, definition, on: &machine) == 200)
        }
        try change(["metadata", "labels"], to: ["a": "b"])
        #expect(machine.endedWatches.isEmpty)
        try change(["spec", "names", "shortNames"], to: ["wd"])
        #expect(machine.endedWatches.contains(watch))
        #expect(!machine.endedWatches.contains(other))
    }
}
