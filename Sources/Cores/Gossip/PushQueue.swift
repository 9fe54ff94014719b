import Base

/// Assignment entries that no datagram holds. The node that publishes one sends it to each live
/// peer over their link; the exchange repairs what that misses.
///
/// Only keys wait, so an entry that changes quickly is sent in its newest version alone, and the
/// queue is no longer than the table.
struct PushQueue: Sendable {
    private var order: ArraySlice<AssignmentKey> = []
    private var waiting: Set<AssignmentKey> = []
    private var nextAt: Instant = .zero

    var deadline: Instant? { order.isEmpty ? nil : nextAt }

    mutating func add(_ key: AssignmentKey) {
        if waiting.insert(key).inserted { order.append(key) }
    }

    /// The messages for each of `peers` peers, within ``GossipLimits/pushBytesPerSecondMax``.
    mutating func take(from table: AssignmentTable, peers: Int, at now: Instant) -> [[UInt8]] {
        var builder: StateBuilder = StateBuilder()
        while builder.bytes < GossipLimits.linkPayloadBytesMax, let key = order.popFirst() {
            waiting.remove(key)
            if let entry = table[key] { builder.append(GossipCodec.encode(.assignment(entry))) }
        }
        let milliseconds: Int = builder.bytes * peers * 1_000 / GossipLimits.pushBytesPerSecondMax
        nextAt = now + .milliseconds(Int64(max(1, milliseconds)))
        return builder.finish()
    }
}
