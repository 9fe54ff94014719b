import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite("What roles allow")
struct VerbsRoleTests {
    private let pods = "/api/v1/namespaces/default/pods"
    private let group = "/apis/rbac.authorization.k8s.io/v1"
    private let robot = UserInfo(
        name: "system:serviceaccount:default:robot",
        groups: ["system:serviceaccounts", UserInfo.authenticated])

    private func role(_ name: String, _ rules: JSON) -> JSON {
        ["metadata": ["name": .string(name)], "rules": rules]
    }

    private func binding(_ name: String, to kind: String, _ role: String) -> JSON {
        [
            "metadata": ["name": .string(name)],
            "roleRef": ["kind": .string(kind), "name": .string(role)],
            "subjects": [
                ["kind": "ServiceAccount", "namespace": "default", "name": "robot"]
            ],
        ]
    }

    private let readPods: JSON = [
        ["verbs": ["get", "list"], "apiGroups": [""], "resources": ["pods"]]
    ]

    @Test("A role that is bound in a namespace holds there and nowhere else")
    func roleInNamespace() throws {
        var harness = try VerbsHarness()
        let place = "\(group)/namespaces/default"
        _ = try harness.expect(.get, pods, code: 403, user: robot)
        _ = try harness.expect(.post, "\(place)/roles", role("reader", readPods), code: 201)
        _ = try harness.expect(.get, pods, code: 403, user: robot)
        _ = try harness.expect(
            .post, "\(place)/rolebindings", binding("b", to: "Role", "reader"), code: 201)
        _ = try harness.expect(.get, pods, code: 200, user: robot)
        _ = try harness.expect(.get, "/api/v1/namespaces/kube-system/pods", code: 403, user: robot)
        _ = try harness.expect(.get, "/api/v1/pods", code: 403, user: robot)
        _ = try harness.expect(.get, "\(pods)/p/log", code: 403, user: robot)
        _ = try harness.expect(.delete, "\(place)/rolebindings/b", code: 200)
        _ = try harness.expect(.get, pods, code: 403, user: robot)
    }

    @Test("An account that a RoleBinding names without a namespace is of the binding's")
    func accountOfTheNamespace() throws {
        var harness = try VerbsHarness()
        let place = "\(group)/namespaces/default"
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", readPods), code: 201)
        var binding = binding("b", to: "ClusterRole", "r")
        binding["subjects"] = [["kind": "ServiceAccount", "name": "robot"]]
        _ = try harness.expect(.post, "\(group)/clusterrolebindings", binding, code: 422)
        _ = try harness.expect(.post, "\(place)/rolebindings", binding, code: 201)
        _ = try harness.expect(.get, pods, code: 200, user: robot)
    }

    @Test("Who may change Services may not therefore make them")
    func creationByUpdate() throws {
        var harness = try VerbsHarness()
        let services = "/api/v1/namespaces/default/services"
        let change: JSON = [
            ["verbs": ["update", "patch"], "apiGroups": [""], "resources": ["services"]]
        ]
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", change), code: 201)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
        let web = Sample.service("web")
        let status = try harness.expect(.put, "\(services)/web", web, code: 403, user: robot)
        #expect(status["message"]?.string?.contains("cannot create resource") ?? false)
        _ = try harness.expect(
            .patch, "\(services)/web?fieldManager=m", web, code: 403,
            contentType: "application/apply-patch+yaml", user: robot)
        let made = try harness.expect(.put, "\(services)/web", web, code: 201)
        #expect(made["spec"]?["clusterIP"] != nil)
        _ = try harness.expect(.put, "\(services)/web", made, code: 200, user: robot)
        _ = try harness.expect(.delete, "\(services)/web", code: 200)
        _ = try harness.expect(.put, "\(services)/web", made, code: 409)
        _ = try harness.expect(
            .put, "\(group)/clusterroles/reader", role("reader", readPods), code: 201)
    }

    @Test("A ClusterRole holds where it is bound: in a namespace or everywhere")
    func clusterRole() throws {
        var harness = try VerbsHarness()
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", readPods), code: 201)
        _ = try harness.expect(
            .post, "\(group)/namespaces/default/rolebindings",
            binding("b", to: "ClusterRole", "r"), code: 201)
        _ = try harness.expect(.get, pods, code: 200, user: robot)
        _ = try harness.expect(.get, "/api/v1/pods", code: 403, user: robot)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
        _ = try harness.expect(.get, "/api/v1/pods", code: 200, user: robot)
    }

