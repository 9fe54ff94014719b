import Foundation
import Testing

extension JourneyTests {
    /// Faults of replicated storage, under PostgreSQL with a client that records each commit.
    @Suite(.serialized, .running(.repaired)) struct StorageRepair {
        let cluster = Cluster.repaired
        private let ceph = "ceph --conf /var/lib/podmesh/ceph/ceph.conf"
        private let rados = "rados --conf /var/lib/podmesh/ceph/ceph.conf --pool rbd"
        private let rbd = "rbd --conf /var/lib/podmesh/ceph/ceph.conf"

        @Test func `no fault leaves storage stuck, or costs a commit`() async throws {
            try await cluster.enableStorage(on: cluster.names)
            try await cluster.waitForStorage()
            try await cluster.createClaim("files")
            try await cluster.run("echo precious >/data/file", using: "files", on: "machine-1")
            let database = try await TestDriver.$cluster.withValue(cluster) {
                try await Database(kind: "StatefulSet", storageClass: "replicated", on: "machine-2")
            }
            let steps = [
                interruptExport, killClient, hangOSD, { try await blockOSD(under: database) },
                cutDeletion, moveOneNode, moveAllNodes, rotDisk, loseTwoNodes,
            ]
            for (number, step) in steps.enumerated() {
                let time = try await ContinuousClock().measure {
                    try await step()
                    let count = database.commits.count
                    try await eventually(within: .seconds(240), "it commits") {
                        database.commits.count > count + 20
                    }
                }
                print("storage: step \(number + 1) took \(time.text)")
            }
            try await database.verifyAndDelete()
            try await loseAllDisks()
        }

        @discardableResult
        private func run(_ script: String, on node: Int = 1, failingWith text: String? = nil)
            async throws -> String
        {
            try await cluster.administer("machine-\(node)", script, failingWith: text)
        }

        private func waitUntil(_ script: String, on node: Int = 1) async throws {
            try await eventually(within: .seconds(240), script) {
                try await Task.sleep(for: .seconds(1))
                try await run(script, on: node)
                return true
            }
        }

        /// A later step sees that it is swept.
        private func interruptExport() async throws {
            try await run(
                """
                podmesh storage export db cut.tar >/dev/null 2>&1 &
                until pgrep -f '^qemu-storage-daemon.*[.]export'; do sleep 0.02; done
                kill -KILL $!
                podmesh storage status | grep '@export.*temporary'
                """, on: 4)
            try await waitUntil("! pgrep -f '^qemu-storage-daemon'", on: 4)
        }

        private func killClient() async throws {
            try await run("pkill -KILL -f '^qemu-storage-daemon'", on: 2)
            try await cluster.waitForEvent("VolumeClientDied", saying: "on machine-2 has died")
            try await cluster.waitForEvent("VolumeDetached", saying: "the Pod is stopped")
        }

        private func hangOSD() async throws {
            try await run(
                "pkill -STOP ceph-osd; \(ceph) osd down $(cat podmesh/ceph/osd/whoami)", on: 3)
            try await cluster.waitForStorage(saying: "storage on machine-3 is down")
            try await cluster.waitForStorage()
            try await cluster.waitForEvent("OSDRestarted", saying: "state: not responding")
        }

        /// Connections that exist stay open, as with ufw. Ceph alone would notice nothing.
        private func blockOSD(under database: Database) async throws {
            try await run(
                """
                nft 'table inet oops { chain in { type filter hook input priority -10;
                    ct state established,related accept
                    iifname != lo tcp dport 3311-3326 drop; }; }'
                """, on: 3)
            try await waitUntil("\(ceph) osd tree | grep -w down")
            try await database.move(to: "machine-1")
            try await database.waitForCommits(on: "machine-1")
            try await database.move(to: "machine-2")
            try await database.waitForCommits(on: "machine-2")
            // An OSD that flaps is up again within seconds.
            try await run("for i in $(seq 10); do \(ceph) osd tree | grep -w down; sleep 1; done")
            try await cluster.waitForStorage(saying: "the OSD on machine-3 is unreachable")
            try await cluster.waitForEvent("OSDUnreachable", saying: "the OSD on machine-3")
            try await run("nft delete table inet oops", on: 3)
            try await cluster.waitForStorage()
        }

        /// The image is made large, so that its removal takes long enough to be cut.
        private func cutDeletion() async throws {
            try await cluster.createClaim("doomed")
            try await cluster.waitUntil("kubectl get pvc doomed | grep Bound")
            let image = try await run("kubectl get pvc doomed --output jsonpath={.spec.volumeName}")
            try await run(
                """
                \(rbd) resize --no-progress --size 100G \(image)
                kubectl delete pvc doomed
                until \(rados) listomapkeys rbd_trash | grep id_
                do sleep 0.1; done
                """)
            try await cluster.perform("kill", "machine-1")
            try await cluster.settle()
            try await cluster.createClaim("next")
            try await waitUntil(
                "kubectl get pvc next | grep Bound; kubectl get pv \(image) 2>&1 | grep NotFound")
            try await waitUntil("\(rbd) ls --long >list; ! grep -e \(image) -e export list")
            try await cluster.waitForStorage()
        }

        /// To the address that ends in this digit and the node's number.
        private func move(_ node: Int, to new: Int) async throws {
            let network = cluster.networks[0]
            try await run(
                """
                while pkill -f '^podmesh run'; do sleep 0.2; done
                ip address flush dev eth0
                ip address add \(network).\(new)\(node)/24 dev eth0
                ip route add default via \(network).1
                sed -i '/^address:/d' /etc/podmesh/config.yaml
                echo 'address: \(network).\(new)\(node)' >>/etc/podmesh/config.yaml
                podmesh up
                """, on: node)
        }

        private func waitForMonitors(at endings: [Int]) async throws {
            let checks = endings.map { "grep -F v2:\(cluster.networks[0]).\($0): list" }
            try await waitUntil("\(ceph) mon dump >list; " + checks.joined(separator: "; "))
            try await cluster.waitForStorage()
        }

        private func moveOneNode() async throws {
            try await cluster.withPod(using: "files", on: "machine-3") {
                try await move(3, to: 2)
                try await waitForMonitors(at: [11, 12, 23, 14])
                try await run("kubectl exec files -- sh -ec 'date >/data/moved; sync /data/moved'")
            }
        }

        /// Ceph is stopped, as on machines that are carried to another network. Nodes move one
        /// after another, so that they find each other.
        private func moveAllNodes() async throws {
            try await run("kubectl scale statefulset db --replicas 0")
            try await waitUntil(#"left=$(kubectl get volumeattachments -o name); test -z "$left""#)
            for tens in [3, 1] {
                for node in 1...4 {
                    // While its lock is held, the daemon starts and changes nothing.
                    try await run(
                        """
                        exec 9>/run/podmesh/ceph/lock
                        flock 9
                        pkill -KILL '^ceph-(mon|osd)'
                        sleep 999 >/dev/null 2>&1 &
                        """, on: node)
                }
                for node in 1...4 {
                    try await move(node, to: tens)
                    try await waitUntil(
                        "kubectl get nodes -o wide | grep '[.]\(tens)\(node) '",
                        on: node)
                }
                for node in 1...4 { try await run("pkill -f '^sleep 999$'", on: node) }
                try await waitForMonitors(at: (1...4).map { tens * 10 + $0 })
            }
            try await run("kubectl scale statefulset db --replicas 1")
        }

        /// Eight objects of one placement group, in the file of machine-3.
        private func rotDisk() async throws {
            try await run(
                """
                osd=$(grep -o '"osd":[0-9]*' podmesh/ceph/member.json | cut -d : -f 2)
                for key in $(seq 99); do
                    \(ceph) osd map rbd $key | grep "acting (.[0-9,]*$osd" >place && break
                done
                for number in $(seq 8); do
                    { printf 'sound-%s' bytes; head -c 1M /dev/zero; } |
                        \(rados) --object-locator $key put o$number -
                done
                python3 -c 'if True:
                    import mmap, os
                    disk = mmap.mmap(os.open("podmesh/ceph/osd/block", os.O_RDWR), 0)
                    for offset in range(0, len(disk), 4096):
                        if disk[offset:offset + 11] == b"sound-bytes":
                            disk[offset:offset + 6] = b"rotten"
                    disk.flush()'
                \(ceph) tell 'osd.*' config set osd_scrub_load_threshold 1000
                group=$(sed 's/.*-> pg [^ ]* (\\([^)]*\\)).*/\\1/' place)
                \(ceph) tell $group deep_scrub
                \(ceph) tell $group scrub
                """, on: 3)
            try await waitUntil("\(ceph) log last 200 | grep 'repair 8 errors, 8 fixed'")
            let text = "on machine-3 has failed"
            try await cluster.waitForStorage(saying: text)
            try await cluster.waitForEvent("StorageDiskErrors", saying: text)
            try await cluster.waitForDoctor(on: "machine-2", saying: text)
            try await cluster.waitUntil(
                "kubectl get --raw /metrics | grep 'disk_read_errors{node=.machine-3.*} [1-9]'")
        }

        /// One of the two is no voter, so that the API keeps its quorum.
        private func loseTwoNodes() async throws {
            try await cluster.perform("kill", "machine-4")
            try await waitUntil("podmesh members | grep machine-4 | grep -v voter")
            try await cluster.perform("kill", "machine-3")
            try await run("podmesh storage disable machine-3", failingWith: "storage recover")
            try await run("podmesh storage recover </dev/null", failingWith: "nothing was changed")
            try await run("podmesh storage recover --yes")
            try await cluster.waitForStorage(saying: "with two storage nodes")
        }

        private func loseAllDisks() async throws {
            try await run(
                """
                podmesh storage export files files.tar
                echo correct-horse-battery >passphrase
                podmesh snapshot save last.snapshot --passphrase-file passphrase
                """)
            try await cluster.perform("kill", "machine-2")
            try await run(
                """
                cp /etc/podmesh/config.yaml .
                podmesh reset --yes --force --delete-volumes
                cp config.yaml /etc/podmesh
                podmesh snapshot restore last.snapshot --passphrase-file passphrase
                podmesh up
                """)
            try await run("podmesh storage enable --size 2Gi", failingWith: "--start-over")
            let example = try cluster.example(in: "replicated-storage", containing: "--start-over")
            try await run(
                example.replacing("--start-over", with: "--start-over --yes")
                    .replacing("50Gi", with: "2Gi").replacing(
                        "data data.tar", with: "files files.tar"))
            try await run(
                """
                podmesh storage status | grep 'PVC default/next is lost'
                podmesh storage export files again.tar
                tar -xOf again.tar ./file | grep precious
                kubectl delete pvc next
                """)
            try await waitUntil("podmesh storage status >list; ! grep default/next list")
        }
    }
}
