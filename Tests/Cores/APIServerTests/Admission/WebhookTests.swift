import APIResources
import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// Webhooks that change and judge writes.
@Suite struct WebhookTests {
    private let configMaps = "/api/v1/namespaces/default/configmaps"
    private let pods = "/api/v1/namespaces/default/pods"

    // MARK: Changes

    @Test func `mutating webhooks change an object one after the other`() throws {
        var harness = try VerbsHarness()
        let rule = Hook.rule("configmaps")
        try harness.configure("mutating", "b", Hook.webhook("b.example.com", rule))
        try harness.configure("mutating", "a", Hook.webhook("a.example.com", rule))
        harness.webhook = { call in
            let review = try JSON(parsing: call.body)
            let known = review["request"]?["object"]?["data"]?.object?.count ?? 0
            return Hook.answer(
                to: call,
                patch: [
                    [
                        "op": "add", "path": .string("/data/stage-\(known)"),
                        "value": .string(call.path),
                    ]
                ])
        }
        let made = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        #expect(
            made["data"] == [
                "key": "value", "stage-1": "/a.example.com?timeout=10s",
                "stage-2": "/b.example.com?timeout=10s",
            ])
        // What webhooks add belongs to nobody.
        let owned = made["metadata"]?["managedFields"]?[0]?["fieldsV1"]?["f:data"]
        #expect(owned?["f:key"] != nil && owned?["f:stage-1"] == nil)
        #expect(harness.reviews.count == 2)
    }

    @Test func `what a webhook adds to a Pod is completed`() throws {
        var harness = try VerbsHarness()
        try harness.configure(
            "mutating", "pods", Hook.webhook("pods.example.com", Hook.rule("pods")))
        harness.webhook = {
            Hook.answer(
                to: $0,
                patch: [
                    [
                        "op": "add", "path": "/spec/initContainers",
                        "value": [["name": "added", "image": "busybox"]],
                    ]
                ])
        }
        var wanted = Sample.pod("x")
        wanted[path: ["metadata", "namespace"]] = "default"
        let pod = try harness.write(.create(.pods, wanted)).get()
        let added = pod["spec"]?["initContainers"]?[0]
        #expect(added?["terminationMessagePolicy"] == "File")
        #expect(added?["volumeMounts"]?.array?.count == 1)
        #expect(pod["spec"]?["volumes"]?.array?.count == 1)
        // The webhook saw what admission had done before.
        let seen = harness.reviews.first?["object"]?["spec"]
        #expect(seen?["serviceAccountName"] == "default")
    }

    @Test func `a webhook is asked again about later changes if it wants`() throws {
        var harness = try VerbsHarness()
        let rule = Hook.rule("configmaps")
        try harness.configure(
            "mutating", "a",
            Hook.webhook("first.example.com", rule, ["reinvocationPolicy": "IfNeeded"]),
            Hook.webhook("second.example.com", rule))
        harness.webhook = { call in
            guard call.path.hasPrefix("/second") else { return Hook.answer(to: call) }
            return Hook.answer(
                to: call, patch: [["op": "add", "path": "/data/late", "value": "yes"]])
        }
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        let seen = harness.reviews.map { $0["object"]?["data"]?["late"]?.string ?? "-" }
        #expect(seen == ["-", "-", "yes"])
    }

    // MARK: Refusals

    private struct Outcome: Sendable {
        var code: Int
        var message: String
    }

    private func outcome(
        _ more: JSON = [:], query: String = "",
        _ webhook: @escaping (WebhookCall) throws -> WebhookAnswer
    ) throws -> Outcome {
        var harness = try VerbsHarness()
        try harness.configure(
            "validating", "a",
            Hook.webhook("a.example.com", Hook.rule("configmaps"), more))
        harness.webhook = webhook
        let response = try harness.run(
            harness.request(.post, configMaps + query, Sample.configMap("x")))
        let message = try JSON(parsing: response.body)["message"]?.string ?? ""
        return Outcome(code: response.code, message: message)
    }

    @Test func `a refusal has the webhook's words and code`() throws {
        let denied = "admission webhook \"a.example.com\" denied the request"
        let plain = try outcome { Hook.answer(to: $0, allowed: false) }
        #expect(plain.code == 400)
        #expect(plain.message == denied + " without explanation")
        let worded = try outcome {
            Hook.answer(
                to: $0, allowed: false,
                ["status": ["code": 403, "reason": "Forbidden", "message": "not today"]])
        }
        #expect(worded.code == 403)
        #expect(worded.message == denied + ": not today")
    }

    @Test func `a webhook that does not answer is a fault unless it may fail`() throws {
        let failure = try outcome { _ in .failed("connection refused") }
        #expect(failure.code == 500)
        #expect(
            failure.message
                == "Internal error occurred: failed calling webhook \"a.example.com\": failed to "
                + "call webhook: Post \"https://hooks.example.com/a.example.com?timeout=10s\": "
                + "connection refused")
        let ignored = try outcome(["failurePolicy": "Ignore"]) { _ in .failed("") }
        #expect(ignored.code == 201)
        let foreign = try outcome { _ in
            let answer: JSON = [
                "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
                "response": ["uid": "other", "allowed": true],
            ]
            return .answered(code: 200, body: answer.bytes)
        }
        #expect(foreign.message.contains("invalid webhook response: expected response.uid"))
    }

    @Test func `a Service without Pods is a fault`() throws {
        let service: JSON = ["namespace": "default", "name": "hook"]
        let missing = try outcome(["clientConfig": ["service": service]]) { _ in
            throw HarnessError(what: "there is nobody to ask")
        }
        #expect(missing.code == 500)
        #expect(missing.message.contains("Post \"https://hook.default.svc:443/?timeout=10s\": "))
    }

    @Test func `a Service may have its endpoints from a slice`() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "/api/v1/namespaces/default/services",
            ["metadata": ["name": "hook"], "spec": ["ports": [["port": 443]]]], code: 201)
        try harness.expect(
            .post, "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
            Sample.slice(of: "hook", ["addresses": ["192.168.0.9"]], port: 8_443), code: 201)
        let service: JSON = ["namespace": "default", "name": "hook"]
        try harness.configure(
            "validating", "a",
            Hook.webhook(
                "a.example.com", Hook.rule("configmaps"), ["clientConfig": ["service": service]]))
        harness.webhook = { call in
            #expect(call.host == "192.168.0.9" && call.port == 8_443)
            return Hook.answer(to: call)
        }
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
        #expect(harness.reviews.count == 1)
    }

    @Test func `only JSON patches are applied`() throws {
        var harness = try VerbsHarness()
        try harness.configure(
            "mutating", "a", Hook.webhook("a.example.com", Hook.rule("configmaps")))
        harness.webhook = { Hook.answer(to: $0, ["patchType": "Merge", "patch": "e30="]) }
        let status = try harness.expect(.post, configMaps, Sample.configMap("x"), code: 500)
        #expect(
            status["message"]?.string
                == "Internal error occurred: failed calling webhook \"a.example.com\": unsupported "
                + "patch type \"Merge\"")
    }

    @Test func `a webhook changes a Scale before it counts`() throws {
        var harness = try VerbsHarness()
        let deployments = "/apis/apps/v1/namespaces/default/deployments"
        try harness.expect(.post, deployments, Sample.deployment("x"), code: 201)
        try harness.configure(
            "mutating", "a",
            Hook.webhook(
                "a.example.com", Hook.rule("deployments/scale", group: "apps", ["UPDATE"])))
        harness.webhook = {
            Hook.answer(
                to: $0, patch: [["op": "replace", "path": "/spec/replicas", "value": 7]])
        }
        let scale = try harness.expect(
            .patch, deployments + "/x/scale", ["spec": ["replicas": 5]], code: 200,
            contentType: "application/merge-patch+json")
        #expect(scale["spec"] == ["replicas": 7])
        #expect(harness.reviews.map { $0["object"]?["spec"] } == [["replicas": 5]])
        let stored = try harness.expect(.get, deployments + "/x", code: 200)
        #expect(stored["spec"]?["replicas"] == 7)
    }

    @Test func `warnings reach the client`() throws {
        var harness = try VerbsHarness()
        try harness.configure(
            "validating", "a", Hook.webhook("a.example.com", Hook.rule("configmaps")))
        harness.webhook = { Hook.answer(to: $0, ["warnings": ["be careful"]]) }
        let response = try harness.run(
            harness.request(.post, configMaps, Sample.configMap("x")))
        #expect(response.headers == [.init("Warning", "299 - \"be careful\"")])
    }

    // MARK: Which writes

    private struct Choice: Sendable, CustomStringConvertible {
        let rule: JSON
        /// Members of the webhook beside its rule.
        let more: String
        let isAsked: Bool

        init(_ rule: JSON, _ more: String = "{}", isAsked: Bool) {
            self.rule = rule
            self.more = more
            self.isAsked = isAsked
        }

        var description: String { "\(rule.text) \(more)" }
    }

    private static let everything: JSON = [
        "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"],
    ]

    private static func everything(in scope: String) -> JSON {
        var rule = everything
        rule["scope"] = .string(scope)
        return rule
    }

    private static let choices: [Choice] = [
        Choice(Hook.rule("configmaps"), isAsked: true),
        Choice(Hook.rule("*"), isAsked: true),
        Choice(Hook.rule("secrets"), isAsked: false),
        Choice(Hook.rule("configmaps/status"), isAsked: false),
        Choice(Hook.rule("configmaps", group: "apps"), isAsked: false),
        Choice(Hook.rule("configmaps", ["UPDATE", "DELETE"]), isAsked: false),
        Choice(everything(in: "Namespaced"), isAsked: true),
        Choice(everything(in: "Cluster"), isAsked: false),
        Choice(everything, #"{"objectSelector":{"matchLabels":{"a":"b"}}}"#, isAsked: true),
        Choice(everything, #"{"objectSelector":{"matchLabels":{"a":"c"}}}"#, isAsked: false),
        Choice(
            everything,
            #"{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"default"}}}"#,
            isAsked: true),
        Choice(
            everything,
            #"""
            {"namespaceSelector":{"matchExpressions":[
              {"key":"kubernetes.io/metadata.name","operator":"NotIn","values":["default"]}]}}
            """#, isAsked: false),
    ]

    @Test(arguments: choices)
    private func `a webhook hears of what its rules choose`(_ choice: Choice) throws {
        var harness = try VerbsHarness()
        try harness.configure(
            "validating", "a",
            Hook.webhook("a.example.com", choice.rule, try JSON(parsing: choice.more)))
        harness.webhook = { Hook.answer(to: $0) }
        let document = Sample.configMap("x", labels: ["a": "b"])
        try harness.expect(.post, configMaps, document, code: 201)
        #expect(harness.reviews.count == (choice.isAsked ? 1 : 0))
    }

    @Test func `a webhook sees the version that it asks for`() throws {
        var harness = try VerbsHarness()
        let rule = Hook.rule("horizontalpodautoscalers", group: "autoscaling", version: "v2")
        try harness.configure(
            "validating", "a", Hook.webhook("equivalent.example.com", rule),
            Hook.webhook("exact.example.com", rule, ["matchPolicy": "Exact"]))
        harness.webhook = { Hook.answer(to: $0) }
        try harness.expect(
            .post, "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers",
            [
                "metadata": ["name": "x"],
                "spec": [
                    "maxReplicas": 2, "targetCPUUtilizationPercentage": 50,
                    "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": "x"],
                ],
            ], code: 201)
        let review = try #require(harness.reviews.first)
        #expect(harness.reviews.count == 1)
        #expect(review["object"]?["apiVersion"] == "autoscaling/v2")
        #expect(review["object"]?["spec"]?["metrics"]?.array?.count == 1)
        #expect(review["resource"]?["version"] == "v2")
        #expect(review["requestResource"]?["version"] == "v1")
    }

    @Test func `changes, deletions and subresources are told as such`() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "/apis/apps/v1/namespaces/default/deployments",
            Sample.deployment("x"), code: 201)
        try harness.configure("validating", "a", Hook.webhook("a.example.com", Self.everything))
        harness.webhook = { Hook.answer(to: $0) }
        let deployment = "/apis/apps/v1/namespaces/default/deployments/x"
        try harness.expect(
            .patch, deployment, ["metadata": ["labels": ["a": "b"]]], code: 200,
            contentType: "application/merge-patch+json")
        try harness.expect(
            .patch, deployment + "/scale", ["spec": ["replicas": 5]], code: 200,
            contentType: "application/merge-patch+json")
        try harness.expect(.delete, deployment, code: 200)
        func words(_ review: JSON) -> String {
            let parts = [
                review["operation"], review["kind"]?["kind"], review["resource"]?["resource"],
                review["subResource"], review["object"]?["kind"], review["oldObject"]?["kind"],
            ]
            return parts.map { $0?.string ?? "-" }.joined(separator: " ")
        }
        #expect(
            harness.reviews.map(words) == [
                "UPDATE Deployment deployments - Deployment Deployment",
                "UPDATE Scale deployments scale Scale Scale",
                "DELETE Deployment deployments - - Deployment",
            ])
    }

    @Test func `a webhook can keep somebody from attaching to a Pod`() throws {
        var harness = try VerbsHarness()
        var pod = Sample.pod("x")
        pod[path: ["spec", "nodeName"]] = "machine-1"
        try harness.expect(.post, pods, pod, code: 201)
        try harness.configure(
            "validating", "a",
            Hook.webhook("a.example.com", Hook.rule("pods/attach", ["CONNECT"])))
        harness.webhook = { Hook.answer(to: $0, allowed: false) }
        var request = harness.request(.get, pods + "/x/attach?stdin=true&container=main")
        request.isUpgrade = true
        #expect(try harness.run(request).code == 400)
        #expect(
            harness.reviews.first?["object"] == [
                "kind": "PodAttachOptions", "apiVersion": "v1", "stdin": true, "container": "main",
            ])
    }

    @Test func `configurations of webhooks are nobody's business`() throws {
        var harness = try VerbsHarness()
        try harness.configure("validating", "a", Hook.webhook("a.example.com", Self.everything))
        try harness.expect(
            .delete, "\(Hook.base)/validatingwebhookconfigurations/a", code: 200)
        try harness.expect(.post, configMaps, Sample.configMap("x"), code: 201)
    }

    @Test func `a dry run is told as one`() throws {
        var harness = try VerbsHarness()
        let rule = Hook.rule("configmaps")
        try harness.configure("validating", "a", Hook.webhook("a.example.com", rule))
        harness.webhook = { Hook.answer(to: $0) }
        let document = Sample.configMap("x")
        try harness.expect(.post, configMaps + "?dryRun=All", document, code: 201)
        #expect(harness.reviews.first?["dryRun"] == true)
    }

    // MARK: Repetition

    @Test func `after a conflict only what has changed is asked anew`() throws {
        var harness = try VerbsHarness()
        try harness.configure(
            "validating", "a", Hook.webhook("a.example.com", Hook.rule("pods")))
        let request = harness.request(.post, pods, Sample.pod("x"))
        func evaluate(_ answers: WebhookAnswers?) -> APIOutcome {
            harness.api.handle(
                request, snapshot: harness.store.snapshot, at: harness.wall, after: answers)
        }
        guard case .ask(let calls, var answers) = evaluate(nil), let call = calls.first else {
            throw HarnessError(what: "nobody is asked")
        }
        #expect(!answers.areComplete)
        answers.hear(Hook.answer(to: call), to: call.uid)
        #expect(answers.areComplete)
        for _ in 0..<2 {
            guard case .commit = evaluate(answers) else {
                throw HarnessError(what: "the answer does not count")
            }
        }
        // The Pod comes to have another priority.
        try harness.expect(
            .post, "/apis/scheduling.k8s.io/v1/priorityclasses",
            ["metadata": ["name": "high"], "value": 5, "globalDefault": true], code: 201)
        guard case .ask(let others, _) = evaluate(answers) else {
            throw HarnessError(what: "the old answer counts for another object")
        }
        #expect(others.map(\.uid) != calls.map(\.uid))
    }
}
