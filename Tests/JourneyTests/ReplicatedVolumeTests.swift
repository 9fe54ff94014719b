import Foundation
import Testing

extension JourneyTests {
    /// PostgreSQL on real Ceph, with a client that records each commit.
    @Suite(.serialized, .running(.replicated)) struct ReplicatedVolumes {
        @Test func `no commit is lost to a kill, a partition, a freeze or a power cut`()
            async throws
        {
            let trial = try await StorageTrial()
            // A power cut may give an OSD its former PID, but must change its address.
            try await trial.cluster.administer(
                "machine-1",
                """
                ceph --conf podmesh/ceph/ceph.conf osd dump | grep '^osd.0 up' |
                    grep --invert-match "/$(pgrep --exact ceph-osd)\\b"
                """)
            for fault in StorageTrial.Fault.allCases { try await trial.suffer(fault) }
            try await trial.database.verifyAndDelete()
        }

        /// `Clients/backups/replicated.py` has backups, the other kinds of volumes, and faults.
        @Test func `an export has the unsynced files and the dump of another node's Pod`()
            async throws
        {
            let cluster = Cluster.replicated
            try await cluster.enableStorage(on: ["machine-1"])
            try await cluster.createClaim("files")
            try await cluster.withPod(using: "files", on: "machine-2") {
                let text = try await cluster.administer(
                    "machine-1",
                    """
                    kubectl annotate pod files >/dev/null \
                        'pre.hook.backup.velero.io/command=["cp", "/data/1", "/data/dump"]'
                    kubectl exec files -- sh -c 'for n in $(seq 10); do echo text >/data/$n; done'
                    podmesh storage export files files.tar
                    tar -xOf files.tar
                    """)
                #expect(text == String(repeating: "text\n", count: 11))
            }
            try await cluster.onHost("kubectl delete pvc files")
        }
    }

    @Suite(.serialized, .running(.replicated)) struct SoakOfStorage {
        let cluster = Cluster.replicated
        private let ceph = "ceph --conf podmesh/ceph/ceph.conf"

        @Test func `nor to random faults, with memory pressure and a full volume`() async throws {
            let trial = try await StorageTrial()
            try await cluster.createClaim("full", size: "256Mi")
            // It rewrites a full volume through a page cache that its memory limit keeps short.
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: filler}
                spec:
                  volumes: [{name: data, persistentVolumeClaim: {claimName: full}}]
                  containers:
                    - name: main
                      image: busybox
                      command: [sh, -c, "while :; do cat /dev/urandom >/data/file; sleep 60; done"]
                      resources: {limits: {memory: 32Mi}}
                      volumeMounts: [{name: data, mountPath: /data}]
                """)
            let count = ProcessInfo.processInfo.environment["PODMESH_FAULTS"].flatMap { Int($0) }
            // More OSD maps than the monitors keep.
            try await run("printf 'osd set noout\\nosd unset noout\\n%.0s' $(seq 450) | \(ceph)")
            var samples: [[Int]] = []
            for _ in 0..<(count ?? 100) {
                try await trial.suffer(#require(StorageTrial.Fault.allCases.randomElement()))
                samples.append(try await sample())
                print("soak: KiB of memory and of the monitor's store: \(samples.last ?? [])")
            }
            try await trial.database.verifyAndDelete()
            // The store doubles for a moment before each of RocksDB's compactions.
            for column in 0..<2 {
                let half = (samples.count + 1) / 2
                let halves = [samples.prefix(half), samples.suffix(half)]
                let medians = halves.map { $0.map { $0[column] }.sorted()[$0.count / 2] }
                #expect(medians[1] <= medians[0] * 5 / 4, "it levels off")
            }
            try await eventually(within: .seconds(600), "old maps and entries are dropped") {
                try await Task.sleep(for: .seconds(10))
                let span = "/osdmap_first/ { first = $2 } /osdmap_last/ { print $2 - first }"
                let maps = try await run("\(ceph) report | tr -d , | awk '\(span)'").filter(
                    \.isNumber)
                // Ceph's own entries, for OSDs that have restarted, expire within a day.
                let entries = try await run("\(ceph) osd blocklist ls").matches(of: /:0\//).count
                guard Int(maps) ?? .max <= 850, entries == 0 else {
                    throw Failed("\(maps) maps, \(entries) entries")
                }
                return true
            }
        }

        @discardableResult
        private func run(_ script: String) async throws -> String {
            try await cluster.administer("machine-1", script)
        }

        /// The memory of one node's monitor and OSD, and the size of the monitor's store.
        private func sample() async throws -> [Int] {
            let sizes = try await run(
                """
                ps -o rss= -C ceph-mon,ceph-osd | awk '{ sum += $1 } END { print sum }'
                du -sk --apparent-size podmesh/ceph/mon | cut -f 1
                """
            ).split(separator: "\n").compactMap { Int($0) }
            try #require(sizes.count == 2)
            return sizes
        }
    }
}

private struct StorageTrial {
    enum Fault: String, CaseIterable {
        case kill, partition, pause, falseVerdict, powerCutOfAll
    }

    let cluster = Cluster.replicated
    let database: Database

    init() async throws {
        try await cluster.enableStorage(on: cluster.names)
        try await cluster.waitForStorage()
        database = try await TestDriver.$cluster.withValue(cluster) {
            try await Database(kind: "StatefulSet", storageClass: "replicated", on: "machine-1")
        }
    }

    func suffer(_ fault: Fault) async throws {
        let (before, committed) = (database.writers, database.commits.count)
        let home = try #require(before.last)
        print("storage: \(fault), with the database on \(home)")
        switch fault {
        case .kill, .partition, .pause:
            try await cluster.perform(fault.rawValue, home)
            let time = try await eventually(within: .seconds(90), "another node commits") {
                database.writers != before
            }
            print("storage: first commit after \(time.text)")
            if fault == .pause { try await cluster.perform("resume", home) }
        case .falseVerdict:
            let other = try #require(cluster.names.last { $0 != home })
            try await cluster.shell(
                other, "pkill -STOP -f '^podmesh run'; sleep 2; pkill -CONT -f '^podmesh run'")
        case .powerCutOfAll:
            #expect(
                try await cluster.script("kill", "machine-1", "machine-2", "machine-3").succeeded)
        }
        try await cluster.settle()
        try await cluster.waitForStorage()
        let count = database.commits.count
        try await eventually(within: .seconds(180), "it commits") {
            database.commits.count > count + 20
        }
        // A commit that was durable before the cut may be confirmed after the healing.
        let successor = database.writers.dropFirst(before.count).first ?? home
        let late = database.commits.dropFirst(committed).drop { $0.node != successor }
        #expect(late.count { $0.node != successor } <= 1, "two writers: \(database.writers)")
    }
}
