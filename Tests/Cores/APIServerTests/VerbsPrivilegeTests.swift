import APISchema
import APIServer
import Base
import JSON
import Objects
import Testing

/// Ways to rights that nobody gave. Kubernetes 1.34.3 answered each of these requests so.
@Suite struct VerbsPrivilegeTests {
    private static let rbac = "/apis/rbac.authorization.k8s.io/v1"
    private static let core = "/api/v1/namespaces/default"
    private static let merge = "application/merge-patch+json"
    private static let kim = UserInfo(name: "Kim", groups: [UserInfo.authenticated])
    private static let everything = rule(["*"], "*", "*")

    private static func rule(_ verbs: JSON, _ group: JSON, _ resource: JSON) -> JSON {
        ["verbs": verbs, "apiGroups": [group], "resources": [resource]]
    }

    /// A cluster in which Kim may do this.
    private static func cluster(
        granting rules: JSON, by name: JSON = "kim"
    ) throws -> VerbsHarness {
        var harness = try VerbsHarness()
        let metadata: JSON = ["name": name]
        try harness.expect(
            .post, "\(rbac)/clusterroles", ["metadata": metadata, "rules": rules], code: 201)
        try harness.expect(
            .post, "\(rbac)/clusterrolebindings",
            [
                "metadata": metadata, "roleRef": ["kind": "ClusterRole", "name": name],
                "subjects": [["kind": "User", "name": "Kim"]],
            ], code: 201)
        return harness
    }

    @Test(arguments: [
        (["metadata": ["labels": ["aggregate-to-mine": "true"]]], 403),
        (["metadata": ["annotations": ["a": "b"]]], 403),
        (["metadata": ["finalizers": ["example.com/wait"]]], 200), ([:], 200),
    ] as [(JSON, Int)])
    func `who does not hold a role changes only what collects garbage`(
        patch: JSON, code: Int
    ) throws {
        var harness = try Self.cluster(
            granting: [Self.rule(["patch"], "rbac.authorization.k8s.io", "clusterroles")])
        let roles = "\(Self.rbac)/clusterroles"
        try harness.expect(
            .post, roles, ["metadata": ["name": "all"], "rules": [Self.everything]], code: 201)
        try harness.expect(
            .patch, "\(roles)/all", patch, code: code, contentType: Self.merge, user: Self.kim)
    }

    @Test func `only administrators stop a role from gathering others`() throws {
        var harness = try Self.cluster(
            granting: [Self.rule(["patch"], "rbac.authorization.k8s.io", "clusterroles")])
        let roles = "\(Self.rbac)/clusterroles"
        let gathering: JSON = ["clusterRoleSelectors": [["matchLabels": ["a": "b"]]]]
        try harness.expect(
            .post, roles, ["metadata": ["name": "sum"], "aggregationRule": gathering], code: 201)
        try harness.expect(
            .patch, "\(roles)/sum", ["aggregationRule": .null], code: 403, contentType: Self.merge,
            user: Self.kim)
    }

    @Test func `the right to escalate one role counts where the path names it`() throws {
        var escalate = Self.rule(["escalate"], "rbac.authorization.k8s.io", "clusterroles")
        escalate["resourceNames"] = ["mine"]
        let write = Self.rule(["create", "update"], "rbac.authorization.k8s.io", "clusterroles")
        var harness = try Self.cluster(granting: [escalate, write])
        let role: JSON = ["metadata": ["name": "mine"], "rules": [Self.everything]]
        try harness.expect(.post, "\(Self.rbac)/clusterroles", role, code: 403, user: Self.kim)
        try harness.expect(.put, "\(Self.rbac)/clusterroles/mine", role, code: 201, user: Self.kim)
    }

    @Test func `a name that only looks like another has none of its rights`() throws {
        var harness = try Self.cluster(granting: [Self.everything])
        let kelvin = UserInfo(name: "\u{212A}im", groups: [UserInfo.authenticated])
        try harness.expect(.get, "\(Self.core)/secrets", code: 200, user: Self.kim)
        try harness.expect(.get, "\(Self.core)/secrets", code: 403, user: kelvin)
    }

    @Test func `what is not served is refused before it is missed`() throws {
        var harness = try Self.cluster(granting: [Self.rule(["list"], "x.io", "foos")])
        try harness.expect(.get, "/apis/x.io/v1/foos", code: 404, user: Self.kim)
        try harness.expect(.get, "/apis/x.io/v1/bars", code: 403, user: Self.kim)
        try harness.expect(
            .post, "/apis/x.io/v1/selfsubjectreviews", [:], code: 403, user: Self.kim)
    }

    @Test(arguments: [("system:discovery", "/apis"), ("system:public-info-viewer", "/version")])
    func `a default binding decides once it is there`(name: String, path: String) throws {
        let other = UserInfo(name: "other", groups: [UserInfo.authenticated])
        var young = try VerbsHarness()
        try young.expect(.get, path, code: 200, user: other)
        let rule: JSON = ["verbs": ["get"], "nonResourceURLs": [.string(path)]]
        var hardened = try Self.cluster(granting: [rule], by: .string(name))
        try hardened.expect(.get, path, code: 200, user: Self.kim)
        try hardened.expect(.get, path, code: 403, user: other)
    }

