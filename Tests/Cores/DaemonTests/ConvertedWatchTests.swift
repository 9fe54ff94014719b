import APIResources
import APIServer
import Base
import Daemon
import JSON
import Store
import Testing

/// Watches of objects that a webhook converts, on a whole machine.
@Suite struct ConvertedWatchTests {
    private static let old = "/apis/acme.io/v1/widgets"
    private static let new = "/apis/acme.io/v2/widgets"

    private static func version(_ name: String, isStored: Bool) -> JSON {
        [
            "name": .string(name), "served": true, "storage": .bool(isStored),
            "schema": [
                "openAPIV3Schema": [
                    "type": "object", "x-kubernetes-preserve-unknown-fields": true,
                ]
            ],
        ]
    }

    private static let definition: JSON = [
        "metadata": ["name": "widgets.acme.io"],
        "spec": [
            "group": "acme.io", "scope": "Cluster",
            "names": ["plural": "widgets", "kind": "Widget"],
            "versions": [version("v1", isStored: true), version("v2", isStored: false)],
            "conversion": [
                "strategy": "Webhook",
                "webhook": [
                    "clientConfig": ["url": "https://hooks.example.com"],
                    "conversionReviewVersions": ["v1"],
                ],
            ],
        ],
    ]

    private func machine() throws -> OneMachine {
        var machine = try OneMachine { $0.api.limits.watchBacklogMax = 5 }
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        machine.request(.post, path, body: Self.definition.text)
        write("a", in: &machine)
        return machine
    }

    private func write(_ name: String, in machine: inout OneMachine) {
        let widget: JSON = ["metadata": ["name": .string(name)]]
        let ticket = machine.request(.post, Self.old, body: widget.text)
        #expect(machine.responses[ticket]?.code == 201)
    }

    /// Converts by marking objects with the version that is wanted.
    private func answer(_ asked: (number: Ticket, call: WebhookCall)) throws -> DaemonInput {
        let request = try #require(try JSON(parsing: asked.call.body)["request"])
        let objects = (request["objects"]?.array ?? []).map { object in
            var object = object
            object["apiVersion"] = request["desiredAPIVersion"]
            object["made"] = request["desiredAPIVersion"]
            return object
        }
        let review: JSON = [
            "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
            "response": [
                "uid": .string(asked.call.uid), "convertedObjects": .array(objects),
                "result": ["status": "Success"],
            ],
        ]
        return .webhookAnswered(
            asked.number, uid: asked.call.uid, .answered(code: 200, body: review.bytes))
    }

    /// The events of a watch in short: type and name, and that the object was converted.
    private func events(_ ticket: Ticket, _ machine: OneMachine) throws -> [String] {
        let lines = (machine.watchBytes[ticket] ?? []).flatMap { $0 }.split(separator: 10)
        return try lines.map { line in
            let event = try JSON(parsing: line)
            let object = event["object"]
            if event["type"] == "ERROR" { return "ERROR \(object?["code"]?.integer ?? 0)" }
            if event["type"] == "BOOKMARK" { return "BOOKMARK" }
            #expect(object?["made"] == "acme.io/v2")
            return "\(event["type"]?.string ?? "") \(object?["metadata"]?["name"]?.string ?? "")"
        }
    }

    @Test func `events wait for the webhook and keep their order`() throws {
        var machine = try machine()
        let watch = machine.request(.get, Self.new, query: "watch=1")
        let other = machine.request(.get, Self.old, query: "watch=1")
        #expect(machine.webhookCalls.count == 1)
        write("b", in: &machine)
        let gone = machine.request(.delete, Self.old + "/a")
        #expect(machine.responses[gone]?.code == 200)
        write("c", in: &machine)
        #expect(machine.watchBytes[watch] == nil)
        #expect(machine.watchBytes[other]?.count == 4, "who needs no webhook waits for none")
        machine.give(try answer(machine.webhookCalls[0]))
        // All that came meanwhile is asked for at once.
        #expect(machine.webhookCalls.count == 2)
        #expect(try events(watch, machine) == ["ADDED a"])
        machine.give(try answer(machine.webhookCalls[1]))
        #expect(
            try events(watch, machine) == ["ADDED a", "ADDED b", "DELETED a", "ADDED c"])
        // A second watch finds all of it known.
        let late = machine.request(.get, Self.new, query: "watch=1")
        #expect(try events(late, machine) == ["ADDED b", "ADDED c"])
        #expect(machine.webhookCalls.count == 2)
    }

    @Test func `a watch ends when its objects cannot be converted`() throws {
        var machine = try machine()
        let watch = machine.request(.get, Self.new, query: "watch=1")
        let asked = machine.webhookCalls[0]
        machine.give(.webhookAnswered(asked.number, uid: asked.call.uid, .failed("refused")))
        #expect(try events(watch, machine) == ["ERROR 500"])
        #expect(machine.endedWatches == [watch])
    }

    @Test func `a watch that falls too far behind ends`() throws {
        var machine = try machine()
        let watch = machine.request(.get, Self.new, query: "watch=1")
        for number in 0..<5 { write("w-\(number)", in: &machine) }
        #expect(machine.endedWatches.isEmpty)
        write("w-5", in: &machine)
        #expect(try events(watch, machine) == ["ERROR 410"])
        #expect(machine.endedWatches == [watch])
    }

    @Test func `bookmarks do not overtake events`() throws {
        var machine = try machine()
        let watch = machine.request(
            .get, Self.new, query: "watch=1&allowWatchBookmarks=true&timeoutSeconds=600")
        for _ in 0..<70 { machine.wake(after: .seconds(1)) }
        #expect(machine.watchBytes[watch] == nil)
        machine.give(try answer(machine.webhookCalls[0]))
        #expect(try events(watch, machine) == ["ADDED a", "BOOKMARK"])
    }

    @Test func `a long replay of the stored version leaves the loop`() throws {
        var machine = try machine()
        let names = ["a"] + (10..<50).map { "w-\($0)" }
        for name in names.dropFirst() { write(name, in: &machine) }
        machine.wake(after: .milliseconds(1))
        machine.isScanning = false
        let watch = machine.request(.get, Self.old, query: "watch=1")
        write("late", in: &machine)
        #expect(machine.watchBytes[watch] == nil)
        machine.finishScan()
        write("live", in: &machine)
        #expect(try machine.events(of: watch) == (names + ["late", "live"]).map { "ADDED \($0)" })
    }

    @Test func `a list leaves the loop, also after the webhook has answered`() throws {
        var machine = try machine()
        machine.isScanning = false
        let list = machine.request(.get, Self.new)
        try #require(machine.scans.count == 1)
        machine.finishScan()
        machine.give(try answer(machine.webhookCalls[0]))
        try #require(machine.scans.count == 1)
        machine.finishScan()
        let response = try #require(machine.responses[list])
        #expect(try JSON(parsing: response.body)["items"]?[0]?["made"] == "acme.io/v2")
    }

    @Test func `a client waits for its object`() throws {
        var machine = try machine()
        let ticket = machine.request(.get, Self.new + "/a")
        #expect(machine.responses[ticket] == nil)
        machine.give(try answer(machine.webhookCalls[0]))
        let response = try #require(machine.responses[ticket])
        #expect(try JSON(parsing: response.body)["made"] == "acme.io/v2")
    }
}
