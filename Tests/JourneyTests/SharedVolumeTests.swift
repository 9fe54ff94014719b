import Testing

extension JourneyTests {
    /// Replicated ReadWriteMany volumes on real Ceph; see `Clients/shared_volumes.py`.
    @Suite struct SharedVolumes {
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