    @Test(arguments: [
        ["data": ["token": "YS5iLmM="]] as JSON, ["data": ["token": .null]], .null,
    ])
    func `a token ends when its Secret holds another, or begins to go`(patch: JSON) throws {
        var harness = try VerbsHarness()
        func reference(_ document: JSON) -> JSON {
            let metadata = document["metadata"] ?? [:]
            return ["name": metadata["name"] ?? .null, "uid": metadata["uid"] ?? .null]
        }
        let object: JSON = ["metadata": ["name": "robot", "finalizers": ["example.com/wait"]]]
        let account = try harness.expect(.post, "\(Self.core)/serviceaccounts", object, code: 201)
        let secret = try harness.expect(.post, "\(Self.core)/secrets", object, code: 201)
        let issuer = JSON.string(harness.api.configuration.tokenIssuer)
        let claims: JSON = [
            "iss": issuer, "aud": [issuer], "sub": "system:serviceaccount:default:robot",
            "kubernetes.io": [
                "namespace": "default", "secret": reference(secret),
                "serviceaccount": reference(account),
            ],
        ]
        let token = "head.\(Base64.encode(claims.bytes).filter { $0 != "=" }).signature"
        let path = "\(Self.core)/secrets/robot"
        try harness.expect(
            .patch, path, ["data": ["token": .string(Base64.encode(Array(token.utf8)))]],
            code: 200, contentType: Self.merge)
        var request = harness.request(.get, "/api")
        request.credential = .token(claims: claims.bytes)
        #expect(try harness.run(request).code == 200)
        if patch.isNull {
            try harness.expect(.delete, path, code: 200)
        } else {
            try harness.expect(.patch, path, patch, code: 200, contentType: Self.merge)
        }
        #expect(try harness.run(request).code == 401)
    }

    @Test(arguments: [
        ("\(core)/endpoints", 403), ("/apis/discovery.k8s.io/v1/endpointslices", 403),
        ("/apis/storage.k8s.io/v1/volumeattachments", 403),
        ("/apis/storage.k8s.io/v1/volumeattachments/of-a", 200),
        ("/apis/storage.k8s.io/v1/volumeattachments/of-b", 403),
        ("\(core)/pods?fieldSelector=metadata.name%3Don-a", 200),
        ("\(core)/pods?fieldSelector=metadata.name%3Don-b", 403),
    ])
    func `a machine reads what is its own`(path: String, code: Int) throws {
        var harness = try VerbsHarness()
        for node in ["a", "b"] {
            let spec: JSON = [
                "attacher": "x.io", "nodeName": .string(node),
                "source": ["persistentVolumeName": "v"],
            ]
            try harness.expect(
                .post, "/apis/storage.k8s.io/v1/volumeattachments",
                ["metadata": ["name": .string("of-\(node)")], "spec": spec], code: 201)
            var pod = Sample.pod("on-\(node)")
            pod[path: ["spec", "nodeName"]] = .string(node)
            try harness.expect(.post, "\(Self.core)/pods", pod, code: 201)
        }
        try harness.expect(.get, path, code: code, user: .machine("a"))
    }

    @Test(arguments: [
        (["rawSelector": "spec.nodeName=a"], true),
        (["rawSelector": "spec.nodeName!=a"], false),
        (["rawSelector": #"a!=b\,spec.nodeName=a"#], false),
        (["requirements": [["key": "spec.nodeName", "operator": "In", "values": ["a"]]]], true),
        (["requirements": [["key": "spec.nodeName", "operator": "In", "values": ["b"]]]], false),
    ] as [(JSON, Bool)])
    func `a review hears of selectors`(selector: JSON, isAllowed: Bool) throws {
        var harness = try VerbsHarness()
        let asked: JSON = ["verb": "list", "resource": "pods", "fieldSelector": selector]
        let review = try harness.expect(
            .post, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            ["spec": ["resourceAttributes": asked]], code: 201, user: .machine("a"))
        #expect(review["status"]?["allowed"] == .bool(isAllowed))
    }

    @Test func `a namespace that ends gives no tokens and takes no evictions`() throws {
        var harness = try VerbsHarness()
        let place = "/api/v1/namespaces/ending"
        let named: JSON = ["metadata": ["name": "a"]]
        try harness.expect(.post, "/api/v1/namespaces", ["metadata": ["name": "ending"]], code: 201)
        try harness.expect(.post, "\(place)/serviceaccounts", named, code: 201)
        try harness.expect(.post, "\(place)/pods", Sample.pod("a"), code: 201)
        try harness.expect(.post, "\(place)/pods/a/eviction", [:], code: 400)
        try harness.expect(.delete, place, code: 200)
        for path in ["serviceaccounts/a/token", "pods/a/eviction"] {
            let status = try harness.expect(.post, "\(place)/\(path)", named, code: 403)
            #expect(status["details"]?["causes"]?[0]?["reason"] == "NamespaceTerminating")
        }
    }

    @Test func `what every cluster needs stays as it is`() throws {
        var harness = try VerbsHarness()
        let classes = "/apis/scheduling.k8s.io/v1/priorityclasses"
        try harness.expect(
            .post, classes, ["metadata": ["name": "system-node-critical"], "value": 2_000_001_000],
            code: 201)
        try harness.expect(.delete, "\(classes)/system-node-critical", code: 403)
        let schemas = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
        let spec: JSON = ["matchingPrecedence": 1, "priorityLevelConfiguration": ["name": "exempt"]]
        try harness.expect(
            .post, schemas, ["metadata": ["name": "exempt"], "spec": spec], code: 201)
        try harness.expect(
            .patch, "\(schemas)/exempt", ["spec": ["matchingPrecedence": 2]], code: 422,
            contentType: Self.merge)
    }

    @Test func `no quota keeps Events out`() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "\(Self.core)/resourcequotas",
            ["metadata": ["name": "q"], "spec": ["hard": ["count/events": "0"]]], code: 201)
        try harness.expect(
            .post, "\(Self.core)/events",
            ["metadata": ["name": "e"], "involvedObject": ["namespace": "default"]], code: 201)
    }
}
