import Base
import JSON
import Kubelet
import Objects
import Testing

/// Volumes behind claims: who on this machine may mount them, and with which group.
@Suite struct ClaimTests {
    /// A machine whose API has the claim `data`, bound to the volume `pv`.
    private func world(_ volume: JSON, annotations: JSON = [:]) -> World {
        let world = World()
        var spec = volume
        spec["claimRef"] = ["uid": "u1"]
        world.put(
            ObjectKey(.persistentVolumes, name: "pv"),
            ["metadata": ["name": "pv", "annotations": annotations], "spec": spec])
        world.put(
            ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data"),
            [
                "metadata": ["name": "data", "namespace": "default", "uid": "u1"],
                "spec": ["volumeName": "pv"], "status": ["phase": "Bound"],
            ])
        return world
    }

    private func pod(_ name: String, group: Int64? = nil, isReadOnly: Bool = false) -> JSON {
        let source: JSON = ["claimName": "data", "readOnly": .bool(isReadOnly)]
        var spec: JSON = [
            "volumes": [["name": "v", "persistentVolumeClaim": source]],
            "containers": [
                [
                    "name": "web", "image": "busybox",
                    "volumeMounts": [["name": "v", "mountPath": "/v"]],
                ]
            ],
        ]
        if let group { spec["securityContext"] = ["fsGroup": .integer(group)] }
        return makePod(name, spec: spec)
    }

    private let local: JSON = ["local": ["path": "/srv/pv"]]

    private func path(in pod: String, _ world: World) -> String {
        "\(world.configuration.podRoot)/uid-\(pod)/volumes/kubernetes.io~local-volume/pv"
    }

    private func affinity(to machine: String) -> JSON {
        let expression: JSON = [
            "key": "kubernetes.io/hostname", "operator": "In", "values": [.string(machine)],
        ]
        return ["required": ["nodeSelectorTerms": [["matchExpressions": [expression]]]]]
    }

    @Test(arguments: ["machine-1", "machine-2"])
    func `a volume of another machine is not mounted`(machine: String) {
        var volume = local
        volume["nodeAffinity"] = affinity(to: machine)
        let world = world(volume)
        world.apply(pod("web"))
        world.run(for: .seconds(2))
        let expected = "MountVolume.NodeAffinity check failed for volume \"pv\" : "
            + "no matching NodeSelectorTerms"
        let isHere = machine == "machine-1"
        #expect(world.pod("web")?.isReady == isHere)
        #expect(world.events.contains { $0 == ("FailedMount", expected) } == !isHere)
        let mount = LocalMount(source: "/srv/pv", path: path(in: "web", world))
        #expect(world.runtime.preparations.contains(.localVolume(mount)) == isHere)
    }

    @Test(arguments: [true, false])
    func `a Pod that only reads a local device never formats it`(isReadOnly: Bool) {
        let world = world(["local": ["path": "/dev/x", "fsType": "xfs"], "mountOptions": ["sync"]])
        world.apply(pod("web", isReadOnly: isReadOnly))
        world.run(for: .seconds(2))
        var mount = LocalMount(source: "/dev/x", path: path(in: "web", world))
        (mount.fileSystem, mount.options, mount.mayFormat) = ("xfs", ["sync"], !isReadOnly)
        #expect(world.runtime.preparations.contains(.localVolume(mount)))
    }

    @Test func `a volume for one Pod is mounted for the next when that one is gone`() {
        var volume = local
        volume["accessModes"] = ["ReadWriteOncePod"]
        let world = world(volume)
        world.apply(pod("one"))
        world.run(for: .seconds(2))
        world.apply(pod("two"))
        world.run(for: .seconds(10))
        #expect(world.pod("one")?.isReady == true)
        #expect(world.pod("two")?.isReady != true)
        let expected = "MountVolume.SetUp failed for volume \"pv\" : volume uses the "
            + "ReadWriteOncePod access mode and is already in use by another pod"
        #expect(world.events.filter { $0 == ("FailedMount", expected) }.count == 1)
        world.delete("one")
        world.run(for: .seconds(30))
        #expect(world.pod("two")?.isReady == true)
    }

