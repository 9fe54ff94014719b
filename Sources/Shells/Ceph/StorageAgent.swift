import Base
import ClusterSetup
import Glibc
package import HostSystem
import JSON
package import Logging
package import NodeConfiguration
import Objects
import ReplicatedStorage
package import StoreViews

/// Runs a daemon's ``StorageCore``: it gives it the daemon's view, and performs its effects.
package actor StorageAgent {
    /// For the command that waits.
    static let progressFile: String = "\(CephFiles.run)/progress"

    private let client: CephClient
    private let logger: Logger
    private var core: StorageCore
    private var reader: StorageReader
    private let observe: @Sendable () async -> DaemonView
    /// The daemon signals it when its view has changed.
    package nonisolated let wakeup: Wakeup = Wakeup()
    private var lastLine: String = ""
    private var isShuttingDown: Bool = false

    package init(
        _ configuration: MachineConfiguration, _ logger: Logger,
        observe: @escaping @Sendable () async -> DaemonView
    ) {
        client = CephClient(configuration)
        core = StorageCore(node: client.files.node, address: client.files.address)
        reader = StorageReader(node: client.files.node)
        (self.logger, self.observe) = (logger, observe)
    }

    package func run() async { await wakeup.run { await self.refresh() } }

    /// Stops Ceph while the network is still up, so that the other nodes need not wait for it.
    package func shutDown() async {
        isShuttingDown = true
        try? await client.files.stopDaemons()
    }

    private func refresh() async {
        let daemon: DaemonView = await observe()
        step(.view(reader.read(daemon)))
    }

    private func step(_ input: StorageInput) {
        guard !isShuttingDown else { return }
        var out: Outbox<StorageEffect> = Outbox()
        core.step(input, at: .now, into: &out)
        wakeup.signal(at: core.deadline)
        for effect in out.take() {
            switch effect {
            case .perform(let ticket, let action): Task { await perform(ticket, action) }
            case .progress(let progress):
                log(progress.text, isFailure: progress.isFailure)
                try? CephFiles.makeRunDirectory()
                try? File(opening: Self.progressFile, O_WRONLY | O_CREAT | O_TRUNC)
                    .write(progress.json.bytes)
            case .log(let text, let isError): log(text, isFailure: isError)
            }
        }
    }

    private func perform(_ ticket: Ticket, _ action: StorageAction) async {
        let result: StorageResult
        do {
            result = .success(try await client.perform(action))
        } catch {
            result = .failure(StorageError(error))
        }
        await refresh()
        step(.finished(ticket, result))
    }

    private func log(_ text: String, isFailure: Bool) {
        guard exchange(&lastLine, with: text) != text else { return }
        logger.log(level: isFailure ? .warning : .info, "replicated storage: \(text)")
    }

    /// For `podmesh doctor`.
    package static func problems(_ view: DaemonView) -> [HostProblem] {
        guard let report = view.report else { return [] }
        var texts: [String] = report.problems
        if case let missing = RBDDevice.missingPackages, !missing.isEmpty {
            texts.append(
                "this node cannot mount replicated volumes; apt install --no-install-recommends "
                    + missing.joined(separator: " "))
        }
        if view.cluster?.isSharing == true, let missing = SharedMount.missingPackages.first {
            texts.append(
                "this node cannot mount ReadWriteMany volumes; apt install "
                    + "--no-install-recommends \(missing)")
        }
        if report.freeBytes < report.capacityBytes / 10, report.health != .unavailable {
            texts.append(
                "only \(sizeText(report.freeBytes)) are free for new volumes; run "
                    + "\"podmesh storage enable\" with a larger size")
        }
        return texts.map { text in
            HostProblem(
                String(text.prefix(beforeByte: ";")),
                fix: String(text.suffix(fromByte: ";").dropFirstBytes(2)),
                isError: report.health == .unavailable)
        }
    }
}
