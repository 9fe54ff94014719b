import Base
import Foundation
import HostSystem
package import NodeConfiguration
import RolloutPlan
import Rollouts

/// `podmesh upgrade --local`. The daemon that runs need not know of it, and so may be of 0.17.0.
package struct LocalUpgrade {
    private let node: MachineConfiguration
    private let say: (String) -> Void

    package init(_ node: MachineConfiguration, say: @escaping (String) -> Void) {
        (self.node, self.say) = (node, say)
    }

    /// Returns what has happened.
    package func run(_ path: String, timeoutSeconds: Int, allowsDowngrade: Bool, isDryRun: Bool)
        async throws -> String
    {
        if let job = UpgradeJob.read(), job.isPending {
            say("The upgrade to \(job.upgrade.version) still runs on this node.")
            if job.isOrphaned { try job.launch() }
            try await follow(job.upgrade.id)
        }
        let lock: RecordLock = try UpgradeJob.lock()
        let files: UpgradeFiles = try UpgradeFiles()
        var upgrade: Upgrade
        do {
            upgrade = try files.take([path], on: node)
            (upgrade.timeoutSeconds, upgrade.allowsDowngrade) = (timeoutSeconds, allowsDowngrade)
            if let outcome = try await prepare(upgrade, isDryRun: isDryRun) {
                try files.remove(but: nil)
                return outcome
            }
            try UpgradeJob(upgrade, supervisor: Installation.binary).begin(holding: consume lock)
        } catch {
            try? files.remove(but: nil)
            throw error
        }
        say("Started. It goes on after Ctrl-C; repeat the command to follow it.")
        try await follow(upgrade.id)
        return "Node \(node.name) was upgraded to \(upgrade.version)."
    }

    /// Nil if the trial is to follow.
    private func prepare(_ upgrade: Upgrade, isDryRun: Bool) async throws -> String? {
        let progress: UpgradeProgress = await UpgradePreparation(upgrade, node)
            .run(beside: NodeServices(configuration: node).daemonProgram) { _, _ in
                throw RolloutError("its copy is gone")
            }
        switch progress.stage {
        case .installed: return "Node \(node.name) has version \(upgrade.version) already."
        case .prepared: return isDryRun ? "Node \(node.name) would be upgraded." : nil
        default:
            throw RolloutError(
                "Node \(node.name) failed: \(progress.message). Nothing was changed.")
        }
    }

    private func follow(_ id: String) async throws {
        var shown: String = ""
        var retries: Int = 0
        while let job = UpgradeJob.read(), job.upgrade.id == id, retries < 30 {
            let (stage, message) = (job.progress.stage, job.progress.message)
            guard job.isPending else {
                if stage == .installed { return }
                let outcome: String = stage == .failed ? "failed" : "went back to its old daemon"
                throw RolloutError("Node \(node.name) \(outcome): \(message).")
            }
            if exchange(&shown, with: message) != message { say("\(node.name): \(message)") }
            retries = job.isOrphaned ? retries + 1 : 0
            try await Task.sleep(for: .milliseconds(200))
        }
        throw RolloutError(
            "the upgrade's supervisor is gone; see \(NodeServices.logHint), and repeat the command")
    }
}