    @Test func `a PVC that is being restored starts no Pod, and stops none`() {
        let world = world(local)
        func hold(_ annotations: JSON) {
            world.put(
                ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data"),
                [
                    "metadata": ["name": "data", "uid": "u1", "annotations": annotations],
                    "spec": ["volumeName": "pv"], "status": ["phase": "Bound"],
                ])
        }
        world.apply(pod("one"))
        world.run(for: .seconds(2))
        hold([RestoreHold.annotation: "true"])
        world.apply(pod("two"))
        world.run(for: .seconds(10))
        #expect(world.pod("one")?.isReady == true && world.pod("two")?.isReady != true)
        #expect(world.events.contains { $0 == "FailedMount" && $1.contains("to be restored") })
        hold([:])
        world.run(for: .seconds(30))
        #expect(world.pod("two")?.isReady == true)
    }

    @Test func `who mounts a volume first decides about its group`() {
        let world = world(local)
        func groups() -> [PreparationStep] {
            world.runtime.preparations.filter { if case .group = $0 { true } else { false } }
        }
        world.apply(pod("reader", group: 500, isReadOnly: true))
        world.run(for: .seconds(2))
        #expect(groups().isEmpty)
        world.delete("reader")
        world.run(for: .seconds(2))
        let first = PreparationStep.group(
            path: path(in: "one", world), group: 1_000, onlyOnMismatch: false)
        let groupsByName: KeyValuePairs<String, Int64> = ["one": 1_000, "same": 1_000, "two": 2_000]
        for (name, group) in groupsByName {
            world.apply(pod(name, group: group))
            world.run(for: .seconds(2))
            #expect(world.pod(name)?.isReady == true)
            #expect(groups() == [first])
        }
        let told = world.events.filter { $0.reason == "AlreadyMountedVolume" }.map(\.message)
        #expect(
            told == [
                "The requested fsGroup is 2000, but the volume pv has GID 1000. "
                    + "The volume may not be shareable."
            ])
        // Files that were given other modes since then keep them.
        world.restartDaemon()
        world.run(for: .seconds(2))
        #expect(groups() == [first])
    }

    @Test func `only what lies behind a local volume is measured`() {
        let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
        for volume in [local, ["hostPath": ["path": "/srv/pv"]]] {
            let world = world(volume)
            world.apply(pod("web"))
            world.run(for: .seconds(15))
            #expect(
                world.measuredClaims == (volume == local ? [claim: path(in: "web", world)] : [:]))
        }
    }

    @Test(arguments: [false, true])
    func `a folder of an NFS server is mounted for each Pod`(isClaim: Bool) {
        let source: JSON = ["server": "10.0.0.5", "path": "/exports"]
        let world = world(["nfs": source, "mountOptions": ["nfsvers=4.1"]])
        var manifest = pod("web", group: 2_000, isReadOnly: true)
        if !isClaim {
            var own = source
            own["readOnly"] = true
            manifest["spec"]?["volumes"] = [["name": "v", "nfs": own]]
        }
        world.apply(manifest)
        world.run(for: .seconds(2))
        let path = "\(world.configuration.podRoot)/uid-web/volumes/kubernetes.io~nfs/"
            + (isClaim ? "pv" : "v")
        let step = PreparationStep.nfs(
            source: "10.0.0.5:/exports", path: path,
            options: isClaim ? ["nfsvers=4.1", "ro"] : ["ro"])
        #expect(world.runtime.preparations.contains(step))
        #expect(
            world.created.last?.mounts.first
                == Mount(hostPath: path, containerPath: "/v", readOnly: true))
    }

    @Test func `the group of a volume is one of the processes`() {
        let world = world(local, annotations: ["pv.beta.kubernetes.io/gid": "1234"])
        world.apply(pod("web", group: 2_000))
        world.run(for: .seconds(2))
        #expect(world.created.last?.security.supplementalGroups == [2_000, 1_234])
    }
}
