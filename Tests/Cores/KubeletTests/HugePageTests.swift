import Base
import JSON
import Kubelet
import Objects
import Testing

/// A machine with 64 MiB in pages of 2 MiB, and none of 1 GiB.
@Suite struct HugePageTests {
    private let world = World { $0.cgroupRoot = "/kubepods" }

    init() {
        world.machine.hugePages = [
            HugePages(pageBytes: 1 << 30, bytes: 0), HugePages(pageBytes: 2 << 20, bytes: 64 << 20),
        ]
    }

    /// A container for each of the limits; all mount an emptyDir when a medium is given.
    private func start(_ name: String = "web", limits: JSON..., medium: String? = nil) {
        let containers = limits.enumerated().map { number, limits -> JSON in
            [
                "name": .string("c\(number)"), "image": "busybox", "resources": ["limits": limits],
                "volumeMounts": medium == nil ? [] : [["name": "v", "mountPath": "/v"]],
            ]
        }
        var spec: JSON = ["containers": .array(containers)]
        if let medium { spec["volumes"] = [["name": "v", "emptyDir": ["medium": .string(medium)]]] }
        world.apply(makePod(name, spec: spec))
        world.run(for: .seconds(2))
    }

    private func small(_ mebibytes: Int64) -> [HugePages] {
        [HugePages(pageBytes: 2 << 20, bytes: mebibytes << 20)]
    }

    @Test func `the Node offers them, and that much less memory`() {
        world.run(for: .seconds(2))
        let status = world.objects[ObjectKey(.nodes, name: "machine-1")]?["status"]
        for list in ["capacity", "allocatable"] {
            #expect(status?[list]?["hugepages-2Mi"] == "64Mi")
            #expect(status?[list]?["hugepages-1Gi"] == "0")
        }
        #expect(status?["allocatable"]?["memory"] == .string("\((8_192 - 64 - 100) * 1_024)Ki"))
    }

    @Test func `containers and their Pod may use what they ask for, and others none`() {
        start(limits: ["hugepages-2Mi": "4Mi"], ["hugepages-2Mi": "6Mi"], [:])
        #expect(world.created.map(\.resources.hugePageLimits) == [small(4), small(6), small(0)])
        #expect(world.sandboxes.first?.cgroup?.hugePageLimits == small(10))
    }

    @Test func `a Pod is refused when the pages are taken, or the machine has none`() {
        start("first", limits: ["hugepages-2Mi": "64Mi"])
        start("second", limits: ["hugepages-2Mi": "2Mi"])
        start("large", limits: ["hugepages-1Gi": "1Gi"])
        #expect(world.pod("first")?.phase == "Running")
        #expect(world.pod("second")?.status["reason"] == "OutOfhugepages-2Mi")
        #expect(world.pod("large")?.status["reason"] == "OutOfhugepages-1Gi")
    }

    @Test(arguments: ["HugePages", "HugePages-2Mi", "HugePages-2048Ki"])
    func `an emptyDir has pages of the size that its Pod asks for`(medium: String) throws {
        start(limits: ["hugepages-2Mi": "4Mi"], medium: medium)
        let path = try #require(world.created.first?.mounts.first?.hostPath)
        let step = PreparationStep.hugePageDirectory(path: path, pageBytes: 2 << 20, group: nil)
        #expect(world.runtime.preparations.contains(step))
    }

    @Test func `an emptyDir must name its size when its Pod asks for two`() {
        start(limits: ["hugepages-2Mi": "4Mi", "hugepages-1Gi": "0"], medium: "HugePages")
        #expect(world.created.isEmpty)
        #expect(
            world.events.contains {
                $0.reason == "FailedMount" && $0.message.hasSuffix("multiple huge page sizes")
            })
    }

    @Test func `sizes have the kernel's names`() {
        let names = [64 << 10, 2 << 20, 1 << 30].map { HugePages(pageBytes: $0, bytes: 0) }
        #expect(names.map(\.kernelName) == ["64KB", "2MB", "1GB"])
    }
}
