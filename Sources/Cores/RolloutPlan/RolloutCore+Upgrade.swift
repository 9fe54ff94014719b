import Base
import StoreViews

/// One node's part in an upgrade.
extension RolloutCore {
    /// A package that crashes the machine is not tried for ever.
    private static let interruptionsMax: Int = 3

    mutating func advanceUpgrade(_ index: Int, _ report: NodeReport?, _ turn: inout Turn) {
        let step: Rollout.Step = turn.rollout.steps[index]
        if turn.rollout.request.isDryRun, turn.rollout.phase == .rolling {
            return set(index, .done, "it would be upgraded", &turn)
        }
        guard let report else {
            return wait(index, for: "it does not respond", isShown: step.state != .running, &turn)
        }
        if step.state == .running, step.bootID != report.bootID {
            turn.rollout.steps[index].bootID = report.bootID
            turn.rollout.steps[index].interruptions += 1
            guard step.interruptions + 1 < Self.interruptionsMax else {
                return fail(index, .failed, "its machine keeps rebooting in the upgrade", &turn)
            }
        }
        let message: String = report.upgrade.message
        switch report.upgrade.stage {
        case .idle where step.state == .running, .prepared where step.state == .running:
            takeBack(index, &turn)
        case .idle: wait(index, for: "it has not received its order", &turn)
        case .retrying: wait(index, for: message, &turn)
        case .preparing: noteProgress(index, message, &turn)
        case .prepared: admit(index, report, &turn)
        case .installing:
            // A former leader's order may have come late.
            if turn.rollout.phase == .rolling { set(index, .running, message, &turn) }
            wait(index, for: message, within: Self.patience * 2, &turn)
        case .installed where turn.rollout.phase == .checking:
            set(index, .skipped, "it has this version already", &turn)
        case .installed:
            guard let problem = report.problem else { return set(index, .done, "", &turn) }
            wait(index, for: "it is upgraded, but not ready: \(problem)", &turn)
        case .rolledBack: fail(index, .rolledBack, message, &turn)
        case .failed: fail(index, .failed, message, &turn)
        }
    }

    private mutating func admit(_ index: Int, _ report: NodeReport, _ turn: inout Turn) {
        let isChecking: Bool = turn.rollout.phase == .checking
        // No new daemon would pass its trial there.
        if let problem = report.problem {
            let limit: Span = isChecking ? Self.checkPatience : Self.patience
            return wait(index, for: "it is not ready: \(problem)", within: limit, &turn)
        }
        turn.rollout.steps[index].bootID = report.bootID
        guard !isChecking else { return set(index, .waiting, "it has passed its checks", &turn) }
        let view: RolloutView = turn.view
        let lost: Rollout.Step? = turn.rollout.steps.first {
            $0.state == .done && view.isMember($0.name) && !view.daemon.alive.contains($0.name)
        }
        let obstacle: String? =
            lost.map { "\($0.name) has been down since its upgrade" }
            ?? turn.quorumObstacle(turn.rollout.steps[index].name)
        guard let obstacle else { return begin(index, "restarting the daemon", &turn) }
        wait(index, for: obstacle, &turn)
    }
}
