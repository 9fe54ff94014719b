import Base
import JSON
import Kubelet
import Objects
import Testing

/// Background pulls, and what a successor runs without the registry.
@Suite struct WarmImageTests {
    private static let app = "registry.example.com/app:1"
    private static let other = "registry.example.com/other:1"
    private static let timeout = RuntimeError(.deadline, "i/o timeout")

    /// With a disk of 100 GiB.
    private func world(percent: Int64 = 10, free: Int64 = 60) -> World {
        let world = World { $0.limits.warmImagesPercent = percent }
        setDisk(free: free, of: world)
        world.runtime.registry = [Self.app, Self.other]
        let logins: JSON = ["auths": ["registry.example.com": ["username": "u", "password": "p"]]]
        let data: JSON = [".dockerconfigjson": .string(Base64.encode(logins.bytes))]
        world.put(.secrets, "login", data, kind: "Secret")
        world.run(for: .seconds(1))
        return world
    }

    private func setDisk(free: Int64, of world: World) {
        var disk = MachineStatistics.FileSystem()
        (disk.capacityBytes, disk.availableBytes) = (100 << 30, free << 30)
        world.runtime.statistics.imageFileSystem = disk
    }

    private func list(
        _ names: [String], size: Int64 = 1_000, secrets: [String] = [], in world: World
    ) {
        let images = names.map {
            WarmImage(reference: $0, sizeBytes: size, namespace: "default", pullSecrets: secrets)
        }
        world.runtime.imageSize = UInt64(size)
        world.put(WarmImageList.key(ofNode: "machine-1"), WarmImageList.patch(images, of: "uid"))
        world.run(for: .seconds(1))
    }

    private func start(
        _ image: String = app, isSuccessor: Bool = true, isFromWorker: Bool = false,
        secrets: JSON = [], in world: World
    ) {
        let container: JSON = ["name": "web", "image": .string(image), "imagePullPolicy": "Always"]
        let pod = Pod(makePod(spec: ["containers": [container], "imagePullSecrets": secrets]))
        var origin = PodOrigin(after: pod, isOnWorker: isFromWorker)
        origin.digests = [image: "sha256:1"]
        world.apply(pod.with(origin: isSuccessor ? origin : nil).json)
        world.run(for: .seconds(3))
    }

    @Test func `images are pulled one at a time, and listed in the Node`() {
        let world = world()
        world.runtime.pullLatency = .seconds(4)
        list([Self.app, Self.other], in: world)
        world.run(for: .seconds(5))
        #expect(world.runtime.images == ["busybox", Self.app])
        world.run(for: .seconds(4))
        let node = world.objects[ObjectKey(.nodes, name: "machine-1")]
        #expect(node?["status"]?["images"]?.array?.count == 3)
    }

    @Test(arguments: [(10, 60, 2), (5, 60, 1), (10, 22, 1), (10, 20, 0), (0, 60, 0)])
    func `only what fits the budget and the disk is pulled`(percent: Int, free: Int, count: Int) {
        let world = world(percent: Int64(percent), free: Int64(free))
        list([Self.app, Self.other], size: 1 << 30, in: world)
        #expect(world.runtime.images.count == 1 + count)
    }

    @Test(arguments: [true, false])
    func `a pull gives way to a Pod's, and to a filling disk`(isForPod: Bool) {
        let world = world()
        world.runtime.pullLatency = .minutes(1)
        list([Self.app], in: world)
        #expect(!world.runtime.trace.contains("cancel"))
        if isForPod { start(Self.other, in: world) } else { setDisk(free: 16, of: world) }
        world.run(for: .seconds(isForPod ? 0 : 10))
        #expect(world.runtime.trace.contains("cancel"))
    }

    @Test(arguments: ["nothing", "disk", "list"])
    func `what a cancelled pull has fetched stays while it is wanted and has room`(change: String) {
        let world = world()
        world.runtime.pullLatency = .minutes(1)
        list([Self.app], in: world)
        start(Self.other, in: world)
        world.runtime.pullError = RuntimeError(.other, "context canceled")
        world.run(for: .seconds(57))
        #expect(!world.runtime.trace.contains("discard"))
        if change == "disk" { setDisk(free: 16, of: world) }
        if change == "list" { list([], in: world) }
        world.run(for: .minutes(2))
        #expect(world.runtime.trace.contains("discard") == (change != "nothing"))
    }

    @Test func `a failed pull is reported and repeated`() {
        let world = world()
        world.runtime.pullError = Self.timeout
        list([Self.app], in: world)
        #expect(world.events.contains { $0.reason == "ImageNotWarm" })
        world.runtime.pullError = nil
        world.run(for: .seconds(20))
        #expect(world.runtime.images.contains(Self.app))
    }

