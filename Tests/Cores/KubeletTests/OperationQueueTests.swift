import Base
import JSON
import Kubelet
import Objects
import Testing

/// How much the runtime is asked for at a time.
@Suite struct OperationQueueTests {
    @Test func `the first of many new Pods runs before the last has its sandbox`() {
        let world = World()
        let names = (1...40).map { "app-\($0)" }
        for name in names { world.apply(makePod(name)) }
        while world.starts.isEmpty, world.now < .zero + .seconds(5) {
            world.run(for: .milliseconds(1))
        }
        #expect((4...8).contains(world.sandboxes.count))
        world.run(for: .seconds(1))
        #expect(names.allSatisfy { world.pod($0)?.phase == "Running" })
    }

    @Test(arguments: [1, 3])
    func `only so many images are pulled at a time, and all of them in the end`(limit: Int) {
        let world = World { $0.limits.parallelPullsMax = limit }
        let names = (1...5).map { "app-\($0)" }
        for name in names {
            world.runtime.registry.insert("\(name):1")
            let container: JSON = ["name": "main", "image": .string("\(name):1")]
            world.apply(makePod(name, spec: ["containers": [container]]))
        }
        var most = 0
        for _ in 0..<2_000 {
            world.run(for: .microseconds(500))
            let pulls = world.core.queueSizes.first { $0.name == "kubelet.pulls" }
            most = max(most, pulls?.size ?? 0)
        }
        #expect(most == limit)
        #expect(names.allSatisfy { world.pod($0)?.phase == "Running" })
    }

    @Test func `slow pulls delay no other Pod`() {
        let world = World()
        for number in 0...20 {
            world.runtime.pullLatency = number < 20 ? .minutes(10) : .milliseconds(100)
            world.runtime.registry.insert("app-\(number):1")
            let container: JSON = ["name": "main", "image": .string("app-\(number):1")]
            world.apply(makePod("app-\(number)", spec: ["containers": [container]]))
            world.run(for: .milliseconds(500))
        }
        #expect(world.pod("app-20")?.phase == "Running" && world.pod("app-0")?.phase == "Pending")
    }
}
