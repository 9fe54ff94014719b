import Base
import Control
import JSON
import Objects
import Testing

@Suite struct LoadBalancerTests {
    private static let all = ["192.168.0.1", "192.168.0.2", "192.168.0.3"]

    private static func cluster(_ settings: JSON?) -> ControlHarness {
        var harness = ControlHarness.cluster()
        for number in 1...3 { harness.annotate(number, Node.listeningPortsAnnotation, "6443/TCP") }
        guard let settings else { return harness }
        let metadata: JSON = [
            "name": .string(ClusterSettings.key.name), "namespace": "kube-system",
        ]
        harness.write(
            .create(
                .configMaps,
                ["apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": settings]))
        return harness
    }

    private static var new: ControlHarness { cluster(["enabledByDefault": "loadBalancer.enabled"]) }

    @Test func `a Service is served on the Ready nodes`() {
        var harness = Self.new
        harness.expose("web")
        #expect(harness.addresses(of: "web") == Self.all)
        harness.fail("machine-2")
        harness.settle()
        #expect(harness.addresses(of: "web") == ["192.168.0.1", "192.168.0.3"])
        harness.recover("machine-2")
        harness.settle()
        #expect(harness.addresses(of: "web") == Self.all)
        #expect(harness.messages("PortConflict").isEmpty)
    }

    @Test func `the cleanup finalizer comes and goes with the load balancer`() {
        var harness = Self.new
        let keys = ["web", "other"].map(ControlHarness.service)
        func counts() -> [Int?] {
            keys.map { harness.api[$0].map { $0["metadata"]?["finalizers"]?.array?.count ?? 0 } }
        }
        for key in keys { harness.expose(key.name) }
        #expect(counts() == [1, 1])
        harness.write(.delete(keys[0]))
        harness.write(.patch(keys[1], ["spec": ["type": "ClusterIP"]]))
        #expect(counts() == [nil, 0])
    }

    @Test(arguments: [true, false])
    func `with the load balancer off, the finalizer goes unless another serves`(isServed: Bool) {
        var harness = Self.cluster(nil)
        let key = ControlHarness.service("web")
        harness.expose("web")
        let finalizers: JSON = ["service.kubernetes.io/load-balancer-cleanup"]
        let ingress: JSON = isServed ? [["ip": "198.51.100.1"]] : []
        harness.write(.patch(key, ["metadata": ["finalizers": finalizers]]))
        let status: JSON = ["status": ["loadBalancer": ["ingress": ingress]]]
        harness.write(.patch(key, status, subresource: "status"))
        harness.write(.delete(key))
        harness.run(for: .seconds(15))
        #expect((harness.api[key] != nil) == isServed)
    }

    @Test func `a Service with a stale annotation keeps its address against a request`() {
        var harness = Self.pooled
        harness.expose("web")
        let stale: JSON = ["annotations": ["metallb.io/loadBalancerIPs": "198.51.100.1"]]
        harness.write(.patch(ControlHarness.service("web"), ["metadata": stale]))
        harness.expose("rival", ["loadBalancerIP": "192.0.2.1"])
        #expect(["web", "rival"].map { harness.addresses(of: $0) } == [["192.0.2.1"], []])
    }

    @Test func `an upgraded cluster opens no port, and says how to opt in`() {
        var harness = Self.cluster(nil)
        harness.expose("web")
        harness.run(for: .seconds(12))
        #expect(harness.addresses(of: "web").isEmpty)
        #expect(harness.messages("LoadBalancerDisabled").count == 1)
    }

    @Test func `the second Service on a port waits for the first to go`() {
        var harness = Self.new
        harness.expose("zebra")
        harness.expose("ant")
        harness.expose("udp", ["ports": [["port": 80, "protocol": "UDP"]]])
        harness.lead()
        harness.settle()
        #expect(harness.addresses(of: "ant").isEmpty && harness.addresses(of: "udp") == Self.all)
        #expect(harness.messages("PortConflict").first?.contains("Service default/zebra") == true)
        harness.write(.delete(ControlHarness.service("zebra")))
        #expect(harness.addresses(of: "ant") == Self.all)
    }

