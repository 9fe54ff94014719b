import APIResources
import Base
package import HostSystem
import JSON
package import Logging
package import NodeConfiguration
import Objects
package import ReplicatedStorage
import Store

/// Runs replicated storage in a daemon: keeps Ceph running and, on the coordinator, relays verdicts
/// and carries out the planners' tasks. Where storage is off, it only looks for the Secret.
package actor StorageAgent {
    /// Each runs one at a time, and waits for no other: a deletion must not delay a failover.
    private enum Job {
        case supervision, attachments, volumes, report
    }

    private let client: CephClient
    private let logger: Logger
    private var cluster: StorageCluster?
    private var clusterRevision: Revision?
    private var relay: VerdictRelay = VerdictRelay()
    private var lost: Set<String> = []
    private var running: Set<Job> = []
    private var due: [Job: Instant] = [:]
    private var revision: Revision?
    private var versions: [Revision] = []
    private var objects: StorageObjects = StorageObjects()
    private var lastError: String = ""
    private var isShuttingDown: Bool = false

    package init(_ configuration: MachineConfiguration, _ logger: Logger) {
        client = CephClient(configuration)
        self.logger = logger
    }

    package func run(_ observe: @Sendable (_ members: [String]) async -> StorageView) async {
        while !isShuttingDown, !Task.isCancelled {
            step(await observe(cluster?.members.map(\.name) ?? []))
            try? await Task.sleep(for: .milliseconds(cluster == nil ? 1_000 : 100))
        }
    }

    /// Stops Ceph while the network is still up, so that the other nodes need not wait for it.
    package func shutDown() async {
        isShuttingDown = true
        for daemon in client.files.daemons { _ = try? await daemon.stop() }
    }

    private func step(_ view: StorageView) {
        if view.isCurrent, view[StorageCluster.key]?.modRevision != clusterRevision {
            clusterRevision = view[StorageCluster.key]?.modRevision
            cluster = view[StorageCluster.key].flatMap { StorageCluster(secret: $0.json) }
            due = [:]
        }
        start(.supervision) { try await $0.supervise(isCurrent: view.isCurrent) }
        guard let cluster, !cluster.members.isEmpty else { return }
        relayVerdicts(view, cluster)
        guard view.hasLeader, cluster.coordinator(among: view.alive) == client.files.node else {
            return
        }
        readObjects(view)
        start(.attachments) { await $0.attach() }
        start(.volumes) { try await $0.provision(in: cluster) }
        start(.report) { try await $0.report(on: cluster, view.report) }
    }

    /// - Parameter work: returns when it is to run again, if nothing changes.
    private func start(
        _ job: Job, _ work: @escaping @Sendable (isolated StorageAgent) async throws -> Span
    ) {
        guard due[job] ?? .zero <= .now, running.insert(job).inserted else { return }
        due[job] = .distantFuture
        Task {
            var pause: Span = .seconds(5)
            do { pause = try await work(self) } catch { log(error) }
            due[job] = due[job].map { min($0, .now + pause) }
            running.remove(job)
        }
    }

    private func log(_ error: any Error) {
        guard exchange(&lastError, with: "\(error)") != "\(error)" else { return }
        logger.warning("replicated storage: \(error)")
    }

    private func supervise(isCurrent: Bool) async throws -> Span {
        let files: CephFiles = client.files
        guard cluster != nil || CephFiles.exists(files.root) else { return .unhurried }
        guard let lock = try CephFiles.lock() else { return .seconds(1) }
        defer { withExtendedLifetime(lock) {} }
        for daemon in files.daemons where !isShuttingDown {
            if try await daemon.keepRunning() { logger.info("started ceph-\(daemon.name)") }
        }
        if let cluster {
            try await onThreadOfItsOwn { try files.save(cluster) }
        } else if isCurrent, !CephFiles.exists(files.osd), !CephFiles.exists(files.monitor),
            RBDDevice.images.isEmpty
        {
            try FileTree.remove(files.root)
        }
        return .seconds(3)
    }

    private func relayVerdicts(_ view: StorageView, _ cluster: StorageCluster) {
        // Not at once: the failover needs the CPU more.
        if exchange(&lost, with: view.lost) != lost { due[.report] = .now + .seconds(10) }
        let osds: [Int64] = relay.osds(
            of: cluster, alive: view.alive, lost: lost, on: client.files.node)
        guard !osds.isEmpty else { return }
        logger.info("marking the OSDs of lost nodes down", metadata: ["osds": "\(osds)"])
        Task {
            do { try await client.markDown(osds) } catch { log(error) }
        }
    }

    private func readObjects(_ view: StorageView) {
        guard exchange(&revision, with: view.snapshot.revision) != revision else { return }
        let resources: [Resource] = [
            .persistentVolumeClaims, .persistentVolumes, .storageClasses, .volumeAttachments,
        ]
        guard
            exchange(&versions, with: resources.flatMap(view.documents).map(\.modRevision))
                != versions
        else { return }
        (objects.claims, objects.volumes) = (view.all(), view.all())
        (objects.classes, objects.attachments) = (view.all(), view.all())
        (due[.attachments], due[.volumes]) = (nil, nil)
    }

    private func attach() async -> Span {
        let tasks: [StorageTask] = AttachmentPlanner.tasks(objects)
        await withDiscardingTaskGroup { group in
            for task in tasks.prefix(8) { group.addTask { await self.perform(task) } }
        }
        return .seconds(tasks.isEmpty ? 60 : 1)
    }

    private func provision(in cluster: StorageCluster) async throws -> Span {
        guard !VolumePlanner.tasks(objects, cluster, images: [:]).isEmpty else {
            return .minutes(1)
        }
        let images: [String: Int64] = try await client.images()
        for task in VolumePlanner.tasks(objects, cluster, images: images) { await perform(task) }
        due[.report] = due[.report].map { min($0, .now + .seconds(10)) }
        return .seconds(30)
    }

    private func perform(_ task: StorageTask) async {
        do {
            try await client.perform(task)
        } catch {
            log(error)
            try? await client.api.perform(task.event(task.failureReason, "\(error)", at: .now))
        }
    }

    private func report(on cluster: StorageCluster, _ last: StorageReport?) async throws -> Span {
        let start: Instant = .now
        let state: CephState? = try? await client.state()
        guard self.cluster == cluster else { return .zero }
        let report: StorageReport = StorageReport(cluster, state)
        for write in report.writes where report != last { try await client.api.perform(write) }
        if let state { try await client.adjustPool(state) }
        guard report != last || state?.isSettled != true else { return .minutes(1) }
        // On a slow machine, Ceph's tools would take the CPU that its recovery needs.
        return min(.minutes(1), .seconds(5) + (Instant.now - start) * 3)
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
