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
    }

    @Suite(.serialized, .running(.replicated)) struct SoakOfStorage {
        let cluster = Cluster.replicated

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
            for _ in 0..<(count ?? 100) {
                try await trial.suffer(#require(StorageTrial.Fault.allCases.randomElement()))
            }
            try await trial.database.verifyAndDelete()
            for node in cluster.names {
                let sizes = try await cluster.shell(node, "ps -o rss= -C ceph-mon,ceph-osd | xargs")
                print("soak: Ceph's daemons on \(node) take \(sizes.trimmed) KiB")
            }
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
