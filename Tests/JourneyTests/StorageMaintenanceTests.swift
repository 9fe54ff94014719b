import Foundation
import Testing

extension JourneyTests {
    /// The life of replicated storage, by the guide's commands.
    @Suite(.serialized, .running(.maintained)) struct StorageMaintenance {
        let cluster = Cluster.maintained

        @Test func `a volume keeps its data from the first storage node to the last`() async throws
        {
            try await cluster.settle()
            let steps = [
                begin, moveLocalVolume, useBlockVolume, replaceNodes, restore, recover, rescue, end,
            ]
            for (number, step) in steps.enumerated() {
                let time = try await ContinuousClock().measure(step)
                print("storage: step \(number + 1) took \(time.text)")
            }
        }

        @discardableResult
        private func run(_ script: String, on node: Int = 1, failingWith text: String? = nil)
            async throws -> String
        {
            try await cluster.administer("machine-\(node)", script, failingWith: text)
        }

        private func expectData(on node: String) async throws {
            try await cluster.run("grep precious /data/file", using: "new", on: node)
        }

        private func begin() async throws {
            let disk = try await cluster.spareDisk(of: "machine-1")
            try await run("podmesh storage enable --size 1Pi", failingWith: "can spare only")
            try await run(
                "echo mine >\(disk); podmesh storage enable --device \(disk)",
                failingWith: "holds data")
            try await run("head -c 4 \(disk) | grep mine; head -c 5 /dev/zero >\(disk)")
            try await cluster.enableStorage(on: ["machine-1", "machine-1"])
            try await cluster.createClaim("new")
            try await cluster.createClaim("huge", size: "1Ti")
            try await cluster.waitForEvent("VolumeNotProtected", saying: "with one storage node")
            try await cluster.waitForEvent("ProvisioningFailed", saying: "are free")
            try await cluster.waitForDoctor(on: "machine-4", saying: "with one storage node")
            try await cluster.onHost("kubectl delete pvc huge")
        }

        private func moveLocalVolume() async throws {
            for name in ["old", "back"] { try await cluster.createClaim(name, "") }
            try await cluster.run("echo precious >/data/file", using: "old", on: "machine-1")
            try await run(cluster.example(in: "replicated-storage", containing: "export old"))
            try await run("podmesh storage import new data.tar", failingWith: "has been used")
            // It stores nothing, and a reboot has emptied its /run.
            try await cluster.perform("kill", "machine-4")
            try await cluster.settle()
            try await cluster.withPod(using: "new", on: "machine-4") {
                try await cluster.enableStorage(on: ["machine-2", "machine-3"])
                try await run(
                    "podmesh storage export new a.tar; podmesh storage import back a.tar", on: 2)
                let filled = try await cluster.exec("new", "sh", "-c", "cat /dev/zero >/data/zeros")
                #expect("\(filled)".contains("No space left"))
                let full = try await usedBytes(of: "new")
                _ = try await cluster.exec("new", "rm", "/data/zeros")
                try await eventually("the freed blocks are discarded") {
                    try await usedBytes(of: "new") <= full - 8 << 20
                }
                try await cluster.waitUntil(
                    "kubectl get --raw /api/v1/nodes/machine-4/proxy/metrics | "
                        + "grep '^kubelet_volume_stats_capacity.*new'")
            }
            try await cluster.run("grep precious /data/file", using: "back", on: "machine-2")
        }

        private func usedBytes(of claim: String) async throws -> Int {
            try await cluster.onHost("kubectl exec \(claim) -- sync")
            let usage = try await run(
                """
                rbd --conf podmesh/ceph/ceph.conf du --exact --format json \
                    $(kubectl get pvc \(claim) --output jsonpath={.spec.volumeName})
                """)
            return try #require(usage.firstMatch(of: /"used_size":(\d+)/).flatMap { Int($0.1) })
        }

        private func useBlockVolume() async throws {
            let fields = "storageClassName: replicated, volumeMode: Block"
            try await cluster.createClaim("raw", fields)
            try await run("echo bytes >in.img; podmesh storage import raw in.img")
            try await cluster.withPod(using: "raw", on: "machine-2", isBlock: true) {
                try await cluster.createClaim("raw", size: "64Mi", fields)
                try await cluster.waitUntil("kubectl get pvc raw | grep 64Mi")
                try await run(
                    "kubectl get pvc raw -o jsonpath={.status.allocatedResources} | grep 64Mi")
                #expect(
                    try await cluster.exec("raw", "blockdev", "--getsize64", "/data").trimmed
                        == "\(64 << 20)")
                try await run("podmesh storage export raw out.img; head -c 5 out.img | grep bytes")
            }
            try await cluster.onHost("kubectl delete pvc raw")
            try await cluster.waitUntil(
                "kubectl get --raw /metrics | grep 'storage_health{state=.healthy.} 1'")
        }

