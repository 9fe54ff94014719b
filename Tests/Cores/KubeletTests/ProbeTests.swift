import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct ProbeTests {
    private func pod(_ fields: JSON) -> JSON {
        var container: JSON = ["name": "web", "image": "busybox"]
        for (name, value) in fields.object ?? [:] { container[name] = value }
        return makePod(spec: ["containers": [container]])
    }

    @Test func readinessFollowsItsProbe() {
        let world = World()
        world.runtime.httpStatus = 503
        let get: JSON = ["path": "/ready", "port": 8_080]
        world.apply(pod(["readinessProbe": ["httpGet": get, "periodSeconds": 2]]))
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.isReady == false)
        #expect(world.status(of: "web", in: "web")?["started"] == true)
        #expect(world.runtime.trace.contains("http 10.244.1.5:8080/ready"))
        world.runtime.httpStatus = 200
        world.run(for: .seconds(3))
        #expect(world.pod("web")?.isReady == true)
        let counts = world.core.probeCounts.first
        #expect(counts?.kind == "Readiness")
        #expect((counts?.3.successful ?? 0) > 0)
        #expect((counts?.3.failed ?? 0) > 0)
        let text = "Readiness probe failed: HTTP probe failed with statuscode: 503"
        #expect(world.events.contains { $0 == ("Unhealthy", text) })
    }

    @Test func aContainerWhoseLivenessProbeFailsThriceIsRestarted() {
        let world = World()
        world.runtime.execExitCodes["check"] = 1
        world.apply(
            pod(["livenessProbe": ["exec": ["command": ["check"]], "periodSeconds": 5]]))
        // It is never told as ended, since it runs again.
        for _ in 0..<6_000 {
            world.run(for: .milliseconds(2))
            #expect(world.status(of: "web", in: "web")?["state"]?["terminated"] == nil)
        }
        #expect(world.runtime.trace.contains("stop web 30"))
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 1)
        #expect(
            world.events.contains {
                $0 == ("Killing", "Container web failed liveness probe, will be restarted")
            })
    }

    @Test func `liveness failures count only while the runtime responds`() {
        let world = World()
        let probe: JSON = ["httpGet": ["port": 8_080], "periodSeconds": 2]
        world.runtime.httpStatus = 200
        world.apply(pod(["livenessProbe": probe, "readinessProbe": probe]))
        world.run(for: .seconds(5))
        world.send(.runtimeReady(false, message: "container runtime is down"))
        world.runtime.httpStatus = 503
        world.run(for: .seconds(20))
        #expect(!world.runtime.trace.contains("stop web 30"))
        #expect(world.pod("web")?.isReady == false)
        world.send(.runtimeReady(true, message: ""))
        world.run(for: .seconds(8))
        #expect(world.runtime.trace.contains("stop web 30"))
    }

    @Test func whatAProbeEndedRunsAgainThoughItEndsWell() {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .milliseconds(2_015))
        world.runtime.execExitCodes["check"] = 1
        var pod = pod([
            "livenessProbe": [
                "exec": ["command": ["check"]], "periodSeconds": 2, "failureThreshold": 2,
            ]
        ])
        pod["spec"]?["restartPolicy"] = "OnFailure"
        world.apply(pod)
        world.run(for: .seconds(3))
        #expect(world.runtime.trace.contains("exit web 0"))
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 1)
    }

    @Test func aProbesCommandKnowsTheVariablesInTheContainersSpec() {
        let world = World()
        world.apply(
            pod([
                "env": [["name": "PORT", "value": "80"]],
                "livenessProbe": [
                    "exec": ["command": ["check", "$(PORT)", "$(date)", "$$(PORT)"]]
                ],
            ]))
        world.run(for: .seconds(2))
        #expect(world.runtime.trace.contains("exec web check 80 $(date) $(PORT)"))
    }

    @Test func aStartupProbeSilencesTheOthersUntilItPasses() {
        let world = World()
        world.runtime.execExitCodes["slow"] = 1
        world.apply(
            pod([
                "startupProbe": [
                    "exec": ["command": ["slow"]], "periodSeconds": 1, "failureThreshold": 30,
                ],
                "livenessProbe": ["exec": ["command": ["alive"]], "periodSeconds": 1],
            ]))
        world.run(for: .seconds(5))
        #expect(!world.runtime.trace.contains("exec web alive"))
        #expect(world.status(of: "web", in: "web")?["started"] == false)
        world.runtime.execExitCodes["slow"] = 0
        world.run(for: .seconds(2))
        #expect(world.runtime.trace.contains("exec web alive"))
        #expect(world.status(of: "web", in: "web")?["started"] == true)
    }
}

@Suite struct NodeTests {
    private let key = ObjectKey(.nodes, name: "machine-1")

