import Base
import Gossip

/// Which endpoints of a Service port a machine leads clients to, as kube-proxy's
/// `CategorizeEndpoints` chooses them: those that are ready, and where there are none, those that
/// still serve while they end.
struct EndpointChoice {
    var machine: MachineName
    /// The zone of each Node that has one, by the Node's name.
    var zones: [String: String]
    /// Nodes that gossip suspects or has declared failed.
    var silentNodes: Set<MachineName>

    /// Endpoints on this machine only, as the traffic policy `Local` wants it.
    func local(_ endpoints: [ServiceEndpoint]) -> [ServiceEndpoint] {
        let local = endpoints.filter { $0.node == machine }
        let ready = local.filter(\.isReady)
        return ready.isEmpty ? local : ready
    }

    /// Endpoints anywhere, but those that are meant for this machine, or else for its zone, if
    /// there are some and every endpoint says whom it is meant for.
    func anywhere(
        _ endpoints: [ServiceEndpoint], _ distribution: ServiceAssignment.Distribution
    ) -> [ServiceEndpoint] {
        var ready = endpoints.filter(\.isReady)
        guard !ready.isEmpty else { return endpoints }
        if !silentNodes.isEmpty {
            let responsive = ready.filter { !($0.node.map(silentNodes.contains) ?? false) }
            if !responsive.isEmpty { ready = responsive }
        }
        guard distribution != .even || ready.contains(where: \.isManual) else { return ready }
        let hints = ready.map { self.hints(of: $0, distribution) }
        func meant(for place: String?, _ places: [[String]]) -> [ServiceEndpoint]? {
            guard let place, places.allSatisfy({ !$0.isEmpty }) else { return nil }
            let near = zip(ready, places).filter { $0.1.contains(place) }.map { $0.0 }
            return near.isEmpty ? nil : near
        }
        return meant(for: machine.text, hints.map(\.nodes))
            ?? meant(for: zones[machine.text], hints.map(\.zones)) ?? ready
    }

    /// Those of a Pod are what Kubernetes writes into its EndpointSlice.
    private func hints(
        of endpoint: ServiceEndpoint, _ distribution: ServiceAssignment.Distribution
    ) -> ServiceAssignment.Hints {
        guard !endpoint.isManual, distribution != .even, let node = endpoint.node?.text else {
            return endpoint.hints
        }
        return ServiceAssignment.Hints(
            nodes: distribution == .sameNode ? [node] : [],
            zones: zones[node].map { [$0] } ?? [])
    }
}
