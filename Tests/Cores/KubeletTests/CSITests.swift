import Base
import JSON
import Kubelet
import Objects
import Testing

/// A node with the driver `disk.test`, and the PVC `data` whose volume is attached to it.
@Suite struct CSITests {
    private let world = World()
    private let nodeKey = ObjectKey(.nodes, name: "machine-1")
    private let csiNode = ObjectKey(.csiNodes, name: "machine-1")
    private let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
    private let volume = ObjectKey(.persistentVolumes, name: "pv")
    private let attachment = ObjectKey(
        .volumeAttachments,
        name: VolumeAttachment.name(driver: "disk.test", handle: "h1", node: "machine-1"))
    private let target = "/var/lib/kubelet/pods/uid-web/volumes/kubernetes.io~csi/pv/mount"

    init() {
        world.driver.plugin.capabilities = [.staging, .statistics, .expansion]
        world.put(csiNode, ["metadata": ["name": "machine-1"], "spec": ["drivers": []]])
        world.put(
            volume,
            [
                "metadata": ["name": "pv"],
                "spec": [
                    "claimRef": ["uid": "u1"], "accessModes": ["ReadWriteOnce"],
                    "capacity": ["storage": "1Ki"], "mountOptions": ["noatime"],
                    "csi": ["driver": "disk.test", "volumeHandle": "h1", "fsType": "ext4"],
                ],
            ])
        world.put(
            claim,
            [
                "metadata": ["name": "data", "namespace": "default", "uid": "u1"],
                "spec": ["volumeName": "pv"],
                "status": ["phase": "Bound", "capacity": ["storage": "1Ki"]],
            ])
        attach()
        setSockets([FakeDriver.socket: "1"])
        world.contact(.distantFuture)
        world.run(for: .milliseconds(6))
        set(nodeKey, ["status", "volumesAttached"], [["name": "kubernetes.io/csi/disk.test^h1"]])
    }

    private func setSockets(_ sockets: [String: String]) {
        world.driver.sockets = sockets
        world.send(.pluginSockets(sockets))
    }

    private func attach(uid: String = "a1", isAttached: Bool = true) {
        world.put(
            attachment,
            [
                "metadata": ["uid": .string(uid)],
                "status": ["attached": .bool(isAttached), "attachmentMetadata": ["dev": "sdb"]],
            ])
    }

    private func set(_ key: ObjectKey, _ path: [String], _ value: JSON) {
        var json = world.objects[key] ?? [:]
        json[path: path] = value
        world.put(key, json)
    }

    private func setDriver(_ spec: JSON) {
        world.put(ObjectKey(.csiDrivers, name: "disk.test"), ["spec": spec])
    }

    private func spec(
        _ source: JSON = ["persistentVolumeClaim": ["claimName": "data"]], isBlock: Bool = false
    ) -> JSON {
        var volume = source
        volume["name"] = "v"
        var container: JSON = ["name": "web", "image": "busybox"]
        container[isBlock ? "volumeDevices" : "volumeMounts"] = [
            ["name": "v", "mountPath": "/v", "devicePath": "/dev/v"]
        ]
        return ["volumes": [volume], "containers": [container], "securityContext": ["fsGroup": 7]]
    }

    private func start(_ name: String = "web", _ spec: JSON? = nil) {
        world.apply(makePod(name, spec: spec ?? self.spec()))
        run()
    }

    private func run(seconds: Int64 = 3) {
        world.run(for: .seconds(seconds))
        #expect(world.illegal == [])
    }

    private func takeCalls() -> [String] {
        defer { world.driver.calls = [] }
        return world.driver.calls
    }

    private var running: Int {
        world.runtime.containers.values.count { $0.state.phase == .running }
    }

    private var published: (call: CSICall, steps: [PreparationStep])? {
        for case .publish(let call, let steps) in world.driver.requests.reversed() {
            return (call, steps)
        }
        return nil
    }

    private func messages(_ reason: String) -> [String] {
        world.events.filter { $0.reason == reason }.map(\.message)
    }

    // MARK: Registration

    @Test func `a driver is published while it has a socket, also across a restart`() {
        world.driver.plugin.topology = ["disk.test/rack": "r1"]
        world.driver.plugin.volumesMax = 8
        setSockets([FakeDriver.socket: "2"])
        run()
        let listed = [
            CSINode.Driver(
                name: "disk.test", nodeID: "id-1", topologyKeys: ["disk.test/rack"], volumesMax: 8)
        ]
        var node: ObjectMeta { Node(world.objects[nodeKey]!).metadata }
        var drivers: [CSINode.Driver] { CSINode(world.objects[csiNode]!).drivers }
        #expect(drivers == listed)
        #expect(node.labels["disk.test/rack"] == "r1")
        #expect(node.annotations["csi.volume.kubernetes.io/nodeid"] == #"{"disk.test":"id-1"}"#)
        #expect(world.driver.notices == [nil, nil])
        world.driver.hanging = ["inspect"]
        world.restartDaemon()
        run()
        #expect(drivers == listed)
        setSockets([:])
        run()
        #expect(drivers == [])
        #expect(node.annotations["csi.volume.kubernetes.io/nodeid"] == nil)
    }

