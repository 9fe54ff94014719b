import Base
import ClusterSetup
import Foundation
import HostSystem
import Logging
import NIOCore
import NIOHTTP1
package import NodeConfiguration
import OutboundHTTP
import RolloutPlan
import Rollouts

/// Performs a node's ``UpgradeJob``: tries the unpacked daemon, and then installs its package or
/// brings the installed daemon back. If it is killed, the next one goes on.
package struct UpgradeSupervisor {
    /// systemd kills a daemon that has not stopped after 90 s.
    private static let restartMax: Span = .minutes(2)
    private static let logger: Logger = Logger(label: "podmesh") {
        StreamLogHandler.standardError(label: $0)
    }

    private let node: MachineConfiguration
    private let lock: RecordLock
    private let files: UpgradeFiles
    private let daemon: TrialDaemon
    private var job: UpgradeJob
    private var dpkg: DpkgLock?

    package static func run(on node: MachineConfiguration) async throws {
        guard let lock = try? UpgradeJob.lock(), let job = UpgradeJob.read(), job.isPending else {
            return
        }
        let files: UpgradeFiles = try UpgradeFiles(id: job.upgrade.id)
        var supervisor: UpgradeSupervisor = UpgradeSupervisor(
            node: node, lock: lock, files: files, daemon: TrialDaemon(files, on: node), job: job)
        try await supervisor.finish()
    }

    private mutating func finish() async throws {
        let outcome: UpgradeProgress
        do {
            if case .failed(let cause) = try await runTrial() {
                outcome = await rollBack(.rolledBack, "\(cause); see \(NodeServices.logHint) there")
            } else {
                outcome = try await install()
            }
        } catch {
            outcome = await rollBack(.failed, "\(error)")
        }
        dpkg = nil
        try note(outcome)
        try? files.remove(but: outcome.stage == .installed ? files.program : nil)
    }

    private mutating func note(_ progress: UpgradeProgress) throws {
        guard exchange(&job.progress, with: progress) != progress else { return }
        let words: String = progress.message.isEmpty ? "installed" : progress.message
        Self.logger.info("upgrade to \(job.upgrade.version): \(words)")
        try job.record(holding: lock)
    }

    /// An error must not come between the new daemon and its verdict.
    private mutating func say(_ message: String) {
        try? note(UpgradeProgress(.installing, message))
    }

    private mutating func lockDpkg() throws {
        if dpkg == nil { dpkg = try DpkgLock { say($0) } }
    }

    private mutating func runTrial() async throws -> Trial.Verdict {
        if daemon.process == nil {
            try lockDpkg()
            say("restarting the daemon")
            try daemon.start()
            try await poll(
                for: Self.restartMax, each: .milliseconds(20), or: "the old daemon did not stop"
            ) { [daemon] in daemon.process != nil }
        }
        let start: Instant = job.trialStart ?? .now
        job.trialStart = start
        say("trying the new daemon")
        var trial: Trial = Trial(start: start, timeout: .seconds(Int64(job.upgrade.timeoutSeconds)))
        while true {
            if let verdict = trial.note(await observe(), at: .now) { return verdict }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    private func observe() async -> Trial.Observation {
        let report: NodeReport? = try? await node.daemonClient(.seconds(2)).call(.order(.report))
        // Otherwise the installed daemon may have responded.
        guard daemon.isRunning else { return .exited }
        return report.map { $0.problem.map(Trial.Observation.unready) ?? .ready } ?? .silent
    }

    private mutating func install() async throws -> UpgradeProgress {
        try lockDpkg()
        guard daemon.isRunning else { throw RolloutError("the new daemon exited after its trial") }
        say("installing the package")
        try daemon.disarm()
        try DebianPackage.install(files.ownPackage())
        guard daemon.isRunning else {
            return await rollBack(
                .failed,
                "the new daemon exited while its package was installed; to go back, upgrade to "
                    + "the previous package with --allow-downgrade")
        }
        return UpgradeProgress(.installed)
    }

    private mutating func rollBack(_ stage: UpgradeProgress.Stage, _ cause: String) async
        -> UpgradeProgress
    {
        say("starting the installed daemon")
        do {
            try await daemon.replaceByInstalled(isHung: observe() == .silent)
            let client: HTTPClient = node.daemonClient(.seconds(2))
            try await poll(for: .minutes(1), each: .milliseconds(100), or: "it does not respond") {
                try await client.request(.GET, AdministrationClient.statusPath).code == 200
            }
            daemon.reloadUnit()
            return UpgradeProgress(stage, cause)
        } catch {
            return UpgradeProgress(.failed, "\(cause). The installed daemon is not back: \(error)")
        }
    }
}
