import Foundation
import Testing

extension JourneyTests {
    /// An operator with a Lease of 60 s, which it never releases. `bench lease` limits the time.
    @Suite(.serialized, .running(.shared)) struct Leases {
        let cluster = Cluster.shared

        private func deploy(as failover: String) async throws {
            let manifests = try await cluster.onHost(
                """
                root='\(cluster.root)'
                scripts=$root/docker-compose-free-scripts
                . "$scripts/lib/bench/lease-bench.sh"
                operator_manifests \(failover)
                """)
            try await cluster.apply(manifests.output)
        }

        private func holder(through node: String? = nil) async throws -> String {
            let result = try await cluster.kubectl(
                "get", "lease", "operator", "--request-timeout", "5s", "--output",
                "jsonpath={.spec.holderIdentity}", through: node)
            guard result.succeeded else { throw Failed("\(result)") }
            return String(result.output.prefix { $0 != "_" })
        }

        private func leader(after former: String) async throws -> PodState {
            var name = ""
            try await eventually(within: .seconds(45), "another Pod leads before the expiry") {
                name = try await holder()
                guard name != "", name != former else { return false }
                return try await cluster.kubectl("logs", name).output.contains("leading")
            }
            return try await cluster.pod(name)
        }

        @Test func `a Lease is released once its holder has certainly stopped`() async throws {
            try await cluster.settle()
            try await cluster.waitForVoters()
            try await deploy(as: "replace")
            let first = try await leader(after: "")
            let other = try #require(cluster.names.first { $0 != first.node })
            let forecast = try await cluster.inside(other, "podmesh", "failover").output
            #expect(forecast.contains("waits up to 60 s for its Lease default/operator"))
            #expect(forecast.contains("podmesh.io/failover=fence"))

            // The Pod runs on beside its replacement, past the time at which it would be fenced.
            try await cluster.perform("partition", first.node)
            try await Task.sleep(for: .seconds(9))
            try await eventually(within: .seconds(20), "the Pod that is cut off has its Lease") {
                try await holder(through: other) == first.name
            }
            try await cluster.settle()
            try await eventually("the replacement is gone") {
                try await cluster.pods("app=operator").map(\.name) == [first.name]
            }

            // The forecast's advice causes a rollout, in which the kubelet stops the holder.
            try await deploy(as: "fence")
            let second = try await leader(after: first.name)
            try await cluster.change(
                "wait", "--for", "condition=podmesh.io/Movable", "pod/\(second.name)")
            try await cluster.perform("kill", second.node)
            _ = try await leader(after: second.name)
            let events = try await cluster.kubectl("events", "--for", "lease/operator").output
            #expect(events.contains("\(first.name), has stopped"))
            #expect(events.contains("\(second.name), was fenced"))
            try await cluster.settle()
        }
    }
}
