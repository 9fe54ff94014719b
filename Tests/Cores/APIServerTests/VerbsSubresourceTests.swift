import APISchema
import APIServer
import Base
import JSON
import Objects
import Testing

@Suite("Subresources")
struct VerbsSubresourceTests {
    private let pods = "/api/v1/namespaces/default/pods"
    private let strategic = "application/strategic-merge-patch+json"

    private func pod(_ resources: JSON) -> JSON {
        var pod = Sample.pod("p")
        pod[path: ["spec", "containers"]] = [
            ["name": "main", "image": "busybox", "resources": resources]
        ]
        return pod
    }

    private func resize(
        _ harness: inout VerbsHarness, _ resources: JSON, code: Int,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> JSON {
        try harness.expect(
            .patch, "\(pods)/p/resize",
            [
                "metadata": ["labels": ["ignored": "yes"]],
                "spec": ["containers": [["name": "main", "resources": resources]]],
            ],
            code: code, contentType: strategic, sourceLocation: sourceLocation)
    }

    @Test("Labels may change with the status, but not those of Deployments")
    func labelsWithStatus() throws {
        var harness = try VerbsHarness()
        let change: JSON = ["metadata": ["labels": ["new": "x"]]]
        for (group, plural, document) in [
            ("api/v1", "pods", Sample.pod("a")),
            ("apis/apps/v1", "deployments", Sample.deployment("a")),
        ] {
            let path = "/\(group)/namespaces/default/\(plural)"
            try harness.expect(.post, path, document, code: 201)
            let answer = try harness.run(
                harness.request(
                    .patch, "\(path)/a/status", change,
                    contentType: "application/merge-patch+json"))
            #expect(answer.code == 200)
            let labels = try JSON(parsing: answer.body)["metadata"]?["labels"]
            #expect((labels?["new"] == "x") == (plural == "pods"))
        }
    }

    @Test("A resize changes CPU and memory of a container, and nothing else")
    func resize() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, pods, pod(["requests": ["cpu": "100m"], "limits": ["cpu": "200m"]]), code: 201)
        let made = try resize(&harness, ["requests": ["cpu": "150m"]], code: 200)
        #expect(
            made["spec"]?["containers"]?[0]?["resources"]
                == ["requests": ["cpu": "150m"], "limits": ["cpu": "200m"]])
        #expect(made["metadata"]?["labels"]?["ignored"] == nil)
        #expect(made["metadata"]?["generation"]?.integer == 2)
        let plain = try harness.expect(
            .patch, "\(pods)/p",
            ["spec": ["containers": [["name": "main", "resources": ["requests": ["cpu": "1m"]]]]]],
            code: 422, contentType: strategic)
        #expect(plain["message"]?.string?.contains("pod updates may not change fields") ?? false)
    }

    @Test("An init container gets other resources, too")
    func resizeInit() throws {
        var harness = try VerbsHarness()
        var pod = pod(["requests": ["cpu": "100m"]])
        pod[path: ["spec", "initContainers"]] = [["name": "first", "image": "busybox"]]
        try harness.expect(.post, pods, pod, code: 201)
        let change: JSON = ["name": "first", "resources": ["requests": ["cpu": "50m"]]]
        let made = try harness.expect(
            .patch, "\(pods)/p/resize", ["spec": ["initContainers": [change]]], code: 200,
            contentType: strategic)
        #expect(made["spec"]?["initContainers"]?[0]?["resources"] == change["resources"])
    }

    @Test("A resize keeps the class of the Pod, and takes no limit away")
    func resizeRules() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, pods,
            pod([
                "requests": ["cpu": "100m", "memory": "64Mi"],
                "limits": ["cpu": "200m", "memory": "64Mi"],
            ]), code: 201)
        let removed = try resize(&harness, ["limits": ["memory": nil]], code: 422)
        #expect(
            removed["message"]?.string
                == "Pod \"p\" is invalid: spec.containers[0].resources.limits: Forbidden: "
                + "resource limits cannot be removed")
        let promoted = try resize(&harness, ["requests": ["cpu": "200m"]], code: 422)
        #expect(
            promoted["message"]?.string
                == "Pod \"p\" is invalid: spec: Invalid value: \"Burstable\": Pod QOS Class may "
                + "not change as a result of resizing")
        for change: JSON in [
            ["resizePolicy": [["resourceName": "cpu", "restartPolicy": "RestartContainer"]]],
            ["resources": ["limits": ["ephemeral-storage": "1Gi"]]],
        ] {
            var container = change
            container["name"] = "main"
            let refused = try harness.expect(
                .patch, "\(pods)/p/resize", ["spec": ["containers": [container]]], code: 422,
                contentType: strategic)
            #expect(
                refused["message"]?.string
                    == "Pod \"p\" is invalid: spec: Forbidden: only cpu and memory resources are "
                    + "mutable")
        }
    }

    @Test("A resize changes the resources of the Pod as a whole, too")
    func resizeWhole() throws {
        var harness = try VerbsHarness()
        var whole = pod([:])
        whole["spec"]?["resources"] = [
            "requests": ["cpu": "100m"], "limits": ["cpu": "200m", "memory": "64Mi"],
        ]
        try harness.expect(.post, pods, whole, code: 201)
        func resize(_ resources: JSON, code: Int) throws -> JSON {
            try harness.expect(
                .patch, "\(pods)/p/resize", ["spec": ["resources": resources]], code: code,
                contentType: strategic)
        }
        let made = try resize(["limits": ["cpu": "300m"]], code: 200)
        #expect(
            made["spec"]?["resources"]
                == [
                    "requests": ["cpu": "100m", "memory": "64Mi"],
                    "limits": ["cpu": "300m", "memory": "64Mi"],
                ])
        let removed = try resize(["limits": ["memory": nil]], code: 422)
        #expect(
            removed["message"]?.string
                == "Pod \"p\" is invalid: spec.resources.limits: Forbidden: "
                + "pod-level resource limits cannot be removed")
    }

    @Test("A resize has the Pod's containers, in their order")
    func resizeOrder() throws {
        var harness = try VerbsHarness()
        var pod = Sample.pod("p")
        let containers: [JSON] = [
            ["name": "a", "image": "busybox"], ["name": "b", "image": "busybox"],
        ]
        pod[path: ["spec", "containers"]] = .array(containers)
        let made = try harness.expect(.post, pods, pod, code: 201)
        for (changed, message) in [
            (
                containers.reversed(),
                ".containers[0].name: Forbidden: containers may not be renamed or reordered"
            ),
            ([containers[0]], ".containers: Forbidden: containers may not be added or removed"),
        ] {
            var resized = made
            resized[path: ["spec", "containers"]] = .array(Array(changed))
            let status = try harness.expect(.put, "\(pods)/p/resize", resized, code: 422)
            #expect(status["message"]?.string?.contains("spec\(message)") ?? false)
        }
        let second: JSON = ["name": "b", "resources": ["requests": ["cpu": "1m"]]]
        let status = try harness.expect(
            .patch, "\(pods)/p/resize", ["spec": ["containers": [second]]], code: 422,
            contentType: strategic)
        #expect(status["message"]?.string?.contains("Pod QOS Class may not change") ?? false)
    }

    @Test("A resize stays within quotas and limits")
    func resizeAdmission() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "/api/v1/namespaces/default/resourcequotas",
            ["metadata": ["name": "q"], "spec": ["hard": ["requests.cpu": "200m"]]], code: 201)
        try harness.expect(.post, pods, pod(["requests": ["cpu": "100m"]]), code: 201)
        let status = try resize(&harness, ["requests": ["cpu": "300m"]], code: 403)
        #expect(
            status["message"]?.string
                == "pods \"p\" is forbidden: exceeded quota: q, requested: requests.cpu=200m, "
                + "used: requests.cpu=100m, limited: requests.cpu=200m")
        _ = try resize(&harness, ["requests": ["cpu": "150m"]], code: 200)
    }

    @Test("A resize beyond what the Pod's Node has is refused")
    func resizeBeyondNode() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "/api/v1/nodes",
            [
                "metadata": ["name": "n"],
                "status": ["capacity": ["cpu": "2", "memory": "1Gi"]],
            ], code: 201)
        var bound = pod(["requests": ["cpu": "100m", "memory": "64Mi"]])
        bound[path: ["spec", "nodeName"]] = "n"
        try harness.expect(.post, pods, bound, code: 201)
        let status = try resize(
            &harness, ["requests": ["cpu": "2100m", "memory": "2Gi"]], code: 403)
        #expect(
            status["message"]?.string
                == "pods \"p\" is forbidden: node didn't have enough allocatable resources: cpu, "
                + "requested: 2100, allocatable: 2000; memory, requested: 2147483648, "
                + "allocatable: 1073741824")
        #expect(status["details"]?["causes"]?[0]?["reason"] == "NodeCapacity")
        _ = try resize(&harness, ["requests": ["cpu": "2"]], code: 200)
    }

    @Test("An ephemeral container is added and stays")
    func ephemeralContainers() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        let path = "\(pods)/p/ephemeralcontainers"
        let made = try harness.expect(
            .patch, path,
            ["spec": ["ephemeralContainers": [["name": "debug", "image": "busybox"]]]],
            code: 200, contentType: strategic)
        #expect(made["spec"]?["ephemeralContainers"]?[0]?["name"]?.string == "debug")
        var without = made
        without[path: ["spec", "ephemeralContainers"]] = []
        let status = try harness.expect(.put, path, without, code: 422)
        #expect(
            status["message"]?.string?.contains(
                "existing ephemeral containers \"debug\" may not be removed") ?? false)
    }

    @Test("Who adds ephemeral containers changes nothing else of the Pod")
    func onlyEphemeralContainers() throws {
        var harness = try VerbsHarness()
        let old = try harness.expect(
            .post, pods, Sample.pod("p", labels: ["app": "web"]), code: 201)
        let made = try harness.expect(
            .patch, "\(pods)/p/ephemeralcontainers",
            [
                "metadata": [
                    "labels": ["app": "other"], "annotations": ["a": "b"], "finalizers": ["a/b"],
                ],
                "spec": [
                    "nodeName": "other", "serviceAccountName": "admin",
                    "containers": [["name": "main", "image": "evil"]],
                    "ephemeralContainers": [["name": "debug", "image": "busybox"]],
                ],
                "status": ["phase": "Failed"],
            ], code: 200, contentType: "application/merge-patch+json")
        var spec = made["spec"]
        #expect(spec?["ephemeralContainers"]?[0]?["name"] == "debug")
        spec?["ephemeralContainers"] = nil
        #expect(spec == old["spec"])
        #expect(made["status"] == old["status"])
        #expect(made["metadata"]?["labels"] == ["app": "web"])
        #expect(made["metadata"]?["annotations"] == nil)
        #expect(made["metadata"]?["finalizers"] == nil)
    }

    @Test("A certificate is decided about once, by who may")
    func approval() throws {
        var harness = try VerbsHarness()
        let requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        try harness.expect(
            .post, requests,
            [
                "metadata": ["name": "r"],
                "spec": [
                    "request": "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0=",
                    "signerName": "example.com/signer",
                    "usages": ["client auth"],
                ],
            ], code: 201)
        let approved: JSON = [
            "status": ["conditions": [["type": "Approved", "status": "True", "reason": "Test"]]]
        ]
        let merge = "application/merge-patch+json"
        let early = try harness.expect(
            .patch, "\(requests)/r/status", approved, code: 422, contentType: merge)
        #expect(
            early["message"]?.string?.contains(
                "updates may not add a condition of type \"Approved\"") ?? false)
        let decided = try harness.expect(
            .patch, "\(requests)/r/approval", approved, code: 200, contentType: merge)
        let decision = decided["status"]?["conditions"]?.array?.first
        #expect(decision?["lastUpdateTime"]?.string != nil)
        #expect(decision?["lastTransitionTime"] == decision?["lastUpdateTime"])
        // Who signs may say of the decision what he likes.
        let signed = try harness.expect(
            .patch, "\(requests)/r/status",
            ["status": ["conditions": [["type": "Approved", "status": "True"]]]], code: 200,
            contentType: merge)
        #expect(signed["status"]?["conditions"] == decided["status"]?["conditions"])
        let taken = try harness.expect(
            .patch, "\(requests)/r/approval", ["status": ["conditions": []]], code: 422,
            contentType: merge)
        #expect(
            taken["message"]?.string?.contains(
                "updates may not remove a condition of type \"Approved\"") ?? false)
        let both: JSON = [
            ["type": "Approved", "status": "True", "reason": "Test"],
            ["type": "Denied", "status": "False"],
        ]
        let undecided = try harness.expect(
            .patch, "\(requests)/r/approval", ["status": ["conditions": both]], code: 422,
            contentType: merge)
        for fault in [
            "status.conditions[1].status: Unsupported value: \"False\": supported values: \"True\"",
            "status.conditions[1].type: Invalid value: \"Denied\": Approved and Denied conditions "
                + "are mutually exclusive",
        ] {
            #expect(undecided["message"]?.string?.contains(fault) ?? false)
        }
    }

    @Test("Nobody asks for a certificate of an administrator")
    func administrators() throws {
        var harness = try VerbsHarness()
        let requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        func request(_ group: String) -> JSON {
            let name: [UInt8] = [0x06, 0x03, 0x55, 0x04, 0x0A, 0x0C, UInt8(group.utf8.count)]
            let body = Base.Base64.encode(name + Array(group.utf8))
            let lines = [
                "-----BEGIN CERTIFICATE REQUEST-----", body, "-----END CERTIFICATE REQUEST-----",
            ]
            let text = Base.Base64.encode(Array(lines.joined(separator: "\n").utf8))
            return [
                "metadata": ["name": "jane"],
                "spec": [
                    "request": .string(text), "usages": ["client auth"],
                    "signerName": "kubernetes.io/kube-apiserver-client",
                ],
            ]
        }
        let refusal = try harness.expect(.post, requests, request("system:masters"), code: 403)
        #expect(
            refusal["message"]?.string
                == "certificatesigningrequests.certificates.k8s.io \"jane\" is forbidden: use of "
                + "kubernetes.io/kube-apiserver-client signer with system:masters group is not "
                + "allowed")
        try harness.expect(.post, requests, request("system:keepers"), code: 201)
    }

    @Test("A Binding is posted to its own collection, too")
    func bindings() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        let path = "/api/v1/namespaces/default/bindings"
        try harness.expect(
            .post, path,
            ["metadata": ["name": "p"], "target": ["kind": "Node", "name": "machine-1"]],
            code: 201)
        let bound = try harness.expect(.get, "\(pods)/p", code: 200)
        #expect(bound["spec"]?["nodeName"]?.string == "machine-1")
        // As in Kubernetes, nobody comes to own what a Binding sets.
        #expect(!(bound["metadata"]?["managedFields"]?.text.contains("f:nodeName") ?? true))
        try harness.expect(.post, path, ["target": ["name": "machine-1"]], code: 422)
        try harness.expect(.get, path, code: 405)
    }

    @Test("A Pod tells where its Node is, and is bound only when nothing holds it back")
    func bindingToAPlace() throws {
        var harness = try VerbsHarness()
        let place: JSON = [
            "topology.kubernetes.io/region": "r", "topology.kubernetes.io/zone": "z",
        ]
        var labels = place
        labels["disk"] = "ssd"
        try harness.expect(
            .post, "/api/v1/nodes", ["metadata": ["name": "n", "labels": labels]], code: 201)
        var pod = Sample.pod("direct")
        pod[path: ["spec", "nodeName"]] = "n"
        let direct = try harness.expect(.post, pods, pod, code: 201)
        #expect(direct["metadata"]?["labels"] == place)
        pod = Sample.pod("p")
        pod[path: ["spec", "schedulingGates"]] = [["name": "example.com/wait"]]
        try harness.expect(.post, pods, pod, code: 201)
        let binding: JSON = [
            "metadata": [
                "name": "p", "labels": ["by": "me", "topology.kubernetes.io/zone": "elsewhere"],
            ],
            "target": ["kind": "Node", "name": "n"],
        ]
        let status = try harness.expect(.post, "\(pods)/p/binding", binding, code: 409)
        #expect(
            status["message"]?.string
                == "Operation cannot be fulfilled on pods/binding \"p\": pod p has non-empty "
                + ".spec.schedulingGates")
        for (path, change) in [
            ("p", ["spec": ["schedulingGates": nil]]),
            ("p/status", ["status": ["nominatedNodeName": "n"]]),
        ] as [(String, JSON)] {
            try harness.expect(
                .patch, "\(pods)/\(path)", change, code: 200,
                contentType: "application/merge-patch+json")
        }
        try harness.expect(.post, "\(pods)/p/binding", binding, code: 201)
        let bound = try harness.expect(.get, "\(pods)/p", code: 200)
        #expect(bound["status"]?["nominatedNodeName"] == nil)
        var expected = place
        expected["by"] = "me"
        #expect(bound["metadata"]?["labels"] == expected)
    }

    @Test("A Scale prints as a table, and tells a plain selector")
    func scaleTable() throws {
        var harness = try VerbsHarness()
        let controllers = "/api/v1/namespaces/default/replicationcontrollers"
        try harness.expect(
            .post, controllers,
            [
                "metadata": ["name": "rc"],
                "spec": [
                    "replicas": 3, "selector": ["app": "web"],
                    "template": [
                        "metadata": ["labels": ["app": "web"]],
                        "spec": ["containers": [["name": "main", "image": "busybox"]]],
                    ],
                ],
            ], code: 201)
        let scale = try harness.expect(.get, "\(controllers)/rc/scale", code: 200)
        #expect(scale["status"]?["selector"]?.string == "app=web")
        let table = try harness.expect(
            .get, "\(controllers)/rc/scale", code: 200,
            accept: "application/json;as=Table;v=v1;g=meta.k8s.io")
        #expect(
            table["columnDefinitions"]?.array?.compactMap { $0["name"]?.string }
                == ["Name", "Desired", "Available", "Age"])
        #expect(table["rows"]?[0]?["cells"]?.array?.prefix(3) == ["rc", 3, 0])
    }
}
