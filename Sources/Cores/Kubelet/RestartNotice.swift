import Base
import JSON
import Objects

/// Keeps fenced Pods running while the daemon restarts.
///
/// The daemon annotates its Node, and extends the leases once it sees the annotation committed:
/// from then on every leader waits as much longer. The next daemon removes the annotation after it
/// has given the guard ordinary leases again. One that is on trial puts both off, so that its crash
/// leaves the previous daemon the time to return.
struct RestartNotice: Sendable {
    enum Step: Sendable, Equatable {
        /// The annotation is committed.
        case extend
        /// It was not committed in time; the daemon stops all the same.
        case giveUp
    }

    /// From the announcement or the last contact: a cluster that is only busy is waited for.
    private static let commitTimeout: Span = .seconds(2)
    private static let waitMax: Span = .seconds(10)

    /// The value of this daemon's annotation; nil until it is about to stop.
    private var token: String?
    private(set) var deadline: Instant?
    private var waitEnd: Instant = .zero
    var isOnTrial: Bool = false

    mutating func announce(on node: Node, token: String, at now: Instant) -> ObjectWrite {
        self.token = token
        (deadline, waitEnd) = (now + Self.commitTimeout, now + Self.waitMax)
        return .patch(
            node.key, ["metadata": ["annotations": [Node.restartAnnotation: .string(token)]]])
    }

    mutating func noteContact(_ contact: Instant) {
        deadline = deadline.map { min(max($0, contact + Self.commitTimeout), waitEnd) }
    }

    /// Reports the end of the wait, once.
    mutating func advance(_ node: Node?, at now: Instant) -> Step? {
        guard let end = deadline else { return nil }
        let isCommitted = node?.restartNotice == token
        guard isCommitted || end <= now else { return nil }
        deadline = nil
        return isCommitted ? .extend : .giveUp
    }

    /// Whether an earlier daemon's annotation extends the leases; nil once this one is stopping.
    func isKept(on node: Node?) -> Bool? {
        token == nil ? isOnTrial && node?.restartNotice != nil : nil
    }

    /// Removes an earlier daemon's annotation, and never a newer one.
    func withdrawal(from node: Node?) -> ObjectWrite? {
        guard token == nil, !isOnTrial, let node, node.restartNotice != nil else { return nil }
        let metadata: JSON = [
            "resourceVersion": .string(node.metadata.resourceVersion),
            "annotations": [Node.restartAnnotation: .null],
        ]
        return .patch(node.key, ["metadata": metadata])
    }
}
