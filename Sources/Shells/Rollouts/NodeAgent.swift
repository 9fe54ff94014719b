import Base
import Ceph
import Foundation
import HTTP
import HostSystem
import JSON
import Logging
import NIOCore
import NodeConfiguration
import Objects
import OutboundHTTP
import RolloutPlan

/// Performs the leader's ``NodeOrder``s on this node.
package actor NodeAgent {
    private struct Preparation {
        let id: String
        let task: Task<Void, Never>
        var progress: UpgradeProgress = UpgradeProgress(.preparing, "checking the package")
        /// When a download that has not advanced is given up.
        var stallsAt: Instant = .distantFuture
        var retryAt: Instant = .distantFuture
    }

    private static let stallMax: Span = .seconds(30)
    private static let retryPause: Span = .seconds(3)
    private static let pieceBytes: Int = 256 << 10

    private let host: RolloutHost
    private let bootID: String
    private var preparation: Preparation?
    /// Whatever has last begun to change the files. The next waits for it.
    private var fileWork: Task<Void, Never>?
    private var isRebooting: Bool = false
    /// Told once, so that a later reboot tries again.
    private var rebootFailure: String? = MachinePower.takeRebootFailure()

    package init(_ host: RolloutHost) {
        self.host = host
        let text: String = (try? SystemFile.text(of: "/proc/sys/kernel/random/boot_id")) ?? ""
        bootID = String(text.prefix(beforeByte: "\n"))
    }

    /// Calls back before it returns if this daemon is on trial, and again when that is over.
    package func start(onTrial: @escaping @Sendable (Bool) -> Void) {
        let isOnTrial: Bool = UpgradeJob.read()?.isPending == true
        if isOnTrial { onTrial(true) }
        fileWork = Task {
            // A supervisor that is gone for good must not delay failovers for ever.
            let limit: Instant = .now + .minutes(30)
            while UpgradeJob.isUnderWay, .now < limit {
                try? await Task.sleep(for: .milliseconds(200))
            }
            if isOnTrial { onTrial(false) }
            // A power cut may have damaged them.
            try? await onThreadOfItsOwn { try UpgradeFiles.removeTrees(but: Installation.binary) }
        }
    }

    func perform(_ order: NodeOrder) async -> NodeReport {
        var report: NodeReport = NodeReport(bootID: bootID)
        switch order {
        case .report: break
        case .checkStorage:
            let status: JSON? = try? await StorageAdministration(host.configuration) { _ in }
                .status()
            report.storageProblems = status.map { $0["problems"].strings }
        case .reboot(let id): if id == bootID, !isRebooting { reboot() }
        case .prepare(let upgrade):
            report.upgrade = await progress(ofJob: upgrade.id) ?? prepare(upgrade)
        case .install(let upgrade):
            if preparation?.id == upgrade.id, preparation?.progress.stage == .prepared {
                preparation = nil
                report.upgrade = await install(upgrade)
            }
        case .observe(let id): report.upgrade = await progress(ofJob: id) ?? report.upgrade
        case .discard(let id): discard(id)
        }
        let standing: (problem: String?, canVote: Bool) = await host.daemon.standing
        report.problem = standing.problem
        report.canVote = standing.canVote && !isRebooting && !UpgradeJob.isUnderWay
        report.needsReboot = access("/run/reboot-required", F_OK) == 0
        report.isRebooting = isRebooting
        report.rebootProblem = rebootFailure.take() ?? MachinePower.rebootProblem
        return report
    }

    private func reboot() {
        isRebooting = true
        host.logger.info("rebooting, as \"podmesh reboot\" has ordered")
        Task {
            do {
                try await onThreadOfItsOwn { try MachinePower.reboot() }
            } catch {
                (isRebooting, rebootFailure) = (false, "\(error)")
            }
        }
    }

    // MARK: Upgrades

    /// Nil if no supervisor has to do with that upgrade, or is in its way.
    private func progress(ofJob id: String) async -> UpgradeProgress? {
        let (isSupervised, job): (Bool, UpgradeJob?) = (UpgradeJob.isSupervised, UpgradeJob.read())
        guard let job, job.isPending || job.upgrade.id == id else {
            return isSupervised ? UpgradeProgress(.retrying, UpgradeJob.busyText) : nil
        }
        if job.isOrphaned { try? await onThreadOfItsOwn { try job.launch() } }
        return job.upgrade.id == id ? job.progress : UpgradeProgress(.retrying, UpgradeJob.busyText)
    }

    private func install(_ upgrade: Upgrade) async -> UpgradeProgress {
        host.logger.info("trying podmesh \(upgrade.version), as \"podmesh upgrade\" has ordered")
        do {
            return try await onThreadOfItsOwn {
                let job: UpgradeJob = UpgradeJob(upgrade, supervisor: DebianPackage.program)
                try job.begin(holding: UpgradeJob.lock())
                return job.progress
            }
        } catch {
            return UpgradeProgress(.failed, "\(error)")
        }
    }

    private func prepare(_ upgrade: Upgrade) -> UpgradeProgress {
        if let known = preparation, known.id == upgrade.id {
            if known.stallsAt <= .now { known.task.cancel() }
            guard known.retryAt <= .now else { return known.progress }
        }
        let former: Preparation? = preparation
        former?.task.cancel()
        let task: Task<Void, Never> = Task { [fileWork] in
            await fileWork?.value
            let outcome: UpgradeProgress = await UpgradePreparation(upgrade, host.configuration)
                .run(beside: Installation.binary) { try await self.download($0, to: $1, upgrade) }
            note(outcome, of: upgrade.id)
        }
        var new: Preparation = Preparation(id: upgrade.id, task: task)
        // The leader's patience must run on while an obstacle lasts.
        if let former, former.id == upgrade.id { new.progress = former.progress }
        (preparation, fileWork) = (new, task)
        return new.progress
    }

    private func note(_ progress: UpgradeProgress, of id: String) {
        guard preparation?.id == id else { return }
        preparation?.progress = progress
        preparation?.stallsAt = .distantFuture
        preparation?.retryAt = progress.stage == .retrying ? .now + Self.retryPause : .distantFuture
    }

    private func noteDownload(_ message: String?, of id: String) {
        if let message { note(UpgradeProgress(.preparing, message), of: id) }
        if preparation?.id == id { preparation?.stallsAt = .now + Self.stallMax }
    }

    private nonisolated func download(
        _ package: Upgrade.Package, to path: String, _ upgrade: Upgrade
    )
        async throws
    {
        let servers: [NodePeer] = await host.daemon.peers.filter { !$0.isWorker }
        guard let client = host.client(of: upgrade.source, among: servers, timeout: .seconds(5))
        else { throw RolloutError("it is down") }
        var (piece, count): ([UInt8], Int) = ([], 0)
        let name: String = "\(upgrade.id)/\(package.architecture)"
        let start: Instant = .now
        await noteDownload(nil, of: upgrade.id)
        let rejection: HTTPClient.Response? = try await client.stream(
            RolloutService.path, headers: [(RolloutService.packageHeader, name)]
        ) { bytes in
            piece += bytes
            count += bytes.count
            guard count <= package.bytes else { throw RolloutError("it sends too much") }
            guard piece.count >= Self.pieceBytes || count == package.bytes else { return }
            try await onBlockingThread { [full = exchange(&piece, with: [])] in
                try File(opening: path, O_WRONLY | O_CREAT | O_APPEND).write(full)
            }
            let percent: Int = count * 5 / max(1, package.bytes) * 20
            let share: String = .now - start > .seconds(3) ? ": \(percent)%" : ""
            await self.noteDownload("downloading the package\(share)", of: upgrade.id)
        }
        if let rejection { throw RolloutError("it responds with \(rejection.code)") }
        await note(UpgradeProgress(.preparing, "checking the package"), of: upgrade.id)
    }

    private func discard(_ id: String) {
        if preparation?.id == id { preparation.take()?.task.cancel() }
        fileWork = Task { [fileWork] in
            await fileWork?.value
            guard UpgradeJob.read().map({ $0.isPending && $0.upgrade.id == id }) != true else {
                return
            }
            try? await onThreadOfItsOwn {
                try UpgradeFiles(id: id).remove(but: Installation.binary)
            }
        }
    }
}
