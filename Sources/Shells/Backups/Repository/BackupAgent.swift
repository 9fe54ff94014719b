import BackupPlan
import Base
import ClusterSetup
package import HostSystem
import JSON
import Logging
import NIOConcurrencyHelpers
package import NodeConfiguration
package import NodeMetrics
import Objects
import ReplicatedStorage
import Store
package import StoreViews

/// Runs a daemon's ``BackupCore``: it gives it the daemon's view, and performs its effects.
package actor BackupAgent {
    /// What the thread that waits for restic and the agent tell each other.
    private struct Traffic: Sendable {
        var read: Int64 = 0
        var written: Int64 = 0
        var isCancelled: Bool = false
    }

    private let configuration: MachineConfiguration
    private let host: BackupHost
    private var core: BackupCore
    private var reader: BackupReader
    /// The daemon signals it when its view has changed.
    package nonisolated let wakeup: Wakeup = Wakeup()
    package nonisolated let flushes: FlushService
    private var running: [Ticket: NIOLockedValueBox<Traffic>] = [:]

    package init(_ configuration: MachineConfiguration, _ host: BackupHost) {
        (self.configuration, self.host) = (configuration, host)
        flushes = FlushService(configuration, host)
        core = BackupCore(node: configuration.name.text)
        reader = BackupReader(address: configuration.address)
    }

    package func run() async {
        Task { await flushes.cleanUp() }
        await wakeup.run { await self.refresh() }
    }

    /// Stops restic, and gives post hooks and unmounts a moment.
    package func shutDown() async {
        step(.stop)
        await flushes.stop()
        let deadline: Instant = .now + .seconds(10)
        while await flushes.owesHooks || !running.isEmpty, Instant.now < deadline {
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    private func refresh() async {
        let daemon: DaemonView = await host.observe()
        step(.view(reader.read(daemon, at: .now, spareSeries: BackupLedger.randomSeries())))
        for (ticket, traffic) in running {
            let counts: Traffic = traffic.withLockedValue { $0 }
            step(.progress(ticket, readBytes: counts.read, writtenBytes: counts.written))
        }
    }

    private func step(_ input: BackupInput) {
        var out: Outbox<BackupEffect> = Outbox()
        core.step(input, at: .now, into: &out)
        wakeup.signal(at: core.deadline)
        for effect in out.take() {
            switch effect {
            case .perform(let ticket, let action): start(ticket, action)
            case .cancel(let ticket): running[ticket]?.withLockedValue { $0.isCancelled = true }
            case .log(let text, let isError):
                host.logger.log(level: isError ? .warning : .info, "\(text)")
            }
        }
    }

    private func start(_ ticket: Ticket, _ action: BackupAction) {
        let traffic: NIOLockedValueBox<Traffic> = NIOLockedValueBox(Traffic())
        running[ticket] = traffic
        let runner: BackupRunner = BackupRunner(
            configuration: configuration, host: host, settings: core.settings,
            lockHost: core.lockHost
        ) { read, written in
            try traffic.withLockedValue {
                ($0.read, $0.written) = (read, written)
                if $0.isCancelled { throw BackupError.failed("it was cancelled") }
            }
        }
        Task {
            let result: BackupResult
            do {
                result = .success(try await runner.perform(action))
            } catch BackupError.damage(let message) {
                result = .success(.damage(message))
            } catch {
                result = .failure(error as? BackupError ?? BackupError(StorageError(error)))
            }
            await refresh()
            running[ticket] = nil
            step(.finished(ticket, result))
        }
    }

    package static func addMetrics(_ daemon: DaemonView, to text: inout MetricsText) {
        guard let ledger = daemon.snapshot[BackupLedger.key]?.parseObject().map(BackupLedger.init)
        else {
            return
        }
        let backups: [(MetricsText.Labels, BackupRecord)] = ledger.sorted.filter(\.subject.isBackup)
            .map { subject, record in
                let parts: [String] = record.title.splitBytes(separator: "/").map(String.init)
                let pvc: [String] = subject == .cluster || parts.count != 2 ? ["", ""] : parts
                return ([("namespace", pvc[0]), ("persistentvolumeclaim", pvc[1])], record)
            }
        text.add(
            .gauge, "podmesh_restic_last_success_timestamp_seconds",
            "When the last good backup of a PVC, or without one of the cluster, began.",
            backups.map { ($0, "\($1.lastSuccess?.seconds ?? 0)") })
        text.add(
            .gauge, "podmesh_restic_failing",
            "1 if its last backup failed, is overdue, is not sound or has shrunk, or the "
                + "repository is damaged.",
            backups.map { labels, record in
                let isGood: Bool =
                    record.failure == nil && record.history.defect == nil
                    && !record.history.showsLoss
                return (labels, isGood && ledger.damage == nil ? "0" : "1")
            })
    }
}

extension BackupLedger {
    static func randomSeries() -> String {
        String(UInt32.random(in: (1 << 28)...(.max)), radix: 16)
    }
}
