package import APIServer
import Base
import Control
import Gossip
import JSON
import Objects
import Raft
import Store
import StoreViews

/// What a ``FailoverForecast`` needs of a node, for any thread to compute it. It needs no quorum.
package struct FailoverQuery: Sendable {
    private let snapshot: Snapshot
    private let alive: Set<String>
    private let voters: [String]
    private let configuration: ControlConfiguration

    package init(_ core: ServerCore) {
        snapshot = core.node.store.snapshot
        let members: [MachineName] = core.node.gossip.sortedMembers.map(\.name)
        alive = Set(members.filter(core.liveness.isAlive).map(\.text))
        voters = core.raft.membership.voters.map(\.text)
        configuration = core.configuration.control
    }

    /// - Parameter node: nil for each node in turn.
    package func response(about node: String?) -> APIResponse {
        let objects = (FailoverForecast.resources + [.configMaps]).lazy.flatMap { resource in
            snapshot.list(.resource(group: resource.group, resource: resource.plural)).lazy
                .filter { key, _ in
                    resource != .configMaps || key == Key(ClusterSettings.key)
                        || PushedImage.isRecord(namespace: key.namespace, name: key.name)
                }
                .compactMap { key, document -> (ObjectKey, StoredObject)? in
                    ServerCore.stored(document, nil).map {
                        (ObjectKey(resource, namespace: key.namespace, name: key.name), $0)
                    }
                }
        }
        let forecast: FailoverForecast = FailoverForecast(
            objects, alive: alive, voters: voters, configuration: configuration)
        if let node, !forecast.nodes.contains(node) {
            return .status(
                StatusError(.notFound, "there is no node \"\(node)\"; see \"kubectl get nodes\""))
        }
        let losses: [JSON] = (node.map { [$0] } ?? forecast.nodes).map(forecast.loss)
        let body: JSON = ["voters": .integer(Int64(voters.count)), "nodes": .array(losses)]
        return APIResponse(code: 200, body: body.bytes)
    }
}
