import APIResources
import APIServer
import JSON
import Objects
import Store
import Testing

/// Group versions that other servers serve.
@Suite struct RemoteAPITests {
    private static let apiServices = "/apis/apiregistration.k8s.io/v1/apiservices"
    private static let list: JSON = [
        "kind": "APIResourceList", "groupVersion": "example.com/v1",
        "resources": [
            [
                "name": "fruits/status", "singularName": "", "namespaced": true, "kind": "Fruit",
                "verbs": ["get"],
            ],
            [
                "name": "fruits", "singularName": "fruit", "namespaced": true, "kind": "Fruit",
                "verbs": ["get", "list"], "shortNames": ["fr"],
            ],
        ],
    ]

    /// A server behind `default/fruits`, with one endpoint.
    ///
    /// - Parameter isSliced: whether only an EndpointSlice tells of that.
    private func harness(
        available: Bool = true, isSliced: Bool = false
    ) throws -> VerbsHarness {
        var harness = try VerbsHarness()
        let space = "/api/v1/namespaces/default"
        try harness.expect(
            .post, "\(space)/services",
            ["metadata": ["name": "fruits"], "spec": ["ports": [["port": 443]]]], code: 201)
        if isSliced {
            try harness.expect(
                .post, "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
                Sample.slice(of: "fruits", ["addresses": ["10.244.1.5"]], port: 8_443), code: 201)
        } else {
            try harness.expect(
                .post, "\(space)/endpoints",
                [
                    "metadata": ["name": "fruits"],
                    "subsets": [["addresses": [["ip": "10.244.1.5"]], "ports": [["port": 8_443]]]],
                ], code: 201)
        }
        var document = try harness.expect(
            .post, Self.apiServices,
            [
                "metadata": ["name": "v1.example.com"],
                "spec": [
                    "group": "example.com", "version": "v1", "groupPriorityMinimum": 17_780,
                    "versionPriority": 5, "caBundle": "UEVN",
                    "service": ["name": "fruits", "namespace": "default"],
                ],
            ], code: 201)
        document["status"] = [
            "conditions": [["type": "Available", "status": available ? "True" : "False"]]
        ]
        try harness.expect(
            .put, "\(Self.apiServices)/v1.example.com/status", document, code: 200)
        let discovery = try #require(
            RemoteDiscovery(
                of: "example.com/v1", list: Self.list.bytes,
                index: (["paths": ["apis/example.com/v1": [
                    "serverRelativeURL": "/openapi/v3/apis/example.com/v1?hash=A"
                ]]] as JSON).bytes,
                swagger: ([
                    "paths": ["/apis/example.com/v1/fruits": [:], "/version": [:]],
                    "definitions": [
                        "com.example.Fruit": ["type": "object"],
                        "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta": ["type": "string"],
                    ],
                ] as JSON).bytes))
        _ = try harness.apply(
            Commit(
                preconditions: [],
                operations: [
                    .put(
                        RemoteDiscovery.key(of: "v1.example.com"),
                        discovery.document(of: "v1.example.com"))
                ],
                response: try #require(Self.response(&harness))))
        return harness
    }

    /// An answer that nobody reads.
    private static func response(_ harness: inout VerbsHarness) -> PendingResponse? {
        let request = harness.request(.post, "/api/v1/namespaces", ["metadata": ["name": "unmade"]])
        guard case .commit(let commit) = harness.api.handle(
            request, snapshot: harness.store.snapshot, at: harness.wall)
        else { return nil }
        return commit.response
    }

    private func proxied(
        _ harness: inout VerbsHarness, _ method: APIRequest.Method, _ path: String,
        by user: UserInfo = VerbsHarness.admin
    ) throws -> ProxyRequest {
        let outcome = harness.api.handle(
            harness.request(method, path, user: user), snapshot: harness.store.snapshot,
            at: harness.wall)
        guard case .proxy(let proxied) = outcome else { throw HarnessError(what: "\(outcome)") }
        return proxied
    }

    @Test(arguments: [
        "/apis/example.com/v1", "/apis/example.com/v1/namespaces/default/fruits/apple",
        "/apis/example.com/v1/watch/fruits", "/openapi/v3/apis/example.com/v1?hash=A",
    ])
    func `requests go to an endpoint of the Service`(_ path: String) throws {
        var harness = try harness()
        let proxied = try proxied(&harness, .get, path)
        #expect(proxied.destination == .address(host: "10.244.1.5", port: 8_443, isTLS: true))
        #expect(proxied.path.isEmpty && proxied.prefix.isEmpty)
        let sent = try #require(proxied.extensionServer)
        #expect(sent.server.name == "fruits.default.svc")
        #expect(sent.server.authorities == "PEM" && !sent.server.isUnverified)
        #expect(sent.user == VerbsHarness.admin)
    }

    @Test func `what a server keeps in namespaces is found by its own words`() throws {
        let all: JSON = ["delete", "deletecollection", "get", "list"]
        let list: JSON = [
            "resources": [
                ["name": "fruits", "namespaced": true, "verbs": all],
                ["name": "fruits/status", "namespaced": true, "verbs": all],
                ["name": "baskets", "namespaced": true, "verbs": ["delete", "list"]],
                ["name": "trees", "namespaced": false, "verbs": all],
                ["name": "views", "namespaced": true, "verbs": ["get", "list"]],
            ]
        ]
        let found = RemoteCollection.all(in: "shop", of: "example.com/v1", list: list.bytes)
        #expect(found.map(\.name) == ["fruits.example.com", "baskets.example.com"])
        #expect(found.map(\.isDeletedAtOnce) == [true, false])
        let baskets = try #require(found.last)
        #expect(baskets.path == "/apis/example.com/v1/namespaces/shop/baskets")
        let items: JSON = [
            "items": [["metadata": ["name": "a"]], ["metadata": ["name": "a HTTP/1.1\r\n"]]]
        ]
        #expect(baskets.objects(in: items.bytes) == [baskets.path + "/a", baskets.path])
        #expect(baskets.objects(in: (["items": nil] as JSON).bytes) == [])
        #expect(baskets.objects(in: Array("{}".utf8)) == nil)
    }

    @Test func `a path is authorized as the server will read it`() throws {
        var harness = try harness()
        let fruits = "/apis/example.com/v1/namespaces/default/fruits"
        let dotted = harness.request(.get, "\(fruits)/a%2F..%2F..%2Fbaskets")
        #expect(try harness.run(dotted).code == 404)
        let jane = UserInfo(name: "jane", groups: [UserInfo.authenticated])
        let status = try harness.expect(.get, "\(fruits)/a%2Fseeds", code: 403, user: jane)
        #expect(status["message"]?.string?.contains("resource \"fruits/seeds\"") == true)
    }

    @Test func `an endpoint may stand in a slice alone`() throws {
        var harness = try harness(isSliced: true)
        let proxied = try proxied(&harness, .get, "/apis/example.com/v1")
        #expect(proxied.destination == .address(host: "10.244.1.5", port: 8_443, isTLS: true))
    }

    @Test func `what nobody answers is 503 in Kubernetes' words`() throws {
        var harness = try harness(available: false)
        let answer = try harness.run(harness.request(.get, "/apis/example.com/v1/fruits"))
        #expect(answer.code == 503)
        #expect(answer.body == Array("service unavailable\n".utf8))
        try harness.expect(
            .put, "\(Self.apiServices)/v1.example.com/status",
            {
                var document = try harness.expect(
                    .get, "\(Self.apiServices)/v1.example.com", code: 200)
                document["status"] = ["conditions": [["type": "Available", "status": "True"]]]
                return document
            }(), code: 200)
        try harness.expect(.delete, "/api/v1/namespaces/default/endpoints/fruits", code: 200)
        #expect(
            try harness.run(harness.request(.get, "/apis/example.com/v1/fruits")).code == 503)
    }

