import BackupPlan
import Base
package import HostSystem
import NIOConcurrencyHelpers
package import NodeConfiguration
package import NodeMetrics

/// How the scheduled backups are going, for `podmesh doctor` and the metrics.
package struct BackupStatus: Sendable {
    var lastSuccess: WallTime?
    var failureCount: Int = 0
    /// Stays until a snapshot has been both saved and copied.
    var failure: String?

    package var problems: [HostProblem] {
        guard let failure else { return [] }
        return [
            HostProblem(
                failure, fix: "remove the cause; the node retries every minute", isError: false)
        ]
    }

    package func add(to text: inout MetricsText) {
        text.add(
            .gauge, "podmesh_backup_last_success_timestamp_seconds",
            "When a scheduled snapshot was last saved and copied.", lastSuccess?.seconds ?? 0)
        text.add(
            .counter, "podmesh_backup_failures_total",
            "Failed attempts to save or copy a scheduled snapshot.", failureCount)
    }
}

/// Performs the steps of the ``BackupSchedule``.
package struct BackupWatch: Sendable {
    private let host: BackupHost
    private let interval: Span
    private let directory: BackupDirectory
    private let log: ProblemLog
    private let saving: NIOLock = NIOLock()
    private let state: NIOLockedValueBox<BackupStatus> = NIOLockedValueBox(BackupStatus())

    package init(_ configuration: MachineConfiguration, _ host: BackupHost, clusterID: String) {
        (self.host, interval) = (host, .minutes(Int64(configuration.backup.intervalMinutes)))
        directory = BackupDirectory(configuration, clusterID: clusterID)
        log = ProblemLog(host.logger)
    }

    package var status: BackupStatus { state.withLockedValue { $0 } }

    package func run() async {
        guard interval > .zero else { return }
        let last: WallTime? = try? await onThreadOfItsOwn {
            directory.problem == nil ? directory.lastSuccess : nil
        }
        state.withLockedValue { $0.lastSuccess = last }
        var schedule: BackupSchedule = BackupSchedule(
            interval: interval, age: last.map { WallTime.now - $0 }, at: .now)
        while await Tick.wait(every: .seconds(5)) {
            while let step = schedule.dueStep(at: .now) {
                let succeeded: Bool = await perform(step)
                schedule.finish(step, succeeded: succeeded, at: .now)
            }
        }
    }

    /// Adds a snapshot to the scheduled ones, unless those are off.
    package func save() async throws {
        guard interval > .zero else { return }
        let current: BackupHost.State = try await host.currentState()
        try await onThreadOfItsOwn {
            try saving.withLock { try directory.save(current.store, current.metadata) }
        }
    }

    private func perform(_ step: BackupSchedule.Step) async -> Bool {
        do {
            switch step {
            case .save: try await save()
            case .copy:
                try await onThreadOfItsOwn { try directory.copyNewest() }
                state.withLockedValue { ($0.lastSuccess, $0.failure) = (.now, nil) }
                log.report([])
            }
            return true
        } catch {
            let message: String = "the scheduled backup failed: \(error)"
            state.withLockedValue {
                $0.failure = message
                $0.failureCount += 1
            }
            log.report([message])
            host.warn(message)
            return false
        }
    }
}
