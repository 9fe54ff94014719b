import Base
import Objects
import Store
package import StoreViews

/// Keeps a ``StorageView`` up to date, and parses only what has changed.
package struct StorageReader: Sendable {
    private let node: String
    private var view: StorageView = StorageView()
    private var revision: Revision = .zero
    private var clusterVersion: Revision?
    private var reportVersion: Revision?
    private var objectVersions: [Revision] = []
    private var nodeVersions: [Revision] = []

    package init(node: String) { self.node = node }

    package mutating func read(_ daemon: DaemonView) -> StorageView {
        let snapshot: Snapshot = daemon.snapshot
        // A newer one may have overtaken it.
        guard revision <= snapshot.revision else { return view }
        revision = snapshot.revision
        (view.isCurrent, view.hasLeader) = (daemon.isCurrent, daemon.hasLeader)
        let version: Revision? = snapshot[StorageCluster.key]?.modRevision
        if daemon.isCurrent, exchange(&clusterVersion, with: version) != version {
            view.cluster = daemon.cluster
        }
        view.alive = daemon.alive
        view.lost = daemon.lost.intersection(
            view.cluster?.members.flatMap { [$0.name, $0.remover] } ?? [])
        view.lostClients = view.cluster?.isSharing == true ? daemon.lost : []
        view.lease = daemon.lease
        guard view.cluster != nil else { return view }
        let report: Document? = snapshot[StorageReport.key]
        if exchange(&reportVersion, with: report?.modRevision) != reportVersion {
            view.report = report?.parseObject().flatMap { StorageReport(configMap: $0) }
        }
        let isCoordinator: Bool = view.isCoordinator(node)
        readServers(isCoordinator ? snapshot : nil)
        let resources: [Resource] =
            [.storageClasses, .volumeAttachments]
            + (isCoordinator ? [.persistentVolumeClaims, .persistentVolumes] : [])
        let newest: [Revision] = resources.flatMap(snapshot.documents).map(\.modRevision)
        guard exchange(&objectVersions, with: newest) != newest else { return view }
        view.objects.version += 1
        (view.objects.classes, view.objects.attachments) = (snapshot.all(), snapshot.all())
        (view.objects.claims, view.objects.volumes) =
            isCoordinator ? (snapshot.all(), snapshot.all()) : ([], [])
        return view
    }

    private mutating func readServers(_ snapshot: Snapshot?) {
        let newest: [Revision] = snapshot?.documents(.nodes).map(\.modRevision) ?? []
        guard exchange(&nodeVersions, with: newest) != newest else { return }
        let nodes: [Node] = snapshot?.all() ?? []
        view.servers = nodes.filter { !$0.isWorker }.map { node in
            // It becomes part of Ceph's capabilities.
            let address: IPv4Address? = node.internalAddress.flatMap { IPv4Address($0) }
            return StorageServer(name: node.name, uid: node.uid, address: address?.description)
        }
    }
}

extension DaemonView {
    package var cluster: StorageCluster? {
        snapshot[StorageCluster.key]?.parseObject().flatMap { StorageCluster(secret: $0) }
    }

    package var report: StorageReport? {
        guard snapshot[StorageCluster.key] != nil else { return nil }
        // Nobody is left to say so.
        if let cluster, cluster.coordinator(among: alive) == nil {
            return StorageReport(cluster, nil)
        }
        return snapshot[StorageReport.key]?.parseObject().flatMap { StorageReport(configMap: $0) }
    }
}
