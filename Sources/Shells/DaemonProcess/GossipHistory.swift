import Base
import Gossip
import JSON

/// When this node saw the other nodes change their gossip status, for failover timelines.
struct GossipHistory {
    private struct Change {
        let sequence: Int64
        let node: MachineName
        let status: GossipMember.Status
        let time: WallTime
    }

    /// Beyond it the oldest change is dropped.
    private static let changesMax: Int = 512

    private var statuses: [MachineName: GossipMember.Status] = [:]
    private var changes: [Change] = []

    /// The number of the newest change. Numbers start at 1 with each run of the daemon.
    var sequence: Int64 { changes.last?.sequence ?? 0 }

    /// The first status of a node is no change: it may have had it for any time.
    mutating func note(_ node: MachineName, _ status: GossipMember.Status, at time: WallTime) {
        guard let previous = statuses.updateValue(status, forKey: node), previous != status
        else { return }
        changes.append(Change(sequence: sequence + 1, node: node, status: status, time: time))
        if changes.count > Self.changesMax { changes.removeFirst() }
    }

    mutating func forget(_ node: MachineName) { statuses[node] = nil }

    func json(after sequence: Int64) -> JSON {
        .array(
            changes.filter { $0.sequence > sequence }.map { change in
                [
                    "sequence": .integer(change.sequence), "node": .string(change.node.text),
                    "status": .string("\(change.status)"),
                    "time": .string(change.time.rfc3339Micro),
                ]
            })
    }
}
