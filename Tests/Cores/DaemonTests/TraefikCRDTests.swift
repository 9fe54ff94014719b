import APIServer
import JSON
import Objects
import Testing

@Suite struct TraefikCRDTests {
    private let crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    private var crd: String { "\(crds)/middlewares.traefik.io" }
    private let middlewares = "/apis/traefik.io/v1alpha1/namespaces/default/middlewares"
    private var cluster: AddOnCluster

    init() throws { cluster = try AddOnCluster() }

    private mutating func start() throws {
        cluster.start("a", [.traefik: "true", .traefikCRDs: "true"])
        cluster.start("b")
        try cluster.run()
    }

    private mutating func createMiddleware(_ spec: JSON) throws -> Int {
        let object: JSON = [
            "apiVersion": "traefik.io/v1alpha1", "kind": "Middleware", "metadata": ["name": "m"],
            "spec": spec,
        ]
        return try cluster.send(
            .post, middlewares, "fieldValidation=Strict", "application/json", object.bytes
        ).code
    }

    /// Writes a CRD whose schema has the manager's name as its description.
    private mutating func install(
        _ method: APIRequest.Method, by manager: String, as user: UserInfo = .system("admin")
    ) throws -> Int {
        let text = """
            {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
             "metadata": {"name": "middlewares.traefik.io"},
             "spec": {"group": "traefik.io", "scope": "Namespaced",
              "names": {"kind": "Middleware", "plural": "middlewares"},
              "versions": [{"name": "v1alpha1", "served": true, "storage": true, "schema": {
               "openAPIV3Schema": {"type": "object", "description": "\(manager)",
                "x-kubernetes-preserve-unknown-fields": true}}}]}}
            """
        let (path, type) = method == .post ? (crds, "json") : (crd, "apply-patch+yaml")
        return try cluster.send(
            method, path, "fieldManager=\(manager)", "application/\(type)", Array(text.utf8),
            as: user
        ).code
    }

    private mutating func installer() throws -> String? {
        let version = try cluster.get(crd)?["spec"]?["versions"]?[0]
        return version?["schema"]?["openAPIV3Schema"]?["description"]?.string
    }

    private mutating func count() throws -> Int? { try cluster.get(crds)?["items"]?.array?.count }

    @Test mutating func `they check types, and outlive the add-on with their objects`() throws {
        try start()
        let workload = try cluster.get("/apis/apps/v1/namespaces/kube-system/deployments/traefik")
        #expect(workload?.text.contains("kubernetesCRD") == true)
        #expect(workload?["metadata"]?["generation"] == 1)
        #expect(try createMiddleware(["redirectScheme": ["port": 443]]) == 422)
        #expect(try createMiddleware(["ipAllowlist": [:]]) == 400)
        #expect(try createMiddleware(["plugin": ["own": ["any": [1]]]]) == 201)
        cluster.start("a", [.traefik: "false", .traefikCRDs: "true"])
        try cluster.run()
        #expect(cluster.takeRequests().contains("DELETE traefik"))
        #expect(try count() == 10)
        #expect(try cluster.get("\(middlewares)/m")?.object != nil)
        #expect(try cluster.events() == [])
    }

    @Test(arguments: [ClusterSettings.Field.traefik, .traefikCRDs])
    mutating func `they need both settings`(field: ClusterSettings.Field) throws {
        cluster.start("a", [field: "true"])
        try cluster.run()
        #expect(try count() == 0)
    }

    @Test(arguments: [APIRequest.Method.post, .patch])
    mutating func `a user's CRD replaces the default one`(method: APIRequest.Method) throws {
        try start()
        #expect(try createMiddleware([:]) == 201)
        #expect(try install(method, by: "first") == 200)
        #expect(try install(method, by: "second") == 409)
        try start()
        #expect(try installer() == "first")
        #expect(try cluster.get("\(middlewares)/m")?.object != nil)
    }

    @Test mutating func `an earlier CRD stays, and a deleted one is replaced`() throws {
        #expect(try install(.post, by: "user") == 201)
        try start()
        #expect(try installer() == "user" && count() == 10)
        try cluster.delete(crd)
        try cluster.run()
        #expect(try installer() == nil && count() == 10)
    }

    @Test(arguments: [("get", 409), ("update", 200)])
    mutating func `a create replaces only with the right to update`(verb: String, code: Int) throws
    {
        try start()
        let rbac = "/apis/rbac.authorization.k8s.io/v1"
        let rule: JSON = [
            "apiGroups": ["*"], "resources": ["*"], "verbs": ["create", .string(verb)],
        ]
        try cluster.create("\(rbac)/clusterroles", ["metadata": ["name": "r"], "rules": [rule]])
        try cluster.create(
            "\(rbac)/clusterrolebindings",
            [
                "metadata": ["name": "r"], "roleRef": ["kind": "ClusterRole", "name": "r"],
                "subjects": [["kind": "User", "name": "ann"]],
            ])
        #expect(try install(.post, by: "ann", as: UserInfo(name: "ann")) == code)
    }
}
