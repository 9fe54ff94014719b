package import Base
package import JSON
package import Objects
import StoreViews

/// Leads a ``Rollout`` in rounds: the shell performs a ``Round``, and saves what follows from it.
///
/// Invariants:
/// 1. A node is told to restart only once the Store has its step as running.
/// 2. It is told so only in the round after the one that found no obstacle. If it has not begun
///    then, it waits again.
///
/// This value holds nothing but timers, so a new leader goes on from the Store.
package struct RolloutCore: Sendable {
    /// What the shell is to do, and then what it has found. The orders come last.
    package struct Round: Sendable {
        package internal(set) var savesSnapshot: Bool = false
        /// The node that gets ``NodeOrder/checkStorage``.
        package internal(set) var storageWitness: String?
        /// The node whose failover forecast is needed.
        package internal(set) var forecastSubject: String?
        package internal(set) var orders: [String: NodeOrder] = [:]
        /// The steps that this round is about.
        var indexes: [Int] = []

        package var snapshotFailure: String?
        package var storageProblems: [String]?
        package var forecast: JSON?
        /// Of those that have responded.
        package var reports: [String: NodeReport] = [:]
    }

    /// One round's decisions in the making.
    struct Turn {
        var rollout: Rollout
        let round: Round
        let view: RolloutView
        let now: Instant
        var eviction: ObjectKey?
    }

    /// How long an obstacle or a node is waited for.
    static let patience: Span = .minutes(10)
    /// The same for what should be in order before anything is changed.
    static let checkPatience: Span = .seconds(30)
    private static let checksAtOnce: Int = 10
    private static let workersAtOnce: Int = 5
    private static let messageBytesMax: Int = 700

    private var waitingSince: [String: Instant] = [:]
    /// The nodes for which the last round has found no obstacle.
    private var cleared: Set<String> = []

    package init() {}

    package func plan(_ rollout: Rollout, _ view: RolloutView) -> Round {
        var round: Round = Round()
        round.indexes =
            rollout.steps.indices.filter { rollout.steps[$0].state == .running }
            + (rollout.state == .running ? Self.next(in: rollout, view) : [])
        for index in round.indexes {
            round.orders[rollout.steps[index].name] = order(for: rollout.steps[index], rollout)
        }
        guard rollout.state == .running else { return round }
        for voter in view.voters where round.orders[voter] == nil { round.orders[voter] = .report }
        round.savesSnapshot = rollout.phase == .saving
        if rollout.kind == .reboot, rollout.phase == .rolling, !rollout.request.isForced,
            !rollout.steps.contains(where: { $0.state == .running })
        {
            round.forecastSubject = round.indexes.first.map { rollout.steps[$0].name }
            if !rollout.request.isDryRun { round.storageWitness = RebootGate.witness(in: view) }
        }
        return round
    }

    private func order(for step: Rollout.Step, _ rollout: Rollout) -> NodeOrder {
        let isDue: Bool =
            step.state == .running && rollout.state == .running && cleared.contains(step.name)
        guard let upgrade = rollout.request.upgrade else {
            return isDue ? .reboot(bootID: step.bootID ?? "") : .report
        }
        return isDue
            ? .install(upgrade)
            : step.state == .running ? .observe(id: upgrade.id) : .prepare(upgrade)
    }

    /// The steps that wait, and whose turn it is.
    private static func next(in rollout: Rollout, _ view: RolloutView) -> [Int] {
        let steps: [Rollout.Step] = rollout.steps
        let open: [Int] = steps.indices.filter { steps[$0].isOpen }
        guard rollout.phase == .rolling else {
            return Array(open.filter { steps[$0].bootID == nil }.prefix(checksAtOnce))
        }
        let running: [Int] = open.filter { steps[$0].state == .running }
        let servers: [Int] = open.filter { !steps[$0].isWorker }
        if rollout.kind == .reboot { return running.isEmpty ? Array(open.prefix(1)) : [] }
        if let first = servers.first {
            return running.isEmpty ? [servers.first { steps[$0].name != view.leader } ?? first] : []
        }
        var tried: Set<String> = Set(
            steps.filter { $0.isWorker && $0.state == .done }.map(\.architecture))
        let firsts: [Int] = open.filter { tried.insert(steps[$0].architecture).inserted }
        let waiting: [Int] = (firsts.isEmpty ? open : firsts).filter { !running.contains($0) }
        return Array(waiting.prefix(max(0, workersAtOnce - running.count)))
    }

    /// Returns the rollout to save, and a Pod to evict once it is saved.
    package mutating func advance(
        _ rollout: Rollout, by round: Round, _ view: RolloutView, at now: Instant
    ) -> (rollout: Rollout, eviction: ObjectKey?) {
        var turn: Turn = Turn(rollout: rollout, round: round, view: view, now: now)
        cleared = []
        for index in round.indexes {
            let name: String = rollout.steps[index].name
            if !view.isMember(name) {
                set(index, .skipped, "it was removed from the cluster", &turn)
            } else if rollout.kind == .upgrade {
                advanceUpgrade(index, round.reports[name], &turn)
            } else {
                advanceReboot(index, round.reports[name], &turn)
            }
        }
        if turn.rollout.state == .running { advancePhase(&turn) }
        let steps: [Rollout.Step] = turn.rollout.steps
        if turn.rollout.state != .running, !steps.contains(where: { $0.state == .running }) {
            turn.rollout.phase = .closed
        }
        return (turn.rollout, turn.eviction)
    }

    private mutating func advancePhase(_ turn: inout Turn) {
        let open: [Rollout.Step] = turn.rollout.steps.filter(\.isOpen)
        switch turn.rollout.phase {
        case .checking where open.contains { $0.bootID == nil }, .closed: break
        case .checking where turn.rollout.kind == .reboot || open.isEmpty:
            turn.rollout.phase = .rolling
        case .checking:
            if let obstacle = open.lazy.compactMap({ [turn] in turn.quorumObstacle($0.name) }).first
            {
                return wait(for: obstacle, within: Self.checkPatience, &turn)
            }
            turn.rollout.message = ""
            turn.rollout.phase = turn.rollout.request.isDryRun ? .rolling : .saving
        case .saving:
            guard let failure = turn.round.snapshotFailure else {
                turn.rollout.phase = .rolling
                return
            }
            fail("No snapshot could be saved: \(failure)", at: nil, &turn)
        case .rolling: if open.isEmpty, turn.round.indexes.isEmpty { finish(&turn) }
        }
    }

    private mutating func finish(_ turn: inout Turn) {
        let rollout: Rollout = turn.rollout
        let count: Int = rollout.steps.count { $0.state == .done }
        if rollout.request.isDryRun {
            let isBlocked: Bool = rollout.steps.contains { $0.state == .failed }
            turn.rollout.state = isBlocked ? .failed : .done
            let finding: String = isBlocked ? "found an obstacle" : "passed"
            turn.rollout.message = "The dry run has \(finding). Nothing was changed."
            return
        }
        if rollout.isRebooting, !rollout.request.isForced, let obstacle = turn.recoveryObstacle {
            return wait(for: obstacle, within: Self.patience, &turn)
        }
        let deed: String = rollout.request.upgrade.map { "upgraded to \($0.version)" } ?? "rebooted"
        (turn.rollout.state, turn.rollout.unresolved) = (.done, nil)
        turn.rollout.message = "\(count) \(count == 1 ? "node was" : "nodes were") \(deed)."
    }

    // MARK: What both kinds do with a step

    func set(_ index: Int, _ state: Rollout.State, _ message: String, _ turn: inout Turn) {
        turn.rollout.steps[index].state = state
        turn.rollout.steps[index].message = Self.shortened(message)
    }

    /// A worker chooses its own words.
    private static func shortened(_ text: String) -> String {
        String(decoding: text.utf8.prefix(messageBytesMax), as: UTF8.self)
    }

    mutating func begin(_ index: Int, _ message: String, _ turn: inout Turn) {
        guard turn.rollout.state == .running else { return }
        let name: String = turn.rollout.steps[index].name
        set(index, .running, message, &turn)
        turn.rollout.steps[index].isOnlyVoter = turn.view.voters == [name]
        cleared.insert(name)
    }

    /// For a node that shows no sign of the order that it should have.
    mutating func takeBack(_ index: Int, _ turn: inout Turn) {
        wait(index, for: "it has not received its order", &turn)
        if turn.rollout.steps[index].state == .running { set(index, .waiting, "", &turn) }
    }

    private func timer(of index: Int, _ turn: Turn) -> String {
        "\(turn.rollout.phase) \(index) \(turn.rollout.steps[index].state)"
    }

    mutating func noteProgress(_ index: Int, _ message: String, _ turn: inout Turn) {
        waitingSince[timer(of: index, turn)] = nil
        set(index, turn.rollout.steps[index].state, message, &turn)
    }

    /// - Parameter isShown: false for what is to be expected, unless it lasts.
    mutating func wait(
        _ index: Int, for obstacle: String, within limit: Span = patience, isShown: Bool = true,
        _ turn: inout Turn
    ) {
        if hasLasted(timer(of: index, turn), limit, turn.now) {
            fail(index, .failed, "after \(Int(limit.seconds)) s, \(obstacle)", &turn)
        } else if isShown {
            set(index, turn.rollout.steps[index].state, obstacle, &turn)
        }
    }

    private mutating func wait(for obstacle: String, within limit: Span, _ turn: inout Turn) {
        guard hasLasted("\(turn.rollout.phase)", limit, turn.now) else {
            turn.rollout.message = "Waiting, because \(obstacle)."
            return
        }
        fail("After \(Int(limit.seconds)) s, \(obstacle)", at: nil, &turn)
    }

    private mutating func hasLasted(_ timer: String, _ limit: Span, _ now: Instant) -> Bool {
        let since: Instant = waitingSince[timer] ?? now
        waitingSince[timer] = since
        return now - since >= limit
    }

    func fail(_ index: Int, _ state: Rollout.State, _ cause: String, _ turn: inout Turn) {
        set(index, state, cause, &turn)
        let name: String = turn.rollout.steps[index].name
        let outcome: String = state == .rolledBack ? "went back to its old daemon" : "failed"
        fail("Node \(name) \(outcome): \(cause)", at: name, &turn)
    }

    private func fail(_ message: String, at node: String?, _ turn: inout Turn) {
        guard turn.rollout.state == .running else { return }
        let hasBegun: Bool = turn.rollout.phase == .rolling && !turn.rollout.request.isDryRun
        turn.rollout.state = .failed
        turn.rollout.message = Self.shortened(message) + (hasBegun ? "." : ". Nothing was changed.")
        guard hasBegun else { return }
        turn.rollout.unresolved =
            "The cluster's \(turn.rollout.kind.rawValue) has failed"
            + (node.map { " at node \($0)" } ?? "")
    }
}

extension RolloutCore.Turn {
    /// Nil also for the only voter, for which there is nothing to wait for.
    func quorumObstacle(_ name: String) -> String? {
        guard !view.isChangingVoters else { return "the voters are changing" }
        guard view.voters.contains(name), view.voters.count > 1 else { return nil }
        let absent: [String] = view.voters.filter {
            $0 != name && round.reports[$0]?.canVote != true
        }
        guard view.voters.count - 1 - absent.count <= view.voters.count / 2 else { return nil }
        return "the cluster would have no quorum without \(name)"
            + (absent.isEmpty ? "" : " (\(absent.joined(separator: ", ")) cannot vote)")
    }
}
