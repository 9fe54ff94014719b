package import Base
import Objects
package import Store

/// What storage and backups see of their node's daemon, which tells them when it has changed.
package struct DaemonView: Sendable {
    package let snapshot: Snapshot
    /// Until the node has caught up after its start, the snapshot may be an old one.
    package var isCurrent: Bool = false
    package var hasLeader: Bool = false
    package var alive: Set<String> = []
    /// The nodes that failed or were shut down. One whose daemon restarts is in neither set.
    package var lost: Set<String> = []
    /// How long a node's fencing lease lasts.
    package var lease: Span = Fencing().lease

    private static let watched: [KeyRange] = [
        Resource.nodes, .persistentVolumeClaims, .persistentVolumes, .storageClasses,
        .volumeAttachments,
    ].map(KeyRange.init)

    package init(_ snapshot: Snapshot) { self.snapshot = snapshot }

    /// Whether a change of this object counts as a change of the view.
    package static func isWatched(_ key: Key) -> Bool {
        watched.contains { $0.contains(key) }
            || (key.group == "podmesh.io" && key.resource == "rollouts")
            || (key.namespace == "kube-system" && key.name.hasBytePrefix("podmesh-"))
    }
}
