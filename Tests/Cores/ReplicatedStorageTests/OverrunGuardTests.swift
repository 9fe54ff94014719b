import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

/// A shared volume of 100 MiB, which n1 and n2 have mounted, and an OSD of 11 GiB.
@Suite struct OverrunGuardTests {
    private var view = StorageView()
    private var namedMiB: Int64 = 0
    private var usedMiB: Int64 = 100

    init() {
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        view.cluster = .of(3)
        view.cluster?.isSharing = true
        view.objects.attachments = ["n1", "n2"].map {
            var attachment = VolumeAttachment(
                driver: StorageCluster.driver, handle: "cephfs-a", persistentVolume: "pv", node: $0)
            attachment.metadata.json["annotations"] = ["podmesh.io/ceph-clients": .string($0)]
            return attachment
        }
    }

    /// A deleted file that n2 holds.
    private func file(_ inode: Int64, _ mebibytes: Int64, isWritten: Bool = true) -> JSON {
        [
            "ino": .integer(inode), "size": .integer(mebibytes << 20), "nlink": 0,
            "layout": ["pool_ns": "cephfs-a"], "client_caps": [["client_id": 2]],
            "client_ranges": isWritten ? [["client": 2]] : [],
        ]
    }

    /// What n1 does, whose metadata server is the active one.
    private func actions(within seconds: Int64 = 30, _ strays: (Int64) -> [JSON]) -> [String] {
        var (core, local) = (StorageCore(node: "n1", address: "10.0.0.1"), LocalStorage())
        (local.cluster, local.member, local.isConfigured) = (
            view.cluster, view.cluster?["n1"], true
        )
        (local.hasMonitor, local.isInQuorum, local.running) = (true, true, Set(CephDaemon.allCases))
        let root: [JSON] = [
            ["ino": 1, "dirfrags": [["dentries": [["path": "cephfs-a", "inode": 5]]]]],
            [
                "ino": 5, "quota": ["max_bytes": .integer(100 << 20)],
                "rstat": ["rbytes": .integer(namedMiB << 20)],
            ],
        ]
        let free: JSON = .integer(11 << 30 - usedMiB << 20)
        let osd = OSDUsage(["dev": ["total": .integer(11 << 30), "free": free]])
        var done: [String] = []
        var inputs: [StorageInput] = []
        for second in 0...seconds {
            var out = Outbox<StorageEffect>()
            for input in [.view(view)] + exchange(&inputs, with: []) {
                core.step(input, at: .zero + .seconds(second), into: &out)
            }
            for case .perform(let ticket, let action) in out.take() {
                var response = StorageResponse.done
                if action == .inspectNode { response = .node(local) }
                if case .inspectShared(let bytes) = action, usedMiB > 0 || bytes < 0 {
                    let usage = SharedUsage(root: root, strays: strays(second), sessions: [2: "n2"])
                    response = .shared(osd, usage)
                }
                if let text = describe(action), !done.contains(text) { done.append(text) }
                inputs.append(.finished(ticket, .success(response)))
            }
        }
        return done
    }

    private func describe(_ action: StorageAction) -> String? {
        func node(_ key: ObjectKey) -> String {
            view.objects.attachments.first { $0.key == key }?.nodeName ?? "all"
        }
        switch action {
        case .write(.delete(let key, _, _, _)): return "detach \(node(key))"
        case .killHolders(let inodes, let image, _): return "kill \(inodes) of \(image)"
        case .write(.patch(let key, let patch, _)):
            if let overrun = patch["data"]?["overrun"] {
                guard overrun == .null else { return "stop" }
                return patch["data"]?["excess"] == .null ? "lift" : "count"
            }
            return patch["metadata"]?["annotations"]?["podmesh.io/deleted-files"]?.string.map {
                "ask \(node(key)): \($0)"
            }
        default: return nil
        }
    }

