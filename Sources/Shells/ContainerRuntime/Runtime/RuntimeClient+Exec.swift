import Base
import GRPCCore
import Kubelet
import NIOConcurrencyHelpers
import SwiftProtobuf

extension RuntimeClient {
    /// Runs a command. It has timed out only if the runtime responded to other calls meanwhile.
    ///
    /// CRI's `ExecSync` would kill only the command itself then, and leave its children.
    func execSync(_ id: String, _ command: [String], _ timeout: Span) async throws
        -> RuntimeResponse
    {
        let limit: Duration = .nanoseconds(timeout.nanoseconds)
        let patience: Duration = min(max(limit, .seconds(1)) / 2, .seconds(5))
        let deadline: ContinuousClock.Instant = .now + limit
        async let hasStalled: Bool = stalls(for: patience, before: deadline, about: id)
        let outputs: NIOLockedValueBox<[RemoteCommandChannel: [UInt8]]> = NIOLockedValueBox([:])
        let keep: RemoteCommand.Sink = { channel, bytes in
            outputs.withLockedValue {
                let room: Int = Self.outputBytesMax - $0[channel, default: []].count
                $0[channel, default: []] += bytes.prefix(room)
            }
        }
        do {
            let code: UInt64 = try await PipedExec(in: id, of: self).run(
                command, hasStdin: false, until: deadline, from: { _ in }, to: keep)
            let both: [UInt8] = outputs.withLockedValue {
                ($0[.stdout] ?? []) + ($0[.stderr] ?? [])
            }
            return .execution(
                exitCode: Int32(truncatingIfNeeded: code),
                output: Array(both.prefix(Self.outputBytesMax)))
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
