import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite("Admission")
struct VerbsAdmissionTests {
    private let pods = "/api/v1/namespaces/default/pods"
    private let services = "/api/v1/namespaces/default/services"

    @Test("A Pod gets the account, its token's volume and the tolerations of a lost Node")
    func podDefaults() throws {
        var harness = try VerbsHarness()
        let pod = try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        #expect(pod["spec"]?["serviceAccountName"]?.string == "default")
        let volume = try #require(pod["spec"]?["volumes"]?[0])
        let name = try #require(volume["name"]?.string)
        #expect(name.hasPrefix("kube-api-access-") && name.count == 21)
        let sources = volume["projected"]?["sources"]
        #expect(
            sources?[0]
                == ["serviceAccountToken": ["expirationSeconds": 3_607, "path": "token"]])
        #expect(sources?[1]?["configMap"]?["name"]?.string == "kube-root-ca.crt")
        #expect(volume["projected"]?["defaultMode"]?.integer == 420)
        #expect(
            pod["spec"]?["containers"]?[0]?["volumeMounts"] == [
                [
                    "name": .string(name), "readOnly": true,
                    "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount",
                ]
            ])
        let tolerations = Pod(pod).tolerations
        #expect(
            tolerations.map(\.key)
                == ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"])
        #expect(tolerations.allSatisfy { $0.effect == "NoExecute" && $0.tolerationSeconds == 300 })
        #expect(pod["spec"]?["priority"]?.integer == 0)
    }

    @Test("A grace of less than none is a second from the beginning")
    func negativeGrace() throws {
        var harness = try VerbsHarness()
        let grace = ["spec", "terminationGracePeriodSeconds"]
        var pod = Sample.pod("p")
        pod[path: grace] = -1
        var made = try harness.expect(.post, pods, pod, code: 201)
        #expect(made[path: grace]?.integer == 1)
        made[path: grace] = -1
        made = try harness.expect(.put, "\(pods)/p", made, code: 200)
        #expect(made[path: grace]?.integer == 1)
    }

    @Test("A Pod may do without its token, and may not name an account that is not there")
    func accounts() throws {
        var harness = try VerbsHarness()
        var pod = Sample.pod("p")
        pod[path: ["spec", "automountServiceAccountToken"]] = false
        let made = try harness.expect(.post, pods, pod, code: 201)
        #expect(made["spec"]?["volumes"] == nil)
        var other = Sample.pod("q")
        other[path: ["spec", "serviceAccountName"]] = "robot"
        let status = try harness.expect(.post, pods, other, code: 403)
        #expect(
            status["message"]?.string
                == "pods \"q\" is forbidden: error looking up service account default/robot: "
                + "serviceaccount \"robot\" not found")
        try harness.expect(
            .post, "/api/v1/namespaces/default/serviceaccounts",
            ["metadata": ["name": "robot"], "automountServiceAccountToken": false], code: 201)
        let robot = try harness.expect(.post, pods, other, code: 201)
        #expect(robot["spec"]?["volumes"] == nil)
    }

    @Test("A toleration that a Pod brings along is kept")
    func tolerations() throws {
        var harness = try VerbsHarness()
        var pod = Sample.pod("p")
        pod[path: ["spec", "tolerations"]] = [["operator": "Exists"]]
        let made = try harness.expect(.post, pods, pod, code: 201)
        #expect(made["spec"]?["tolerations"] == [["operator": "Exists"]])
    }

    @Test("Who replaces a Pod need not know its priority and the tolerations of a lost Node")
    func replacedPod() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        var pod = made
        for name in ["priority", "preemptionPolicy", "tolerations"] {
            pod[path: ["spec", name]] = nil
        }
        let same = try harness.expect(.put, "\(pods)/p", pod, code: 200)
        #expect(same == made)
    }

    @Test("Each Service gets an address of its own, and gives it back when it goes")
    func clusterIPs() throws {
        var harness = try VerbsHarness()
        let network = try #require(IPv4Network("10.96.0.0/16"))
        var seen: Set<String> = []
        for index in 0..<20 {
            let service = try harness.expect(
                .post, services, Sample.service("s\(index)"), code: 201)
            let text = try #require(service["spec"]?["clusterIP"]?.string)
            let address = try #require(IPv4Address(text))
            #expect(network.contains(address))
            #expect(service["spec"]?["clusterIPs"] == [.string(text)])
            #expect(seen.insert(text).inserted)
        }
        let taken = try #require(seen.first)
        var wish = Sample.service("wish")
        wish[path: ["spec", "clusterIP"]] = .string(taken)
        let status = try harness.expect(.post, services, wish, code: 422)
        #expect(
            status["message"]?.string?.contains("provided IP is already allocated") ?? false)
        for index in 0..<20 {
            try harness.expect(.delete, "\(services)/s\(index)", code: 200)
        }
        let granted = try harness.expect(.post, services, wish, code: 201)
        #expect(granted["spec"]?["clusterIP"]?.string == taken)
        wish = Sample.service("outside")
        wish[path: ["spec", "clusterIP"]] = "10.1.2.3"
        try harness.expect(.post, services, wish, code: 422)
    }

    @Test("A further ServiceCIDR has addresses for Services, too")
    func furtherAddresses() throws {
        var harness = try VerbsHarness()
        var service = Sample.service("a")
        service[path: ["spec", "clusterIP"]] = "10.97.0.5"
        let status = try harness.expect(.post, services, service, code: 422)
        #expect(
            status["message"]?.string?.contains(
                "failed to allocate IP 10.97.0.5: the provided network does not match the current "
                    + "range") ?? false)
        try harness.expect(
            .post, "/apis/networking.k8s.io/v1/servicecidrs",
            [
                "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
                "metadata": ["name": "more"], "spec": ["cidrs": ["10.97.0.0/24"]],
            ], code: 201)
        try harness.expect(.post, services, service, code: 201)
    }

    @Test("Two machines that choose the same address do not both get it")
    func allocationRace() throws {
        var harness = try VerbsHarness()
        var first = Sample.service("a")
        first[path: ["spec", "clusterIP"]] = "10.96.0.10"
        var second = first
        second[path: ["metadata", "name"]] = "b"
        let request = harness.request(.post, services, second)
        guard
            case .commit(let late) = harness.api.handle(
                request, snapshot: harness.store.snapshot, at: harness.wall)
        else { throw HarnessError(what: "a create must be committed") }
        try harness.expect(.post, services, first, code: 201)
        guard case .conflict = try harness.apply(late) else {
            throw HarnessError(what: "the address must be given out once")
        }
        #expect(try harness.run(request).code == 422)
    }

    @Test("Headless Services and external names have no address, node ports are unique")
    func kinds() throws {
        var harness = try VerbsHarness()
        var headless = Sample.service("headless")
        headless[path: ["spec", "clusterIP"]] = "None"
        let none = try harness.expect(.post, services, headless, code: 201)
        #expect(none["spec"]?["clusterIP"]?.string == "None")
        let open = try harness.expect(
            .post, services, Sample.service("open", type: "NodePort"), code: 201)
        let port = try #require(open["spec"]?["ports"]?[0]?["nodePort"]?.integer)
        #expect((30_000...32_767).contains(port))
        var wish = Sample.service("wish", type: "NodePort")
        wish[path: ["spec", "ports"]] = [
            ["port": 80, "protocol": "TCP", "nodePort": .integer(port)]
        ]
        try harness.expect(.post, services, wish, code: 422)
        var closed = open
        closed[path: ["spec", "type"]] = "ClusterIP"
        let update = try harness.expect(.put, "\(services)/open", closed, code: 200)
        #expect(update["spec"]?["ports"]?[0]?["nodePort"] == nil)
        #expect(update["spec"]?["clusterIP"] == open["spec"]?["clusterIP"])
        try harness.expect(.post, services, wish, code: 201)
    }

    @Test("Load balancers ask a port of its own where the Pods are")
    func healthPort() throws {
        var harness = try VerbsHarness()
        var service = Sample.service("web", type: "LoadBalancer")
        service[path: ["spec", "externalTrafficPolicy"]] = "Local"
        service[path: ["spec", "allocateLoadBalancerNodePorts"]] = false
        let made = try harness.expect(.post, services, service, code: 201)
        let port = try #require(made["spec"]?["healthCheckNodePort"]?.integer)
        #expect((30_000...32_767).contains(port))
        #expect(made["spec"]?["ports"]?[0]?["nodePort"] == nil)
        let path = "\(services)/web"
        let kept = try harness.expect(.put, path, service, code: 200)
        #expect(kept["spec"]?["healthCheckNodePort"]?.integer == port)
        var closed = kept
        closed[path: ["spec", "type"]] = "ClusterIP"
        let spec = try harness.expect(.put, path, closed, code: 200)["spec"]
        for name in [
            "healthCheckNodePort", "externalTrafficPolicy", "allocateLoadBalancerNodePorts",
        ] { #expect(spec?[name] == nil, "\(name)") }
        let claim = Key(group: "podmesh.io", resource: "nodeports", name: String(port))
        #expect(harness.store.snapshot[claim] == nil)
    }

    @Test("A node port that serves two protocols is claimed and given back once")
    func sharedNodePort() throws {
        var harness = try VerbsHarness()
        var service = Sample.service("dns", type: "NodePort")
        service[path: ["spec", "ports"]] = [
            ["name": "tcp", "port": 53, "protocol": "TCP", "nodePort": 30_053],
            ["name": "udp", "port": 53, "protocol": "UDP", "nodePort": 30_053],
        ]
        try harness.expect(.post, services, service, code: 201)
        let closed = Sample.service("dns")
        let update = try harness.expect(.put, "\(services)/dns", closed, code: 200)
        #expect(update["spec"]?["ports"]?[0]?["nodePort"] == nil)
        service[path: ["metadata", "name"]] = "other"
        try harness.expect(.post, services, service, code: 201)
        try harness.expect(.delete, "\(services)/other", code: 200)
    }

    @Test("The protocols of one port get one node port")
    func nodePortOfProtocols() throws {
        var harness = try VerbsHarness()
        var service = Sample.service("dns", type: "NodePort")
        service[path: ["spec", "ports"]] = [
            ["name": "udp", "port": 53, "protocol": "UDP"],
            ["name": "tcp", "port": 53, "protocol": "TCP"],
            ["name": "web", "port": 80, "protocol": "TCP"],
        ]
        let made = try harness.expect(.post, services, service, code: 201)
        let ports = try #require(made["spec"]?["ports"]?.array).map { $0["nodePort"]?.integer }
        #expect(ports[0] != nil)
        #expect(ports[0] == ports[1])
        #expect(ports[0] != ports[2])
    }

    @Test("A port that gets another number keeps its node port, one with another name does not")
    func nodePortsByName() throws {
        var harness = try VerbsHarness()
        func service(_ type: String, _ ports: JSON) -> JSON {
            var service = Sample.service("web", type: type)
            service[path: ["spec", "ports"]] = ports
            return service
        }
        let path = "\(services)/web"
        let made = try harness.expect(
            .post, services, service("NodePort", [["name": "http", "port": 80]]), code: 201)
        let port = try #require(made["spec"]?["ports"]?[0]?["nodePort"])
        let moved = try harness.expect(
            .put, path, service("NodePort", [["name": "http", "port": 8_080]]), code: 200)
        #expect(moved["spec"]?["ports"]?[0]?["nodePort"] == port)
        let renamed = try harness.expect(
            .put, path, service("NodePort", [["name": "web", "port": 8_080]]), code: 200)
        #expect(renamed["spec"]?["ports"]?[0]?["nodePort"] != port)
        // Whoever asks for a node port means another type.
        let wish = service("ClusterIP", [["port": 80, "nodePort": port]])
        try harness.expect(.put, path, wish, code: 422)
    }

    @Test("A load balancer that needs no node ports can be without those that it has")
    func removedNodePorts() throws {
        var harness = try VerbsHarness()
        var service = Sample.service("web", type: "LoadBalancer")
        let made = try harness.expect(.post, services, service, code: 201)
        #expect(made["spec"]?["ports"]?[0]?["nodePort"] != nil)
        let path = "\(services)/web"
        var kept = made
        kept[path: ["spec", "allocateLoadBalancerNodePorts"]] = false
        kept = try harness.expect(.put, path, kept, code: 200)
        #expect(kept["spec"]?["ports"] == made["spec"]?["ports"])
        service[path: ["spec", "allocateLoadBalancerNodePorts"]] = false
        let removed = try harness.expect(.put, path, service, code: 200)
        #expect(removed["spec"]?["ports"]?[0]?["nodePort"] == nil)
    }

    @Test("What a load balancer said goes with it")
    func balancerStatus() throws {
        var harness = try VerbsHarness()
        var service = try harness.expect(
            .post, services, Sample.service("web", type: "LoadBalancer"), code: 201)
        service[path: ["status", "loadBalancer", "ingress"]] = [["ip": "192.0.2.1"]]
        let path = "\(services)/web"
        service = try harness.expect(.put, "\(path)/status", service, code: 200)
        #expect(service["status"]?["loadBalancer"]?["ingress"]?[0]?["ip"] == "192.0.2.1")
        service[path: ["spec", "type"]] = "ClusterIP"
        let closed = try harness.expect(.put, path, service, code: 200)
        #expect(closed["status"] == ["loadBalancer": [:]])
    }

    @Test("An update that leaves the address out keeps it")
    func keptAddress() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(.post, services, Sample.service("a"), code: 201)
        let kept = try harness.expect(.put, "\(services)/a", Sample.service("a"), code: 200)
        #expect(kept["spec"]?["clusterIP"] == made["spec"]?["clusterIP"])
        #expect(kept["metadata"]?["resourceVersion"] == made["metadata"]?["resourceVersion"])
    }
}