    @Test mutating func `only the holder of a file that does not fit is killed`() {
        namedMiB = 30
        #expect(actions { _ in [file(7, 60), file(8, 1)] } == [])
        #expect(actions(within: 5) { _ in [file(7, 150), file(8, 1)] } == ["ask n2: cephfs-a 7"])
        view.objects.version = 1
        for index in 0..<2 {
            view.objects.attachments[index].metadata.json["annotations"] = [
                "podmesh.io/deleted-files": .string("cephfs-a \(index)")
            ]
        }
        #expect(actions { _ in [] } == ["kill [0] of cephfs-a"])
    }

    @Test mutating func `a file that was just deleted, or is only read, is spared`() {
        namedMiB = 80
        #expect(actions(within: 12) { _ in [file(7, 80)] } == [])
        #expect(actions { _ in [file(7, 80)] } == ["ask n2: cephfs-a 7"])
        #expect(actions { _ in [file(7, 80, isWritten: false)] } == [])
        usedMiB = 9_500
        #expect(actions { _ in [file(7, 80, isWritten: false)] } == ["ask n2: cephfs-a 7"])
    }

    @Test func `a node is detached only if a file grows on after the kill`() {
        #expect(actions { [file(7, 150 + 20 * $0)] } == ["ask n2: cephfs-a 7", "detach n2"])
        #expect(!actions { [file($0 / 3, 150 + 20 * $0)] }.contains("detach n2"))
    }

    private mutating func report(freeMiB: Int64) {
        let json: JSON = ["health": "healthy", "freeBytes": .integer(freeMiB << 20)]
        view.report = StorageReport(configMap: ["data": ["report": .string(json.text)]])
    }

    @Test mutating func `a volume takes no space beyond its size that others were promised`() {
        report(freeMiB: 1_000)
        for (named, expected) in [(160, []), (800, ["count"]), (1_000, ["stop"])] {
            namedMiB = Int64(named)
            #expect(actions { _ in [] } == expected)
        }
        // What is counted already has left the free space.
        namedMiB = 800
        view.cluster?.excess = ["cephfs-a": 704 << 20]
        report(freeMiB: 0)
        #expect(actions { _ in [] } == [])
        namedMiB = 90
        #expect(actions { _ in [] } == ["lift"])
    }

    @Test mutating func `a volume far beyond its size takes no data while space is short`() {
        namedMiB = 1_700
        report(freeMiB: 8_000)
        #expect(actions { _ in [] } == ["count"])
        usedMiB = 9_500
        #expect(actions { _ in [] } == ["stop"])
        view.cluster?.overrun = ["cephfs-a"]
        view.cluster?.excess = ["cephfs-a": 1_616 << 20]
        #expect(actions { _ in [] } == ["detach n1", "detach n2"])
        #expect(
            view.cluster?.user(ofShared: "cephfs-a").capabilities["osd"]?.hasPrefix("allow r ")
                == true)
        namedMiB = 90
        #expect(actions { _ in [] }.contains("lift"))
        // Its mount gets the right back although the storage no longer grows.
        view.cluster?.overrun = []
        view.cluster?.excess = [:]
        usedMiB = 0
        view.objects.attachments[1].metadata.json["annotations"] = [
            "podmesh.io/ceph-clients": "n2", "podmesh.io/ceph-user": "client.cephfs-a.0.overrun",
        ]
        #expect(actions { _ in [] } == ["detach n2"])
    }

    @Test func `a volume is mounted through ceph-fuse only if its PVC says so`() {
        var claim = VolumeClaim(["metadata": ["name": "logs", "namespace": "shop"]])
        let command = "annotate pvc --namespace shop logs podmesh.io/allow-ceph-fuse=true"
        #expect(claim.fuseRefusal(on: "n1")?.contains(command) == true)
        claim.metadata.json["annotations"] = ["podmesh.io/allow-ceph-fuse": "true"]
        #expect(claim.fuseRefusal(on: "n1") == nil)
    }
}
