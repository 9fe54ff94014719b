import JSON
import Objects
import Testing

@Suite struct TraefikTests {
    private static let deployment = "/apis/apps/v1/namespaces/kube-system/deployments/traefik"
    private static let classes = "/apis/networking.k8s.io/v1/ingressclasses"
    private static let isDefault = "ingressclass.kubernetes.io/is-default-class"
    private var cluster: AddOnCluster

    init() throws { cluster = try AddOnCluster() }

    private mutating func pod() throws -> JSON {
        try cluster.run()
        return try #require(try cluster.get(Self.deployment)?[path: ["spec", "template", "spec"]])
    }

    private mutating func createClass(_ name: JSON) throws {
        try cluster.create(
            Self.classes,
            [
                "metadata": ["name": name, "annotations": [Self.isDefault: "true"]],
                "spec": ["controller": "example.com/own"],
            ])
    }

    @Test mutating func `it follows the setting, and its Pods are admitted`() throws {
        cluster.start("a", [.traefik: "true"])
        cluster.start("b")
        #expect(try pod()["affinity"]?["podAntiAffinity"]?.object == nil)
        #expect(try pod()["affinity"]?["nodeAffinity"]?.text.contains("podmesh.io/worker") == true)
        #expect(try cluster.get("/api/v1/namespaces/kube-system/pods")?["items"]?.array?.count == 2)
        try cluster.create(
            "/apis/networking.k8s.io/v1/namespaces/default/ingresses",
            [
                "metadata": ["name": "i"],
                "spec": ["defaultBackend": ["service": ["name": "s", "port": ["number": 80]]]],
            ])
        let ingress = try cluster.get("/apis/networking.k8s.io/v1/namespaces/default/ingresses/i")
        #expect(ingress?["spec"]?["ingressClassName"] == "traefik")
        _ = cluster.takeRequests()
        try cluster.run(seconds: 20)
        #expect(cluster.takeRequests() == [])
        cluster.start("a", [.traefik: "false"])
        try cluster.run()
        let deletions = cluster.takeRequests().filter { $0.hasPrefix("DELETE") }
        #expect(
            Set(deletions) == [
                "DELETE traefik", "DELETE podmesh%3atraefik", "DELETE podmesh-addon-traefik",
            ])
        for path in [Self.deployment, "\(Self.classes)/traefik"] {
            #expect(try cluster.get(path)?.object == nil)
        }
        #expect(try cluster.events() == [])
    }

    @Test mutating func `it takes an image, arguments, ports and a Secret's variables`() throws {
        cluster.start(
            "a",
            [
                .traefik: "true", .traefikImage: "own", .traefikArguments: "--a=1,2\n--b",
                .traefikPorts: "web=81/TCP,dns=53/UDP",
            ])
        let container = try pod()["containers"]?[0]
        let arguments = (container?["args"]).strings
        #expect(container?["image"] == "own" && arguments.suffix(2) == ["--a=1,2", "--b"])
        #expect(arguments.contains("--entryPoints.dns.address=:10001/udp"))
        let service = try cluster.get("/api/v1/namespaces/kube-system/services/traefik")?["spec"]
        #expect(service?["ports"]?.array?.map { $0["port"] } == [81, 443, 53])
        #expect(service?["externalTrafficPolicy"] == "Cluster")
        let before = try cluster.get(Self.deployment)?["spec"]
        try cluster.create(
            "/api/v1/namespaces/kube-system/secrets", ["metadata": ["name": "traefik-environment"]])
        try cluster.run()
        #expect(try cluster.get(Self.deployment)?["spec"] != before)
    }

    @Test mutating func `the replicas are spread when a second node joins`() throws {
        cluster.start("a", [.traefik: "true"])
        try cluster.run()
        for name: JSON in ["n1", "n2"] {
            try cluster.create("/api/v1/nodes", ["metadata": ["name": name]])
        }
        try cluster.run(seconds: 1)
        let spec = try cluster.get(Self.deployment)?[path: ["spec", "template", "spec"]]
        #expect(spec?["affinity"]?["podAntiAffinity"]?.object != nil)
    }

    @Test(arguments: ["CriticalAddonsOnly", "node-role.kubernetes.io/control-plane", "own"])
    mutating func `it tolerates a server's usual taints, and reports others`(key: String) throws {
        let taint = Taint(key: key, value: "true", effect: "NoExecute")
        try cluster.create("/api/v1/nodes", ["metadata": ["name": "n1"]])
        for node in try cluster.get("/api/v1/nodes")?["items"]?.array ?? [] {
            try cluster.patch(
                "/api/v1/nodes/\(Node(node).name)", ["spec": ["taints": [taint.json]]])
        }
        cluster.start("a", [.traefik: "true"])
        let isTolerated = Pod(["spec": try pod()]).tolerations.contains { $0.tolerates(taint) }
        #expect(isTolerated == (key != "own"))
        let isReported = try cluster.events().contains { $0.contains("own:NoExecute-") }
        #expect(isReported == !isTolerated)
    }

    @Test mutating func `the newest version wins, even if an older one starts later`() throws {
        cluster.start("a", [.traefik: "true"], version: "0.15.0", apiPort: 15)
        cluster.start("b", version: "0.9.0", apiPort: 9)
        #expect(try pod()["containers"]?[0]?["env"]?[1]?["value"] == "15")
        _ = cluster.takeRequests()
        cluster.start("b", version: "0.9.0", apiPort: 9)
        try cluster.run()
        #expect(cluster.takeRequests() == [])
        #expect(try cluster.events() == [])
    }

    @Test mutating func `a user's own Traefik is neither taken over nor deleted`() throws {
        try createClass("traefik")
        cluster.start("a", [.traefik: "true"])
        cluster.start("b")
        try cluster.run()
        #expect(
            try cluster.events() == [
                "the Traefik add-on: IngressClass traefik exists and is not the add-on's, so the "
                    + "add-on is not applied; delete that object, or set addons.traefik to false"
            ])
        cluster.start("a", [.traefik: "false"])
        try cluster.run()
        #expect(Set(cluster.takeRequests()) == ["PATCH podmesh-settings", "POST events"])
    }

    @Test mutating func `another default IngressClass stays the default`() throws {
        cluster.start("a", [.traefik: "true"])
        try cluster.run()
        try createClass("nginx")
        let arguments = try pod()["containers"]?[0]?["args"]?.array
        #expect(arguments?.last == "--providers.kubernetesIngress.ingressClass=traefik")
        let own = try cluster.get("\(Self.classes)/traefik")
        #expect(own?["metadata"]?["annotations"] == ["podmesh.io/addon": "traefik"])
        #expect(try cluster.events().map { $0.contains("nginx is the default") } == [true])
    }
}
