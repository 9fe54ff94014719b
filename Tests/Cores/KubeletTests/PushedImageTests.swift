import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct PushedImageTests {
    private let world = World()

    private static func digest(_ digit: Int) -> String {
        "sha256:" + String(repeating: "\(digit)", count: 64)
    }

    private static func reference(_ digit: Int) -> String {
        PushedImage.reference(to: digest(digit))
    }

    private func push(_ digit: Int, isReachable: Bool = true) {
        let record = PushedImage(
            "shop:latest", in: ObjectMeta(["name": "default"]), digest: Self.digest(digit),
            bytes: 1,
            pushedTo: "machine-1")
        if isReachable { world.runtime.registry.insert(record.reference) }
        world.put(record.key, record.json)
    }

    private func start(
        _ name: String = "web", image: String = "shop", policy: String = "Always",
        in namespace: String = "default"
    ) {
        let container: JSON = [
            "name": "web", "image": .string(image), "imagePullPolicy": .string(policy),
        ]
        var pod = makePod(name, spec: ["containers": [container]])
        pod["metadata"]?["namespace"] = .string(namespace)
        world.put(ObjectKey(.pods, namespace: namespace, name: name), pod)
        world.run(for: .seconds(2))
    }

    /// The pushes that containers were created from.
    private var run: [Int] { world.created.map { Int($0.image.suffix(1)) ?? 0 } }

    @Test(arguments: ["Always", "IfNotPresent", "Never"])
    func `new Pods run the newest push, whatever their policy`(policy: String) {
        world.runtime.images.insert("shop")
        push(1)
        start("first", policy: policy)
        start("second", image: "docker.io/library/shop:latest", policy: policy)
        push(2)
        start("third", policy: policy)
        #expect(run == [1, 1, 2] && world.pod("first")?.isReady == true)
        #expect(
            world.runtime.trace.filter { $0.hasPrefix("pull") }
                == [1, 2].map { "pull \(Self.reference($0))" })
        #expect(world.status(of: "web", in: "third")?["imageID"]?.string == Self.reference(2))
    }

    @Test func `a Pod that waits for the registry starts at once after the push`() {
        start()
        world.run(for: .seconds(100))
        push(1)
        world.run(for: .seconds(1))
        #expect(run == [1])
    }

    @Test func `a failed copy is retried soon, and never at the registry`() {
        world.runtime.registry.insert("shop")
        push(1, isReachable: false)
        start()
        world.run(for: .minutes(20))
        world.runtime.registry.insert(Self.reference(1))
        world.run(for: .seconds(12))
        #expect(run == [1])
    }

    @Test func `a container restarts with what it has run, while the node has that`() {
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(30), exitCode: 1)
        push(1)
        start()
        push(2)
        world.restartDaemon()
        world.run(for: .seconds(45))
        #expect(run == [1, 1])
        world.runtime.images.remove(Self.reference(1))
        world.run(for: .seconds(40))
        #expect(run == [1, 1, 2])
    }

    @Test func `nor does a restart replace a registry's image with a push`() {
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(30), exitCode: 1)
        world.runtime.registry.insert("shop")
        start(policy: "IfNotPresent")
        push(1)
        world.run(for: .seconds(45))
        #expect(run == [0, 0])
        world.runtime.images.remove("shop")
        world.run(for: .seconds(40))
        #expect(run == [0, 0, 1])
    }

    @Test(arguments: ["shop", digest(1), reference(1)])
    func `another namespace gets it under no name`(image: String) {
        push(1)
        start()
        start("guest", image: image, policy: "IfNotPresent", in: "other")
        let guest = Pod(world.objects[ObjectKey(.pods, namespace: "other", name: "guest")] ?? [:])
        #expect(run == [1] && guest.waitingReasons.contains { $0.contains("Image") })
    }

    @Test(arguments: ["shop", reference(1)])
    func `a volume shows it only by its name`(image: String) {
        push(1)
        let container: JSON = [
            "name": "web", "image": "busybox", "volumeMounts": [["name": "v", "mountPath": "/v"]],
        ]
        let volume: JSON = [
            "name": "v", "image": ["reference": .string(image), "pullPolicy": "Never"],
        ]
        world.apply(makePod(spec: ["containers": [container], "volumes": [volume]]))
        world.run(for: .seconds(2))
        #expect(world.runtime.images.contains(Self.reference(1)) == (image == "shop"))
        #expect(world.pod("web")?.isReady == (image == "shop"))
    }
}