    @Test(arguments: [true, false])
    func `a registry that responds 429 is left alone for an hour`(isToPod: Bool) {
        let world = world()
        let elsewhere = "mirror.example.com/app:1"
        world.runtime.registry.insert(elsewhere)
        world.runtime.pullError = RuntimeError(.other, "unexpected status: 429 Too Many Requests")
        if isToPod { start(isSuccessor: false, in: world) } else { list([Self.app], in: world) }
        world.forceDelete("web")
        world.runtime.pullError = nil
        list([Self.other, elsewhere], in: world)
        world.run(for: .minutes(55))
        #expect(world.runtime.images == ["busybox", elsewhere])
        world.run(for: .minutes(10))
        #expect(world.runtime.images.contains(Self.other))
    }

    @Test func `an image that is no longer listed goes, unless a Pod uses it`() {
        let world = world()
        list([Self.app, Self.other], in: world)
        start(in: world)
        list([], in: world)
        world.run(for: .minutes(11))
        #expect(world.runtime.images == ["busybox", Self.app])
    }

    @Test func `a full disk costs warm images, but no imported one`() {
        let world = world()
        world.runtime.imported = ["busybox"]
        list([Self.app], in: world)
        setDisk(free: 1, of: world)
        world.run(for: .minutes(11))
        #expect(world.runtime.images == ["busybox"])
    }

    @Test(
        arguments: [.deadline, .other, .permissionDenied, .imageNotFound] as [RuntimeError.Code],
        [true, false])
    func `a successor runs the previous digest unless the registry rejects it`(
        code: RuntimeError.Code, isSuccessor: Bool
    ) {
        let world = world()
        list([Self.app], in: world)
        world.runtime.pullError = RuntimeError(code, "no")
        world.runtime.pullLatency = .seconds(code == .deadline ? 30 : 0)
        start(isSuccessor: isSuccessor, in: world)
        let runs = isSuccessor && [.deadline, .other].contains(code)
        #expect(world.pod("web")?.isReady == runs)
        #expect(world.events.contains { $0.reason == "UsingPreviousImage" } == runs)
        world.run(for: .minutes(1))
        #expect(world.pod("web")?.isReady == runs)
    }

    @Test(arguments: [true, false])
    func `a private image needs the credentials`(hasSecret: Bool) {
        let world = world()
        list([Self.app], secrets: ["login"], in: world)
        world.runtime.pullError = Self.timeout
        world.restartDaemon()
        start(secrets: hasSecret ? [["name": "login"]] : [], in: world)
        #expect(world.pod("web")?.isReady == hasSecret)
    }

    @Test(arguments: [true, false], [app, "registry.example.com/app:old"])
    func `a worker's digest runs only where the tag names it too`(isWorker: Bool, held: String) {
        let world = world()
        world.runtime.registry.insert(held)
        list([held], in: world)
        world.runtime.pullError = Self.timeout
        start(isFromWorker: isWorker, in: world)
        #expect(world.pod("web")?.isReady == (!isWorker || held == Self.app))
    }

    @Test(arguments: [(1, 1), (2, 2)])
    func `a tag is pulled again when a worker reports another digest`(digest: Int, pulls: Int) {
        let world = world()
        list([Self.app], in: world)
        world.run(for: .minutes(1))
        var image = WarmImage(reference: Self.app, sizeBytes: 1, namespace: "", pullSecrets: [])
        image.reportedID = "registry.example.com/app@sha256:\(digest)"
        world.put(WarmImageList.key(ofNode: "machine-1"), WarmImageList.patch([image], of: "uid"))
        world.run(for: .seconds(15))
        let seen = world.runtime.trace.filter { $0.hasPrefix("pull ") }
        #expect(seen == Array(repeating: "pull \(Self.app)", count: pulls))
    }

    @Test func `it stays private if the daemon dies before the pull's result`() {
        let world = world()
        world.runtime.pullLatency = .seconds(2)
        list([Self.app], secrets: ["login"], in: world)
        world.runtime.images.insert(Self.app)
        world.runtime.pullError = Self.timeout
        world.restartDaemon()
        start(in: world)
        #expect(world.pod("web")?.isReady == false)
    }

    @Test func `a Pod restarts after a power cut without the registry`() {
        let world = world()
        start(isSuccessor: false, in: world)
        world.runtime.pullError = Self.timeout
        world.cutPower()
        world.run(for: .seconds(3))
        #expect(world.pod("web")?.isReady == true)
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 1)
    }
}
