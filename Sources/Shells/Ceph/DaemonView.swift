import APIResources
import Base
package import Daemon
import Gossip
package import JSON
package import Objects
import Raft
package import ReplicatedStorage
package import Store

/// What the ``StorageAgent`` sees of its daemon.
package struct DaemonView: Sendable {
    package let snapshot: Snapshot
    /// Before, the Store may be an old one.
    package let isCurrent: Bool
    package let hasLeader: Bool
    let gossip: [String: GossipMember.Status]

    /// - Parameter members: the nodes whose liveness matters.
    package init(_ core: borrowing DaemonCore, members: [String]) {
        snapshot = core.store.snapshot
        isCurrent = core.currentRegistry != nil
        hasLeader = core.raft.leader != nil
        var gossip: [String: GossipMember.Status] = [:]
        for name in members.compactMap({ MachineName($0) }) {
            gossip[name.text] = core.gossip[name]?.status
        }
        gossip[core.configuration.name.text] = .alive
        self.gossip = gossip
    }

    package var report: StorageReport? {
        guard let secret = self[StorageCluster.key] else { return nil }
        let cluster: StorageCluster? = StorageCluster(secret: secret.json)
        // Nobody is left to say so.
        if let cluster, cluster.coordinator(among: alive) == nil {
            return StorageReport(cluster, nil)
        }
        return self[StorageReport.key].flatMap { StorageReport(configMap: $0.json) }
    }

    package subscript(key: ObjectKey) -> Document? { snapshot[key] }

    package var cluster: StorageCluster? {
        self[StorageCluster.key]?.object.flatMap { StorageCluster(secret: $0) }
    }

    package var alive: Set<String> { Set(gossip.filter { [.alive, .suspect].contains($1) }.keys) }

    /// Those that failed or were shut down. Ceph outlives a daemon that only restarts.
    var lost: Set<String> {
        Set(
            gossip.filter { name, status in
                status == .failed
                    || (status == .left
                        && Node(self[ObjectKey(.nodes, name: name)]?.json ?? [:]).isShuttingDown)
            }.keys)
    }
}

extension Document {
    /// With its resourceVersion.
    package var object: JSON? { StoredObject.read(bytes, resourceVersion: modRevision.number) }
}

extension Snapshot {
    package subscript(key: ObjectKey) -> Document? { self[Key(key)] }

    package func documents(_ resource: Resource) -> [Document] {
        list(.resource(group: resource.group, resource: resource.plural)).map(\.document)
    }

    package func all<Object: KubernetesObject>() -> [Object] {
        documents(Object.resource).compactMap(\.object).map { Object($0) }
    }
}
