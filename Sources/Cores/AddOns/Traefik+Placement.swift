import APIResources
import Base
import JSON
import Objects
package import Store

extension Traefik {
    /// For the taints that keep ordinary Pods off servers, since Traefik can run nowhere else.
    static let tolerations: [Toleration] = [
        "CriticalAddonsOnly", "node-role.kubernetes.io/control-plane",
    ].map { Toleration(["key": .string($0), "operator": "Exists"]) }

    /// Nil if Traefik is off, or a server accepts its Pods. The scheduler does not tell, because a
    /// DaemonSet creates no Pod for a node that would reject it.
    package static func placementProblem(in snapshot: Snapshot) -> (message: String, fix: String)? {
        let settings: ClusterSettings = ClusterSettings(
            snapshot[ClusterSettings.key.stored]?.parse() ?? [:])
        guard settings.isTraefikEnabled else { return nil }
        let isDaemonSet: Bool = TraefikOptions(settings).runsOnEveryNode
        var last: (cause: String, fix: String)?
        snapshot.forEach(in: .every(.nodes)) { key, document in
            guard isServer(key.name, in: snapshot) else { return true }
            last = obstacle(on: Node(document.parse()), isDaemonSet: isDaemonSet)
            return last != nil
        }
        return last.map {
            (
                "Traefik runs only on servers, and none accepts its Pods: \($0.cause)",
                "\($0.fix), or set addons.traefik to false and install your own Ingress controller"
            )
        }
    }

    /// The node's record is cheaper to parse than its Node, and there before it.
    static func isServer(_ name: String, in snapshot: Snapshot) -> Bool {
        snapshot[Key(group: "podmesh.io", resource: "machines", name: name)]?.parse()["worker"]
            == nil
    }

    private static func obstacle(on node: Node, isDaemonSet: Bool) -> (cause: String, fix: String)?
    {
        // Kubernetes' own taints follow the Node's conditions, and go by themselves.
        let taint: Taint? = node.taints.first { taint in
            taint.effect != "PreferNoSchedule" && !taint.key.hasBytePrefix("node.kubernetes.io/")
                && !tolerations.contains { $0.tolerates(taint) }
        }
        if let taint {
            let text: String = "\(taint.key):\(taint.effect)"
            return (
                "\(node.name) has the taint \(text)",
                "run \"kubectl taint node \(node.name) --overwrite "
                    + "CriticalAddonsOnly=true:\(taint.effect) \(text)-\""
            )
        }
        guard node.isUnschedulable, !isDaemonSet else { return nil }
        return ("\(node.name) is cordoned", "run \"kubectl uncordon \(node.name)\"")
    }
}