        private func replaceNodes() async throws {
            try await cluster.waitForStorage()
            for command in ["storage disable", "reset --yes"] {
                try await run("podmesh \(command)", on: 2, failingWith: "2 of 3 copies")
            }
            try await run("podmesh members remove machine-2 --yes", failingWith: "holds copies")
            try await run("podmesh storage enable --size 2200Mi --default", on: 3)
            try await cluster.onHost("kubectl get storageclass | grep 'replicated (default)'")
            try await cluster.enableStorage(on: ["machine-4"])
            try await cluster.waitForStorage()
            // Another program takes the monitor's port as soon as it is free.
            try await run(
                """
                timeout 900 python3 -c 'import contextlib, socket, time
                while True:
                    with contextlib.suppress(OSError), socket.create_server(("", 3310)):
                        time.sleep(900)
                    time.sleep(0.002)' >/dev/null 2>&1 &
                podmesh storage disable
                kill $!
                """, on: 3)
            try await cluster.waitForEvent("MonitorRedirectFailed", saying: "port 3310")
            try await cluster.perform("kill", "machine-4")
            try await eventually(within: .seconds(120), "the dead node is removed") {
                try await run("podmesh storage disable machine-4").isEmpty
            }
            try await run("podmesh members remove machine-4")
            try await cluster.enableStorage(on: ["machine-3"])
            try await cluster.waitForStorage()
            try await expectData(on: "machine-3")
        }

        /// The snapshot knows one of two volumes.
        private func restore() async throws {
            try await run("podmesh snapshot save early.snapshot")
            try await cluster.createClaim("late")
            try await cluster.run("echo late >/data/file", using: "late", on: "machine-1")
            let image = try await run("kubectl get pvc late --output jsonpath={.spec.volumeName}")
            for node in 1...3 {
                try await run("while pkill -f '^podmesh run'; do sleep 0.2; done", on: node)
            }
            let join = try await run(
                """
                podmesh forget >&2
                podmesh snapshot restore early.snapshot --identity podmesh/old >&2
                podmesh up
                """)
            for node in 2...3 { try await run("podmesh reset --yes --force; \(join)", on: node) }
            try await cluster.waitForStorage()
            try await expectData(on: "machine-2")
            for policy in ["Retain", "Delete"] {
                try await cluster.apply(
                    """
                    apiVersion: v1
                    kind: PersistentVolume
                    metadata: {name: found}
                    spec: {accessModes: [ReadWriteOnce], capacity: {storage: 32Mi},
                      storageClassName: replicated, persistentVolumeReclaimPolicy: \(policy),
                      csi: {driver: rbd.podmesh.io, volumeHandle: \(image)}}
                    """)
                try await cluster.createClaim("late", "volumeName: found")
                try await cluster.run("grep late /data/file", using: "late", on: "machine-3")
                try await cluster.onHost("kubectl delete pvc late")
                if policy == "Retain" { try await cluster.onHost("kubectl delete pv found") }
                try await cluster.waitUntil("kubectl get pv found 2>&1 | grep NotFound")
            }
            #expect(try await !run("podmesh storage status").contains(image))
        }

        private func recover() async throws {
            try await run("podmesh storage recover --yes", failingWith: "has a quorum")
            for node in ["machine-2", "machine-3"] { try await cluster.perform("kill", node) }
            try await eventually("machine-1 has no leader") {
                try await cluster.status(of: "machine-1").raft.leader == nil
            }
            try await run("podmesh recover --yes; podmesh storage recover --yes")
            try await expectData(on: "machine-1")
        }

        private func rescue() async throws {
            let image = try await run("kubectl get pvc new --output jsonpath={.spec.volumeName}")
            try await run("while pkill -f '^(podmesh run|ceph-osd )'; do sleep 1; done")
            let example = try cluster.example(in: "replicated-storage", containing: "objectstore")
            try await run(example.replacing("pvc-…", with: image).replacing("10G", with: "32M"))
            try await run("debugfs -R 'cat file' volume.img | grep precious; podmesh up")
        }

        private func end() async throws {
            try await eventually(within: .seconds(120), "the last copy is defended") {
                try await run("podmesh storage disable --force", failingWith: "last copy").isEmpty
            }
            try await cluster.onHost("kubectl delete pvc new")
            try await cluster.waitUntil(#"all=$(kubectl get pv); ! echo "$all" | grep replicated"#)
            try await run("test -e podmesh/ceph; pgrep -f ^ceph-")
            try await run("podmesh storage disable")
            try await eventually("nothing is left") {
                try await run("test ! -e podmesh/ceph; ! pgrep -f ^ceph-").isEmpty
            }
        }
    }
}