    @Test(
        "Rules are matched as Kubernetes matches them",
        arguments: [
            ("*", "*", "*", "", "log", true),
            ("get", "", "pods", "", "log", false),
            ("get", "", "pods/log", "", "log", true),
            ("get", "", "*/log", "", "log", true),
            ("get", "", "*/log", "", "", false),
            ("get", "apps", "*", "", "", false),
            ("list", "", "pods", "", "", false),
            ("get", "", "pods", "p", "", true),
            ("get", "", "pods", "q", "", false),
        ])
    func rules(
        _ verb: String, _ apiGroup: String, _ resource: String, _ name: String,
        asked subresource: String, _ allowed: Bool
    ) throws {
        var harness = try VerbsHarness()
        let rule: JSON = [
            "verbs": [.string(verb)], "apiGroups": [.string(apiGroup)],
            "resources": [.string(resource)], "resourceNames": name.isEmpty ? [] : [.string(name)],
        ]
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", [rule]), code: 201)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
        let review = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            [
                "spec": [
                    "resourceAttributes": [
                        "namespace": "default", "verb": "get", "resource": "pods",
                        "subresource": .string(subresource), "name": "p",
                    ]
                ]
            ], code: 201, user: robot)
        #expect(review["status"]?["allowed"] == .bool(allowed))
    }

    @Test("Nobody gives away what he does not have")
    func escalation() throws {
        var harness = try VerbsHarness()
        let mayWriteRoles: JSON = [
            [
                "verbs": ["create", "update"],
                "apiGroups": ["rbac.authorization.k8s.io"],
                "resources": ["roles", "rolebindings"],
            ],
            readPods[0] ?? [:],
        ]
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", mayWriteRoles), code: 201)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
        let roles = "\(group)/namespaces/default/roles"
        let onePod: JSON = [
            [
                "verbs": ["get"], "apiGroups": [""], "resources": ["pods"],
                "resourceNames": ["p"],
            ]
        ]
        _ = try harness.expect(.post, roles, role("less", onePod), code: 201, user: robot)
        let everything: JSON = [["verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]]]
        let refusal = try harness.expect(
            .post, roles, role("more", everything), code: 403, user: robot)
        #expect(
            refusal["message"]?.string
                == "roles.rbac.authorization.k8s.io \"more\" is forbidden: user "
                + "\"system:serviceaccount:default:robot\" (groups=[\"system:serviceaccounts\" "
                + "\"system:authenticated\"]) is attempting to grant RBAC permissions not "
                + "currently held:\n{APIGroups:[\"*\"], Resources:[\"*\"], Verbs:[\"*\"]}")
        _ = try harness.expect(.post, "\(group)/clusterroles", role("all", everything), code: 201)
        _ = try harness.expect(
            .post, "\(group)/namespaces/default/rolebindings",
            binding("mine", to: "ClusterRole", "all"), code: 403, user: robot)
    }

    @Test("Only who holds everything makes a role out of whatever others will be")
    func aggregation() throws {
        var harness = try VerbsHarness()
        let mayWriteRoles: JSON = [
            [
                "verbs": ["create", "update"],
                "apiGroups": ["rbac.authorization.k8s.io"],
                "resources": ["clusterroles", "clusterrolebindings"],
            ]
        ]
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", mayWriteRoles), code: 201)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
        var gathering = role("gathering", [])
        gathering["aggregationRule"] = [
            "clusterRoleSelectors": [["matchLabels": ["example.com/part": "true"]]]
        ]
        let refusal = try harness.expect(
            .post, "\(group)/clusterroles", gathering, code: 403, user: robot)
        #expect(
            refusal["message"]?.string
                == "clusterroles.rbac.authorization.k8s.io \"gathering\" is forbidden: must have "
                + "cluster-admin privileges to use an aggregationRule")
        _ = try harness.expect(.post, "\(group)/clusterroles", gathering, code: 201)
        let unknown = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("x", to: "ClusterRole", "nothing"),
            code: 404, user: robot)
        #expect(
            unknown["message"]?.string
                == "clusterroles.rbac.authorization.k8s.io \"nothing\" not found")
    }

    @Test("Acting as somebody else needs a rule for the name and for each group")
    func impersonation() throws {
        var harness = try VerbsHarness()
        func code(_ groups: [String]) throws -> Int {
            var request = harness.request(.get, "/api", user: robot)
            request.impersonation = Impersonation(user: "jane", groups: groups)
            return try harness.run(request).code
        }
        #expect(try code([]) == 403)
        let rules: JSON = [
            [
                "verbs": ["impersonate"], "apiGroups": [""], "resources": ["users"],
                "resourceNames": ["jane"],
            ]
        ]
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", rules), code: 201)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
        #expect(try code([]) == 200)
        #expect(try code(["system:masters"]) == 403)
    }

    /// Lets the robot do something everywhere.
    private func allow(_ rules: JSON, _ harness: inout VerbsHarness) throws {
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", rules), code: 201)
        _ = try harness.expect(
            .post, "\(group)/clusterrolebindings", binding("b", to: "ClusterRole", "r"),
            code: 201)
    }

    @Test("A narrow right to act as another is for one kind of user and for certain requests")
    func constrainedImpersonation() throws {
        var harness = try VerbsHarness()
        try allow(
            [
                [
                    "verbs": ["impersonate:user-info"], "apiGroups": ["authentication.k8s.io"],
                    "resources": ["users"],
                ],
                [
                    "verbs": ["impersonate:associated-node"],
                    "apiGroups": ["authentication.k8s.io"], "resources": ["nodes"],
                ],
                [
                    "verbs": [
                        "impersonate-on:associated-node:list", "impersonate-on:user-info:list",
                    ],
                    "apiGroups": [""], "resources": ["pods", "services"],
                ],
            ], &harness)
        var robot = robot
        robot.extra = [
            UserInfo.Extra(name: "authentication.kubernetes.io/node-name", values: ["n1"])
        ]
        func message(_ path: String, as user: String, _ groups: [String] = []) throws -> String {
            var request = harness.request(.get, path, user: robot)
            request.impersonation = Impersonation(user: user, groups: groups)
            return try JSON(parsing: harness.run(request).body)["message"]?.string ?? ""
        }
        // The robot may act as Jane, but she may not list Pods.
        #expect(try message(pods, as: "jane").contains("User \"jane\" cannot list"))
        #expect(
            try message("\(pods)/p", as: "jane").contains("cannot impersonate-on:user-info:get"))
        #expect(
            try message(pods, as: "jane", ["system:masters"]).contains("cannot impersonate "))
        #expect(try message("/api/v1/services", as: "system:node:n1").isEmpty)
        #expect(
            try message("/api/v1/services", as: "system:node:n2")
                .contains("cannot impersonate-on:arbitrary-node:list"))
        #expect(
            try message(pods, as: "system:serviceaccount:default:other")
                .contains("cannot impersonate-on:serviceaccount:list"))
    }

    @Test("Who may read some pages of a kubelet reads them and nothing else behind a Node")
    func kubeletPages() throws {
        var harness = try VerbsHarness()
        _ = try harness.expect(
            .post, "/api/v1/nodes",
            [
                "metadata": ["name": "m"],
                "status": ["addresses": [["type": "InternalIP", "address": "192.0.2.1"]]],
            ], code: 201)
        let resources: JSON = ["nodes/metrics", "nodes/stats", "nodes/pods"]
        try allow([["verbs": ["get"], "apiGroups": [""], "resources": resources]], &harness)
        let cases: [(path: String, method: APIRequest.Method, isAllowed: Bool)] = [
            ("m/proxy/metrics", .get, true), ("m/proxy/metrics/cadvisor", .get, true),
            ("m/proxy/stats/summary", .get, true), ("m/proxy/pods", .get, true),
            ("m/proxy/pods", .post, false), ("m/proxy/configz", .get, false),
            ("m/proxy/containerLogs/a/b/c", .get, false), ("m/proxy/", .get, false),
            ("m:9100/proxy/metrics", .get, false),
        ]
        for (path, method, isAllowed) in cases {
            let request = harness.request(method, "/api/v1/nodes/\(path)", user: robot)
            let outcome = harness.api.handle(
                request, snapshot: harness.store.snapshot, at: harness.wall)
            var isPassedOn = false
            if case .proxy = outcome { isPassedOn = true }
            #expect(isPassedOn == isAllowed, "\(method) \(path)")
        }
    }

    @Test("Whoever may only read runs nothing, though a WebSocket is opened by GET")
    func streams() throws {
        var harness = try VerbsHarness()
        _ = try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        try allow(
            [["verbs": ["get"], "apiGroups": [""], "resources": ["pods/exec", "pods/log"]]],
            &harness)
        let refusal = try harness.expect(
            .get, "\(pods)/p/exec?command=id&stdout=1", code: 403, user: robot)
        #expect(
            refusal["message"]?.string?.contains("cannot create resource \"pods/exec\"") ?? false)
        let log = try harness.run(harness.request(.get, "\(pods)/p/log", user: robot))
        #expect(log.code == 204)
    }

    @Test("A question about a namespace is asked in it, and a question has no name")
    func localReview() throws {
        var harness = try VerbsHarness()
        func faults(_ path: String, _ review: JSON) throws -> String {
            try harness.expect(
                .post, "/apis/authorization.k8s.io/v1/\(path)", review, code: 422)["message"]?
                .string ?? ""
        }
        let local = "namespaces/default/localsubjectaccessreviews"
        var review: JSON = [
            "metadata": ["namespace": "default", "creationTimestamp": .null],
            "spec": [
                "user": "jane",
                "resourceAttributes": ["namespace": "bar", "verb": "get", "resource": "pods"],
            ],
        ]
        #expect(
            try faults(local, review)
                == "LocalSubjectAccessReview.authorization.k8s.io \"\" is invalid: "
                + "spec.resourceAttributes.namespace: Invalid value: \"bar\": must match "
                + "metadata.namespace")
        review["metadata"] = ["name": "x"]
        #expect(
            try faults("subjectaccessreviews", review)
                == "SubjectAccessReview.authorization.k8s.io \"\" is invalid: metadata: Invalid "
                + "value: {\"name\":\"x\"}: must be empty")
        review = ["spec": ["user": "jane", "nonResourceAttributes": ["verb": "get", "path": "/"]]]
        #expect(try faults(local, review).hasSuffix("disallowed on this kind of request"))
    }

    @Test("A refusal names the roles that are bound and not there")
    func missingRoles() throws {
        var harness = try VerbsHarness()
        let place = "\(group)/namespaces/default"
        for (name, kind) in [("a", "ClusterRole"), ("b", "ClusterRole"), ("c", "Role")] {
            _ = try harness.expect(
                .post, "\(place)/rolebindings", binding(name, to: kind, "x"), code: 201)
        }
        let why =
            "RBAC: [clusterrole.rbac.authorization.k8s.io \"x\" not found, "
            + "role.rbac.authorization.k8s.io \"x\" not found]"
        let refusal = try harness.expect(.get, pods, code: 403, user: robot)
        #expect(
            refusal["message"]?.string
                == "pods is forbidden: User \"system:serviceaccount:default:robot\" cannot list "
                + "resource \"pods\" in API group \"\" in the namespace \"default\": " + why)
        let review = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            [
                "spec": [
                    "resourceAttributes": [
                        "namespace": "default", "verb": "list", "resource": "pods",
                    ]
                ]
            ], code: 201, user: robot)
        #expect(review["status"]?["reason"]?.string == why)
        let rules = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
            ["spec": ["namespace": "default"]], code: 201, user: robot)
        #expect(rules["status"]?["evaluationError"]?.string == String(why.dropFirst(6)))
    }

    @Test("A client can ask for all that it may do")
    func rulesReview() throws {
        var harness = try VerbsHarness()
        _ = try harness.expect(.post, "\(group)/clusterroles", role("r", readPods), code: 201)
        _ = try harness.expect(
            .post, "\(group)/namespaces/default/rolebindings",
            binding("b", to: "ClusterRole", "r"), code: 201)
        let review = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
            ["spec": ["namespace": "default"]], code: 201, user: robot)
        #expect(review["status"]?["resourceRules"] == readPods)
        #expect(review["status"]?["evaluationError"] == nil)
        let ofMachine = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
            ["spec": ["namespace": "default"]], code: 201, user: .machine("machine-1"))
        #expect(ofMachine["status"]?["incomplete"] == true)
        #expect(
            ofMachine["status"]?["evaluationError"]?.string
                == "node authorizer does not support user rule resolution")
        let refusal = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", ["spec": [:]],
            code: 400, user: robot)
        #expect(refusal["message"]?.string == "no namespace on request")
    }
}
