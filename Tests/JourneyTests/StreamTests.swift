import Testing

extension JourneyTests.RuntimeFaults {
    @Test func `streams wait for a slow reader`() async throws {
        try await cluster.passChecks(of: "streams")
    }

    @Test func `input and logs arrive whole`() async throws {
        try await cluster.passChecks(of: "whole")
    }
}
