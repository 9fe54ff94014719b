import Base
import Objects

/// What one node does for the cluster: it attaches and provisions volumes, reports health, and does
/// what Ceph leaves to its manager.
struct Coordinator: Sendable {
    /// Monitors drop old OSD maps in batches anyway.
    private static let epochsPerTrim: Int64 = 100

    private let node: String
    private var attachmentsDue: Instant = .zero
    private var volumesDue: Instant = .zero
    private var reportDue: Instant = .zero
    private var reportStart: Instant = .zero
    /// Until then, a change in the lost nodes counts as flapping, and postpones no report.
    private var calmAt: Instant = .zero
    /// The images that had a PersistentVolume before the report's look, and before the listing.
    private var expected: (report: Set<String>, listing: Set<String>) = ([], [])
    /// The sizes that tasks have asked for since the listing began, which it may not show.
    private var reserved: [String: Int64] = [:]
    private var sweeper: Sweeper = Sweeper()
    private var fence: SharedClientFence = SharedClientFence()
    /// Something in the pool needs a closer look, though no object asks for one.
    private var isListingNeeded: Bool = false
    private var trimmedEpoch: Int64 = 0

    init(node: String) { self.node = node }

    var deadlines: [Instant] { [attachmentsDue, volumesDue, reportDue] }

    mutating func onChange(from old: StorageView, to new: StorageView, at now: Instant) {
        if old.cluster?.version != new.cluster?.version { (volumesDue, reportDue) = (now, now) }
        if old.cluster?.fsid != new.cluster?.fsid { trimmedEpoch = 0 }
        if old.lost != new.lost {
            // Not at once: the failover needs the CPU more.
            reportDue = min(now < calmAt ? reportDue : .distantFuture, now + .seconds(10))
            calmAt = now + .seconds(30)
        }
        if old.lostClients != new.lostClients { attachmentsDue = now }
        if old.objects.version != new.objects.version { (attachmentsDue, volumesDue) = (now, now) }
    }

    mutating func advance(
        _ view: StorageView, _ runner: inout TaskRunner, at now: Instant,
        _ out: inout Outbox<StorageEffect>
    ) {
        guard view.isCoordinator(node), let cluster = view.cluster else {
            for source in [TaskRunner.Source.attachments, .volumes] {
                runner.plan([], for: source, at: now)
            }
            (attachmentsDue, volumesDue) = (now, now)
            // Without a leader, this node may be the one that is cut off.
            fence = SharedClientFence()
            return
        }
        if attachmentsDue <= now {
            let tasks: [StorageTask] =
                fence.tasks(view, at: now) + AttachmentPlanner.tasks(view.objects)
            runner.plan(tasks, for: .attachments, at: now)
            attachmentsDue = tasks.isEmpty ? .distantFuture : now + .seconds(1)
            attachmentsDue = min(attachmentsDue, fence.deadline(after: now))
        }
        if volumesDue <= now, !runner.isBusy(.listing) {
            volumesDue = .distantFuture
            if isListingNeeded || VolumePlanner.hasWork(view.objects, cluster) {
                (expected.listing, reserved) = (view.objects.images, [:])
                noteStarted(runner.running)
                runner.start(StorageTask(.listing, [.listImages(known: expected.listing)]), &out)
            }
        }
        if reportDue <= now, !runner.isBusy(.report), !runner.isBusy(.upkeep) {
            (reportDue, reportStart, expected.report) = (.distantFuture, now, view.objects.images)
            runner.start(StorageTask(.report, [.inspectCeph(.images)]), &out)
        }
    }

    mutating func noteStarted(_ tasks: [StorageTask]) {
        for action in tasks.flatMap(\.actions) {
            switch action {
            case .createImage(let name, let bytes), .growImage(let name, let bytes):
                reserved[PoolContents.volume(of: name)] = bytes
            default: break
            }
        }
    }

    mutating func onEnded(
        _ task: StorageTask, _ result: StorageResult, _ view: StorageView,
        _ runner: inout TaskRunner, at now: Instant, _ out: inout Outbox<StorageEffect>
    ) {
        let cluster: StorageCluster? = view.isCoordinator(node) ? view.cluster : nil
        switch (task.lane, try? result.get()) {
        case (.attachment, _): attachmentsDue = min(attachmentsDue, now + .milliseconds(100))
        case (.image, let response):
            volumesDue = min(volumesDue, response == nil ? now + .seconds(5) : now)
            reportDue = min(reportDue, now + .seconds(10))
        case (.listing, .images(let pool)):
            guard let cluster else { return }
            let planned: [StorageTask] = VolumePlanner.tasks(
                view.objects, cluster, pool, expected: expected.listing, reserved: reserved,
                on: node)
            runner.plan(
                planned + sweeper.tasks(view.objects, pool, at: now), for: .volumes, at: now)
            isListingNeeded = sweeper.isWatching
            volumesDue = min(volumesDue, now + .seconds(isListingNeeded ? 10 : 30))
        case (.listing, _): volumesDue = min(volumesDue, now + .seconds(5))
        case (.report, let response):
            var state: CephState?
            if case .ceph(let found) = response { state = found }
            // A change of members has made the next look due already.
            guard reportDue > now, let cluster else {
                reportDue = now
                return
            }
            runner.start(upkeep(cluster, state, view, at: now), &out)
        case (.upkeep, nil): reportDue = min(reportDue, now + .seconds(30))
        case (.upkeep, _): for case .trimMaps(let epoch) in task.actions { trimmedEpoch = epoch }
        default: break
        }
    }

    private mutating func upkeep(
        _ cluster: StorageCluster, _ state: CephState?, _ view: StorageView, at now: Instant
    ) -> StorageTask {
        let report: StorageReport = StorageReport(
            cluster, state, view.objects, expected: expected.report)
        let isCalm: Bool = report == view.report && state?.isAtRest == true
        // On a slow machine, Ceph's tools would take the CPU that its recovery needs.
        let pause: Span = min(.minutes(1), .seconds(5) + (now - reportStart) * 3)
        reportDue = min(reportDue, now + (isCalm ? .minutes(1) : pause))
        var actions: [StorageAction] =
            report == view.report ? [] : report.writes.map(StorageAction.write)
        guard let state else { return StorageTask(.upkeep, actions) }
        if let pool = state.pool, !pool.leftovers.isEmpty || pool.volumes != view.objects.images {
            (isListingNeeded, volumesDue) = (true, min(volumesDue, now))
        }
        if cluster.isSharing { (fence.blocklist, attachmentsDue) = (state.blocklist, now) }
        actions += state.poolChanges
        if state.isWhole, state.epoch >= trimmedEpoch + Self.epochsPerTrim {
            actions.append(.trimMaps(epoch: state.epoch))
        }
        if let release = state.releaseToRequire { actions.append(.requireRelease(release)) }
        return StorageTask(.upkeep, actions)
    }
}
