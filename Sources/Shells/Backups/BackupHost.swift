import BackupPlan
package import ContainerRuntime
import Kubelet
package import Logging
package import Raft
package import Store
package import StoreViews

/// What backups need of the daemon that runs them.
package struct BackupHost: Sendable {
    package typealias State = (store: StoreCore, metadata: RaftSnapshotMetadata)

    let logger: Logger
    let runtime: RuntimeClient
    let observe: @Sendable () async -> DaemonView
    /// What a snapshot holds. It throws without a quorum: an outdated one would displace others.
    let currentState: @Sendable () async throws -> State
    /// Records a Warning Event on the Node.
    let warn: @Sendable (_ message: String) -> Void
    /// Returns once this server has a sound copy of a pushed image.
    let secureImage: @Sendable (_ digest: String) async throws -> Void

    package init(
        _ logger: Logger, _ runtime: RuntimeClient,
        observe: @escaping @Sendable () async -> DaemonView,
        currentState: @escaping @Sendable () async throws -> State,
        warn: @escaping @Sendable (String) -> Void,
        secureImage: @escaping @Sendable (String) async throws -> Void
    ) {
        (self.logger, self.runtime, self.observe) = (logger, runtime, observe)
        (self.currentState, self.warn, self.secureImage) = (currentState, warn, secureImage)
    }

    /// Its output stays out of the error, since it may hold secrets.
    func run(_ hook: BackupHook, attempts: Int = 10) async throws {
        let request: RuntimeRequest = .execSync(
            id: hook.containerID, command: hook.command, timeout: hook.timeout)
        switch await runtime.perform(request) {
        case .success(.execution(let code, _)) where code != 0:
            throw BackupError.failed("it exited with \(code)")
        case .success: return
        case .failure(let error) where error.code == .unavailable && attempts > 1:
            try await Task.sleep(for: .seconds(1))
            try await run(hook, attempts: attempts - 1)
        case .failure(let error): throw error
        }
    }

    /// Returns the causes of failures, by the hook's index. A required pre hook's ends the phase.
    func run(_ phase: BackupHook.Phase, of hooks: [BackupHook]) async -> [Int: String] {
        var failures: [Int: String] = [:]
        for (index, hook) in hooks.enumerated() where hook.phase == phase {
            do {
                try await run(hook)
            } catch {
                failures[index] = "\(error)"
                // The node that has asked for it may be gone.
                if phase == .post { logger.error("\(hook.message(for: "\(error)"))") }
                if phase == .pre, hook.isRequired { break }
            }
        }
        return failures
    }
}