    @Test func theNodeIsMadeReadyAsSoonAsItHasItsRange() {
        let world = World()
        world.run(for: .seconds(1))
        let node = world.objects[key].map(Node.init)
        #expect(node?.condition("Ready")?.reason == "KubeletReady")
        #expect(node?.condition("Ready")?.message == "kubelet is posting ready status")
        #expect(node?.metadata.labels["kubernetes.io/hostname"] == "machine-1")
        #expect(node?.internalAddress == "10.0.0.1")
        let status = node?.json["status"]
        #expect(status?["capacity"]?["cpu"] == "2")
        #expect(status?["capacity"]?["memory"] == "8388608Ki")
        #expect(status?["allocatable"]?["memory"] == "8286208Ki")
        #expect(status?["capacity"]?["pods"] == "110")
        #expect(status?["nodeInfo"]?["kubeletVersion"] == "v1.36.0+podmesh")
        #expect(status?["nodeInfo"]?["kubeProxyVersion"] == "")
        #expect(status?["declaredFeatures"]?[1] == "RestartAllContainersOnContainerExits")
        #expect(status?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"] == 10_250)
    }

    @Test func `the Node tells of its swap space and of being cordoned`() {
        let world = World()
        var facts = MachineFacts(
            cpuMilli: 2_000, memoryBytes: 8 << 30, ephemeralStorageBytes: 100 << 30)
        facts.swapBytes = 1 << 30
        world.send(.machine(facts))
        world.run(for: .seconds(2))
        var node = world.objects[key] ?? [:]
        #expect(node["status"]?["nodeInfo"]?["swap"]?["capacity"] == .integer(1 << 30))
        for isCordoned in [true, false] {
            node["spec"]?["unschedulable"] = .bool(isCordoned)
            world.replaceNode(node)
            world.run(for: .seconds(1))
        }
        let told = world.events.map(\.message).filter { $0.contains("Schedulable") }
        #expect(
            told == ["NodeNotSchedulable", "NodeSchedulable"].map {
                "Node machine-1 status is now: \($0)"
            })
    }

    @Test func `what an administrator advertises can be asked for, up to its end`() {
        let world = World()
        let device = "example.com/dongle"
        func advertise(_ amount: JSON?) -> JSON? {
            world.run(for: .minutes(1))
            var node = world.objects[key] ?? [:]
            node["status"]?["capacity"]?[device] = amount
            world.replaceNode(node)
            world.run(for: .minutes(1))
            return world.objects[key]?["status"]?["allocatable"]?[device]
        }
        #expect(advertise("4") == "4")
        for (name, count) in [("few", "3"), ("many", "2")] {
            let container: JSON = [
                "name": "web", "image": "busybox",
                "resources": ["limits": .object(JSONObject([(device, .string(count))]))],
            ]
            world.apply(makePod(name, spec: ["containers": [container]]))
        }
        world.run(for: .seconds(1))
        #expect(world.pod("few")?.isReady == true)
        #expect(world.pod("many")?.status["reason"] == "OutOfexample.com/dongle")
        #expect(advertise(nil) == nil)
    }

    @Test func `the Node lists the images that it has`() {
        let world = World()
        world.run(for: .seconds(5))
        let images = world.objects[key].map(Node.init)?.json["status"]?["images"]
        #expect(images?.array?.count == 1)
        #expect(images?[0]?["names"] == ["docker.io/library/busybox@sha256:1", "busybox"])
    }

    @Test func anIdleNodeIsWrittenOnlyEveryFiveMinutes() {
        let world = World()
        world.run(for: .seconds(2))
        let before = world.nodeWrites
        world.run(for: .minutes(11))
        #expect(world.nodeWrites - before == 2)
    }

    @Test(arguments: [false, true])
    func aRuntimeThatGoesAwayMakesTheNodeNotReady(isDaemonNew: Bool) {
        let world = World()
        world.run(for: .seconds(2))
        if isDaemonNew { world.restartDaemon(hasRuntime: false) }
        world.send(.runtimeReady(false, message: "container runtime is down"))
        world.run(for: .seconds(29))
        #expect(world.objects[key].map(Node.init)?.isReady == true, "its Pods run on")
        world.run(for: .seconds(2))
        let ready = world.objects[key].map(Node.init)?.condition("Ready")
        #expect(ready?.status == "False")
        #expect(ready?.reason == "KubeletNotReady")
        #expect(ready?.message == "container runtime is down")
    }

    @Test func whatAnotherWriterSaidOfAReturnedNodeIsPutRight() {
        let world = World()
        world.run(for: .seconds(2))
        var node = world.objects[key] ?? [:]
        node["status"]?["conditions"] = [["type": "Ready", "status": "Unknown"]]
        world.replaceNode(node)
        world.run(for: .seconds(1))
        #expect(world.objects[key].map(Node.init)?.isReady == true)
    }

    @Test func aMachineThatReturnsSaysNothingUntilItsNetworkIsThere() {
        let world = World()
        world.run(for: .seconds(2))
        world.objects[key]?["status"]?["conditions"] = [["type": "Ready", "status": "Unknown"]]
        world.nodeReadiness = []
        world.restartDaemon()
        world.run(for: .seconds(2))
        #expect(world.nodeReadiness == ["True"])
    }

    @Test func aPodBeyondTheLimitIsRejected() {
        let world = World { $0.limits.podsMax = 1 }
        world.apply(makePod("first"))
        world.apply(makePod("second"))
        world.run(for: .seconds(2))
        #expect(world.pod("first")?.isReady == true)
        #expect(world.pod("second")?.phase == "Failed")
        #expect(world.pod("second")?.status["reason"] == "OutOfpods")
    }
}
