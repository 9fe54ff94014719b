import Base
import JSON
import Kubelet
import Objects
import Testing

/// Volumes and mounts: what reaches the runtime, and what this kubelet cannot give.
@Suite struct MountTests {
    private func start(
        _ pod: JSON, _ documents: [(ObjectKey, JSON)] = [], in world: World = World()
    ) -> World {
        for (key, json) in documents { world.put(key, json) }
        world.apply(pod)
        world.run(for: .seconds(2))
        return world
    }

    /// A Pod with one volume that its container mounts.
    private func pod(volume source: JSON, mount: JSON = [:], more: JSON = [:]) -> JSON {
        var volume = source
        volume["name"] = "v"
        var mounted = mount
        mounted["name"] = "v"
        mounted["mountPath"] = "/v"
        var spec = more
        spec["volumes"] = [volume]
        if spec["containers"] == nil {
            spec["containers"] = [["name": "web", "image": "busybox", "volumeMounts": [mounted]]]
        }
        return makePod(spec: spec)
    }

    private let folder: JSON = ["hostPath": ["path": "/srv"]]

    @Test(arguments: [30, 40])
    func `a document that is named again and again fills no memory`(count: Int) {
        let items = (0..<count).map { number -> JSON in
            ["key": "k", "path": .string("\(number)")]
        }
        let key = ObjectKey(.configMaps, namespace: "default", name: "large")
        let document: JSON = [
            "kind": "ConfigMap", "metadata": ["name": "large"],
            "data": ["k": .string(String(repeating: "x", count: 1_024 * 1_024))],
        ]
        let world = start(
            pod(volume: ["configMap": ["name": "large", "items": .array(items)]]),
            [(key, document)])
        #expect(world.pod("web")?.isReady == (count == 30))
        #expect(world.events.contains { $0.reason == "FailedMount" } == (count == 40))
    }

