import APIResources
import APISchema
import APIServer
import Base
import JSON
import Objects
import Testing

/// What one client can send must end no daemon, and hold none up. Each of these did.
@Suite struct LargeDocumentTests {
    private static let pods = "/api/v1/namespaces/default/pods"

    private func list(_ count: Int, _ element: (Int) -> JSON) -> JSON {
        .array((0..<count).map(element))
    }

    /// A Pod whose only container, or whose spec, has long lists.
    private func pod(_ container: [(String, JSON)], _ spec: [(String, JSON)] = []) -> JSON {
        var pod = Sample.pod("web")
        var own = pod["spec"]?["containers"]?[0] ?? [:]
        for (name, value) in container { own[name] = value }
        pod[path: ["spec", "containers"]] = [own]
        for (name, value) in spec { pod[path: ["spec", name]] = value }
        pod[path: ["metadata", "namespace"]] = "default"
        return pod
    }

    private func faults(of pod: JSON) throws -> [String] {
        let definition = try #require(ResourceRegistry.builtIn[.pods])
        var pod = pod
        definition.applyDefaults(&pod)
        return definition.validateCreate(pod).map(\.message)
    }

    /// How many warnings the maker of a Pod gets.
    private func warnings(of pod: JSON) throws -> Int {
        var harness = try VerbsHarness()
        let response = try harness.run(harness.request(.post, Self.pods, pod))
        #expect(response.code == 201)
        return response.headers.count { $0.name == "Warning" }
    }

    @Test func `an exponent may be any number`() throws {
        var pod = Sample.pod("web")
        pod[path: ["spec", "overhead"]] = ["cpu": "1e-9223372036854775808"]
        try #require(ResourceRegistry.builtIn[.pods]).schema.normalize(&pod)
        #expect(pod["spec"]?["overhead"]?["cpu"] == "1e-9223372036854775808")
    }

    @Test func `an annotation brings no metric of a wrong type into an autoscaler`() throws {
        var harness = try VerbsHarness()
        let target: JSON = ["apiVersion": "apps/v1", "kind": "Deployment", "name": "web"]
        let metrics =
            #"[{"type":"Resource","resource":{"name":"cpu","target":{"type":"AverageValue","#
            + #""averageValue":"1e-9223372036854775808"}}}]"#
        let path = "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers"
        try harness.expect(
            .post, path,
            [
                "metadata": [
                    "name": "web",
                    "annotations": ["autoscaling.alpha.kubernetes.io/metrics": .string(metrics)],
                ],
                "spec": ["maxReplicas": 3, "scaleTargetRef": target],
            ], code: 201)
        let current = try harness.expect(
            .get, "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/web",
            code: 200)
        #expect(current["spec"]?["metrics"]?[0]?["resource"]?["target"]?["averageValue"] == nil)
    }

    @Test func `what is written about deep fields can be read again`() throws {
        var harness = try VerbsHarness()
        let path = "/apis/apps/v1/namespaces/default/controllerrevisions"
        var data: JSON = [:]
        for _ in 0..<498 { data = ["a": data] }
        try harness.expect(
            .post, path, ["metadata": ["name": "deep"], "revision": 1, "data": data], code: 201)
        let stored = try harness.expect(.get, "\(path)/deep", code: 200)
        #expect(stored["metadata"]?["managedFields"]?[0] != nil)
        try harness.expect(
            .post, path, ["metadata": ["name": "deeper"], "revision": 1, "data": ["a": data]],
            code: 400)
    }

    @Test func `a selector has a bound for its terms`() throws {
        var harness = try VerbsHarness()
        for (count, code) in [(1_000, 200), (1_001, 400)] {
            let terms = Array(repeating: "!a", count: count).joined(separator: ",")
            try harness.expect(.get, "\(Self.pods)?labelSelector=\(terms)", code: code)
        }
    }

    @Test func `a row of Endpoints writes out no more than it shows`() throws {
        let definition = try #require(ResourceRegistry.builtIn[.endpoints])
        let subset: JSON = [
            "addresses": list(20_000) { ["ip": .string("10.0.\($0 / 256).\($0 % 256)")] },
            "ports": list(20_000) { ["port": .integer(Int64($0 + 1))] },
        ]
        let cells = definition.cells(["subsets": [subset]], now: WallTime(seconds: 0))
        #expect(cells[1] == "10.0.0.0:1,10.0.0.1:1,10.0.0.2:1 + 399999997 more...")
    }

    @Test func `a container may have very many ports`() throws {
        let ports = list(20_000) { _ in ["containerPort": 80] }
        #expect(try warnings(of: pod([("ports", ports)])) == 100)
    }

