import Base
import JSON
import Kubelet
import Objects
import Testing

/// Pods that somebody bound to the machine although they do not fit.
@Suite struct AdmissionTests {
    private func pod(
        _ name: String, cpu: String, port: Int64? = nil, priority: Int64 = 0
    ) -> JSON {
        var container: JSON = [
            "name": "main", "image": "busybox",
            "resources": ["requests": ["cpu": .string(cpu)]],
        ]
        if let port {
            container["ports"] = [["containerPort": .integer(port), "hostPort": .integer(port)]]
        }
        return makePod(
            name, spec: ["containers": [container], "priority": .integer(priority)])
    }

    @Test func aPodThatAsksForMoreThanIsLeftIsRejected() {
        let world = World()
        world.apply(pod("first", cpu: "1500m"))
        world.run(for: .seconds(1))
        world.apply(pod("second", cpu: "600m"))
        world.run(for: .seconds(1))
        #expect(world.pod("second")?.phase == "Failed")
        #expect(world.pod("second")?.status["reason"] == "OutOfcpu")
        let message = "Node didn't have enough resource: cpu, requested: 600, used: 1500, "
            + "capacity: 2000"
        #expect(
            world.pod("second")?.status["message"] == .string("Pod was rejected: \(message)"))
        #expect(world.events.contains { $0 == ("OutOfcpu", message) })
        world.delete("first")
        world.run(for: .seconds(2))
        world.apply(pod("third", cpu: "600m"))
        world.run(for: .seconds(1))
        #expect(world.pod("third")?.isReady == true)
    }

    @Test(arguments: [false, true])
    func `a Pod gets the resources of a victim whose sandbox is still there`(isForced: Bool) {
        let world = World()
        world.sandboxStopLatency = .seconds(3)
        world.apply(pod("victim", cpu: "1500m"))
        world.run(for: .seconds(1))
        if isForced { world.forceDelete("victim") } else { world.delete("victim") }
        world.run(for: .seconds(1))
        #expect(world.pod("victim")?.isFinished ?? true)
        world.apply(pod("preemptor", cpu: "1500m"))
        world.run(for: .seconds(1))
        #expect(world.pod("preemptor")?.isReady == true)
    }

    @Test(arguments: [false, true])
    func `a Pod waits for the host port of a victim`(isForced: Bool) {
        let world = World()
        world.sandboxStopLatency = .seconds(3)
        world.apply(pod("victim", cpu: "100m", port: 80))
        world.run(for: .seconds(1))
        if isForced { world.forceDelete("victim") } else { world.delete("victim") }
        world.run(for: .seconds(1))
        world.apply(pod("preemptor", cpu: "100m", port: 80))
        world.run(for: .seconds(1))
        #expect(world.pod("preemptor")?.phase == "Pending")
        #expect(world.sandboxes.count == 1)
        world.run(for: .seconds(2))
        #expect(world.pod("preemptor")?.isReady == true)
    }

    @Test func theLargestAmountThereIsIsTooMuch() {
        let world = World()
        world.apply(pod("first", cpu: "100m"))
        world.run(for: .seconds(1))
        world.apply(pod("second", cpu: "10P"))
        world.run(for: .seconds(1))
        #expect(world.pod("second")?.status["reason"] == "OutOfcpu")
    }

    /// They were bound to the machine and deleted while its daemon was away.
    @Test func aThousandPodsThatAskedForAllThereIsAreAddedUp() {
        let world = World(hasAPI: false) { $0.limits.podsMax = 2_000 }
        // Until the machine is known, nothing is rejected.
        world.restartDaemon(hasRuntime: false)
        world.send(.runtimeReady(true, message: "container runtime network not ready"))
        for number in 0...1_100 {
            let memory: JSON = number == 1_100 ? "1Gi" : "8E"
            let container: JSON = [
                "name": "main", "image": "busybox", "resources": ["requests": ["memory": memory]],
            ]
            let pod = makePod("p\(10_000 + number)", spec: ["containers": [container]])
            guard number == 1_100 else {
                world.objects[Pod(pod).key] = pod
                continue
            }
            world.tellPods()
            world.run(for: .milliseconds(20))
            world.send(.machine(world.machine))
            world.apply(pod)
        }
        world.run(for: .milliseconds(20))
        #expect(world.pod("p11100")?.status["reason"] == "OutOfmemory")
    }

    @Test(arguments: [256, 257, 5_000])
    func aPodOfThousandsOfContainersIsRejected(count: Int) {
        let world = World()
        let containers = (0..<count).map { number -> JSON in
            ["name": .string("c\(number)"), "image": "busybox"]
        }
        world.apply(makePod(spec: ["containers": .array(containers)]))
        world.run(for: .milliseconds(100))
        let reason = world.pod("web")?.status["reason"]
        #expect((reason == "UnexpectedAdmissionError") == (count > 256))
    }

    @Test func theStatusOfARejectedPodSaysNothingButThat() {
        let world = World()
        world.run(for: .seconds(1))
        var pod = pod("web", cpu: "3")
        pod["status"] = ["conditions": [["type": "PodScheduled", "status": "True"]]]
        world.apply(pod)
        world.run(for: .seconds(1))
        let status = world.pod("web")?.status
        #expect(
            Set(status?.object?.names ?? []) == [
                "observedGeneration", "phase", "reason", "message", "startTime", "qosClass",
                "conditions",
            ])
        #expect(status?["conditions"] == [])
    }

    @Test(arguments: [
        (
            ["os": ["name": "windows"]], [:], "PodOSNotSupported",
            "Failed to admit pod as the OS field doesn't match node OS"
        ),
        (["os": ["name": "linux"]], ["kubernetes.io/os": "linux"], nil, ""),
        (
            [:], ["kubernetes.io/os": "windows"], "PodOSSelectorNodeLabelDoesNotMatch",
            "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label"
        ),
        (
            ["nodeSelector": ["kubernetes.io/hostname": "machine-2"]], [:], "NodeAffinity",
            "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector"
        ),
        (["nodeSelector": ["kubernetes.io/hostname": "machine-1"]], [:], nil, ""),
    ] as [(JSON, JSON, String?, String)])
    func aPodThatIsForOtherMachinesIsRejected(
        spec: JSON, labels: JSON, reason: String?, message: String
    ) {
        let world = World()
        world.run(for: .seconds(1))
        var pod = makePod(spec: spec)
        pod["metadata"]?["labels"] = labels
        world.apply(pod)
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.status["reason"]?.string == reason)
        guard reason != nil else { return }
        #expect(
            world.pod("web")?.status["message"] == .string("Pod was rejected: \(message)"))
    }

    @Test(arguments: [("NoExecute", false), ("NoSchedule", true)])
    func aTaintThatEndsPodsKeepsThemOut(effect: String, isTaken: Bool) {
        let world = World()
        world.run(for: .seconds(1))
        var node = world.objects[ObjectKey(.nodes, name: "machine-1")] ?? [:]
        node["spec"]?["taints"] = [["key": "broken", "effect": .string(effect)]]
        world.replaceNode(node)
        world.apply(makePod())
        world.apply(makePod("other", spec: ["tolerations": [["operator": "Exists"]]]))
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.isReady == isTaken)
        #expect((world.pod("web")?.status["reason"] == "TaintToleration") != isTaken)
        #expect(world.pod("other")?.isReady == true)
    }

    @Test func aPodThatAsksForMoreDiskThanThereIsIsRejected() {
        let world = World()
        let container: JSON = [
            "name": "main", "image": "busybox",
            "resources": ["requests": ["ephemeral-storage": "95Gi"]],
        ]
        world.apply(makePod(spec: ["containers": [container]]))
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.status["reason"] == "OutOfephemeral-storage")
    }

    @Test func aCriticalPodTakesThePlaceOfAsFewOthersAsCanBe() {
        let world = World()
        world.apply(pod("large", cpu: "1200m"))
        world.apply(pod("small", cpu: "500m"))
        world.apply(pod("system", cpu: "200m", priority: 2_000_000_000))
        world.run(for: .seconds(1))
        world.runtime.behaviours["main"] = .init(ignoresTerm: true)
        world.apply(pod("urgent", cpu: "400m", priority: 2_000_000_000))
        world.run(for: .seconds(29))
        #expect(world.pod("urgent")?.phase == "Pending", "the other one still runs")
        #expect(world.pod("small")?.status["reason"] == nil)
        #expect(world.pod("small")?.condition("DisruptionTarget") == nil)
        world.run(for: .seconds(2))
        #expect(world.pod("urgent")?.isReady == true)
        #expect(world.pod("large")?.isReady == true)
        #expect(world.pod("system")?.isReady == true)
        let victim = world.pod("small")
        #expect(victim?.phase == "Failed")
        #expect(victim?.status["reason"] == "Preempting")
        #expect(victim?.status["message"] == "Preempted in order to admit critical pod")
        #expect(victim?.condition("DisruptionTarget")?.isTrue == true)
        world.apply(pod("huge", cpu: "3", priority: 2_000_000_000))
        world.run(for: .seconds(2))
        #expect(world.pod("huge")?.status["reason"] == "UnexpectedAdmissionError")
        #expect(world.pod("large")?.isReady == true)
    }

    @Test(arguments: [
        ["overhead": ["cpu": "3"]],
        [
            "initContainers": [
                ["name": "a", "image": "busybox", "resources": ["requests": ["cpu": "3"]]]
            ]
        ],
    ] as [JSON])
    func aPodCountsAsItDoesForTheScheduler(spec: JSON) {
        let world = World()
        world.apply(makePod(spec: spec))
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.status["reason"] == "OutOfcpu")
    }

    @Test(arguments: [
        ("", "127.0.0.1", false), ("127.0.0.1", "0.0.0.0", false), ("", "", false),
        ("127.0.0.1", "10.0.0.1", true),
    ])
    func aPortOnAllAddressesLeavesNoneToOthers(first: String, second: String, isTaken: Bool) {
        let world = World()
        for (name, address) in [("first", first), ("second", second)] {
            let port: JSON = [
                "containerPort": 80, "hostPort": 8_080, "hostIP": .string(address),
            ]
            let sidecar: JSON = [
                "name": "side", "image": "busybox", "restartPolicy": "Always", "ports": [port],
            ]
            world.apply(makePod(name, spec: ["initContainers": [sidecar]]))
        }
        world.run(for: .seconds(2))
        #expect(world.pod("first")?.isReady == true)
        #expect(world.pod("second")?.isReady == isTaken)
        #expect((world.pod("second")?.status["reason"] == "NodePorts") != isTaken)
    }

    @Test func aPortOfTheMachineIsGivenOnce() {
        let world = World()
        world.apply(pod("first", cpu: "1m", port: 80))
        world.apply(pod("second", cpu: "1m", port: 80))
        world.apply(pod("third", cpu: "1m", port: 81))
        world.run(for: .seconds(1))
        #expect(world.pod("first")?.isReady == true)
        #expect(world.pod("second")?.status["reason"] == "NodePorts")
        #expect(world.pod("third")?.isReady == true)
    }

    @Test func whatRunsIsNotRejectedWhenTheDaemonComesBack() {
        let world = World()
        world.apply(pod("first", cpu: "2"))
        world.run(for: .seconds(1))
        world.restartDaemon()
        world.run(for: .seconds(2))
        #expect(world.pod("first")?.isReady == true)
        world.cutPower()
        world.run(for: .seconds(20))
        #expect(world.pod("first")?.isReady == true)
    }

    @Test func aWishThatWaitedStillWaitsAfterARestart() {
        let world = World()
        world.apply(pod("first", cpu: "100m"))
        world.run(for: .seconds(1))
        var wish = world.objects[ObjectKey(.pods, namespace: "default", name: "first")] ?? [:]
        var container = wish["spec"]?["containers"]?[0] ?? [:]
        container["resources"] = ["requests": ["cpu": "3"]]
        wish["spec"]?["containers"] = [container]
        world.apply(wish)
        world.run(for: .seconds(1))
        world.restartDaemon()
        world.run(for: .seconds(2))
        #expect(world.pod("first")?.condition("PodResizePending")?.reason == "Infeasible")
        #expect(world.status(of: "main", in: "first")?["allocatedResources"] == ["cpu": "100m"])
    }

    @Test func theNodesEventsTellOfPressure() {
        let world = World()
        world.run(for: .seconds(2))
        #expect(world.events.contains { $0.reason == "NodeHasSufficientMemory" })
        world.runtime.statistics.memory.capacityBytes = 8 << 30
        world.runtime.statistics.memory.availableBytes = 1 << 20
        world.run(for: .seconds(12))
        #expect(
            world.events.contains {
                $0 == ("EvictionThresholdMet", "Attempting to reclaim memory")
            })
        #expect(
            world.events.contains {
                $0.message == "Node machine-1 status is now: NodeHasInsufficientMemory"
            })
    }
}
