import Base
import Objects

/// Warns on each Node that encrypts Pod traffic while another does not: between those two it is
/// plain, or a rollout would cut them off from each other.
enum EncryptionController: Controller {
    /// Events expire after an hour.
    private static let reminderPeriod: Span = .minutes(30)
    private static let namesMax: Int = 5

    static func keys(affectedBy change: ObjectChange, in state: ClusterState) -> [ObjectKey] {
        guard change.key.resource == .nodes else { return [] }
        let (old, new): (Bool?, Bool?) = (isEncrypting(change.old), isEncrypting(change.new))
        return old == new ? [] : [ClusterState.wholeCluster]
    }

    static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        let nodes: [ObjectRecord] = state.records(.nodes)
        let plain: [String] = nodes.filter { isEncrypting($0) == false }.map(\.key.name)
        var result: Reconciliation = Reconciliation()
        guard !plain.isEmpty, plain.count < nodes.count else { return result }
        let names: String =
            plain.prefix(namesMax).joined(separator: ", ")
            + (plain.count > namesMax ? " and \(plain.count - namesMax) more" : "")
        result.events = nodes.filter { isEncrypting($0) == true }.map { node in
            EventDraft(
                about: node.key, uid: node.uid, isWarning: true, reason: "UnencryptedPodTraffic",
                message: "Pod traffic to and from \(names) is not encrypted; set "
                    + "\"network.encryption: wireguard\" there and restart the daemon",
                component: "node-controller")
        }
        result.requeue(after: reminderPeriod)
        return result
    }

    private static func isEncrypting(_ node: ObjectRecord?) -> Bool? {
        node.map { Node($0.parse()).wireGuard != nil }
    }
}
