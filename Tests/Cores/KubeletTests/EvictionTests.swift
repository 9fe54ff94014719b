import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct EvictionTests {
    private let mebibyte: Int64 = 1_024 * 1_024

    /// A Pod that asks for memory, at a priority.
    private func pod(_ name: String, request: String? = nil, priority: Int64 = 0) -> JSON {
        var container: JSON = ["name": "main", "image": "busybox"]
        if let request { container["resources"] = ["requests": ["memory": .string(request)]] }
        return makePod(
            name, spec: ["containers": [container], "priority": .integer(priority)])
    }

    private func use(_ world: World, _ uses: [String: Int64]) {
        for (name, bytes) in uses {
            world.runtime.statistics.pods["uid-\(name)"] = [
                "main": ContainerStatistics(
                    cpuNanoseconds: 0, workingSetBytes: bytes, writtenBytes: 0)
            ]
        }
    }

    private func shortenMemory(_ world: World, to mebibytes: Int64) {
        world.runtime.statistics.memory.capacityBytes = 8 << 30
        world.runtime.statistics.memory.availableBytes = mebibytes * mebibyte
    }

    private func node(_ world: World) -> Node? {
        world.objects[ObjectKey(.nodes, name: "machine-1")].map(Node.init)
    }

    @Test func underMemoryPressureThePodFurthestAboveItsRequestGoesAndTheNodeSaysSo() {
        let world = World()
        world.apply(pod("modest", request: "200Mi"))
        world.apply(pod("greedy", request: "100Mi"))
        world.apply(pod("greedier"))
        use(
            world,
            ["modest": 150 * mebibyte, "greedy": 300 * mebibyte, "greedier": 250 * mebibyte])
        shortenMemory(world, to: 500)
        world.run(for: .seconds(15))
        #expect(node(world)?.condition("MemoryPressure")?.isTrue == false)
        shortenMemory(world, to: 50)
        world.run(for: .seconds(9))
        let evicted = world.pod("greedier")
        #expect(evicted?.phase == "Failed")
        #expect(evicted?.status["reason"] == "Evicted")
        let message = "The node was low on resource: memory. Threshold quantity: 100Mi, "
            + "available: 50Mi. Container main was using 250Mi, request is 0, "
            + "has larger consumption of memory. "
        #expect(evicted?.status["message"] == .string(message))
        #expect(evicted?.condition("DisruptionTarget")?.isTrue == true)
        #expect(evicted?.condition("DisruptionTarget")?.reason == "TerminationByKubelet")
        #expect(world.events.contains { $0 == ("Evicted", message) })
        let event = world.eventDocuments.first { $0["reason"] == "Evicted" }
        #expect(
            event?["metadata"]?["annotations"] == [
                "offending_containers": "main", "offending_containers_usage": "250Mi",
                "starved_resource": "memory",
            ])
        #expect(world.pod("greedy")?.phase == "Running", "one at a time")
        let condition = node(world)?.condition("MemoryPressure")
        #expect(condition?.isTrue == true)
        #expect(condition?.reason == "KubeletHasInsufficientMemory")
        shortenMemory(world, to: 500)
        world.run(for: .minutes(1))
        #expect(world.pod("greedy")?.phase == "Running")
        #expect(node(world)?.condition("MemoryPressure")?.isTrue == true, "for five minutes")
        world.run(for: .minutes(5))
        #expect(node(world)?.condition("MemoryPressure")?.isTrue == false)
    }

    /// What a runtime tells when its own sums went below zero.
    @Test func usesBeyondAllNumbersAreAddedUp() {
        let world = World()
        let limits: JSON = ["limits": ["ephemeral-storage": "1Gi"]]
        let containers = ["a", "b"].map { name -> JSON in
            ["name": .string(name), "image": "busybox", "resources": limits]
        }
        world.apply(makePod(spec: ["containers": .array(containers)]))
        world.run(for: .seconds(2))
        let use = ContainerStatistics(
            cpuNanoseconds: 0, workingSetBytes: .max, writtenBytes: .max)
        world.runtime.statistics.pods["uid-web"] = ["a": use, "b": use]
        world.run(for: .seconds(15))
        #expect(world.pod("web")?.status["reason"] == "Evicted")
    }

    @Test func whatThePodAsksForAsAWholeCountsAsItsRequest() {
        let world = World()
        var whole = pod("whole")
        whole["spec"]?["resources"] = ["requests": ["memory": "500Mi"]]
        world.apply(whole)
        world.apply(pod("greedy", request: "100M"))
        use(world, ["whole": 400 * mebibyte, "greedy": 200 * mebibyte])
        world.run(for: .seconds(2))
        shortenMemory(world, to: 50)
        world.run(for: .seconds(10))
        #expect(world.pod("whole")?.phase == "Running")
        let message = world.pod("greedy")?.status["message"]?.string
        #expect(message?.contains("was using 200Mi, request is 100M, ") == true)
    }

    @Test func theLessImportantGoesFirstAndTheSystemsOwnNever() {
        let world = World()
        world.apply(pod("high", priority: 1_000))
        world.apply(pod("low", priority: 10))
        world.apply(pod("system", priority: 2_000_000_000))
        use(world, ["high": 900 * mebibyte, "low": mebibyte, "system": 2_000 * mebibyte])
        world.run(for: .seconds(2))
        shortenMemory(world, to: 10)
        world.run(for: .seconds(10))
        #expect(world.pod("low")?.phase == "Failed")
        #expect(world.pod("high")?.phase == "Running")
        world.run(for: .seconds(10))
        #expect(world.pod("high")?.phase == "Failed")
        world.run(for: .seconds(30))
        #expect(world.pod("system")?.phase == "Running")
    }

    @Test func aMachineUnderPressureTakesNoPodsThatMaySufferFromIt() {
        let world = World()
        world.run(for: .seconds(1))
        shortenMemory(world, to: 10)
        world.run(for: .seconds(15))
        world.apply(pod("idle"))
        world.apply(pod("asking", request: "1Mi"))
        world.apply(pod("system", priority: 2_000_000_000))
        world.run(for: .seconds(2))
        #expect(world.pod("idle")?.phase == "Failed")
        #expect(world.pod("idle")?.status["reason"] == "Evicted")
        #expect(
            world.pod("idle")?.status["message"]
                == "Pod was rejected: The node had condition: [MemoryPressure]. ")
        #expect(world.pod("asking")?.phase == "Running")
        #expect(world.pod("system")?.phase == "Running")
    }

    @Test(arguments: [0, 2_000_000_000] as [Int64])
    func aVolumeBeyondItsSizeLimitCostsThePodItsPlaceUnlessItIsTheSystems(priority: Int64) {
        let world = World()
        world.apply(
            makePod(spec: [
                "priority": .integer(priority),
                "volumes": [["name": "cache", "emptyDir": ["sizeLimit": "1M"]]],
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "volumeMounts": [["name": "cache", "mountPath": "/cache"]],
                    ]
                ],
            ]))
        let folder = "/var/lib/podmesh/pods/uid-web/volumes/kubernetes.io~empty-dir/cache"
        world.runtime.statistics.folders[folder] = 1_000_000
        world.run(for: .seconds(15))
        #expect(world.pod("web")?.phase == "Running")
        world.runtime.statistics.folders[folder] = 1_000_001
        world.run(for: .seconds(15))
        guard priority == 0 else {
            #expect(world.pod("web")?.phase == "Running")
            return
        }
        #expect(world.pod("web")?.phase == "Failed")
        #expect(
            world.pod("web")?.status["message"]
                == "Usage of EmptyDir volume \"cache\" exceeds the limit \"1M\". ")
        #expect(world.pod("web")?.condition("DisruptionTarget") == nil)
        // Only so there is room again.
        #expect(world.runtime.removed == ["/var/lib/podmesh/pods/uid-web"])
        #expect(world.runtime.sandboxes.isEmpty)
        #expect(world.runtime.containers.isEmpty)
    }

    @Test func aContainerBeyondItsStorageLimitCostsThePodItsPlace() {
        let world = World()
        let limit: JSON = ["limits": ["ephemeral-storage": "2Mi"]]
        world.apply(
            makePod(spec: [
                "containers": [
                    ["name": "main", "image": "busybox", "resources": limit],
                    [
                        "name": "side", "image": "busybox",
                        "resources": ["limits": ["ephemeral-storage": "5Mi"]],
                    ],
                ]
            ]))
        world.runtime.statistics.pods["uid-web"] = ["main": written(3 * mebibyte)]
        world.run(for: .seconds(15))
        #expect(
            world.pod("web")?.status["message"]
                == "Container main exceeded its local ephemeral storage limit \"2Mi\". ")
    }

    private func written(_ bytes: Int64, inodes: Int64 = 0) -> ContainerStatistics {
        var result = ContainerStatistics(
            cpuNanoseconds: 0, workingSetBytes: 0, writtenBytes: bytes)
        result.writtenInodes = inodes
        return result
    }

    /// A Pod that mounts an emptyDir, and where that is.
    private func podWithFolder(
        _ name: String, medium: String = "", limit: JSON? = nil
    ) -> (pod: JSON, folder: String) {
        var container: JSON = [
            "name": "main", "image": "busybox",
            "volumeMounts": [["name": "cache", "mountPath": "/cache"]],
        ]
        if let limit { container["resources"] = ["limits": ["ephemeral-storage": limit]] }
        let pod = makePod(
            name,
            spec: [
                "containers": [container, ["name": "side", "image": "busybox"]],
                "volumes": [["name": "cache", "emptyDir": ["medium": .string(medium)]]],
            ])
        let folder = "/var/lib/podmesh/pods/uid-\(name)/volumes/kubernetes.io~empty-dir/cache"
        return (pod, folder)
    }

    @Test(arguments: ["", "Memory"])
    func containersWithoutALimitShareThatOfTheOthersOnTheDisk(medium: String) {
        let world = World()
        let (pod, folder) = podWithFolder("web", medium: medium, limit: "2Mi")
        world.apply(pod)
        world.runtime.statistics.folders[folder] = 2 * mebibyte
        world.runtime.statistics.pods["uid-web"] = ["side": written(mebibyte)]
        world.run(for: .seconds(15))
        let message = "Pod ephemeral local storage usage exceeds the total limit of containers "
            + "2Mi. "
        #expect(
            world.pod("web")?.status["message"] == (medium == "Memory" ? nil : .string(message)))
    }

    @Test(arguments: [false, true])
    func whoTakesMostOfAFullDiskGoesFirst(isShortOfInodes: Bool) {
        let world = World()
        let (large, folder) = podWithFolder("large")
        world.apply(podWithFolder("a").pod)
        world.apply(large)
        world.apply(podWithFolder("small").pod)
        world.runtime.statistics.pods["uid-a"] = ["main": written(mebibyte, inodes: 10)]
        world.runtime.statistics.folders[folder] = 5 * mebibyte
        world.runtime.statistics.inodes[folder] = 50
        world.run(for: .seconds(15))
        if isShortOfInodes {
            world.runtime.statistics.nodeFileSystem.inodes = 1_000
        } else {
            world.runtime.statistics.nodeFileSystem.capacityBytes = 100_000
        }
        world.run(for: .seconds(25))
        #expect(world.pod("large")?.phase == "Failed")
        #expect(world.pod("a")?.phase == "Running")
        #expect(world.measured.contains(folder), "although nothing limits it")
        world.run(for: .seconds(10))
        #expect(world.pod("a")?.phase == "Failed")
        #expect(world.pod("small")?.phase == "Running")
    }

    @Test func whoHasMostProcessesGoesFirst() {
        let world = World()
        for name in ["a", "b", "c"] { world.apply(pod(name)) }
        world.runtime.statistics.podProcesses = ["uid-a": 10, "uid-b": 900, "uid-c": 20]
        world.runtime.statistics.processesMax = 1_000
        world.runtime.statistics.processes = 990
        world.run(for: .seconds(5))
        #expect(["a", "b", "c"].filter { world.pod($0)?.phase == "Failed" } == ["b"])
    }

    @Test func aShortageOfProcessesIsAPressureToo() {
        let world = World()
        world.apply(pod("web"))
        world.runtime.statistics.processesMax = 1_000
        world.runtime.statistics.processes = 990
        world.run(for: .seconds(15))
        #expect(node(world)?.condition("PIDPressure")?.reason == "KubeletHasInsufficientPID")
        #expect(world.pod("web")?.phase == "Failed")
    }

    private func fill(_ world: World, percentFree: Int64) {
        for path in [\MachineStatistics.nodeFileSystem, \MachineStatistics.imageFileSystem] {
            world.runtime.statistics[keyPath: path].capacityBytes = 100_000
            world.runtime.statistics[keyPath: path].availableBytes = percentFree * 1_000
        }
    }

    @Test func whatPodsThatHaveEndedLeaveGoesBeforeAnyPodPays() {
        let world = World()
        world.runtime.images = ["busybox", "batch"]
        world.runtime.behaviours["job"] = .init(runsFor: .seconds(1))
        world.apply(pod("web"))
        world.apply(
            makePod(
                "job",
                spec: [
                    "restartPolicy": "Never", "containers": [["name": "job", "image": "batch"]],
                ]))
        fill(world, percentFree: 50)
        world.run(for: .minutes(3))
        #expect(world.runtime.containers.count == 2)
        fill(world, percentFree: 5)
        world.run(for: .seconds(24))
        #expect(world.runtime.containers.count == 1)
        #expect(world.runtime.images == ["busybox"])
        #expect(world.pod("web")?.phase == "Running")
        #expect(world.pod("job")?.phase == "Succeeded")
        world.run(for: .seconds(30))
        #expect(world.pod("web")?.phase == "Failed")
    }

    @Test func aFullDiskIsMadeRoomOnFromIdleImagesBeforeAnyPodPays() {
        let world = World()
        world.runtime.images = ["busybox", "old", "registry.k8s.io/pause"]
        world.apply(pod("web"))
        fill(world, percentFree: 50)
        world.run(for: .minutes(3))
        fill(world, percentFree: 5)
        world.run(for: .seconds(10))
        #expect(world.runtime.images == ["busybox", "registry.k8s.io/pause"])
        #expect(world.pod("web")?.phase == "Running")
        #expect(node(world)?.condition("DiskPressure")?.isTrue == true)
        world.run(for: .seconds(25))
        #expect(world.pod("web")?.phase == "Failed")
        #expect(world.pod("web")?.status["reason"] == "Evicted")
    }

    @Test(arguments: [(60, "Running"), (10, "Running"), (9, "Failed")])
    func `a large disk is short only of gigabytes`(free: Int64, phase: String) {
        let world = World()
        world.apply(pod("web"))
        for path in [\MachineStatistics.nodeFileSystem, \MachineStatistics.imageFileSystem] {
            world.runtime.statistics[keyPath: path].capacityBytes = 500 << 30
            world.runtime.statistics[keyPath: path].availableBytes = free << 30
        }
        world.run(for: .minutes(1))
        #expect(world.pod("web")?.phase == phase)
    }

    @Test func `a node takes Pods as soon as images are gone, however new they were`() {
        let world = World()
        world.apply(pod("web"))
        world.run(for: .seconds(5))
        world.runtime.images.insert("release-1")
        fill(world, percentFree: 14)
        for _ in 0..<20_000 where world.runtime.images.count > 1 {
            world.run(for: .microseconds(500))
        }
        fill(world, percentFree: 29)
        world.run(for: .seconds(2))
        #expect(node(world)?.condition("DiskPressure")?.isTrue == false)
        world.apply(pod("next"))
        world.run(for: .seconds(1))
        #expect(["web", "next"].allSatisfy { world.pod($0)?.phase == "Running" })
    }

    @Test func `after an eviction the disk's pressure lasts, since the Pod may return`() {
        let world = World()
        world.apply(pod("web"))
        fill(world, percentFree: 5)
        world.run(for: .minutes(1))
        #expect(world.pod("web")?.phase == "Failed")
        fill(world, percentFree: 50)
        world.run(for: .minutes(4))
        #expect(node(world)?.condition("DiskPressure")?.isTrue == true)
        world.run(for: .minutes(2))
        #expect(node(world)?.condition("DiskPressure")?.isTrue == false)
    }

    @Test func idleImagesGoWhenTheirDiskIsNearlyFullTheOldestFirst() {
        let world = World()
        world.runtime.images = ["busybox", "a", "b", "c"]
        world.runtime.imageSize = 3_000
        world.runtime.statistics.imageFileSystem.capacityBytes = 100_000
        world.runtime.statistics.imageFileSystem.availableBytes = 60_000
        world.apply(pod("web"))
        world.run(for: .minutes(6))
        #expect(world.runtime.images.count == 4)
        world.runtime.statistics.imageFileSystem.availableBytes = 15_500
        world.run(for: .minutes(6))
        #expect(world.runtime.images.count == 4, "under the threshold")
        world.runtime.statistics.imageFileSystem.availableBytes = 15_000
        world.run(for: .minutes(5))
        #expect(world.runtime.images == ["busybox", "c"])
        #expect(world.pod("web")?.phase == "Running")
    }

    @Test func imagesOfVolumesAndNewOnesStayAndTheNodeSaysThatTheDiskIsFull() {
        let world = World()
        let shown = "example.com/files:1"
        world.runtime.images = ["busybox", shown, "old"]
        world.runtime.statistics.imageFileSystem.capacityBytes = 20 << 30
        world.runtime.statistics.imageFileSystem.availableBytes = 10 << 30
        world.apply(
            makePod(spec: [
                "volumes": [["name": "v", "image": ["reference": .string(shown)]]],
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "volumeMounts": [["name": "v", "mountPath": "/files"]],
                    ]
                ],
            ]))
        world.run(for: .minutes(9))
        world.runtime.images.insert("new")
        // Not yet so little that a Pod is evicted.
        world.runtime.statistics.imageFileSystem.availableBytes = 3 << 30
        world.run(for: .seconds(90))
        #expect(world.runtime.images == ["busybox", shown, "new"])
        let message = "Insufficient free disk space on the node's image filesystem (85% of "
            + "20.0 GiB used). Failed to free sufficient space by deleting unused images (freed "
            + "1000 bytes). Investigate disk usage, as it could be used by active images, logs, "
            + "volumes, or other data."
        #expect(world.events.contains { $0 == ("FreeDiskSpaceFailed", message) })
    }

    @Test func importedImagesAreKept() {
        let world = World { $0.acceptsPresentImages = true }
        world.runtime.images = ["busybox", "a"]
        world.runtime.statistics.imageFileSystem.capacityBytes = 100_000
        world.runtime.statistics.imageFileSystem.availableBytes = 14_000
        world.run(for: .minutes(20))
        #expect(world.runtime.images.count == 2)
    }
}