    @Test(arguments: [
        ("None", Mount.Propagation.privately), ("HostToContainer", .hostToContainer),
        ("Bidirectional", .bidirectional),
    ])
    func `mount propagation and readOnly reach the runtime`(
        word: String, propagation: Mount.Propagation
    ) {
        let world = start(
            pod(volume: folder, mount: ["mountPropagation": .string(word), "readOnly": true]))
        #expect(
            world.created.last?.mounts.first
                == Mount(
                    hostPath: "/srv", containerPath: "/v", readOnly: true,
                    propagation: propagation))
    }

    @Test func `read-only below the mount too is refused when insisted on`() {
        let insisting = start(
            pod(volume: folder, mount: ["readOnly": true, "recursiveReadOnly": "Enabled"]))
        let state = insisting.pod("web")?.status["containerStatuses"]?[0]?["state"]
        let message = "failed to resolve recursive read-only mode: volume \"v\" requested "
            + "recursive read-only mode, but it is not supported by the runtime"
        #expect(state?["waiting"]?["reason"] == "CreateContainerConfigError")
        #expect(state?["waiting"]?["message"] == .string(message))
        let hoping = start(
            pod(volume: folder, mount: ["readOnly": true, "recursiveReadOnly": "IfPossible"]))
        #expect(hoping.pod("web")?.isReady == true)
        let shown = hoping.pod("web")?.status["containerStatuses"]?[0]?["volumeMounts"]?[0]
        #expect(shown?["recursiveReadOnly"] == "Disabled")
    }

    @Test(arguments: ["Enabled", "IfPossible"])
    func `what the runtime says that it can do is allowed, and told of the Node`(mode: String) {
        let world = World()
        world.machine.runtime.handlers = [
            .init(name: "", hasRecursiveReadOnly: true, hasUserNamespaces: false)
        ]
        world.machine.runtime.hasGroupsPolicy = true
        _ = start(
            pod(
                volume: folder, mount: ["readOnly": true, "recursiveReadOnly": .string(mode)],
                more: ["securityContext": ["supplementalGroupsPolicy": "Strict"]]),
            in: world)
        #expect(world.created.last?.mounts.first?.isRecursivelyReadOnly == true)
        #expect(world.created.last?.security.hasOnlyTheseGroups == true)
        let shown = world.status(of: "web", in: "web")?["volumeMounts"]?[0]
        #expect(shown?["recursiveReadOnly"] == "Enabled")
        let node = world.objects[ObjectKey(.nodes, name: "machine-1")]?["status"]
        #expect(
            node?["runtimeHandlers"]
                == [["features": ["recursiveReadOnlyMounts": true, "userNamespaces": false]]])
        #expect(node?["features"] == ["supplementalGroupsPolicy": true])
    }

    @Test func `groups of the image cannot be left out by a runtime that says nothing`() {
        let world = start(
            makePod(spec: ["securityContext": ["supplementalGroupsPolicy": "Strict"]]))
        #expect(
            world.pod("web")?.status["reason"] == "SupplementalGroupsPolicyNotSupported")
    }

    @Test func `a qualified name that the kernel cannot hold is refused`() {
        let name = String(repeating: "a", count: 55)
        let world = start(
            makePod(name, spec: ["subdomain": "t", "setHostnameAsFQDN": true]))
        #expect(world.sandboxes.isEmpty)
        #expect(world.pod(name)?.phase == "Pending")
        let text = "Failed to create pod sandbox: failed to construct FQDN from pod hostname and "
            + "cluster domain, FQDN \(name).t.default.svc.cluster.local is too long "
            + "(64 characters is the max, 83 characters requested)"
        #expect(world.events.contains { $0 == ("FailedCreatePodSandBox", text) })
    }

    @Test func `a bound Pod with a ResourceClaim does not start without its device`() {
        let claim: JSON = ["name": "gpu", "resourceClaimName": "a"]
        let world = start(makePod(spec: ["resourceClaims": [claim]]))
        #expect(world.sandboxes.isEmpty)
        #expect(world.pod("web")?.phase == "Pending")
        let text = "Failed to create pod sandbox: podmesh does not allocate ResourceClaims; "
            + "recreate the Pod without spec.resourceClaims"
        #expect(world.events.contains { $0 == ("FailedCreatePodSandBox", text) })
    }

    @Test func `the handler of the RuntimeClass reaches the runtime`() {
        let key = ObjectKey(.runtimeClasses, name: "sealed")
        let world = start(
            makePod(spec: ["runtimeClassName": "sealed"]),
            [(key, ["metadata": ["name": "sealed"], "handler": "kata"])])
        #expect(world.sandboxes.last?.runtimeHandler == "kata")
    }

    static let foreignVolumes: [(JSON, String)] = [
        (
            ["emptyDir": ["medium": "HugePages-2Mi"]],
            "medium HugePages-2Mi: hugePages storage requested, but there is no resource request "
                + "for huge pages"
        ),
        (["emptyDir": ["medium": "memory"]], "unknown storage medium \"memory\""),
        (
            ["projected": ["sources": [["clusterTrustBundle": ["name": "a", "path": "b"]]]]],
            "ClusterTrustBundle projection is not supported"
        ),
        (
            ["projected": ["sources": [["podCertificate": ["signerName": "a/b"]]]]],
            "PodCertificate projection is not supported"
        ),
    ]

    @Test(arguments: foreignVolumes)
    func `a volume that this kubelet has not is said, not left empty`(
        volume: JSON, message: String
    ) {
        let world = start(pod(volume: volume))
        #expect(world.created.isEmpty)
        let expected = "MountVolume.SetUp failed for volume \"v\" : \(message)"
        #expect(world.events.contains { $0 == ("FailedMount", expected) })
    }

    @Test func `a key that a ConfigMap lacks is named`() {
        let items: JSON = [["key": "k", "path": "k"]]
        let world = start(
            pod(volume: ["configMap": ["name": "settings", "items": items]]),
            [(ObjectKey(.configMaps, namespace: "default", name: "settings"), ["data": [:]])])
        let expected = "MountVolume.SetUp failed for volume \"v\" : "
            + "configmap references non-existent config key: k"
        #expect(world.events.contains { $0 == ("FailedMount", expected) })
    }

    @Test func `paths of items may be written with parts that say nothing`() {
        let items: JSON = [["key": "k", "path": "./conf//app.ini"]]
        let settings = ObjectKey(.configMaps, namespace: "default", name: "settings")
        let world = start(
            pod(volume: ["configMap": ["name": "settings", "items": items]]),
            [(settings, ["data": ["k": "1"]])])
        let file = "\(world.configuration.podRoot)/uid-web/volumes/"
            + "kubernetes.io~configmap/v/conf/app.ini"
        #expect(world.runtime.files[file] == Array("1".utf8))
    }

    @Test func `a label that changes is written anew`() {
        let label: JSON = [
            "path": "color", "fieldRef": ["fieldPath": "metadata.labels['color']"],
        ]
        var pod = pod(volume: ["downwardAPI": ["items": [label]]])
        pod["metadata"]?["labels"] = ["color": "red"]
        let world = start(pod)
        let file = "\(world.configuration.podRoot)/uid-web/volumes/"
            + "kubernetes.io~downward-api/v/color"
        #expect(world.runtime.files[file] == Array("red".utf8))
        guard var changed = world.pod("web")?.json else { return }
        changed["metadata"]?["labels"] = ["color": "blue"]
        world.apply(changed)
        world.run(for: .milliseconds(200))
        #expect(world.runtime.files[file] == Array("blue".utf8))
    }

    @Test(arguments: [false, true])
    func `a source that went away does not hold up the other volumes`(isNewDaemon: Bool) {
        let world = World()
        func put(_ name: String, _ data: JSON) {
            world.put(.configMaps, name, data, kind: "ConfigMap")
        }
        func volume(_ name: JSON) -> JSON {
            ["name": name, "configMap": ["name": name, "items": [["key": "k", "path": "k"]]]]
        }
        put("first", ["k": "1"])
        put("second", ["k": "1"])
        let mounts: JSON = [
            ["name": "first", "mountPath": "/a"], ["name": "second", "mountPath": "/b"],
        ]
        world.apply(
            makePod(spec: [
                "volumes": [volume("first"), volume("second")],
                "containers": [["name": "web", "image": "busybox", "volumeMounts": mounts]],
            ]))
        world.run(for: .seconds(2))
        put("first", [:])
        if isNewDaemon { world.restartDaemon() }
        put("second", ["k": "2"])
        world.run(for: .seconds(2))
        let root = "\(world.configuration.podRoot)/uid-web/volumes/kubernetes.io~configmap"
        #expect(world.runtime.files["\(root)/first/k"] == Array("1".utf8))
        #expect(world.runtime.files["\(root)/second/k"] == Array("2".utf8))
        put("first", ["k": "3"])
        world.run(for: .seconds(2))
        #expect(world.runtime.files["\(root)/first/k"] == Array("3".utf8))
    }

    @Test func `a volume is set up once a container mounts it`() {
        let containers: JSON = [["name": "web", "image": "busybox"]]
        var pod = pod(
            volume: ["secret": ["secretName": "keys"]], more: ["containers": containers])
        let world = start(pod)
        #expect(world.pod("web")?.isReady == true)
        pod["spec"]?["ephemeralContainers"] = [
            [
                "name": "look", "image": "busybox",
                "volumeMounts": [["name": "v", "mountPath": "/v"]],
            ]
        ]
        world.apply(pod)
        world.run(for: .seconds(2))
        let expected = "MountVolume.SetUp failed for volume \"v\" : secret \"keys\" not found"
        #expect(world.events.contains { $0 == ("FailedMount", expected) })
        #expect(world.created.count == 1)
        world.put(.secrets, "keys", ["token": "czNjcjN0"], kind: "Secret")
        world.run(for: .seconds(2))
        #expect(world.created.last?.name == "look")
        #expect(world.runtime.files.values.contains(Array("s3cr3t".utf8)))
    }

    @Test(arguments: [
        (
            "Block", "volumeMounts",
            "volume v has volumeMode Block, but is specified in volumeMounts"
        ),
        (
            "Filesystem", "volumeDevices",
            "volume v has volumeMode Filesystem, but is specified in volumeDevices"
        ),
        (
            "BlockOfFolder", "volumeDevices",
            "volume v has volumeMode Block, which only local and CSI volumes may have"
        ),
    ])
    func `a device is not taken for a folder`(mode: String, field: String, message: String) {
        let isFolder = mode == "BlockOfFolder"
        let world = startClaimed(
            field, source: isFolder ? "hostPath" : "local", mode: isFolder ? "Block" : mode)
        #expect(world.created.isEmpty)
        let expected = "MountVolume.SetUp failed for volume \"v\" : \(message)"
        #expect(world.events.contains { $0 == ("FailedMount", expected) })
    }

    @Test func `a device is passed on`() {
        let world = startClaimed("volumeDevices", source: "local", mode: "Block")
        #expect(
            world.created.last?.devices
                == [Device(hostPath: "/dev/x", containerPath: "/v", isReadOnly: true)])
        #expect(world.created.last?.mounts.contains { $0.hostPath == "/dev/x" } == false)
        let check = PreparationStep.hostPath(path: "/dev/x", type: "BlockDevice")
        #expect(world.runtime.preparations.contains(check))
    }

    /// A Pod whose container uses a claim in one field, over a volume of a source and a mode.
    private func startClaimed(_ field: String, source: String, mode: String) -> World {
        let use: JSON = ["name": "v", "mountPath": "/v", "devicePath": "/v"]
        let container: JSON = .object([
            "name": "web", "image": "busybox", field: [use],
        ])
        let spec: JSON = .object([
            source: ["path": "/dev/x"], "volumeMode": .string(mode), "claimRef": ["uid": "u1"],
        ])
        return start(
            pod(
                volume: ["persistentVolumeClaim": ["claimName": "data", "readOnly": true]],
                more: ["containers": [container]]),
            [
                (
                    ObjectKey(.persistentVolumes, name: "pv"),
                    ["metadata": ["name": "pv"], "spec": spec]
                ),
                (
                    ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data"),
                    [
                        "metadata": ["name": "data", "namespace": "default", "uid": "u1"],
                        "spec": ["volumeName": "pv"], "status": ["phase": "Bound"],
                    ]
                ),
            ])
    }

    @Test func aPodWaitsWithFailedMountUntilTheDiskHasRoom() {
        let world = World()
        let message = "write /var/lib/podmesh/pods/uid-web: No space left on device"
        world.runtime.preparationError = RuntimeError(.noSpace, message)
        world.apply(
            makePod(spec: [
                "volumes": [["name": "v", "emptyDir": [:]]],
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "volumeMounts": [["name": "v", "mountPath": "/v"]],
                    ]
                ],
            ]))
        world.run(for: .seconds(10))
        let text = "MountVolume.SetUp failed for volume \"v\" : \(message)"
        #expect(world.events.contains { $0 == ("FailedMount", text) })
        #expect(world.created.isEmpty)
        world.runtime.preparationError = nil
        world.run(for: .seconds(30))
        #expect(world.pod("web")?.isReady == true)
    }
}
