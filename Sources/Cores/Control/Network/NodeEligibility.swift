import Base
import JSON
import Objects

/// Explains why labels keep every node from serving a LoadBalancer Service.
enum NodeEligibility {
    static let reason: String = "NoEligibleNode"

    /// The cause and the remedy; nil if a node may serve it, or no label would help.
    static func problem(of service: ExposedService, among nodes: [Node], in state: ClusterState)
        -> String?
    {
        guard nodes.contains(where: \.isExcludedFromLoadBalancers) else { return nil }
        let homes: Set<String?>? = localNodes(of: service, in: state)
        let candidates: [Node] = nodes.filter { homes?.contains($0.name) ?? true }
        guard candidates.allSatisfy(\.isExcludedFromLoadBalancers),
            let node = candidates.min(by: { $0.name < $1.name })
        else { return nil }
        guard homes != nil else { return "no node serves load balancers; \(remedy(for: node))" }
        return "its ready Pods are only on nodes that serve no load balancers; "
            + "\(remedy(for: node)), or set externalTrafficPolicy to Cluster"
    }

    /// The nodes with a ready Pod of the Service; nil if others can serve it too.
    static func localNodes(of service: ExposedService, in state: ClusterState) -> Set<String?>? {
        guard service.keepsExternalTraffic, state.record(service.key)?.selectors.isEmpty == false
        else { return nil }
        return Set(
            state.pods(behind: service.key).filter { $0.isReady && !$0.isFinished }.map(\.nodeName))
    }

    static func remedy(for node: Node) -> String {
        let exclusion: String = "node.kubernetes.io/exclude-from-external-load-balancers"
        var command: String = "kubectl label node \(node.name)"
        if node.isWorker { command += " --overwrite \(Node.loadBalancerLabel)=true" }
        if node.metadata.labels[exclusion] != nil { command += " \(exclusion)-" }
        return "run \"\(command)\""
    }
}

extension ExposedService {
    /// Why the built-in load balancer does not serve it, by its condition.
    package var loadBalancerProblem: (message: String, fix: String)? {
        guard let condition = condition(Self.conditionType), !condition.isTrue else { return nil }
        let cause: Substring = condition.message.prefix(beforeByte: ";")
        let remedy: Substring = condition.message.dropFirstBytes(cause.utf8.count + 2)
        let fallback: String = "kubectl describe service --namespace \(namespace) \(name)"
        return ("\(title) is not served: \(cause)", remedy.isEmpty ? fallback : String(remedy))
    }
}