    @Test func `a topology that contradicts a label is rejected, and reported once`() {
        run()
        world.driver.plugin.topology = ["kubernetes.io/hostname": "other"]
        setSockets([FakeDriver.socket: "2"])
        run(seconds: 20)
        #expect(world.driver.notices.last??.contains("but the Node has") == true)
        #expect(messages("FailedPluginRegistration").count == 1)
        #expect(CSINode(world.objects[csiNode]!).drivers == [])
    }

    // MARK: Mounting

    @Test func `a volume is staged once, and unstaged after its last Pod`() throws {
        start()
        let (call, steps) = try #require(published)
        #expect(world.created.first?.mounts.first?.hostPath == target)
        #expect(call.publishContext == ["dev": "sdb"] && call.mountFlags == ["noatime"])
        #expect(steps == [.group(path: target, group: 7, onlyOnMismatch: false)])
        #expect(world.volumesInUse == ["kubernetes.io/csi/disk.test^h1"])
        start("second")
        #expect(takeCalls() == ["stage", "publish", "publish"] && running == 2)
        world.delete("web")
        run()
        #expect(takeCalls() == ["unpublish"])
        world.delete("second")
        run()
        #expect(takeCalls() == ["unpublish", "unstage"])
        #expect(world.volumesInUse == [] && world.driver.records == [:])
    }

