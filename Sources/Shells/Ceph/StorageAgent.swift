import APIResources
import Base
import Glibc
package import HostSystem
import JSON
package import Logging
package import NodeConfiguration
import Objects
package import ReplicatedStorage
import Store

/// Runs a daemon's ``StorageCore``: it gives it the daemon's view, and performs its effects.
package actor StorageAgent {
    package typealias Observe = @Sendable (_ members: [String]) async -> DaemonView

    /// For the command that waits.
    static let progressFile: String = "\(CephFiles.run)/progress"

    private let client: CephClient
    private let logger: Logger
    private var core: StorageCore
    private var view: StorageView = StorageView()
    private var revision: Revision?
    private var versions: (cluster: Revision?, report: Revision?, objects: [Revision]) = (
        nil, nil, []
    )
    /// Whether the view has the objects that only the coordinator needs.
    private var hasVolumes: Bool = false
    private var lastLine: String = ""
    private var isShuttingDown: Bool = false

    package init(_ configuration: MachineConfiguration, _ logger: Logger) {
        client = CephClient(configuration)
        core = StorageCore(node: client.files.node, address: client.files.address)
        self.logger = logger
    }

    package func run(_ observe: @escaping Observe) async {
        while !isShuttingDown, !Task.isCancelled {
            await refresh(observe)
            await Tick.wait(every: .milliseconds(view.cluster == nil ? 1_000 : 100))
        }
    }

    /// Stops Ceph while the network is still up, so that the other nodes need not wait for it.
    package func shutDown() async {
        isShuttingDown = true
        try? await client.files.stopDaemons()
    }

    private func refresh(_ observe: @escaping Observe) async {
        let names: [String] = view.cluster?.members.flatMap { [$0.name, $0.remover] } ?? []
        let daemon: DaemonView = await observe(names)
        // Another refresh may have overtaken this one.
        guard revision ?? daemon.snapshot.revision <= daemon.snapshot.revision else { return }
        (view.isCurrent, view.hasLeader) = (daemon.isCurrent, daemon.hasLeader)
        (view.alive, view.lost) = (daemon.alive, daemon.lost)
        if daemon.isCurrent, case let newest = daemon[StorageCluster.key]?.modRevision,
            exchange(&versions.cluster, with: newest) != newest
        {
            (view.cluster, revision) = (daemon.cluster, nil)
            // Who is alive was asked for the members before the change.
            return await refresh(observe)
        }
        let isCoordinator: Bool = view.isCoordinator(client.files.node)
        if exchange(&revision, with: daemon.snapshot.revision) != revision
            || isCoordinator != hasVolumes
        {
            readObjects(daemon, isCoordinator: isCoordinator)
        }
        step(.view(view), observe)
    }

    private func readObjects(_ daemon: DaemonView, isCoordinator: Bool) {
        guard view.cluster != nil else { return }
        let report: Document? = daemon[StorageReport.key]
        if exchange(&versions.report, with: report?.modRevision) != versions.report {
            view.report = report.flatMap { StorageReport(configMap: $0.json) }
        }
        let resources: [Resource] =
            [.storageClasses, .volumeAttachments]
            + (isCoordinator ? [.persistentVolumeClaims, .persistentVolumes] : [])
        let newest: [Revision] = resources.flatMap(daemon.snapshot.documents).map(\.modRevision)
        hasVolumes = isCoordinator
        guard exchange(&versions.objects, with: newest) != newest else { return }
        view.objects.version += 1
        (view.objects.classes, view.objects.attachments) = (
            daemon.snapshot.all(), daemon.snapshot.all()
        )
        (view.objects.claims, view.objects.volumes) =
            isCoordinator ? (daemon.snapshot.all(), daemon.snapshot.all()) : ([], [])
    }

    private func step(_ input: StorageInput, _ observe: @escaping Observe) {
        guard !isShuttingDown else { return }
        var out: Outbox<StorageEffect> = Outbox()
        core.step(input, at: .now, into: &out)
        for effect in out.take() {
            switch effect {
            case .perform(let ticket, let action): Task { await perform(ticket, action, observe) }
            case .progress(let progress):
                log(progress.text, isFailure: progress.isFailure)
                try? CephFiles.makeRunDirectory()
                try? File(opening: Self.progressFile, O_WRONLY | O_CREAT | O_TRUNC)
                    .write(progress.json.bytes)
            case .log(let text, let isError): log(text, isFailure: isError)
            }
        }
    }

    private func perform(_ ticket: Ticket, _ action: StorageAction, _ observe: @escaping Observe)
        async
    {
        let result: StorageResult
        do {
            result = .success(try await client.perform(action))
        } catch {
            result = .failure(StorageError(error))
        }
        await refresh(observe)
        step(.finished(ticket, result), observe)
    }

    private func log(_ text: String, isFailure: Bool) {
        guard exchange(&lastLine, with: text) != text else { return }
        logger.log(level: isFailure ? .warning : .info, "replicated storage: \(text)")
    }

    /// For `podmesh doctor`.
    package static func problems(_ report: StorageReport?) -> [HostProblem] {
        guard let report else { return [] }
        var texts: [String] = report.problems
        if case let missing = RBDDevice.missingPackages, !missing.isEmpty {
            texts.append(
                "this node cannot mount replicated volumes; apt install --no-install-recommends "
                    + missing.joined(separator: " "))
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
