import Testing

extension JourneyTests {
    /// CSI volumes follow their Pods, through a driver that records each violation of the protocol.
    /// `bench volumes` limits the time.
    @Suite(.serialized) struct VolumeFailover {
        var cluster: Cluster { TestDriver.cluster }

        static let lifecycle = ["attach", "stage", "publish", "unpublish", "unstage", "detach"]

        @Test func `a StatefulSet loses no commit when its node is killed`() async throws {
            try await TestDriver.withCluster { driver in
                let victim = try await cluster.leader()
                try await failOver("StatefulSet", from: victim, by: "kill", driver) {
                    try await cluster.perform("start", victim)
                }
            }
        }

        @Test func `a Deployment's database has one writer during a partition`() async throws {
            try await TestDriver.$cluster.withValue(.installedStorage) {
                try await TestDriver.withCluster { driver in
                    let leader = try await cluster.leader()
                    let victim = try #require(cluster.names.last { $0 != leader })
                    try await failOver(
                        "Deployment", modes: "ReadWriteOnce, ReadOnlyMany", from: victim,
                        by: "partition", driver
                    ) {
                        try await cluster.perform("heal")
                    }
                }
            }
        }

        @Test func `a restarted daemon keeps a mount, and removes it later`() async throws {
            try await TestDriver.withCluster { driver in
                let node = "machine-2"
                let database = try await Database(kind: "StatefulSet", on: node)
                let before = try await cluster.runningContainers("app=db", count: 1)
                try await cluster.restartDaemon(of: node)
                try await database.waitForCommits(on: node)
                #expect(try await cluster.runningContainers("app=db", count: 1) == before)
                #expect(try driver.events().map(\.action) == ["attach", "stage", "publish"])

                try await database.verifyAndDelete()
                try await driver.waitUntilDetached()
                try await driver.waitUntilClean(node)
                #expect(try driver.events().map(\.action) == Self.lifecycle)
            }
        }

        @Test func `a block volume carries its data to another node`() async throws {
            try await TestDriver.withCluster { driver in
                let steps = [
                    ("machine-1", "echo kept | dd of=/disk conv=fsync"),
                    ("machine-2", "test $(head -c 4 /disk) = kept"),
                ]
                for (node, script) in steps {
                    try await cluster.apply(Self.blockPod(on: node, running: script))
                    try await eventually("the Pod on \(node) succeeds") {
                        try await cluster.pod(node).status.phase == "Succeeded"
                    }
                }
                try await driver.waitUntilDetached()
                #expect(try driver.events().map(\.action) == Self.lifecycle + Self.lifecycle)
            }
        }

        /// Loses the database's node through a script, and moves the database back once the node
        /// has recovered.
        private func failOver(
            _ kind: String, modes: String = "ReadWriteOnce", from victim: String, by script: String,
            _ driver: TestDriver,
            recover: () async throws -> Void
        ) async throws {
            let database = try await Database(kind: kind, modes: modes, on: victim)
            try await cluster.perform(script, victim)
            let time = try await eventually("another node commits") {
                database.writers.count > 1
            }
            print("journey: first commit of a \(kind) \(time.text) after \(script) of \(victim)")
            let successor = database.writers[1]

            try await recover()
            try await cluster.waitUntilAllReady()
            try await driver.waitUntilClean(victim)
            try await database.waitForCommits(on: successor)
            try await database.move(to: victim)
            try await database.verifyAndDelete()
            #expect(database.writers == [victim, successor, victim])
            try await driver.waitUntilDetached()
            try await driver.checkFileSystem()
        }

        private static func blockPod(on node: String, running script: String) -> String {
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: disk}
            spec:
              storageClassName: loop
              volumeMode: Block
              accessModes: [ReadWriteOnce]
              resources: {requests: {storage: 1Mi}}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: \(node), labels: {app: disk}}
            spec:
              nodeSelector: {kubernetes.io/hostname: \(node)}
              restartPolicy: Never
              containers:
                - name: main
                  image: busybox
                  command: [sh, -c, "\(script)"]
                  volumeDevices: [{name: disk, devicePath: /disk}]
              volumes: [{name: disk, persistentVolumeClaim: {claimName: disk}}]
            """
        }
    }
}
