import Base
import ContainerRuntime
import GRPCCore
import NIOConcurrencyHelpers
import Testing

@Suite struct SandboxRemovalTests {
    /// Resets a runtime with one sandbox, whose container is starting for so many attempts.
    /// Returns how many attempts were made.
    private func removeAll(startingFor rejections: Int, within patience: Span) async throws -> Int {
        let attempts = NIOLockedValueBox(0)
        let runtime = try await ScriptedRuntime(
            methods: ["ListPodSandbox", "StopPodSandbox", "RemovePodSandbox"]
        ) { method in
            try attempts.withLockedValue { attempts in
                if method == "RemovePodSandbox" {
                    attempts += 1
                    guard attempts > rejections else {
                        throw RPCError(code: .unknown, message: "container is in starting state")
                    }
                }
                guard method == "ListPodSandbox", attempts <= rejections else { return [] }
                var (sandbox, sandboxes) = (WireMessage(), WireMessage())
                sandbox.append(1, "id")
                sandboxes.append(1, sandbox.bytes)
                return sandboxes.bytes
            }
        }
        defer { runtime.stop() }
        try await runtime.client.removeAllSandboxes(within: patience)
        return attempts.withLockedValue { $0 }
    }

    @Test func `a container that is still starting is waited for`() async throws {
        #expect(try await removeAll(startingFor: 1, within: .seconds(60)) == 2)
    }

    @Test func `a lasting error is reported`() async throws {
        let error = await #expect(throws: RPCError.self) {
            try await removeAll(startingFor: .max, within: .seconds(1))
        }
        #expect(error?.message == "container is in starting state")
    }
}
