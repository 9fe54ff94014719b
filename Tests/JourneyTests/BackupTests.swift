import Foundation
import Testing

extension JourneyTests {
    /// Backups of local PVCs with the real restic, to OpenSSH's SFTP server behind Dropbear.
    @Suite(.running(.shared)) struct Backups {
        let cluster = Cluster.shared
        private var work: String { "\(cluster.folder)/work" }

        @discardableResult
        private func run(_ script: String, on node: Int = 1, failingWith text: String? = nil)
            async throws -> String
        {
            try await cluster.administer(
                "machine-\(node)", "PATH=/run/podmesh/bin:$PATH; { \(script)\n} 2>&1",
                failingWith: text)
        }

        private func serve() async throws -> RunningCommand {
            // Dropbear takes the keys of a user only from their home directory.
            let script = """
                mkdir -p ~root/.ssh; mount -t tmpfs -o mode=700 keys ~root/.ssh
                cp \(work)/client.pub ~root/.ssh/authorized_keys
                exec dropbear -F -E -s -r \(work)/host -P \(work)/pid \
                    -p \(cluster.networks[0]).1:2222
                """
            let server = try Command(arguments: ["unshare", "--mount", "sh", "-ec", script]).start()
            try await cluster.waitUntil("ss -ltn | grep -F \(cluster.networks[0]).1:2222")
            return server
        }

        @Test func `a PVC is backed up between its hooks, survives faults, and is restored`()
            async throws
        {
            let hooks = """
                {pre.hook.backup.velero.io/command: '["sh", "-c", "touch /frozen; ! rm /fail"]', \
                post.hook.backup.velero.io/command: '["rm", "/frozen"]'}
                """
            try await cluster.deployFiles(on: "machine-2", annotations: hooks)
            try await cluster.createClaim("other", "storageClassName: elsewhere")
            try await run("podmesh backup now", failingWith: "backups are off")
            try await configure()
            let server = try await serve()
            try await run("podmesh backup now; podmesh backup check --read-data")
            let list = try await run("podmesh backup list")
            #expect(list.contains(/default\/files +\S+ +hooks/) && list.contains("not covered"))
            try await cluster.waitForDoctor(on: "machine-3", saying: "default/files: last backup 2")
            try await cluster.onHost(
                "kubectl get --raw /metrics | grep 'restic_last_success.*\"files\"} [1-9]'")

            try await failHook()
            try await restore()
            try await swapLinks()
            try await killDaemon()
            withExtendedLifetime(server) {}
            for node in cluster.names { #expect(try !cluster.log(of: node).contains("horse")) }
        }

        private func configure() async throws {
            let host = "\(cluster.networks[0]).1"
            let location = "sftp://root@\(host):2222/\(work)/repository/podmesh"
            let settings = #"{"data": {"restic.repository": "\#(location)"}}"#
            try await cluster.onHost(
                """
                cd \(work); rm -rf repository host* client*; mkdir repository
                ssh-keygen -q -t ed25519 -N '' -f client
                dropbearkey -t ed25519 -f host | grep ^ssh- >host.pub
                kubectl -n kube-system patch configmap podmesh-settings --patch '\(settings)'
                """)
            try await run("podmesh backup now", failingWith: "podmesh-backup does not exist")
            try await cluster.onHost(
                """
                cd \(work)
                kubectl -n kube-system create secret generic podmesh-backup \
                    --from-literal RESTIC_PASSWORD=correct-horse --from-file ssh-privatekey=client \
                    --from-literal "known_hosts=[\(host)]:2222 $(cat host.pub)"
                """)
            try await run("podmesh backup now", failingWith: "Connection refused")
        }

        private func failHook() async throws {
            try await cluster.onHost("kubectl exec files-0 -- touch /fail")
            try await run("podmesh backup now --pvc files", failingWith: "pre hook of Pod files-0")
            try await cluster.waitForEvent("BackupFailed", saying: "it exited with 1")
            try await cluster.waitForDoctor(on: "machine-1", saying: "default/files failed")
            try await cluster.onHost("kubectl exec files-0 -- test ! -e /frozen")
        }

        private func restore() async throws {
            let before = try await cluster.fingerprint(of: "files")
            try await cluster.onHost("kubectl exec files-0 -- sh -c 'rm /data/random; >/data/new'")
            let id = "$(podmesh backup list --pvc default/files | awk 'NR == 2 {print $4}')"
            for name in ["--pvc files", "--pvc default/files", "default/files", id, "--at \(id)"] {
                try await run("podmesh backup restore \(name) --yes", failingWith: "files-0 uses")
            }
            try await run("podmesh backup restore 0123abcd", failingWith: "no backup has the ID")
            try await run("podmesh backup restore \(id) --pvc other", failingWith: "default/files")
            try await run(
                "podmesh backup restore \(id) --as copy --class none", failingWith: "is missing")
            try await cluster.followBackupGuide(
                "--as", ["data": "files", "--at 2026-03-01": "--yes --at 2999-01-01"])
            #expect(try await cluster.fingerprint(of: "files-copy") == before)
            try await cluster.onHost(
                "kubectl scale sts files --replicas 0; kubectl delete pod --all")
            try await run(
                "podmesh backup restore --pvc files </dev/null", failingWith: "overwritten")
            try await run("podmesh backup restore --pvc files --yes")
            #expect(try await cluster.fingerprint(of: "files") == before)

            try await run("podmesh backup now --pvc files-copy")
            try await run("podmesh backup forget --pvc files-copy --yes", failingWith: "no such")
            #expect(try await run("podmesh backup list").contains("files-copy"))
            try await cluster.change("delete", "pvc", "files-copy")
            try await cluster.followBackupGuide("backup forget", ["data": "files-copy --yes"])
            #expect(try await !run("podmesh backup list").contains("files-copy"))
            try await cluster.onHost("kubectl scale sts files --replicas 1")
            try await cluster.waitUntil("kubectl exec files-0 -- true")
        }

        /// A tenant swaps a directory and a link to the node's files as fast as it can.
        private func swapLinks() async throws {
            let swap = """
                import ctypes, os
                os.makedirs("d/identity")
                for n in range(500): open(f"d/a{n}", "w").close()
                open("d/identity/identity.json", "w").close()
                os.symlink("/var/lib/podmesh", "l")
                while True: ctypes.CDLL(None).renameat2(-100, b"d", -100, b"l", 2)
                """
            let directory = try await cluster.directory(of: "files")
            let tenant = try Command(arguments: ["env", "-C", directory, "python3", "-c", swap])
                .start()
            try await run("for n in 1 2 3; do podmesh backup now --pvc files || :; done")
            tenant.signal(SIGKILL)
            let found = try await cluster.onHost(
                """
                rm -r \(directory)/d \(directory)/l
                export RESTIC_PASSWORD=correct-horse RESTIC_REPOSITORY=\(work)/repository/podmesh
                restic --no-cache --no-lock find --json '*' | grep '"size":[1-9]' >/dev/null
                restic --no-cache --no-lock find --json identity.json podmesh.sock
                """)
            #expect(!found.output.contains(/"size":[1-9]|podmesh.sock/), "\(found)")
        }

        /// While restic reads a huge file, between the hooks.
        private func killDaemon() async throws {
            try await cluster.onHost("kubectl exec files-0 -- truncate -s 1000G /data/huge")
            try await run("podmesh backup now --pvc files >/dev/null 2>&1 &")
            try await eventually("restic reads") {
                try await run("pgrep -f '^restic.* backup '", on: 2) != ""
            }
            let limits = try await run(
                """
                pid=$(pgrep -f '^restic.* backup ')
                cat /proc/$pid/cgroup /proc/$pid/oom_score_adj /proc/$pid/cmdline; ps -o ni= $pid
                """, on: 2)
            #expect(limits.contains(/memory:\/podmesh-backup|0::\/podmesh-backup/), "\(limits)")
            #expect(
                limits.contains("\n1000\n") && limits.contains(" 19\n") && !limits.contains("horse")
            )
            try await cluster.onHost("kubectl exec files-0 -- test -e /frozen")
            try await cluster.restartDaemon(of: "machine-2")
            try await cluster.waitForEvent("BackupFailed", saying: "machine-2 was interrupted")
            try await cluster.waitUntil("kubectl exec files-0 -- test ! -e /frozen")
            try await run("! pgrep '^restic'", on: 2)
            try await cluster.onHost("kubectl exec files-0 -- rm /data/huge")
            try await run("podmesh backup now; podmesh backup check")
        }
    }
}
