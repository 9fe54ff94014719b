package import Base
import JSON
import Objects
import ReplicatedStorage
package import Store
package import StoreViews

/// Keeps a ``BackupView`` up to date, and parses only what has changed.
package struct BackupReader: Sendable {
    private var view: BackupView = BackupView()
    private var revision: Revision = .zero
    private var ledgerVersion: Revision?
    private var objectVersions: [Revision] = []

    package init(address: String) { view.address = address }

    package mutating func read(_ daemon: DaemonView, at wall: WallTime, spareSeries: String)
        -> BackupView
    {
        // A newer one may have overtaken it.
        guard revision <= daemon.snapshot.revision else { return view }
        if daemon.isCurrent, exchange(&revision, with: daemon.snapshot.revision) != revision {
            readObjects(daemon.snapshot)
        }
        (view.wall, view.alive, view.spareSeries) = (wall, daemon.alive, spareSeries)
        view.isCurrent = daemon.isCurrent && daemon.hasLeader
        view.storageNode = daemon.cluster?.coordinator(among: view.alive)
        return view
    }

    private mutating func readObjects(_ snapshot: Snapshot) {
        view.objects.settings = ResticSettings(
            ClusterSettings(snapshot[ClusterSettings.key]?.parseObject() ?? [:]))
        guard view.objects.settings != nil else { return }
        let ledger: Document? = snapshot[BackupLedger.key]
        if exchange(&ledgerVersion, with: ledger?.modRevision) != ledgerVersion {
            view.objects.ledger = ledger?.parseObject().map(BackupLedger.init)
        }
        let resources: [Resource] = [.nodes, .persistentVolumeClaims, .persistentVolumes]
        let newest: [Revision] = resources.flatMap(snapshot.documents).map(\.modRevision)
        if exchange(&objectVersions, with: newest) != newest { view.objects.readClaims(snapshot) }
    }
}

extension BackupObjects {
    package mutating func readClaims(_ snapshot: Snapshot) {
        nodes = snapshot.all()
        setClaims(snapshot.all(), volumes: snapshot.all())
    }
}
