package import Base

/// Lets one node at a time pull an image from its registry. The others then copy from that one.
///
/// A server keeps this in memory for the images whose names hash to it. Its loss costs a download.
package struct PullTurns: Sendable {
    package enum Report: Sendable, Equatable, Codable {
        case asking
        /// Wants only the sources.
        case hurrying
        /// The node with the turn sends this every ``heartbeat``.
        case pulling(hasAdvanced: Bool)
        case finished
        case failed
    }

    package struct Verdict: Sendable, Equatable, Codable {
        package var mustWait: Bool = false
        package var hasTurn: Bool = false
        /// The nodes to copy from, the best first.
        package var sources: [String] = []
    }

    private struct Holder: Sendable {
        let node: String
        let isWorker: Bool
        var heardAt: Instant
        var advancedAt: Instant
    }

    private struct Turn: Sendable {
        var holder: Holder?
        /// The nodes that have pulled the image, the latest first.
        var sources: [String] = []
        var failures: Int = 0
        var waiting: Set<String> = []
        /// Those that have waited, and now go on side by side. A later pull may be of a moved tag.
        var released: Set<String> = []
        var usedAt: Instant = .zero
        /// Since when nodes have been waiting or pulling without a break.
        var busySince: Instant = .zero
    }

    package static let heartbeat: Span = .seconds(1)
    /// A worker's progress is only its own word.
    package static let workerTimeMax: Span = .minutes(10)
    package static let sourcesMax: Int = 3
    private static let silenceMax: Span = .seconds(5)
    private static let stallMax: Span = .seconds(30)
    /// After these, the registry is the likelier cause, and each node should hear it say so.
    private static let failuresMax: Int = 2
    private static let retention: Span = .minutes(60)

    private var turns: [String: Turn] = [:]
    private var sweptAt: Instant = .zero

    package init() {}

    /// - Parameter image: its name and the node's architecture.
    package mutating func take(
        _ report: Report, about image: String, from node: String, isWorker: Bool, at now: Instant
    ) -> Verdict {
        if now - sweptAt > Self.retention {
            (turns, sweptAt) = (turns.filter { now - $0.value.usedAt < Self.retention }, now)
        }
        var turn: Turn = turns[image] ?? Turn()
        defer { turns[image] = turn }
        Self.expire(&turn, at: now)
        // What a node has pulled later than its sources is no older than theirs.
        var verdict: Verdict = Verdict(sources: Array(turn.sources.prefix { $0 != node }))
        let isHolder: Bool = turn.holder?.node == node
        switch report {
        case .asking where turn.released.contains(node) || isHolder: turn.released.remove(node)
        case .asking where turn.holder != nil:
            verdict.mustWait = true
            turn.waiting.insert(node)
        case .asking:
            verdict.hasTurn = true
            turn.waiting.remove(node)
            turn.holder = Holder(node: node, isWorker: isWorker, heardAt: now, advancedAt: now)
        case .pulling(let hasAdvanced) where isHolder:
            turn.holder?.heardAt = now
            if hasAdvanced { turn.holder?.advancedAt = now }
        case .finished:
            turn.sources = [node] + turn.sources.filter { $0 != node }.prefix(2 * Self.sourcesMax)
            if isHolder { Self.release(&turn) }
        case .failed where isHolder: Self.fail(&turn)
        case .hurrying, .pulling, .failed: break
        }
        return verdict
    }

    private static func expire(_ turn: inout Turn, at now: Instant) {
        if now - turn.usedAt > silenceMax { turn = Turn(sources: turn.sources) }
        if turn.holder == nil, turn.failures == 0 { turn.busySince = now }
        turn.usedAt = now
        guard let holder = turn.holder else { return }
        if holder.isWorker, now - turn.busySince > workerTimeMax {
            release(&turn)
        } else if now - holder.heardAt > silenceMax || now - holder.advancedAt > stallMax {
            fail(&turn)
        }
    }

    private static func fail(_ turn: inout Turn) {
        turn.holder = nil
        turn.failures += 1
        if turn.failures >= failuresMax { release(&turn) }
    }

    private static func release(_ turn: inout Turn) {
        turn.released.formUnion(turn.waiting)
        (turn.holder, turn.failures, turn.waiting) = (nil, 0, [])
    }
}
