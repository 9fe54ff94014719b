import Testing

extension JourneyTests {
    /// A machine of its own with containerd 2: what only that can do, what needs the machine to be
    /// set up for it, and the life of Pods once more.
    @Suite(.serialized, .running(.newer)) struct NewerRuntime {
        @Test(arguments: ["isolation", "lifecycles", "resizes", "whole", "machine"])
        func `Pods are what Kubernetes' are`(_ program: String) async throws {
            try await Cluster.newer.passChecks(of: program)
        }
    }
}
