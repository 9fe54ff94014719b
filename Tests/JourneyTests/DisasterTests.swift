import Foundation
import Testing

extension JourneyTests {
    /// The backup guide from its setup to the loss of all machines, against SeaweedFS' S3. Without
    /// micromamba, the repository is a directory that the machines share.
    @Suite(.running(.burnt)) struct Disaster {
        let cluster = Cluster.burnt
        private var work: String { "\(cluster.folder)/work" }
        private let example = "s3:https://s3.example.com/podmesh"

        @discardableResult
        private func run(_ script: String, on node: Int = 1) async throws -> String {
            try await cluster.administer("machine-\(node)", "{ \(script)\n} 2>&1")
        }

        private func startRepository() async throws -> (location: String, server: RunningCommand?) {
            let weed = try await cluster.onHost(
                """
                rm -rf \(work); mkdir \(work)
                scripts=$PWD/docker-compose-free-scripts
                for part in common build/cache dependencies/seaweed; do
                    . "$scripts/lib/$part.sh"
                done
                ! has_conda || { make_seaweed >&2; echo "$weed"; }
                """
            ).trimmed
            guard !weed.isEmpty else {
                try await run("mkdir /run/podmesh/state/repository")
                return ("/run/podmesh/state/repository", nil)
            }
            let host = "\(cluster.networks[0]).1"
            let server = try Command(
                arguments: [
                    weed, "server", "-dir=\(work)", "-ip=\(host)", "-ip.bind=\(host)", "-s3",
                    "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=30",
                ],
                environment: [
                    "AWS_ACCESS_KEY_ID": "ACCESS-KEY", "AWS_SECRET_ACCESS_KEY": "SECRET-KEY",
                ]
            ).start()
            try await cluster.waitUntil("curl -s --noproxy '*' http://\(host):8333 | grep Denied")
            return ("s3:http://\(host):8333/podmesh", server)
        }

        @Test func `every row and byte is back after all three machines are lost`() async throws {
            let (location, server) = try await startRepository()
            try await cluster.enableStorage(on: cluster.names)
            try await cluster.deployFiles(on: "machine-3")
            try await cluster.createClaim("raw", "storageClassName: replicated, volumeMode: Block")
            try await cluster.withPod(using: "raw", on: "machine-1", isBlock: true) {
                try await cluster.onHost("kubectl exec raw -- sh -c 'echo blocks >/data; sync'")
            }
            let database = try await TestDriver.$cluster.withValue(cluster) {
                try await Database(kind: "StatefulSet", storageClass: "replicated", on: "machine-2")
            }
            try await cluster.followBackupGuide("RESTIC_PASSWORD")
            try await cluster.followBackupGuide("restic:", [example: location])
            try await restoreDump()

            let rows = database.commits.map(\.row)
            try await run("podmesh backup now")
            #expect(try await run("podmesh backup list").contains(/default\/db +\S+ +snapshot/))
            let files = try await cluster.fingerprint(of: "files")
            try await cluster.onHost(
                "cp -a \(cluster.path("/var/lib/backup-credentials", on: "machine-1")) \(work)")

            try await eraseMachines()
            try await restoreCluster(from: location)
            #expect(try await cluster.fingerprint(of: "files") == files)
            try await cluster.onHost("kubectl exec files-0 -- grep random /seen")
            try await cluster.waitUntil("kubectl exec pg-0 -- grep dumped /volume/dump.sql")
            try await expect(rows)
            try await cluster.withPod(using: "raw", on: "new-1", isBlock: true) {
                try await cluster.onHost("kubectl exec raw -- head -n 1 /data | grep blocks")
            }
            try await overwriteDatabase(keeping: rows)
            withExtendedLifetime(server) {}
        }

        /// The guide's PostgreSQL on a local PVC.
        private func restoreDump() async throws {
            let manifests = try TestDriver.read("\(TestDriver.sources)/database.yaml")
            let bin = try await cluster.onHost("ls -d /usr/lib/postgresql/*/bin").trimmed
            let variables = "{name: PATH, value: '\(bin):/bin'}, {name: PGHOST, value: /tmp}"
            try await cluster.change("cordon", "machine-1", "machine-3")
            try await cluster.apply(
                manifests.replacing(": db}", with: ": pg}").replacing("loop", with: "local")
                    .replacing(", hostPort: 5432", with: "")
                    .replacing(
                        "env: [",
                        with:
                            "env: [\(variables), "
                    ))
            try await cluster.followBackupGuide("pg_dumpall", ["statefulset db": "statefulset pg"])
            let sql = "kubectl exec pg-0 -- psql -U postgres -c"
            try await cluster.waitUntil(
                """
                kubectl get pod pg-0 --output yaml | grep velero
                \(sql) "INSERT INTO rows VALUES ('dumped')"
                """
            )
            try await run("podmesh backup now --pvc pg")
            try await cluster.onHost("\(sql) 'DELETE FROM rows'")
            try await cluster.followBackupGuide(
                "--replicas 0",
                [
                    "statefulset db": "statefulset pg", "db-0": "pg-0",
                    "--pvc data": "--pvc pg --yes",
                ])
            try await cluster.followBackupGuide(
                "data.live", on: "machine-2",
                ["statefulset db": "statefulset pg", "db-0": "pg-0", "pvc data": "pvc pg"])
            try await cluster.onHost("\(sql) 'TABLE rows' | grep dumped")
            try await cluster.onHost("kubectl uncordon machine-1 machine-3")
        }

        /// New machines with the package, and nothing else.
        private func eraseMachines() async throws {
            try await cluster.onHost(
                """
                cp \(cluster.path("/etc/podmesh/registries.yaml", on: "machine-1")) \(work)
                for name in \(cluster.names.joined(separator: " ")); do
                    docker-compose-free-scripts/kill $name
                    disk=\(cluster.state)/machines/$name/disk
                    rm -rf $disk/var/lib/podmesh $disk/var/log/* $disk/etc/podmesh/*
                    cp \(work)/registries.yaml $disk/etc/podmesh
                    start $name
                done
                cp -a \(work)/backup-credentials \(cluster.path("/var/lib", on: "machine-1"))
                """)
        }

        /// machine-2, which has both databases, keeps its name. The others get new ones.
        private func restoreCluster(from location: String) async throws {
            let changes: KeyValuePairs = [
                example: location, "--cluster": "--cluster --name new-1 --yes",
            ]
            try await cluster.followBackupGuide("restore --cluster", changes)
            let join = try await cluster.followBackupGuide("restore --cluster", changes)
            try await cluster.onHost(
                "cp \(cluster.path("/etc/podmesh/kubeconfig", on: "machine-1")) $KUBECONFIG")
            try await run(join, on: 2)
            try await run("\(join.trimmingCharacters(in: .newlines)) --name new-3", on: 3)
            try await cluster.waitForDoctor(on: "machine-1", saying: "waiting for node machine-3")
            try await cluster.followBackupGuide(
                "kubectl delete node", ["OLD-NAME": "machine-1 machine-3"])
            // The kubelet says so, or the scheduler if machine-2 has joined after its lease's end.
            try await cluster.waitUntil(
                "kubectl events --for pod/db-0 | grep '\"db\" is waiting to be restored'")
            for node in 1...3 { try await run("podmesh storage enable --size 2Gi", on: node) }
            try await cluster.waitUntil(
                within: .seconds(400), "kubectl wait --for condition=Ready pod/db-0 pod/files-0")
        }

        private func expect(_ rows: [String]) async throws {
            try await eventually("the database has all \(rows.count) rows") {
                let table = try await cluster.onHost(
                    """
                    host=$(kubectl get pod db-0 --output jsonpath={.status.hostIP})
                    psql --host $host --username postgres --no-psqlrc -At --command 'TABLE rows'
                    """)
                return Set(rows).isSubset(of: table.lines)
            }
        }

        /// In place, with a power cut of the node that writes it, and a Pod that waits.
        private func overwriteDatabase(keeping rows: [String]) async throws {
            try await cluster.waitForStorage()
            try await run("podmesh backup now --pvc db")
            try await cluster.onHost("kubectl exec db-0 -- touch /volume/later")
            try await cluster.onHost(
                "kubectl scale sts db --replicas 0; kubectl wait --for delete pod/db-0")
            try await run(
                """
                podmesh backup restore --pvc db --yes >/dev/null 2>&1 &
                until pgrep -f '^restic.* restore '; do sleep 0.02; done
                pkill -STOP '^restic'
                kubectl scale sts db --replicas 1
                """, on: 2)
            try await cluster.waitForEvent("FailedScheduling", saying: "\"db\" is waiting")
            // The old data is untouched until restic has delivered all of the new.
            #expect(try await !run("kubectl get volumeattachments").contains("import-"))
            try await cluster.perform("kill", "machine-2")
            try await run("podmesh backup restore --pvc db --yes")
            try await cluster.perform("start", "machine-2")
            try await cluster.waitUntil("kubectl exec db-0 -- test ! -e /volume/later")
            try await expect(rows)
        }
    }
}