    @Test func `a volume may have very many files`() throws {
        let items = list(20_000) { ["key": "a", "path": .string("\($0)")] }
        let volume: JSON = ["name": "v", "configMap": ["name": "c", "items": items]]
        #expect(try warnings(of: pod([], [("volumes", [volume])])) == 0)
    }

    @Test func `long lists of a Pod are judged at once`() throws {
        let constraint: JSON = [
            "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": [:],
            "topologyKey": "zone", "matchLabelKeys": list(20_000) { .string("a\($0)") },
            "mismatchLabelKeys": list(20_000) { .string("b\($0)") },
        ]
        #expect(try faults(of: pod([], [("topologySpreadConstraints", [constraint])])) == [])
        let constraints = list(20_000) {
            [
                "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": [:],
                "topologyKey": .string("key-\($0)"),
            ]
        }
        #expect(try faults(of: pod([], [("topologySpreadConstraints", constraints)])) == [])
        let volumes = list(20_000) {
            [
                "name": .string("v-\($0)"),
                "persistentVolumeClaim": ["claimName": .string("c-\($0)")],
            ]
        }
        let mounts = list(10_000) {
            ["name": .string("v-\($0)"), "mountPath": .string("/m/\($0)")]
        }
        let devices = list(10_000) {
            ["name": .string("v-\($0 + 10_000)"), "devicePath": .string("/d/\($0)")]
        }
        let container = [("volumeMounts", mounts), ("volumeDevices", devices)]
        #expect(try faults(of: pod(container, [("volumes", volumes)])) == [])
    }

    @Test func `a Pod may keep very many tolerations`() throws {
        let definition = try #require(ResourceRegistry.builtIn[.pods])
        var pod = Sample.pod("web")
        pod[path: ["metadata", "namespace"]] = "default"
        pod[path: ["spec", "tolerations"]] = list(20_000) {
            ["key": .string("key-\($0)"), "operator": "Exists"]
        }
        definition.applyDefaults(&pod)
        #expect(definition.validateUpdate(pod, from: pod).isEmpty)
        var fewer = pod
        fewer[path: ["spec", "tolerations"]] = []
        #expect(definition.validateUpdate(fewer, from: pod).count == 1)
    }

    @Test func `of equal owners one stays, however many there are`() throws {
        var harness = try VerbsHarness()
        var document = Sample.configMap("map")
        document[path: ["metadata", "ownerReferences"]] = list(10_000) {
            [
                "apiVersion": "v1", "kind": "Pod", "name": .string("p-\($0 % 5_000)"), "uid": "u",
            ]
        }
        let made = try harness.expect(
            .post, "/api/v1/namespaces/default/configmaps", document, code: 201)
        #expect(made["metadata"]?["ownerReferences"]?.array?.count == 5_000)
    }

    @Test func `a LimitRange cannot make a Pod grow without end`() throws {
        var harness = try VerbsHarness()
        let amounts = JSONObject((0..<5_000).map { ("a.b/c-\($0)", JSON.string("1")) })
        let limit: JSON = ["type": "Container", "default": .object(amounts)]
        try harness.expect(
            .post, "/api/v1/namespaces/default/limitranges",
            ["metadata": ["name": "large"], "spec": ["limits": [limit]]], code: 201)
        var pod = Sample.pod("web")
        pod[path: ["spec", "containers"]] = list(5_000) {
            ["name": .string("c-\($0)"), "image": "i"]
        }
        try harness.expect(.post, Self.pods, pod, code: 413)
    }

    @Test func `a role that is given very often is looked at once`() throws {
        var harness = try VerbsHarness()
        let group = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"
        try harness.expect(
            .post, "\(group)/roles",
            [
                "metadata": ["name": "long"],
                "rules": list(10_000) {
                    [
                        "verbs": ["get"], "apiGroups": [""], "resources": ["pods"],
                        "resourceNames": [.string("p-\($0)")],
                    ]
                },
            ], code: 201)
        let role: JSON = ["kind": "Role", "name": "long"]
        try harness.expect(
            .post, "\(group)/rolebindings",
            [
                "metadata": ["name": "often"], "roleRef": role,
                "subjects": list(10_000) { _ in ["kind": "User", "name": "ada"] },
            ], code: 201)
        let user = UserInfo(name: "ada", groups: [UserInfo.authenticated])
        try harness.expect(.get, "\(Self.pods)/p-9999", code: 404, user: user)
        try harness.expect(.get, "\(Self.pods)/other", code: 403, user: user)
    }
}
