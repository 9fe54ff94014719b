package import ContainerRuntime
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

    package init(
        _ logger: Logger, _ runtime: RuntimeClient,
        observe: @escaping @Sendable () async -> DaemonView,
        currentState: @escaping @Sendable () async throws -> State,
        warn: @escaping @Sendable (String) -> Void
    ) {
        (self.logger, self.runtime, self.observe) = (logger, runtime, observe)
        (self.currentState, self.warn) = (currentState, warn)
    }
}