    @Test func `host processes, hostPorts and NodePorts keep their ports`() {
        var harness = Self.new
        harness.expose("git", ["ports": [["port": 22]]])
        harness.annotate(1, Node.listeningPortsAnnotation, "22/TCP,6443/TCP")
        #expect(harness.addresses(of: "git") == ["192.168.0.2", "192.168.0.3"])
        #expect(
            harness.messages("PortConflict").first?
                .hasPrefix("port 22/TCP is in use by a host process on node machine-1") == true)
        harness.runPod(on: "machine-2", ports: [["containerPort": 22, "hostPort": 22]])
        #expect(harness.addresses(of: "git") == ["192.168.0.3"])
        harness.expose("media", ["ports": [["port": 32_400]]])
        harness.expose("other", ["type": "NodePort", "ports": [["port": 1, "nodePort": 32_400]]])
        #expect(harness.addresses(of: "media").isEmpty)
    }

    @Test func `the Local policy lists only nodes with a ready endpoint`() {
        var harness = Self.new
        harness.expose("web", ["externalTrafficPolicy": "Local", "selector": ["app": "web"]])
        #expect(harness.addresses(of: "web").isEmpty)
        harness.runPod(on: "machine-3", ports: [])
        #expect(harness.addresses(of: "web") == ["192.168.0.3"])
    }

    @Test(arguments: [true, false])
    func `the Local policy names the label that a worker lacks`(hasPool: Bool) {
        var harness = hasPool ? Self.pooled : Self.new
        func problem() -> (message: String, fix: String)? {
            ExposedService(harness.api[ControlHarness.service("web")] ?? [:]).loadBalancerProblem
        }
        harness.label(3, Node.workerLabel)
        harness.expose("web", ["externalTrafficPolicy": "Local", "selector": ["app": "web"]])
        #expect(harness.messages("NoEligibleNode").isEmpty)
        harness.runPod(on: "machine-3", ports: [])
        let fix = "run \"kubectl label node machine-3 --overwrite podmesh.io/load-balancer=true\""
        #expect(harness.messages("NoEligibleNode").first?.contains(fix) == true)
        #expect(problem()?.fix.hasPrefix(fix) == true)
        harness.label(3, Node.loadBalancerLabel)
        #expect(problem() == nil && harness.addresses(of: "web").count == 1)
    }

    @Test func `an Event says when labels exclude the requested node, or all`() {
        var harness = Self.new
        for number in 2...3 { harness.label(number, Node.workerLabel) }
        harness.expose("web")
        harness.expose("edge", ["loadBalancerIP": "192.168.0.2", "ports": [["port": 81]]])
        #expect(harness.messages("AddressUnavailable").joined().contains("label node machine-2"))
        #expect(harness.messages("NoEligibleNode").isEmpty)
        let label = "node.kubernetes.io/exclude-from-external-load-balancers"
        harness.label(1, label)
        #expect(harness.messages("NoEligibleNode").joined().contains("machine-1 \(label)-"))
    }

    @Test func `a pool gives each Service one address until it is exhausted`() {
        var harness = Self.cluster(["loadBalancer.addresses": "192.168.0.3,192.168.0.252/30"])
        harness.expose("a", ["loadBalancerIP": "192.168.0.253"])
        for name in ["b", "c", "d"] { harness.expose(name) }
        harness.expose("e", ["loadBalancerIP": "192.168.0.253"])
        harness.expose("f", ["loadBalancerIP": "192.0.2.1"])
        harness.lead()
        harness.settle()
        #expect(
            ["a", "b", "c", "d", "e", "f"].map { harness.addresses(of: $0) } == [
                ["192.168.0.253"], ["192.168.0.252"], ["192.168.0.254"], [], [], [],
            ])
        #expect(!harness.messages("PoolExhausted").isEmpty)
        let refusals = harness.messages("AddressUnavailable").joined()
        #expect(refusals.contains("in use by Service default/a") && refusals.contains("is not in"))
        harness.write(.delete(ControlHarness.service("b")))
        #expect(harness.addresses(of: "d") == ["192.168.0.252"])
    }

    private static var pooled: ControlHarness {
        cluster(["loadBalancer.addresses": "192.0.2.0/28"])
    }

    @Test(arguments: [
        "metallb.universe.tf/loadBalancerIPs", "metallb.io/loadBalancerIPs", "lbipam.cilium.io/ips",
        "kube-vip.io/loadbalancerIPs",
    ])
    func `an annotation chooses the address, but never takes it away`(name: String) {
        var harness = Self.pooled
        harness.expose("web", annotations: .object([name: "2001:db8::1, 192.0.2.9"]))
        #expect(harness.addresses(of: "web") == ["192.0.2.9"])
        let outside: JSON = ["annotations": .object([name: "198.51.100.1"])]
        harness.write(.patch(ControlHarness.service("web"), ["metadata": outside]))
        #expect(harness.addresses(of: "web") == ["192.0.2.9"])
        #expect(harness.messages("AddressUnavailable").first?.hasPrefix(name) == true)
    }

    @Test func `Services share an address if keys, ports and policies allow it`() {
        var harness = Self.pooled
        let key: JSON = ["metallb.universe.tf/allow-shared-ip": "dns"]
        func spec(_ port: JSON, _ transport: JSON = "TCP", policy: JSON = "Cluster") -> JSON {
            [
                "loadBalancerIP": "192.0.2.9", "externalTrafficPolicy": policy,
                "ports": [["port": port, "protocol": transport]],
            ]
        }
        harness.expose("tcp", spec(53), annotations: key)
        harness.expose("udp", spec(53, "UDP"), annotations: key)
        harness.expose("anywhere", annotations: key)
        harness.expose("same-port", spec(53, "UDP"), annotations: key)
        harness.expose("local", spec(54, policy: "Local"), annotations: key)
        harness.expose("stranger", spec(55))
        harness.lead()
        harness.settle()
        for name in ["tcp", "udp", "anywhere"] {
            #expect(harness.addresses(of: name) == ["192.0.2.9"])
        }
        #expect(["same-port", "local", "stranger"].flatMap(harness.addresses).isEmpty)
        #expect(harness.messages("AddressUnavailable").joined().contains("which has port 53/UDP"))
    }

    @Test func `externalIPs keep new Services from an address, and renumber none`() {
        var harness = Self.pooled
        harness.expose("old")
        harness.expose("other", ["type": "ClusterIP", "externalIPs": ["192.0.2.1", "192.0.2.2"]])
        harness.expose("new")
        #expect(["old", "new"].flatMap(harness.addresses) == ["192.0.2.1", "192.0.2.3"])
    }

    @Test func `Services created at once get different addresses`() {
        var harness = Self.cluster(["loadBalancer.addresses": "192.0.2.0/24"])
        harness.user { api in
            for number in 0..<200 { api.must(ControlHarness.exposure("s\(number)", [:])) }
        }
        harness.settle()
        #expect(Set((0..<200).flatMap { harness.addresses(of: "s\($0)") }).count == 200)
    }

    @Test func `a class, or the setting, leaves Services to another controller`() {
        var harness = Self.new
        harness.expose("theirs", ["loadBalancerClass": "example.com/other"])
        harness.expose("web")
        #expect(harness.addresses(of: "theirs").isEmpty && harness.addresses(of: "web") == Self.all)
        harness.write(.patch(ClusterSettings.key, ["data": ["loadBalancer.enabled": "false"]]))
        #expect(harness.addresses(of: "web").isEmpty)
        let status: JSON = ["status": ["loadBalancer": ["ingress": [["ip": "192.0.2.9"]]]]]
        harness.write(.patch(ControlHarness.service("web"), status, subresource: "status"))
        harness.run(for: .seconds(12))
        #expect(harness.addresses(of: "web") == ["192.0.2.9"])
        #expect(harness.messages("LoadBalancerDisabled").isEmpty)
    }

    @Test func `a node that encrypts is told of those that do not`() {
        var harness = ControlHarness.cluster()
        let endpoint = Base64.encode(Array(repeating: 7, count: 32)) + ":51871"
        #expect(harness.messages("UnencryptedPodTraffic").isEmpty)
        harness.annotate(1, Node.wireGuardAnnotation, endpoint)
        #expect(
            harness.messages("UnencryptedPodTraffic").first?.contains("machine-2, machine-3")
                == true)
    }
}

