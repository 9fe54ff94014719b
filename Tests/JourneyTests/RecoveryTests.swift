import Foundation
import Testing

extension JourneyTests {
    /// The three servers of a young cluster lose power, and one boots. Its worker runs on.
    @Suite(.serialized, .running(.recovered)) struct Recovery {
        let cluster = Cluster.recovered

        private func secretCount(through node: String) async throws -> Int {
            try await cluster.kubectl("get", "secrets", "--output=name", through: node).lines.count
        }

        private func expectRejection(on node: String, saying words: String) async throws {
            let result = try await cluster.inside(node, "podmesh", "recover")
            #expect(result.status == 1 && result.errors.contains(words), "\(result)")
        }

        /// The peers' certificates are not valid yet by this clock. First its daemon is hidden, so
        /// that only they can tell of the quorum; then they are, so that only it can.
        private func expectRejectionWithWrongClock() async throws {
            let recover = """
                LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME=-400d NO_FAKE_STAT=1 \
                FAKETIME_DONT_FAKE_MONOTONIC=1 env podmesh recover 2>&1 | grep 'it has a quorum'
                """
            try await cluster.shell(
                "machine-3",
                """
                socket=/var/lib/podmesh/podmesh.sock
                mv $socket $socket.hidden; \(recover); mv $socket.hidden $socket
                iptables -I OUTPUT -p tcp --dport 6443 -j REJECT; \(recover)
                iptables -D OUTPUT -p tcp --dport 6443 -j REJECT
                """)
        }

        @Test func `the backup guide's procedures keep every write on the survivor's disk`()
            async throws
        {
            try await cluster.onHost(
                "for n in $(seq 10); do kubectl create secret generic s$n; done")
            try await eventually("all nodes vote") {
                try await cluster.shell("machine-2", "podmesh members").output.contains("learner")
                    == false
            }
            try #require(await secretCount(through: "machine-2") == 10)
            let total = try await cluster.onHost("kubectl get secrets -A -o name").lines.count
            try await expectRejection(on: "machine-2", saying: "it has a quorum")
            try await expectRejectionWithWrongClock()
            try await cluster.onHost(
                """
                kubectl run till --image busybox \
                    --overrides '{"spec": {"nodeName": "machine-4"}}' -- sleep 3600
                kubectl wait --for condition=Ready pod/till --timeout 90s
                kubectl exec till -- touch /mark
                """)
            for node in cluster.names.prefix(3) { try await cluster.perform("kill", node) }
            try await cluster.perform("start", "machine-2")
            try await eventually("its daemon runs") {
                try await cluster.status(of: "machine-2").raft.leader == nil
            }
            try await cluster.shell("machine-2", "podmesh snapshot save /var/lib/last.snapshot")
            try await expectRejection(on: "machine-2", saying: "secrets: \(total)\n")
            try await expectRejection(on: "machine-2", saying: "reset: machine-1, machine-3.")
            let done = try await cluster.shell("machine-2", "echo y | podmesh recover")
            #expect(done.errors.contains("podmesh token create --worker"), "\(done)")
            #expect(done.errors.contains("with their containers: machine-4."), "\(done)")
            try await expectWorker()
            #expect(try await secretCount(through: "machine-2") == 10)
            let join = try await cluster.shell("machine-2", "podmesh recover").trimmed
            // Earlier snapshots open without the old state, and there is a new one.
            try await cluster.shell(
                "machine-2",
                """
                mv /var/lib/podmesh/old /var/lib/old
                podmesh snapshot status /var/lib/last.snapshot
                podmesh snapshot status $(podmesh snapshot list | grep -o '/.*' | tail -n 1) |
                    grep 'revision  *1[0-9]\\{9\\}'
                mv /var/lib/old /var/lib/podmesh/old
                """)

            // The other two return, and go on as the old cluster.
            try await cluster.onHost("start machine-1 machine-3")
            try await eventually("the old cluster deletes a Secret") {
                try await cluster.kubectl("delete", "secret", "s1", "--ignore-not-found").succeeded
            }
            try await expectRejection(on: "machine-1", saying: "another one has recovered")
            for node in ["machine-1", "machine-3"] {
                try await cluster.shell(node, "podmesh reset --yes --force")
            }
            try await cluster.shell("machine-1", join)
            #expect(try await secretCount(through: "machine-1") == 10)

            // The backup that was saved without a quorum has them too.
            try await cluster.onHost("kubectl delete secrets --all")
            try await cluster.perform("kill", "machine-1")
            try await cluster.shell(
                "machine-2",
                """
                pkill --full '^podmesh run'
                until podmesh forget; do sleep 1; done
                podmesh snapshot restore /var/lib/last.snapshot --identity /var/lib/podmesh/old
                podmesh up
                """)
            #expect(try await secretCount(through: "machine-2") == 10)
            try await expectWorker()
        }

        /// It has its container still, and serves what is written from now on.
        private func expectWorker() async throws {
            let kubectl = "kubectl --server https://\(cluster.address(of: "machine-2")):6443"
            let address = try await cluster.onHost(
                "\(kubectl) expose pod till --port 80 --output 'jsonpath={.spec.clusterIP}'"
            ).trimmed
            try await eventually("the worker resolves the new Service") {
                try await cluster.dig("machine-4", ["till.default.svc.cluster.local"]) == [address]
            }
            try await cluster.waitUntil(
                """
                \(kubectl) get node machine-4 | grep -w Ready
                \(kubectl) exec till -- test -e /mark
                """)
            try await cluster.onHost("\(kubectl) delete service till")
        }
    }
}
