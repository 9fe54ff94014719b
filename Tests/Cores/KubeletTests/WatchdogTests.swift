import Base
import JSON
import Kubelet
import Leases
import Objects
import Testing

/// When the watchdog would reset a node, and which Pods besides StatefulSets' are fenced.
@Suite struct WatchdogTests {
    private let world = World { $0.fencing.hasWatchdog = true }
    private static let target = "/var/lib/kubelet/pods/uid-db/volumes/kubernetes.io~csi/disk/mount"

    private func tellVolume(mode: JSON = "ReadWriteOnce") {
        let spec: JSON = [
            "accessModes": [mode], "csi": ["driver": "disks", "volumeHandle": "h"],
            "claimRef": ["namespace": "default", "name": "data"],
        ]
        let key = ObjectKey(.persistentVolumes, name: "disk")
        world.send(.volumesChanged([(key, ["spec": spec] as JSON)]))
    }

    private func addReplica(_ mobility: Mobility?, name: String = "db") {
        let volumes: JSON = [["name": "v", "persistentVolumeClaim": ["claimName": "data"]]]
        var pod = makePod(name, spec: ["volumes": volumes])
        if let mobility {
            let condition = Condition(type: Mobility.conditionType, status: mobility.rawValue)
            pod[path: ["status", "conditions"]] = [condition.json]
        }
        world.apply(pod)
    }

    private func renew() {
        world.contact(world.now)
        world.run(for: .seconds(1))
    }

    private func action(in seconds: Int64, mounted: [String] = [target]) -> WatchdogAction {
        WatchdogAction(
            guarding: world.guardedMounts, among: mounted, at: world.now + .seconds(seconds))
    }

    @Test func `a node is reset only with the volume mounted and its lease over`() {
        tellVolume()
        addReplica(.movable)
        renew()
        #expect(world.guarded.map(\.id) == ["uid-db"])
        #expect(action(in: 3) == .keepAlive && action(in: 4) == .letExpire)
        #expect(action(in: 4, mounted: ["/x/kubernetes.io~csi/disk-2/mount"]) == .disarm)
        world.run(for: .seconds(6))
        renew()
        #expect(action(in: 0) == .keepAlive)
    }

    @Test(arguments: [nil, Mobility.pinned])
    func `a volume that an unfenced Pod holds resets nothing`(_ mobility: Mobility?) {
        tellVolume()
        addReplica(.movable)
        addReplica(mobility, name: "backup")
        renew()
        #expect(world.guarded.count == 1 && action(in: 60) == .disarm)
    }

    @Test func `neither does a shared volume, nor any on the only voter`() {
        tellVolume(mode: "ReadWriteMany")
        addReplica(.movable)
        renew()
        #expect(action(in: 60) == .disarm)
        tellVolume()
        world.contact(.distantFuture)
        #expect(world.guardedMounts.isEmpty)
    }

    @Test func `a replica that is to be fenced is guarded, and then confirmed`() {
        tellVolume()
        addReplica(.pending)
        renew()
        #expect(world.pod("db")?.mobility == .movable && action(in: 4) == .letExpire)
    }

    @Test func `a daemon restart resets nothing, even if the runtime stays down`() {
        tellVolume()
        addReplica(.movable)
        renew()
        world.send(.stopping)
        world.run(for: .milliseconds(100))
        world.restartDaemon(hasRuntime: false)
        tellVolume()
        #expect(action(in: 25) == .keepAlive)
        for _ in 1...60 { renew() }
        #expect(action(in: 0) == .keepAlive)
    }

    @Test func `a volume that is in use without a Pod is guarded, and its restart announced`()
        throws
    {
        tellVolume()
        world.run(for: .seconds(1))
        let key = ObjectKey(.nodes, name: "machine-1")
        var node = try #require(world.objects[key])
        node[path: ["status", "volumesInUse"]] = ["kubernetes.io/csi/disks^h"]
        world.send(.nodeChanged(node))
        world.contact(world.now)
        let digest = "aaa9402664f1a41f40ebbc52c9993eb66aeb366602958fdfaa283b71e64db123"
        let staged = "/var/lib/kubelet/plugins/kubernetes.io/csi/disks/\(digest)/globalmount"
        #expect(action(in: 5, mounted: [staged]) == .letExpire)
        world.send(.stopping)
        world.run(for: .milliseconds(100))
        #expect(world.objects[key].flatMap { Node($0).restartNotice } != nil)
    }
}
