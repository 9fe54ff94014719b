import Testing

extension JourneyTests {
    /// Replicated ReadWriteMany volumes on real Ceph; see `Clients/shared_volumes.py`.
    @Suite(.serialized) struct SharedVolumes {
        @Suite(.serialized, .running(.sharing)) struct Guards {
            @Test func `no Pod fills the storage, and no outsider reads it`() async throws {
                try await Cluster.sharing.settle()
                try await Cluster.sharing.passChecks(of: "storage_guards")
            }
        }

        @Suite(.serialized, .running(.sharing)) struct Slow {
            @Test func `Pods share a volume through faults, maintenance and recovery`() async throws
            {
                try await Cluster.sharing.settle()
                var command = Cluster.sharing.client("shared_volumes", [:])
                command.timeout = .seconds(3_600)
                let result = try await command.run()
                #expect(result.succeeded && result.output.contains("ok "), "\(result)")
            }
        }
    }
}