extension ControlHarness {
    fileprivate static func service(_ name: String) -> ObjectKey {
        ObjectKey(.services, namespace: "default", name: name)
    }

    fileprivate static func exposure(_ name: String, _ fields: JSON, _ annotations: JSON = [:])
        -> ObjectWrite
    {
        var spec: JSON = ["type": "LoadBalancer", "ports": [["port": 80, "targetPort": 80]]]
        for (field, value) in fields.object ?? [:] { spec[field] = value }
        let metadata: JSON = [
            "name": .string(name), "namespace": "default", "annotations": annotations,
        ]
        return .create(
            .services, ["apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec])
    }

    fileprivate mutating func write(_ write: ObjectWrite) {
        user { $0.must(write) }
        settle()
    }

    fileprivate mutating func expose(_ name: String, _ fields: JSON = [:], annotations: JSON = [:])
    {
        write(Self.exposure(name, fields, annotations))
    }

    fileprivate mutating func annotate(_ node: Int, _ name: String, _ value: String) {
        let annotations = JSON.object(JSONObject([(name, .string(value))]))
        let key = ObjectKey(.nodes, name: "machine-\(node)")
        write(.patch(key, ["metadata": ["annotations": annotations]]))
    }

    fileprivate mutating func label(_ node: Int, _ name: String) {
        let key = ObjectKey(.nodes, name: "machine-\(node)")
        write(.patch(key, ["metadata": ["labels": [name: "true"]]]))
    }

    fileprivate mutating func runPod(on node: String, ports: JSON) {
        let pod: JSON = [
            "apiVersion": "v1", "kind": "Pod",
            "metadata": ["name": "pod", "namespace": "default", "labels": ["app": "web"]],
            "spec": [
                "nodeName": .string(node),
                "containers": [["name": "c", "image": "i", "ports": ports]],
            ],
        ]
        write(.create(.pods, pod))
    }

    fileprivate func addresses(of name: String) -> [String] {
        let ingress = api[Self.service(name)]?["status"]?["loadBalancer"]?["ingress"]?.array
        return (ingress ?? []).compactMap { $0["ip"]?.string }
    }

    fileprivate func messages(_ reason: String) -> [String] {
        api.all(.events).filter { $0["reason"]?.string == reason }
            .compactMap { $0["message"]?.string }
    }
}
