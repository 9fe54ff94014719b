import Base
import GRPCCore
import Kubelet
import SwiftProtobuf

extension RuntimeClient {
    /// Runs a command. It has timed out only if the runtime responded to other calls meanwhile.
    ///
    /// Kubernetes waits two more minutes for the runtime's own verdict. That delays the failure of
    /// a probe whose child process hangs, and still blames the container for a longer stall.
    func execSync(
        _ id: String, _ command: [String], _ timeout: Span, _ options: CallOptions
    ) async throws -> RuntimeResponse {
        // CRI counts whole seconds, and zero would be for ever.
        let seconds: Int64 = max(1, (timeout + .milliseconds(999)).nanoseconds / 1_000_000_000)
        let patience: Duration = min(.seconds(seconds) / 2, .seconds(5))
        let deadline: ContinuousClock.Instant = .now + .nanoseconds(timeout.nanoseconds)
        async let hasStalled: Bool = stalls(for: patience, before: deadline, about: id)
        do {
            let response: Runtime_V1_ExecSyncResponse = try await runtime.execSync(
                .with {
                    $0.containerID = id
                    $0.cmd = command
                    $0.timeout = seconds
                }, options: options)
            let output: [UInt8] = Array(
                (response.stdout + response.stderr).prefix(Self.outputBytesMax))
            return .execution(exitCode: response.exitCode, output: output)
        } catch let error as RPCError where error.code == .deadlineExceeded {
            guard try await hasStalled else { throw error }
            throw Kubelet.RuntimeError.stalled
        }
    }

    /// Most commands end before the first call is made.
    private func stalls(
        for patience: Duration, before deadline: ContinuousClock.Instant, about id: String
    ) async throws -> Bool {
        var isLast: Bool = false
        while !isLast {
            try await Task.sleep(until: min(deadline, .now + patience / 2))
            isLast = deadline <= .now
            do {
                _ = try await runtime.containerStatus(
                    .with { $0.containerID = id }, options: .within(.now + patience))
            } catch let error as RPCError {
                if error.code == .deadlineExceeded || error.code == .unavailable { return true }
            }
        }
        return false
    }
}
