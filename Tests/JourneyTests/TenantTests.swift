import Testing

extension JourneyTests {
    /// A ServiceAccount with the role `edit`, in a namespace that enforces `restricted`.
    @Suite(.running(.shared)) struct Tenant {
        @Test func `a restricted Pod stays in its Pod`() async throws {
            try await Cluster.shared.passChecks(of: "tenant")
        }
    }
}
