import APIResources
import APISchema
import APIServer
import Base
import Daemon
import JSON
import Store
import Testing

/// Writes that wait for webhooks, on a whole machine.
@Suite struct WebhookTests {
    private let configMaps = "/api/v1/namespaces/default/configmaps"

    /// A machine whose webhook wants to hear of new objects of a resource.
    private func machine(
        askingAbout resource: JSON, change: (inout DaemonConfiguration) -> Void = { _ in }
    ) throws -> OneMachine {
        var machine = try OneMachine(change: change)
        let configuration: JSON = [
            "metadata": ["name": "hooks"],
            "webhooks": [
                [
                    "name": "a.example.com", "sideEffects": "None",
                    "admissionReviewVersions": ["v1"],
                    "clientConfig": ["url": "https://hooks.example.com"],
                    "rules": [
                        [
                            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                            "resources": [resource],
                        ]
                    ],
                ]
            ],
        ]
        let ticket = machine.request(
            .post, "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
            body: configuration.text)
        #expect(machine.responses[ticket]?.code == 201)
        return machine
    }

    /// Marks the object that the webhook is asked about.
    private func answer(_ asked: (number: Ticket, call: WebhookCall)) -> DaemonInput {
        let patch: JSON = [
            ["op": "add", "path": "/metadata/annotations", "value": ["seen": "yes"]]
        ]
        let review: JSON = [
            "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
            "response": [
                "uid": .string(asked.call.uid), "allowed": true, "patchType": "JSONPatch",
                "patch": .string(Base.Base64.encode(patch.bytes)),
            ],
        ]
        return .webhookAnswered(
            asked.number, uid: asked.call.uid, .answered(code: 200, body: review.bytes))
    }

    @Test func `a client's write waits for its webhook`() throws {
        var machine = try machine(askingAbout: "configmaps")
        let ticket = machine.request(.post, configMaps, body: OneMachine.configMap("x"))
        #expect(machine.responses[ticket] == nil)
        let asked = try #require(machine.webhookCalls.first)
        #expect(asked.call.host == "hooks.example.com")
        machine.give(answer(asked))
        let response = try #require(machine.responses[ticket])
        #expect(response.code == 201)
        #expect(try JSON(parsing: response.body)["metadata"]?["annotations"] == ["seen": "yes"])
        // A second answer is of no use to anybody.
        machine.give(answer(asked))
        #expect(machine.webhookCalls.count == 1)
    }

    @Test func `a write whose webhook is forgotten ends`() throws {
        var machine = try machine(askingAbout: "configmaps")
        let ticket = machine.request(.post, configMaps, body: OneMachine.configMap("x"))
        for _ in 0..<40 { machine.wake(after: .seconds(1)) }
        #expect(machine.responses[ticket]?.code == 504)
    }

    @Test func `a silent webhook leaves room for other writes`() throws {
        var machine = try machine(askingAbout: "configmaps") { $0.limits.pendingMax = 10 }
        let tickets = (0..<20).map { number in
            machine.request(.post, configMaps, body: OneMachine.configMap("x-\(number)"))
        }
        #expect(machine.webhookCalls.count == 5)
        #expect(tickets.filter { machine.responses[$0]?.code == 429 }.count == 15)
        let secret = machine.request(
            .post, "/api/v1/namespaces/default/secrets", body: #"{"metadata":{"name":"x"}}"#)
        #expect(machine.responses[secret]?.code == 201)
    }

    @Test func `writes that wait for a webhook do not pause the controllers`() throws {
        var node = try machine(askingAbout: "pods")
        let set = """
            {"metadata":{"name":"web"},"spec":{"replicas":100,"selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"main","image":"busybox"}]}}}}
            """
        node.request(.post, "/apis/apps/v1/namespaces/default/replicasets", body: set)
        for _ in 0..<10 { node.wake(after: .milliseconds(1)) }
        #expect(node.webhookCalls.count == 100)
    }

    @Test func `webhooks change the Pods that controllers make`() throws {
        var machine = try machine(askingAbout: "pods")
        let set = """
            {"metadata":{"name":"web"},"spec":{"replicas":1,"selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"main","image":"busybox"}]}}}}
            """
        machine.request(.post, "/apis/apps/v1/namespaces/default/replicasets", body: set)
        for _ in 0..<100 where machine.webhookCalls.isEmpty {
            machine.wake(after: .milliseconds(20))
        }
        let pods = KeyRange.resource(group: "", resource: "pods")
        #expect(machine.core.store.snapshot.count(pods) == 0)
        machine.give(answer(try #require(machine.webhookCalls.first)))
        #expect(machine.core.store.snapshot.count(pods) == 1)
    }
}
