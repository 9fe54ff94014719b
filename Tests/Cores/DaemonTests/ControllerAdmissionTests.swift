import APIResources
import APIServer
import Base
import Daemon
import JSON
import Objects
import Store
import Testing

/// What policies and webhooks see of controllers, on a whole node.
@Suite struct ControllerAdmissionTests {
    private let base = "/apis/admissionregistration.k8s.io/v1"
    private let rule: JSON = [
        "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"],
    ]
    private let spec: JSON = ["containers": [["name": "main", "image": "busybox"]]]
    private var machine: OneMachine
    private var podCount: Int {
        machine.core.store.snapshot.count(.resource(group: "", resource: "pods"))
    }

    init() throws { machine = try OneMachine() }

    private mutating func create(_ path: String, _ field: String, _ value: JSON) {
        let object: JSON = ["metadata": ["name": "x"], field: value]
        let ticket = machine.request(.post, path, body: object.text)
        #expect(machine.responses[ticket]?.code == 201)
    }

    private mutating func require(_ expression: JSON, on other: JSON? = nil, action: JSON = "Deny")
    {
        create(
            "\(base)/validatingadmissionpolicies", "spec",
            [
                "matchConstraints": ["resourceRules": [other ?? rule]],
                "validations": [["expression": expression]],
            ])
        create(
            "\(base)/validatingadmissionpolicybindings", "spec",
            ["policyName": "x", "validationActions": [action]])
    }

    private mutating func deploy() {
        create(
            "/apis/apps/v1/namespaces/default/deployments", "spec",
            [
                "selector": ["matchLabels": ["a": "b"]],
                "template": ["metadata": ["labels": ["a": "b"]], "spec": spec],
            ])
        for _ in 0..<20 { machine.wake(after: .milliseconds(20)) }
    }

    @Test(arguments: [
        ("'system:masters' in request.userInfo.groups", 0),
        ("'system:serviceaccounts:kube-system' in request.userInfo.groups", 1),
        ("authorizer.group('example.com').resource('hostpid').check('use').allowed()", 0),
        ("authorizer.group('').resource('secrets').check('get').allowed()", 0),
        ("authorizer.requestResource.check('create').allowed()", 1),
        ("lists.range(200000).size() > 0", 1),
    ])
    mutating func `a policy sees the ReplicaSet controller`(expression: String, pods: Int) {
        require(.string(expression))
        deploy()
        #expect(podCount == pods)
    }

    @Test mutating func `a webhook and its conditions see it too`() throws {
        let isAuthorized: JSON = "authorizer.requestResource.check('create').allowed()"
        let webhook: JSON = [
            "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": ["url": "https://hooks.example.com"], "rules": [rule],
            "matchConditions": [["name": "authorized", "expression": isAuthorized]],
        ]
        create("\(base)/validatingwebhookconfigurations", "webhooks", [webhook])
        deploy()
        let review = try JSON(parsing: try #require(machine.webhookCalls.first).call.body)
        let user: JSON = [
            "username": "system:serviceaccount:kube-system:replicaset-controller",
            "groups": [
                "system:serviceaccounts", "system:serviceaccounts:kube-system",
                "system:authenticated",
            ],
        ]
        #expect(review["request"]?["userInfo"] == user)
    }

    @Test mutating func `the shell gets the audit annotations of an allowed connection`() {
        create("/api/v1/nodes", "spec", [:])
        let plain = machine.request(.get, "/api/v1/nodes/x/proxy/pods")
        let proxy = rule.merged(with: ["operations": ["CONNECT"], "resources": ["nodes/proxy"]])
        require("false", on: proxy, action: "Audit")
        let audited = machine.request(.get, "/api/v1/nodes/x/proxy/pods")
        #expect(machine.auditAnnotations[plain] == nil)
        #expect(machine.auditAnnotations[audited]?.count == 1)
    }

    @Test mutating func `a costly policy lets other requests pass`() {
        require("lists.range(200000).size() > 0")
        let pod: JSON = ["metadata": ["generateName": "x"], "spec": spec]
        let ticket = machine.request(.post, "/api/v1/namespaces/default/pods", body: pod.text)
        create("/api/v1/namespaces/default/configmaps", "data", [:])
        #expect(machine.responses[ticket] == nil)
        machine.wake(after: .milliseconds(100))
        #expect(machine.responses[ticket]?.code == 201 && podCount == 1)
    }
}