    @Test func `a Pod that has ended gives its volume up`() {
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1))
        var spec = spec()
        spec["restartPolicy"] = "Never"
        start("web", spec)
        #expect(takeCalls() == ["stage", "publish", "unpublish", "unstage"])
    }

    @Test func `nothing is staged before it is attached, and the Pod is told why`() {
        attach(isAttached: false)
        start()
        run(seconds: 5)
        #expect(takeCalls() == [] && world.sandboxes.isEmpty)
        #expect(messages("FailedMount").first?.contains("not attached") == true)
        attach()
        run()
        #expect(running == 1)
    }

    @Test func `nor while the leader does not list it as attached`() {
        set(nodeKey, ["status", "volumesAttached"], [])
        start()
        #expect(takeCalls() == [] && world.volumesInUse.count == 1)
    }

    @Test func `nothing is staged from a stale view`() {
        world.contact(world.now)
        run(seconds: 10)
        start()
        #expect(takeCalls() == [])
        world.contact(world.now)
        run()
        #expect(running == 1)
    }

    @Test func `a block volume is passed on as a device`() {
        set(volume, ["spec", "volumeMode"], "Block")
        start("web", spec(isBlock: true))
        #expect(
            world.created.first?.devices.first?.hostPath
                == "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/publish/pv/uid-web")
        #expect(published?.steps == [])
    }

    @Test func `an inline volume needs a driver that offers it, and is only published`() throws {
        start("web", spec(["csi": ["driver": "disk.test", "volumeAttributes": ["a": "b"]]]))
        #expect(takeCalls() == [])
        setDriver([
            "volumeLifecycleModes": ["Ephemeral"], "podInfoOnMount": true,
            "requiresRepublish": true, "tokenRequests": [["audience": "vault"]],
        ])
        run()
        #expect(takeCalls() == ["publish"] && world.volumesInUse == [] && running == 1)
        let context = try #require(published?.call.volumeContext)
        #expect(context["a"] == "b" && context["csi.storage.k8s.io/ephemeral"] == "true")
        let tokens = context["csi.storage.k8s.io/serviceAccount.tokens"]
        #expect(tokens?.hasPrefix(#"{"vault":{"token":"token of default","expirationT"#) == true)
        run(seconds: 60)
        #expect(takeCalls() == ["publish"])
    }

    @Test(arguments: [
        ("None", "ReadWriteOnce", false), ("File", "ReadWriteMany", true),
        ("ReadWriteOnceWithFSType", "ReadWriteMany", false),
    ])
    func `the driver's policy decides about fsGroup`(policy: String, mode: String, owns: Bool) {
        setDriver(["fsGroupPolicy": .string(policy)])
        set(volume, ["spec", "accessModes"], [.string(mode)])
        start()
        #expect(published?.steps.count == (owns ? 1 : 0))
    }

    @Test func `a Secret reaches the driver and no Event`() {
        set(volume, ["spec", "csi", "nodePublishSecretRef"], ["namespace": "disks", "name": "s"])
        world.driver.failures["publish"] = RuntimeError(.other, "bad key sesame")
        start()
        #expect(published == nil)
        world.put(ObjectKey(.secrets, namespace: "disks", name: "s"), ["data": ["k": "c2VzYW1l"]])
        run()
        #expect(published?.call.secrets == ["k": "sesame"])
        #expect(
            messages("FailedMount")
                == [#"MountVolume.SetUp failed for volume "pv" : bad key [redacted]"#])
    }

    // MARK: Failures

    @Test(arguments: [RuntimeError.Code.other, .deadline])
    func `only a call without a verdict is undone through the driver`(code: RuntimeError.Code) {
        world.driver.failures["stage"] = RuntimeError(code, "no")
        start()
        run(seconds: 60)
        world.delete("web")
        run(seconds: 1)
        #expect(takeCalls().contains("unstage") == (code == .deadline))
        #expect(world.pod("web") == nil && world.driver.records == [:])
    }

    @Test func `a Pod stays in the API until its volume is unpublished`() {
        start()
        world.driver.failures["unpublish"] = RuntimeError(.other, "busy")
        world.delete("web")
        run(seconds: 10)
        #expect(world.pod("web") != nil && world.runtime.removed == [])
        #expect(messages("FailedUnmount").count == 1)
        world.driver.failures = [:]
        run(seconds: 30)
        #expect(world.pod("web") == nil)
    }

    @Test func `a driver that hangs holds up no other Pod`() {
        world.driver.hanging = ["publish"]
        setDriver(["volumeLifecycleModes": ["Ephemeral"]])
        for number in 0..<70 {
            world.apply(makePod("p\(number)", spec: spec(["csi": ["driver": "disk.test"]])))
        }
        start("plain", [:])
        #expect(takeCalls().count == 70 && running == 1)
    }

    @Test func `a new daemon mounts again under running containers, and leaves their files`() {
        start()
        _ = takeCalls()
        world.restartDaemon()
        world.contact(.distantFuture)
        run()
        #expect(takeCalls() == ["stage", "publish"] && published?.steps == [])
        #expect(world.starts.count == 1)
    }

    @Test func `after a reboot no container starts before its driver is back`() {
        start()
        world.driver.sockets = [:]
        world.cutPower()
        world.contact(.distantFuture)
        run(seconds: 30)
        #expect(running == 0 && messages("FailedMount").first?.contains("not found in") == true)
        setSockets([FakeDriver.socket: "2"])
        run()
        #expect(running == 1 && world.driver.mounted.contains(target))
    }

    @Test func `a returning node unmounts what was moved meanwhile`() {
        start()
        _ = takeCalls()
        world.objects[ObjectKey(.pods, namespace: "default", name: "web")] = nil
        world.objects[attachment] = nil
        world.hasAPI = false
        world.restartDaemon()
        run()
        #expect(takeCalls() == [])
        world.tellPods()
        run(seconds: 5)
        #expect(takeCalls() == ["unpublish", "unstage"] && world.volumesInUse == [])
    }

    @Test func `a mount of an earlier attachment is never used again`() {
        start()
        _ = takeCalls()
        attach(uid: "a2")
        run(seconds: 15)
        #expect(takeCalls() == ["unpublish", "unstage", "stage", "publish"] && running == 1)
        #expect(messages("VolumeDetached").count == 1)
    }

    @Test func `a fenced Pod's volume is unmounted without the API, and mounted with the lease`() {
        world.apply(makeFencedPod(spec: spec()))
        run()
        _ = takeCalls()
        world.contact(world.now)
        world.hasAPI = false
        run(seconds: 5)
        #expect(takeCalls() == ["unpublish", "unstage"])
        run(seconds: 60)
        world.hasAPI = true
        world.contact(world.now)
        run(seconds: 1)
        #expect(takeCalls() == ["stage", "publish"] && running == 1)
    }

    // MARK: Expansion and statistics

    private func resize() {
        set(
            claim, ["status"],
            [
                "phase": "Bound", "capacity": ["storage": "1Ki"],
                "allocatedResources": ["storage": "2Ki"],
                "allocatedResourceStatuses": ["storage": "NodeResizePending"],
                "conditions": [["type": "FileSystemResizePending", "status": "True"]],
            ])
        set(volume, ["spec", "capacity", "storage"], "2Ki")
    }

    @Test(arguments: [true, false])
    func `a volume is expanded while it is mounted, or when it is`(isOnline: Bool) {
        if isOnline { start() }
        resize()
        isOnline ? run() : start()
        #expect(takeCalls() == ["stage", "publish", "expand 2048"] && running == 1)
        #expect(
            world.objects[claim]?["status"] == [
                "phase": "Bound", "capacity": ["storage": "2Ki"],
                "allocatedResources": ["storage": "2Ki"],
            ])
    }

    @Test func `an infeasible expansion is reported in the PVC, and the Pod starts`() {
        world.driver.failures["expand"] = RuntimeError(.invalidArgument, "too large")
        resize()
        start()
        run(seconds: 60)
        let status = world.objects[claim]?["status"]
        #expect(takeCalls() == ["stage", "publish", "expand 2048"] && running == 1)
        #expect(status?["allocatedResourceStatuses"] == ["storage": "NodeResizeInfeasible"])
        #expect(status?["conditions"]?.array?.last?["type"] == "NodeResizeError")
    }

    @Test func `a shared volume is expanded here although another node has finished`() {
        set(claim, ["spec", "accessModes"], ["ReadWriteMany"])
        start()
        set(claim, ["status", "capacity", "storage"], "2Ki")
        run()
        #expect(takeCalls() == ["stage", "publish", "expand 2048"])
    }

    @Test func `the driver's figures are those of the PVC`() {
        start()
        run(seconds: 10)
        #expect(world.core.statistics.newest?.claims[claim]?.capacityBytes == 1_000)
    }
}
