import Base
import GRPCCore
import Glibc
import HostSystem
import Kubelet
import NIOConcurrencyHelpers
import SwiftProtobuf

/// Holds the logs that the kubelet named last to their limits. A flood fills them in less than a
/// second, so it checks them far more often than the kubelet asks.
final class LogRotator: Sendable {
    private struct State {
        var logs: [RunningLog] = []
        var bytesMax: Int64 = 0
        var filesMax: Int = 0
        var floodUntil: ContinuousClock.Instant = .now
        var failure: (any Error)?

        var totalBytesMax: Int64 { bytesMax * Int64(filesMax) }

        /// At 5 ms for each MiB, a log would need 200 MiB a second to pass twice its limit.
        var period: Duration {
            if .now < floodUntil { return .milliseconds(10) }
            if logs.isEmpty { return .milliseconds(250) }
            return .milliseconds(min(1_000, max(50, 5 * (totalBytesMax >> 20))))
        }
    }

    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    /// Throws if a rotation has failed since the last call, so that the kubelet reports it.
    func watch(
        _ logs: [RunningLog], bytesMax: Int64, filesMax: Int, on client: RuntimeClient
    ) async throws {
        state.withLockedValue { ($0.logs, $0.bytesMax, $0.filesMax) = (logs, bytesMax, filesMax) }
        // Somebody has removed it, or a daemon was killed when it had renamed it: the runtime would
        // go on with a file that nobody looks at.
        for log in try await onBlockingThread({ logs.filter { LogFiles($0.path).bytes == nil } }) {
            try? await reopen(log, on: client)
        }
        if let failure = state.withLockedValue({ $0.failure.take() }) { throw failure }
    }

    func run(on client: RuntimeClient) async throws {
        while await Tick.wait(every: state.withLockedValue { $0.period }) {
            let watched: State = state.withLockedValue { $0 }
            guard !watched.logs.isEmpty else { continue }
            let large: [RunningLog] = try await onBlockingThread {
                watched.logs.filter { LogFiles($0.path).bytes ?? 0 > watched.bytesMax }
            }
            // One that cannot be rotated holds back no other.
            for log in large {
                do {
                    try await rotate(log, watched, on: client)
                } catch {
                    // Its Pod may just have been removed.
                    guard try await onBlockingThread({ LogFiles(log.path).bytes != nil }) else {
                        continue
                    }
                    state.withLockedValue { $0.failure = error }
                }
            }
        }
    }

    private func rotate(_ log: RunningLog, _ limits: State, on client: RuntimeClient) async throws {
        let files: LogFiles = LogFiles(log.path)
        let renamed: String = try await onBlockingThread {
            // The one that is written counts, and so does the one that is renamed now.
            try files.removeOldest(keeping: limits.filesMax - 2)
            return try files.setAside(at: .now)
        }
        do {
            try await reopen(log, on: client)
        } catch {
            // The runtime goes on with the file it has, unless it has opened a new one after all.
            try await onBlockingThread { if link(renamed, log.path) == 0 { unlink(renamed) } }
            let code: RPCError.Code? = (error as? RPCError)?.code
            guard code != .deadlineExceeded, code != .unavailable else { return }
            // The container has exited, or else the kubelet names its log again.
            return state.withLockedValue { $0.logs.removeAll { $0 == log } }
        }
        state.withLockedValue { $0.floodUntil = .now + .seconds(2) }
        try await onBlockingThread { try files.removeOldest(beyondBytes: limits.totalBytesMax) }
    }

    private func reopen(_ log: RunningLog, on client: RuntimeClient) async throws {
        _ = try await client.runtime.reopenContainerLog(
            .with { $0.containerID = log.containerID }, options: .within(.now + .seconds(5)))
    }
}
