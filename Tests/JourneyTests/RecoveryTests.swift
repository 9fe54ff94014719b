import Foundation
import Testing

extension JourneyTests {
    /// All three nodes of a young cluster lose power, and one boots.
    @Suite(.serialized, .running(.recovered)) struct Recovery {
        let cluster = Cluster.recovered

        private func secretCount(through node: String) async throws -> Int {
            try await cluster.kubectl("get", "secrets", "--output=name", through: node).lines.count
        }

        private func expectRejection(on node: String, saying words: String) async throws {
            let result = try await cluster.inside(node, "podmesh", "recover")
            #expect(result.status == 1 && result.errors.contains(words), "\(result)")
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
            for node in cluster.names { try await cluster.perform("kill", node) }
            try await cluster.perform("start", "machine-2")
            try await eventually("its daemon runs") {
                try await cluster.status(of: "machine-2").raft.leader == nil
            }
            try await cluster.shell("machine-2", "podmesh snapshot save /var/lib/last.snapshot")
            try await expectRejection(on: "machine-2", saying: "secrets: \(total)\n")
            try await cluster.shell("machine-2", "echo y | podmesh recover")
            #expect(try await secretCount(through: "machine-2") == 10)
            let join = try await cluster.shell("machine-2", "podmesh recover").trimmed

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
            try await cluster.shell(
                "machine-2",
                """
                pkill --full '^podmesh run'
                until podmesh forget; do sleep 1; done
                podmesh snapshot restore /var/lib/last.snapshot --identity /var/lib/podmesh/old
                podmesh up
                """)
            #expect(try await secretCount(through: "machine-2") == 10)
        }
    }
}