    @Test func `roles decide about resources that only their server knows`() throws {
        var harness = try harness()
        let jane = UserInfo(name: "jane", groups: [UserInfo.authenticated])
        let path = "/apis/example.com/v1/namespaces/default/fruits"
        let refusal = try harness.expect(.get, path, code: 403, user: jane)
        #expect(
            refusal["message"] == """
                fruits.example.com is forbidden: User "jane" cannot list resource "fruits" in API \
                group "example.com" in the namespace "default"
                """)
        let role = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/role"
        try harness.expect(
            .post, role + "s",
            [
                "metadata": ["name": "eater"],
                "rules": [
                    [
                        "apiGroups": ["example.com"], "resources": ["fruits"],
                        "verbs": ["get", "watch"],
                    ]
                ],
            ], code: 201)
        try harness.expect(
            .post, role + "bindings",
            [
                "metadata": ["name": "eater"],
                "roleRef": [
                    "apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "eater",
                ],
                "subjects": [["kind": "User", "name": "jane"]],
            ], code: 201)
        #expect(try proxied(&harness, .get, path + "/apple", by: jane).extensionServer != nil)
        #expect(try proxied(&harness, .get, path + "?watch=1", by: jane).extensionServer != nil)
        for (method, path) in [
            (APIRequest.Method.delete, path + "/apple"), (.get, path + "/apple/status"),
            (.get, "/apis/example.com/v1/fruits/apple"),
        ] {
            try harness.expect(method, path, code: 403, user: jane)
        }
    }

    @Test(arguments: [true, false])
    func `discovery tells of them in the order of their priorities`(_ isThere: Bool) throws {
        var harness = try harness(available: isThere)
        let groups = try harness.expect(.get, "/apis", code: 200)["groups"]?.array ?? []
        #expect(
            groups.prefix(4).map { $0["name"] } == [
                "apiregistration.k8s.io", "apps", "example.com", "events.k8s.io",
            ])
        let accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
        let items = try harness.expect(.get, "/apis", code: 200, accept: accept)["items"]?.array
        let kind: JSON = ["group": "example.com", "version": "v1", "kind": "Fruit"]
        #expect(
            items?[2]["versions"] == [
                [
                    "version": "v1", "freshness": isThere ? "Current" : "Stale",
                    "resources": [
                        [
                            "resource": "fruits", "responseKind": kind, "scope": "Namespaced",
                            "singularResource": "fruit", "verbs": ["get", "list"],
                            "shortNames": ["fr"],
                            "subresources": [
                                ["subresource": "status", "responseKind": kind, "verbs": ["get"]]
                            ],
                        ]
                    ],
                ]
            ])
    }

    @Test func `OpenAPI has what the server tells`() throws {
        var harness = try harness()
        let index = try harness.expect(.get, "/openapi/v3", code: 200)["paths"]
        #expect(
            index?["apis/example.com/v1"] == [
                "serverRelativeURL": "/openapi/v3/apis/example.com/v1?hash=A"
            ])
        let swagger = try harness.expect(.get, "/openapi/v2", code: 200)
        #expect(swagger["paths"]?["/apis/example.com/v1/fruits"] == [:])
        #expect(swagger["paths"]?["/version"] == nil)
        let types = swagger["definitions"]
        #expect(types?["com.example.Fruit"] == ["type": "object"])
        #expect(
            types?["io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"]?["type"] == "object")
    }

    @Test(arguments: [
        ("apiregistration.k8s.io", "v1", false), ("apps", "v1", false),
        ("metrics.k8s.io", "v1beta1", false), ("metrics.k8s.io", "v1", true),
    ])
    func `nobody takes over what every server has`(
        _ group: String, _ version: String, _ isRemote: Bool
    ) {
        let document: JSON = [
            "spec": [
                "group": .string(group), "version": .string(version),
                "service": ["name": "s", "namespace": "n"],
            ]
        ]
        #expect((RemoteGroupVersion(apiService: document) != nil) == isRemote)
    }

    @Test func `headers name who asks`() {
        let user = UserInfo(
            name: "jane", groups: ["a", "b"], uid: "u-1",
            extra: [UserInfo.Extra(name: "acme.com/ö", values: ["x", "y"])])
        let expected = [
            "X-Remote-User: jane", "X-Remote-Uid: u-1", "X-Remote-Group: a", "X-Remote-Group: b",
            "X-Remote-Extra-acme.com%2F%C3%B6: x", "X-Remote-Extra-acme.com%2F%C3%B6: y",
        ]
        #expect(user.remoteHeaders.map { "\($0.name): \($0.value)" } == expected)
    }

    @Test func `a name brings no other headers along`() throws {
        var harness = try harness()
        let user = UserInfo(
            name: "jane\r\nX-Remote-Group: system:masters", groups: [UserInfo.masters])
        try harness.expect(.get, "/apis/example.com/v1", code: 400, user: user)
    }
}
