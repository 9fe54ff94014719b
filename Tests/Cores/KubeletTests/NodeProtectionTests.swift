import Base
import JSON
import Kubelet
import Leases
import Objects
import Testing

/// How the kubelet keeps Pods from taking all of the node.
@Suite struct NodeProtectionTests {
    private let world = World { $0.cgroupRoot = "/kubepods" }

    private func burstable(_ name: String, cpu: JSON) -> JSON {
        let resources: JSON = ["requests": ["cpu": cpu]]
        return makePod(
            name, spec: ["containers": [["name": "c", "image": "busybox", "resources": resources]]])
    }

    private var shares: [String] { world.runtime.tiers.map { "\($0.path) \($0.cpuShares)" } }

    @Test func `all Pods are limited to the allocatable, and share CPU by QoS class`() {
        world.apply(burstable("a", cpu: "250m"))
        world.apply(burstable("b", cpu: "500m"))
        world.run(for: .seconds(1))
        #expect(shares == ["/kubepods 2048", "/kubepods/burstable 768", "/kubepods/besteffort 2"])
        #expect(world.runtime.tiers.first?.memoryLimitBytes == (8 << 30) - (100 << 20))
        world.delete("b", grace: 0)
        world.run(for: .seconds(5))
        #expect(shares.contains("/kubepods/burstable 256"))
    }

    @Test(arguments: [false, true])
    func `a new daemon guards the cgroup in which a Pod runs`(isOfOlderVersion: Bool) {
        world.apply(makeFencedPod())
        world.contact(world.now)
        world.run(for: .seconds(1))
        for id in world.runtime.sandboxes.keys where isOfOlderVersion {
            world.runtime.sandboxes[id]?.annotations["podmesh.io/cgroup"] = nil
        }
        world.restartDaemon()
        world.contact(world.now)
        world.run(for: .seconds(1))
        let tier = isOfOlderVersion ? "" : "/besteffort"
        #expect(world.guarded.map(\.path) == ["/kubepods\(tier)/poduid-web"])
        #expect(world.sandboxes.count == 1)
    }

    @Test func `a stall halves the concurrent starts, and quiet starts win them back`() {
        func mostAtOnce(starting names: ClosedRange<Int>) -> Int {
            for number in names { world.apply(makePod("app-\(number)")) }
            return (0..<900).map { _ in
                world.run(for: .milliseconds(1))
                return world.core.queueSizes.first { $0.name == "kubelet.sandboxes" }?.size ?? 0
            }.max() ?? 0
        }
        #expect(mostAtOnce(starting: 1...10) == 4)
        world.send(.daemonStalled)
        #expect(mostAtOnce(starting: 11...20) == 2)
        world.run(for: .seconds(1))
        #expect(mostAtOnce(starting: 21...40) == 4)
    }
}
