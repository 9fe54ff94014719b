import Base
import Gossip
import Leases
import Raft

/// The messages that wait between a node's two cores. It is all that they share, and a shell keeps
/// it under a lock.
package struct LivenessMailbox: Sendable {
    /// How the state loop keeps up.
    package struct Backlog: Sendable {
        /// Counts the turns that it has begun.
        var turns: UInt64 = 0
        /// The weight of the committed entries that it has not taken.
        var entries: Int = 0
        var isEmpty: Bool = true
    }

    private let limits: LivenessLimits
    private var news: [LivenessNews] = []
    private var leases: LeaseReport?
    private var requests: [LivenessRequest] = []
    private var feedWeights: [MachineName: Int] = [:]
    private var feedsWeight: Int = 0
    package private(set) var backlog: Backlog = Backlog()

    package init(_ limits: LivenessLimits) { self.limits = limits }

    package var hasNews: Bool { !backlog.isEmpty }
    package var hasRequests: Bool { !requests.isEmpty }

    // MARK: To the state core

    package mutating func post(_ item: LivenessNews) {
        switch item {
        case .leases(let report): leases = report
        case .apply(let entries):
            backlog.entries += weight(of: item)
            news += slices(of: entries, weight(of:)).map(LivenessNews.apply)
        case .feed(let sender, _, _):
            // A feed's session ends at a gap, and the next one repairs it.
            guard feedWeights[sender, default: 0] < limits.feedWeightMax,
                feedsWeight < limits.feedsWeightMax
            else { return }
            feedWeights[sender, default: 0] += weight(of: item)
            feedsWeight += weight(of: item)
            news.append(item)
        default: news.append(item)
        }
        backlog.isEmpty = false
    }

    /// The state loop calls this in each of its turns, which shows that the previous one has ended.
    package mutating func takeNews() -> [LivenessNews] {
        backlog.turns += 1
        guard hasNews else { return [] }
        let taken: [LivenessNews] = Array(news.prefix(turnCount(of: news, weight(of:))))
        news.removeFirst(taken.count)
        backlog.isEmpty = news.isEmpty
        for item in taken {
            if case .apply = item { backlog.entries -= weight(of: item) }
            guard case .feed(let sender, _, _) = item else { continue }
            let left: Int = feedWeights[sender, default: 0] - weight(of: item)
            feedWeights[sender] = left > 0 ? left : nil
            feedsWeight -= weight(of: item)
        }
        return leases.take().map { [.leases($0)] + taken } ?? taken
    }

    // MARK: To the liveness core

    package mutating func post(_ request: LivenessRequest) {
        guard case .raft(.proposeAll(let all), let term) = request else {
            return requests.append(request)
        }
        requests += slices(of: all, weight(of:)).map { .raft(.proposeAll($0), term: term) }
    }

    package mutating func takeRequests() -> [LivenessRequest] {
        let taken: [LivenessRequest] = Array(requests.prefix(turnCount(of: requests, weight(of:))))
        requests.removeFirst(taken.count)
        return taken
    }

    // MARK: Weights

    /// How many of the first items fit into one turn; at least one, if there is any.
    private func turnCount<Item>(of items: some Sequence<Item>, _ weight: (Item) -> Int) -> Int {
        var (count, total): (Int, Int) = (0, 0)
        for item in items {
            total += weight(item)
            guard count == 0 || total <= limits.turnWeightMax else { break }
            count += 1
        }
        return count
    }

    private func slices<Item>(of items: [Item], _ weight: (Item) -> Int) -> [[Item]] {
        var slices: [[Item]] = []
        var rest: ArraySlice<Item> = items[...]
        while !rest.isEmpty {
            let count: Int = turnCount(of: rest, weight)
            slices.append(Array(rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
        return slices
    }

    private func weight(of entry: RaftEntry) -> Int { limits.messageWeight + entry.byteCount }

    private func weight(of proposal: RaftProposal) -> Int {
        limits.messageWeight + proposal.bytes.count
    }

    private func weight(of item: LivenessNews) -> Int {
        switch item {
        case .apply(let entries): entries.reduce(0) { $0 + weight(of: $1) }
        case .feed(_, _, let frame): limits.messageWeight + frame.count
        // Each turn publishes the Service rules, however few rows it has changed.
        case .gossip(.assignmentChanged): limits.messageWeight / 8
        default: limits.messageWeight
        }
    }

    private func weight(of request: LivenessRequest) -> Int {
        guard case .raft(.proposeAll(let all), _) = request else { return limits.messageWeight }
        return all.reduce(0) { $0 + weight(of: $1) }
    }
}
