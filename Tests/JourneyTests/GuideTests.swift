import Foundation
import Testing

extension JourneyTests {
    /// Runs the guides' own examples on installed nodes.
    @Suite(.running(.guided)) struct Guides {
        let cluster = Cluster.guided

        /// These machines have no systemd, so `systemctl` is a function here.
        private func run(_ script: String, on node: String) async throws {
            try await cluster.shell(
                node,
                """
                stop() { while pkill --full '^podmesh run'; do sleep 0.5; done; }
                start() { podmesh up; }
                restart() { stop; start; }
                systemctl() { "$1"; }
                \(script.replacing("/backup/", with: "/var/lib/"))
                """)
        }

        private func backup(_ text: String) throws -> String {
            try cluster.example(in: "backup", containing: text)
        }

        @Test func `scheduled snapshots are copied with rclone, and restore a lost cluster`()
            async throws
        {
            try await createKubeconfig()
            try await cluster.onHost("kubectl create secret generic kept")
            try await run(
                """
                cat >>/etc/podmesh/config.yaml <<'END'
                \(backup("copyCommand"))
                END
                \(backup("install -m 600"))
                """, on: "machine-1")
            try await rejoin("machine-3")

            // rclone has no remote yet.
            try await cluster.waitForDoctor(on: "machine-1", saying: "the scheduled backup failed")
            try await cluster.waitForEvent("BackupFailed", saying: "backup.copyCommand")
            try await cluster.onHost(
                "kubectl get --raw /metrics | grep '^podmesh_backup_failures_total [1-9]'")
            try await run(
                """
                mkdir /var/lib/remote
                printf '[offsite]\\ntype=alias\\nremote=/var/lib/remote' >/etc/podmesh/rclone.conf
                """, on: "machine-1")
            try await cluster.waitUntil(
                "ls \(cluster.path("/var/lib/remote/podmesh", on: "machine-1"))/*.snapshot")
            try await cluster.waitForDoctor(on: "machine-1", saying: "ok       backup")
            try await run(
                "podmesh snapshot status $(podmesh snapshot list | grep -o '/.*')", on: "machine-2")

            try await run(backup("snapshot save"), on: "machine-1")
            try await cluster.onHost("kubectl delete secret kept")
            for node in ["machine-2", "machine-3"] { try await cluster.perform("kill", node) }
            let check =
                "kubectl --kubeconfig /etc/podmesh/kubeconfig get --raw"
                + " /api/v1/namespaces/default/secrets/kept"
            try await run("\(backup("--identity /var"))\n\(check)", on: "machine-1")
            try await run(
                """
                podmesh reset --yes --force
                rm -r /var/lib/podmesh
                cp /var/lib/remote/podmesh/*.snapshot /backup/cluster.snapshot
                \(backup("restore /backup/cluster.snapshot --passphrase-file"))
                \(check)
                """, on: "machine-1")
        }

        /// Runs while the cluster has all its nodes.
        private func createKubeconfig() async throws {
            let commands = try cluster.example(in: "security", containing: "jane.csr")
            try await cluster.onHost(
                """
                cd \(cluster.folder)/work
                \(commands.replacing("\n    ", with: "\n"))
                kubectl --kubeconfig jane.kubeconfig create configmap of-jane
                kubectl --kubeconfig jane.kubeconfig get nodes 2>&1 | grep Forbidden
                """)
        }

        private func rejoin(_ node: String) async throws {
            let removal = try cluster.example(in: "maintenance", containing: "kubectl drain")
                .replacing("node-3", with: node).split(separator: "\n").map(String.init)
            try await cluster.onHost(removal[0])
            try await run(removal[2], on: "machine-1")
            let token = try await cluster.shell("machine-1", "podmesh token create").trimmed
            try await run(
                cluster.example(in: "maintenance", containing: "podmesh join")
                    .replacing("192.0.2.11", with: cluster.address(of: "machine-1"))
                    .replacing("TOKEN", with: token), on: node)
        }
    }
}
