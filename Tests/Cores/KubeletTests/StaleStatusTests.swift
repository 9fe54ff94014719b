import Base
import JSON
import Kubelet
import Objects
import Testing

/// A write from before a restart or a timeout can commit after the kubelet has read the Pod.
@Suite struct StaleStatusTests {
    private let world = World()

    private func status(afterUnseen status: JSON, of pod: JSON = makePod()) -> JSON? {
        world.run(for: .seconds(1))
        world.hasAPI = false
        world.apply(pod)
        world.run(for: .seconds(1))
        world.objects[Pod(pod).key]?["status"] = status
        world.hasAPI = true
        world.run(for: .seconds(10))
        return world.pod("web")?.status
    }

    @Test func staleAddressesAreReplaced() {
        let status = status(afterUnseen: [
            "podIPs": [["ip": "10.244.1.3"]], "hostIPs": [["ip": "10.0.0.9"]],
        ])
        #expect(status?["podIPs"] == [["ip": "10.244.1.5"]])
        #expect(status?["hostIPs"] == [["ip": "10.0.0.1"]])
    }

    @Test func aPodWithoutASandboxKeepsNoAddress() {
        let mounts: JSON = [["name": "data", "mountPath": "/data"]]
        let pod = makePod(spec: [
            "volumes": [["name": "data", "configMap": ["name": "missing"]]],
            "containers": [["name": "web", "image": "busybox", "volumeMounts": mounts]],
        ])
        let status = status(
            afterUnseen: ["podIP": "10.244.1.3", "podIPs": [["ip": "10.244.1.3"]]], of: pod)
        #expect(status?["phase"] == "Pending")
        #expect(status?["podIP"] == nil)
        #expect(status?["podIPs"] == nil)
    }

    @Test func staleConditionsGoAndThoseOfOtherWritersStay() throws {
        _ = status(afterUnseen: [
            "conditions": [
                ["type": "Ready", "status": "False", "reason": "ContainersNotReady"],
                ["type": "PodResizePending", "status": "True"],
                ["type": "example.com/gate", "status": "True"],
            ]
        ])
        let pod = try #require(world.pod("web"))
        #expect(pod.isReady)
        #expect(pod.condition("Ready")?.json["reason"] == nil)
        #expect(pod.condition("PodResizePending") == nil)
        #expect(pod.condition("example.com/gate") != nil)
    }

    @Test func aNodeLosesAnExternalIPThatIsNoLongerConfigured() {
        let key = ObjectKey(.nodes, name: "machine-1")
        let earlier = World { $0.externalAddress = "203.0.113.7" }
        earlier.run(for: .seconds(1))
        #expect(earlier.objects[key]?["status"]?["addresses"]?.array?.count == 3)
        world.objects[key] = earlier.objects[key]
        world.restartDaemon()
        world.run(for: .seconds(1))
        let addresses = world.objects[key]?["status"]?["addresses"]?.array
        #expect(addresses?.map { $0["type"] } == ["InternalIP", "Hostname"])
    }

    @Test(arguments: ["true", "false"])
    func anAnnotationKeepsPatchedInAddresses(value: String) {
        let key = ObjectKey(.nodes, name: "machine-1")
        let name: JSON = ["type": "ExternalDNS", "address": "node.example.com"]
        world.run(for: .seconds(1))
        world.objects[key]?["status"]?["addresses"] = [name]
        world.objects[key]?["metadata"]?["annotations"]?["podmesh.io/keep-addresses"] =
            .string(value)
        world.restartDaemon()
        world.run(for: .seconds(1))
        let node = Node(world.objects[key] ?? [:])
        #expect(node.internalAddress == "10.0.0.1")
        #expect(node.json["status"]?["addresses"]?.array?.contains(name) == (value == "true"))
    }
}
